#include "server/features/backup/side_state_lines.h"

#include <algorithm>
#include <utility>

#include "server/blocks/shared_functions.h"
#include "server/config/config_table.h"
#include "server/features/options/shared_options.h"
#include "server/features/search/search.h"
#include "server/features/search/search_talk.h"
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
    case SideState::kIndexes:
      for (const std::vector<std::string>& command : parts.search.Definitions())
        lines.push_back(JoinWords(std::vector<std::string_view>(command.begin(), command.end())));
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

OrError<> AddUser(const std::string& line, std::vector<Restoration>& all) {
  const std::vector<std::string_view> words = WordsOfRules(line);
  if (words.size() < 2) return std::unexpected("the backup has a user without a name");
  User user(words[1], false);
  if (!user.Apply(Args(words).subspan(2), false))
    return std::unexpected("the rules of the user " + Quoted(words[1]) + " do not hold here");
  all.push_back({.name = Quoted(words[1]), .user = std::move(user)});
  return {};
}

// A rule of this cluster for the same keys stays as it is.
OrError<> AddTagRule(const std::string& line, const cluster::TagRules& present,
                     std::vector<Restoration>& all) {
  cluster::ByteReader in(line);
  const std::vector<cluster::TagRule> rules = cluster::TakeRules(in);
  if (!in.ok() || rules.size() != 1)
    return std::unexpected("the backup has an ill-formed tag rule");
  const cluster::TagRule& rule = rules[0];
  if (std::ranges::any_of(present.rules, [&](const auto& own) { return own.HasSameKeys(rule); }))
    return {};
  std::vector<std::string> command = {"CLUSTER", "TAG", "ADD", rule.pattern};
  if (!rule.pattern.contains("{*}")) command.push_back(rule.tag);
  if (rule.database != cluster::kAnyDatabase)
    command.insert(command.end(), {"DB", std::to_string(rule.database)});
  all.push_back({Quoted(rule.pattern), std::move(command)});
  return {};
}

// A line is the command that creates an index or an alias.
OrError<> AddIndex(const std::string& line, std::vector<Restoration>& all) {
  const std::vector<std::string_view> words = SplitWords(line);
  const bool is_index = !words.empty() && words[0] == "FT.CREATE";
  if (words.size() < 3 || (!is_index && words[0] != "FT.ALIASUPDATE"))
    return std::unexpected("the backup has an ill-formed index");
  if (is_index) all.push_back({Quoted(words[1]), {"FT._DROPINDEXIFX", std::string(words[1])}});
  all.push_back({Quoted(words[1]), {words.begin(), words.end()}});
  return {};
}

OrError<> AddRestoration(SideState state, const std::string& line, const BackupParts& parts,
                         std::vector<Restoration>& all) {
  switch (state) {
    case SideState::kFunctions:
      all.push_back({"all libraries", {"FUNCTION", "RESTORE", line, "FLUSH"}});
      break;
    case SideState::kUsers: return AddUser(line, all);
    case SideState::kTagRules: return AddTagRule(line, parts.member.tagging().current, all);
    case SideState::kIndexes: return AddIndex(line, all);
    case SideState::kOptions: {
      const std::string name = line.substr(0, line.find(' '));
      all.push_back({Quoted(name), {"CONFIG", "SET", name, line.substr(line.find(' ') + 1)}});
    }
  }
  return {};
}

}  // namespace

SideStateLines SideStatesOfNow(const BackupParts& parts) {
  SideStateLines states;
  for (const SideStateRow& row : kSideStates) states[row.state] = LinesOfNow(row.state, parts);
  return states;
}

OrError<std::vector<Restoration>> RestorationsOf(SideState state,
                                                 const std::vector<std::string>& lines,
                                                 const BackupParts& parts) {
  const std::vector<std::string> present = LinesOfNow(state, parts);
  std::vector<Restoration> all;
  for (const std::string& line : lines) {
    // An index that is replaced loses its aliases.
    const bool may_be_lost =
        state == SideState::kIndexes && !all.empty() && line.contains("FT.ALIASUPDATE");
    if (std::ranges::contains(present, line) && !may_be_lost) continue;
    if (const auto added = AddRestoration(state, line, parts, all); !added)
      return std::unexpected(added.error());
  }
  return all;
}

}  // namespace cartwheel::server
