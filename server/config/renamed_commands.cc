#include "server/config/renamed_commands.h"

#include <utility>

#include "server/text/text.h"

namespace cartwheel::server {

void RenamedCommands::Add(Line line) {
  const std::string meaning = ToLower(MeaningOf(line.name).value_or(""));
  meanings_[ToLower(line.name)] = "";
  if (!line.new_name.empty()) meanings_[ToLower(line.new_name)] = meaning;
  lines_.push_back(std::move(line));
}

std::optional<std::string_view> RenamedCommands::MeaningOf(std::string_view word) const {
  const auto found = meanings_.find(ToLower(word));
  if (found == meanings_.end()) return word;
  return found->second.empty() ? std::nullopt : std::optional<std::string_view>(found->second);
}

}  // namespace cartwheel::server
