#include "server/features/backup/side_state_lines.h"

#include <algorithm>
#include <utility>

#include "server/blocks/shared_functions.h"
#include "server/config/config_table.h"
#include "server/features/options/shared_options.h"
#include "server/invoke/access_control.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// `dyn-read-only` is the state of a cutover, and no setting.
std::vector<std::string> LinesOfNow(SideState state, const BackupParts& parts) {
  std::vector<std::string> lines;
  switch (state) {
    case SideState::kFunctions: lines.push_back(DumpOfFunctions(parts.blocks)); break;
    case SideState::kUsers:
      for (const auto& [name, user] : parts.access.users()) lines.push_back(user.Describe());
      break;
    case SideState::kTagRules:
      for (const cluster::TagRule& rule : parts.member.tagging().current.rules) {
        cluster::ByteWriter out(lines.emplace_back());
        cluster::AppendRules({rule}, out);
      }
      break;
    case SideState::kOptions:
      for (const std::string_view name : NamesOfSharedOptions()) {
        if (name != "dyn-read-only")
          lines.push_back(std::string(name) + ' ' +
                          FormatField(FindOption(name)->field, parts.config));
      }
      break;
  }
  return lines;
}

OrError<CommandWords> CommandForUser(const std::string& line) {
  const std::vector<std::string_view> words = WordsOfRules(line);
  if (words.size() < 2) return std::unexpected("the backup has a user without a name");
  if (!User(words[1], false).Apply(Args(words).subspan(2), false))
    return std::unexpected("the rules of the user " + Quoted(words[1]) + " do not hold here");
  CommandWords command = {"ACL", "SETUSER", std::string(words[1]), "reset"};
  command.insert(command.end(), words.begin() + 2, words.end());
  return command;
}

// A rule of this cluster for the same keys stays as it is.
OrError<CommandWords> CommandForTagRule(const std::string& line, const cluster::TagRules& present) {
  cluster::ByteReader in(line);
  const std::vector<cluster::TagRule> rules = cluster::TakeRules(in);
  if (!in.ok() || rules.size() != 1)
    return std::unexpected("the backup has an ill-formed tag rule");
  const cluster::TagRule& rule = rules[0];
  if (std::ranges::any_of(present.rules, [&](const auto& own) { return own.HasSameKeys(rule); }))
    return CommandWords();
  CommandWords command = {"CLUSTER", "TAG", "ADD", rule.pattern};
  if (!rule.pattern.contains("{*}")) command.push_back(rule.tag);
  if (rule.database != cluster::kAnyDatabase)
    command.insert(command.end(), {"DB", std::to_string(rule.database)});
  return command;
}

OrError<CommandWords> CommandForLine(SideState state, const std::string& line,
                                     const BackupParts& parts) {
  const size_t space = line.find(' ');
  switch (state) {
    case SideState::kFunctions: return CommandWords{"FUNCTION", "RESTORE", line, "FLUSH"};
    case SideState::kUsers: return CommandForUser(line);
    case SideState::kTagRules: return CommandForTagRule(line, parts.member.tagging().current);
    case SideState::kOptions:
      return CommandWords{"CONFIG", "SET", line.substr(0, space), line.substr(space + 1)};
  }
  std::unreachable();
}

}  // namespace

SideStateLines SideStatesOfNow(const BackupParts& parts) {
  SideStateLines states;
  for (const SideStateRow& row : kSideStates) states[row.state] = LinesOfNow(row.state, parts);
  return states;
}

OrError<std::vector<CommandWords>> CommandsToRestore(SideState state,
                                                     const std::vector<std::string>& lines,
                                                     const BackupParts& parts) {
  const std::vector<std::string> present = LinesOfNow(state, parts);
  std::vector<CommandWords> commands;
  for (const std::string& line : lines) {
    if (std::ranges::contains(present, line)) continue;
    auto command = CommandForLine(state, line, parts);
    if (!command) return std::unexpected(command.error());
    if (!command->empty()) commands.push_back(*std::move(command));
  }
  return commands;
}

std::string NameOfRestored(SideState state, const CommandWords& command) {
  switch (state) {
    case SideState::kFunctions: return "all libraries";
    case SideState::kUsers:
    case SideState::kOptions: return Quoted(command[2]);
    case SideState::kTagRules: return Quoted(command[3]);
  }
  std::unreachable();
}

}  // namespace cartwheel::server
