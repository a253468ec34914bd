#include "server/invoke/client_words.h"

#include <algorithm>

#include "server/table/counterparts.h"
#include "server/text/text.h"

namespace cartwheel::server {

// A file that was written for Redis may name a command that is missing here.
std::string WhyNotRename(const RenamedCommands& renamed) {
  RenamedCommands so_far;
  const auto exists = [&so_far](std::string_view word) {
    const std::string name = ToLower(so_far.MeaningOf(word).value_or(""));
    const auto is_it = [&](const MissingCommand& each) { return FirstWordOf(each.name) == name; };
    return !name.empty() &&
           (FindCommand(name) != nullptr || std::ranges::any_of(MissingCommands(), is_it));
  };
  for (const RenamedCommands::Line& line : renamed.lines()) {
    const std::string prefix = line.place + "rename-command " + line.name + ": ";
    if (!exists(line.name)) return prefix + "there is no such command";
    if (!EqualsIgnoreCase(line.name, line.new_name) && exists(line.new_name))
      return prefix + "the new name is that of another command";
    so_far.Add(line);
  }
  return "";
}

Args InWordsOfTable(const RenamedCommands& renamed, Args args,
                    std::vector<std::string_view>& words) {
  const auto name = renamed.MeaningOf(args[0]);
  if (!name) return {};
  words.assign(args.begin(), args.end());
  words[0] = *name;
  const Command* const command = FindByArgs(words);
  const bool is_renamed = !EqualsIgnoreCase(*name, args[0]);
  const Counterpart* const counterpart =
      command == nullptr || is_renamed ? nullptr : CounterpartOf(*command);
  if (counterpart != nullptr && !renamed.MeaningOf(FirstWordOf(counterpart->name))) return {};
  return words;
}

}  // namespace cartwheel::server
