// One set of rights: commands, keys, channels and databases. A user may run a command if one of its
// selectors allows all of it. Categories and the places of keys come from the command table.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/acl/database_rights.h"
#include "server/table/command.h"

namespace cartwheel::server {

struct Denial {
  enum class Reason : uint8_t { kDatabase, kCommand, kKey, kAuth, kChannel };

  Reason reason = Reason::kCommand;
  size_t argument = 0;  // the key, channel or database

  auto operator<=>(const Denial&) const = default;
};

// The error is Redis's text.
using RuleResult = std::expected<void, std::string_view>;
inline constexpr std::string_view kRuleSyntaxError = "Syntax error";

// Whether it can be a name or a pattern: rules are separated by blanks.
bool IsOneWord(std::string_view text);

class Selector {
 public:
  explicit Selector(bool all_channels) : all_channels_(all_channels) {}

  RuleResult Apply(std::string_view rule);

  // Returns nullopt if the command is allowed.
  std::optional<Denial> Check(const Command& command, Args args, cluster::Database selected) const;
  bool AllowsChannel(std::string_view channel, bool is_pattern) const;
  bool ReadsAllKeys() const { return AllowsAllKeys(kReads); }
  // Whether it may read, and with `writes` also write, each key that begins with the prefix.
  bool AllowsPrefix(std::string_view prefix, bool writes) const;
  bool AllowsAll() const {
    return all_keys_ && all_channels_ && from_all_ && command_rules_.empty() &&
           databases_.has_all();
  }
  const DatabaseRights& databases() const { return databases_; }

  // As rules that give the same again.
  std::string Describe() const;
  std::string DescribeCommands() const;
  std::string DescribeKeys() const;
  std::string DescribeChannels() const;

 private:
  enum Use : uint8_t { kReads = 1, kWrites = 2 };
  struct KeyPattern {
    std::string pattern;
    uint8_t uses;
  };

  RuleResult AddKeys(std::string_view rule);
  RuleResult AddChannels(std::string_view pattern);
  RuleResult ChangeCommands(const std::string& rule);
  RuleResult ChangeNamed(std::string_view name, bool allows);
  void Set(const Command& command, bool allows);
  bool AllowsCommand(const Command& command, Args args) const;
  bool HasRule(char sign, std::string_view name) const;
  bool AllowsNamed(std::string_view name) const;
  bool AllowsAllKeys(Use use) const;
  bool AllowsKey(std::string_view key, uint32_t flags) const;

  bool from_all_ = false;  // the rules on commands follow +@all, not -@all
  std::vector<std::string> command_rules_;
  std::vector<bool> commands_ = std::vector<bool>(CommandTable().size());
  std::map<size_t, std::set<std::string>> first_arguments_;  // by row
  bool all_keys_ = false;
  std::vector<KeyPattern> keys_;
  bool all_channels_;
  std::vector<std::string> channels_;
  DatabaseRights databases_;
};

}  // namespace cartwheel::server
