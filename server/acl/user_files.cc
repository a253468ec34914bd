#include "server/acl/user_files.h"

#include <set>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/config_file.h"
#include "server/text/config_text.h"
#include "server/text/file.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::expected<Users, std::string> UsersOfLines(std::span<const Config::UserLine> lines,
                                               bool all_channels) {
  Users users;
  std::vector<std::string> errors;
  std::set<std::pair<std::string, std::string>> named;
  for (const auto& [place, words] : lines) {
    if (words.empty() || !IsOneWord(words[0])) {
      errors.push_back(place + "a line should start with user keyword followed by the username");
      continue;
    }
    // CONFIG REWRITE repeats the users of included files, so a later file replaces an earlier one.
    const std::string file = place.substr(0, place.rfind(':', place.size() - 3));
    const bool is_new = named.emplace(file, words[0]).second;
    const auto user = users.insert_or_assign(words[0], User(words[0], all_channels)).first;
    const std::vector<std::string_view> rules(words.begin() + 1, words.end());
    if (!is_new) errors.push_back(fmt::format("{}Duplicate user '{}' found", place, words[0]));
    if (const auto applied = user->second.Apply(rules, all_channels); !applied)
      errors.push_back(place + applied.error());
  }
  if (!errors.empty()) return std::unexpected(fmt::format("{}", fmt::join(errors, "\n")));
  return users;
}

}  // namespace

std::expected<Users, std::string> ReadUsers(const Config& config) {
  if (config.aclfile.empty()) return UsersOfLines(config.users, config.acl_all_channels);
  if (!config.users.empty())
    return std::unexpected(config.users[0].place +
                           "user: there is an aclfile too; keep all users in one of the two");
  auto text = ReadFile(config.aclfile);
  if (!text)
    return std::unexpected("Error loading ACLs, opening file '" + config.aclfile +
                           "': " + text.error());
  return ParseAclFile(InUtf8(*std::move(text)), config.aclfile, config.acl_all_channels);
}

std::expected<Users, std::string> ParseAclFile(std::string_view text, std::string_view name,
                                               bool all_channels) {
  std::vector<Config::UserLine> lines;
  size_t number = 0;
  for (const std::string_view line : SplitLines(text)) {
    ++number;
    const auto words = WordsOfRules(OptionText(line));
    if (words.empty()) continue;
    lines.push_back({fmt::format("{}:{}: ", name, number), {}});
    if (words[0] == "user") lines.back().words.assign(words.begin() + 1, words.end());
  }
  return UsersOfLines(lines, all_channels);
}

std::expected<std::string, std::string> FormatAclFile(const Users& users) {
  std::string text;
  for (const auto& [name, user] : users) {
    const auto again = ParseAclFile(user.Describe(), "", false);
    if (!again || !again->contains(name) || again->at(name).Rules() != user.Rules()) {
      return std::unexpected(
          "the user '" + name +
          "' could not be read again: it has no name, or a rule in a selector ends with ')'");
    }
    text += user.Describe() + '\n';
  }
  return text;
}

std::string WithUserLines(std::string_view text, const Users& users) {
  std::string out;
  for (const std::string_view line : SplitLines(text)) {
    const auto words = SplitWords(OptionText(line));
    if (!words || words->empty() || !EqualsIgnoreCase(words->front(), "user"))
      out.append(line) += '\n';
  }
  for (const auto& [name, user] : users) {
    out += "user " + QuoteWord(name);
    for (const std::string& rule : user.Rules()) out += ' ' + QuoteWord(rule);
    out += '\n';
  }
  return out;
}

}  // namespace cartwheel::server
