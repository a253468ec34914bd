#include "server/acl/selector.h"

#include <algorithm>

#include "server/table/command_names.h"
#include "server/table/counterparts.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kUnknownInRule = "Unknown command or category name in ACL";

// Rules that were written for Redis stay valid, though they have no effect on such a command.
bool IsOnlyInRedis(std::string_view name) {
  if (!MissingModuleOf(name).empty() || name.starts_with("json.") || name.starts_with("bf.") ||
      name.starts_with("ft."))
    return true;
  return std::ranges::any_of(MissingCommands(), [name](const MissingCommand& missing) {
    return missing.name == name || missing.name == name.substr(0, name.find('|'));
  });
}

bool IsCategoryOnlyInRedis(std::string_view name) {
  constexpr std::string_view kNames[] = {"array", "cms", "cuckoo", "tdigest", "timeseries", "topk"};
  return std::ranges::count(kNames, name) > 0;
}

// They follow the name of the command.
size_t CountChannels(const Command& command, Args args) {
  if (command.channels == Channels::kNone) return 0;
  return command.publishes() ? std::min<size_t>(args.size() - 1, 1) : args.size() - 1;
}

}  // namespace

bool IsOneWord(std::string_view text) {
  return std::ranges::none_of(
      text, [](char c) { return c == ' ' || c == '\0' || (c >= '\t' && c <= '\r'); });
}

// ---- rules

RuleResult Selector::Apply(std::string_view rule) {
  const std::string lower = ToLower(rule);
  if (lower == "allkeys" || lower == "~*" || lower == "resetkeys") {
    all_keys_ = lower != "resetkeys";
    keys_.clear();
  } else if (lower == "allchannels" || lower == "&*" || lower == "resetchannels") {
    all_channels_ = lower != "resetchannels";
    channels_.clear();
  } else if (lower == "allcommands" || lower == "+@all" || lower == "nocommands" ||
             lower == "-@all") {
    from_all_ = lower == "allcommands" || lower == "+@all";
    commands_.assign(commands_.size(), from_all_);
    first_arguments_.clear();
    command_rules_.clear();
  } else if (rule.starts_with('~') || rule.starts_with('%')) {
    return AddKeys(rule);
  } else if (rule.starts_with('&')) {
    return AddChannels(rule.substr(1));
  } else if (rule.starts_with('+') || rule.starts_with('-')) {
    return ChangeCommands(lower);
  } else if (DatabaseRights::IsRule(lower)) {
    return databases_.Apply(lower);
  } else {
    return std::unexpected(kRuleSyntaxError);
  }
  return {};
}

RuleResult Selector::AddKeys(std::string_view rule) {
  if (all_keys_) {
    return std::unexpected(
        "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not "
        "have any effect. Try 'resetkeys' to start with an empty list of patterns");
  }
  const size_t tilde = std::min(rule.find('~'), rule.size());
  uint8_t uses = tilde == 0 ? kReads | kWrites : 0;
  for (size_t i = 1; i < tilde; ++i) {
    if (Lower(rule[i]) != 'r' && Lower(rule[i]) != 'w') return std::unexpected(kRuleSyntaxError);
    uses |= Lower(rule[i]) == 'r' ? kReads : kWrites;
  }
  const std::string_view pattern = rule.substr(std::min(tilde + 1, rule.size()));
  if (uses == 0 || !IsOneWord(pattern)) return std::unexpected(kRuleSyntaxError);
  const auto known = std::ranges::find(keys_, pattern, &KeyPattern::pattern);
  known == keys_.end() ? keys_.push_back({std::string(pattern), uses}) : void(known->uses |= uses);
  return {};
}

RuleResult Selector::AddChannels(std::string_view pattern) {
  if (all_channels_) {
    return std::unexpected(
        "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does "
        "not have any effect. Try 'resetchannels' to start with an empty list of channels");
  }
  if (!IsOneWord(pattern)) return std::unexpected(kRuleSyntaxError);
  if (std::ranges::count(channels_, pattern) == 0) channels_.emplace_back(pattern);
  return {};
}

RuleResult Selector::ChangeCommands(const std::string& rule) {
  const bool allows = rule[0] == '+';
  const std::string name = rule.substr(1);
  if (!IsOneWord(name)) return std::unexpected(kUnknownInRule);
  if (name.starts_with('@')) {
    const uint32_t category = AclCategoryByName(name.substr(1));
    if (category == 0 && !IsCategoryOnlyInRedis(name.substr(1)))
      return std::unexpected(kUnknownInRule);
    for (const Command& command : CommandTable()) {
      if ((AclCategoriesOf(command) & category) != 0) Set(command, allows);
    }
  } else if (const RuleResult changed = ChangeNamed(name, allows); !changed) {
    return changed;
  }
  std::erase_if(command_rules_, [&](std::string_view earlier) {
    return earlier.substr(1) == name || earlier.substr(1).starts_with(name + '|');
  });
  command_rules_.push_back(rule);
  return {};
}

RuleResult Selector::ChangeNamed(std::string_view name, bool allows) {
  if (const Command* const command = FindByFullName(name)) {
    Set(*command, allows);
    return {};
  }
  if (IsOnlyInRedis(name)) return {};
  const size_t bar = name.rfind('|');
  const Command* const command = FindByFullName(name.substr(0, bar));
  if (!allows || command == nullptr) return std::unexpected(kUnknownInRule);
  if (command->name.contains('|'))
    return std::unexpected("Allowing first-arg of a subcommand is not supported");
  if (bar + 1 == name.size()) return std::unexpected(kRuleSyntaxError);
  if (IsContainer(*command)) return std::unexpected(kUnknownInRule);
  first_arguments_[IndexOf(*command)].emplace(name.substr(bar + 1));
  return {};
}

void Selector::Set(const Command& command, bool allows) {
  commands_[IndexOf(command)] = allows;
  first_arguments_.erase(IndexOf(command));
  for (const Command& subcommand : SubcommandsOf(command)) commands_[IndexOf(subcommand)] = allows;
}

// ---- checks

std::optional<Denial> Selector::Check(const Command& command, Args args,
                                      cluster::Database selected) const {
  if (const auto argument = databases_.FindForbidden(command, args, selected))
    return Denial{Denial::Reason::kDatabase, *argument};
  if (!AllowsCommand(command, args)) return Denial{};
  const Counterpart* const counterpart = CounterpartOf(command);
  if (counterpart != nullptr && !HasRule('+', command.name) && !AllowsNamed(counterpart->name))
    return Denial{};
  if (!all_keys_) {
    if (counterpart != nullptr && counterpart->all_keys != 0 &&
        !AllowsAllKeys((counterpart->all_keys & kKeyAccess) != 0 ? kReads : kWrites))
      return Denial{Denial::Reason::kKey};
    std::vector<size_t> keys;
    KeyIndexesOf(command, args, keys);
    for (size_t n = 0; n < keys.size(); ++n) {
      if (!AllowsKey(args[keys[n]], KeyFlagsAt(command, args, n)))
        return Denial{Denial::Reason::kKey, keys[n]};
    }
  }
  for (size_t i = 1, channels = CountChannels(command, args); i <= channels; ++i) {
    if (!AllowsChannel(args[i], command.channels == Channels::kPatterns))
      return Denial{Denial::Reason::kChannel, i};
  }
  return std::nullopt;
}

bool Selector::AllowsCommand(const Command& command, Args args) const {
  if (commands_[IndexOf(command)] || (command.flags & kNoAuthNeeded) != 0) return true;
  const auto first = first_arguments_.find(IndexOf(command));
  return first != first_arguments_.end() && args.size() > 1 &&
         first->second.contains(ToLower(args[1]));
}

bool Selector::AllowsKey(std::string_view key, uint32_t flags) const {
  const int uses = ((flags & kKeyAccess) != 0 ? kReads : 0) |
                   ((flags & (kKeyInsert | kKeyUpdate | kKeyDelete)) != 0 ? kWrites : 0);
  return std::ranges::any_of(keys_, [&](const KeyPattern& each) {
    return (each.uses & uses) == uses && GlobMatch(each.pattern, key);
  });
}

bool Selector::AllowsChannel(std::string_view channel, bool is_pattern) const {
  return all_channels_ || std::ranges::any_of(channels_, [&](std::string_view allowed) {
           return is_pattern ? allowed == channel : GlobMatch(allowed, channel);
         });
}

// A pattern that ends with a star and matches the prefix also matches whatever follows it.
bool Selector::AllowsPrefix(std::string_view prefix, bool writes) const {
  const int uses = kReads | (writes ? kWrites : 0);
  return all_keys_ || std::ranges::any_of(keys_, [&](const KeyPattern& each) {
           const std::string_view pattern = each.pattern;
           const bool ends_with_star = pattern.ends_with('*') && !pattern.ends_with("\\*") &&
                                       pattern.rfind('[') + 1 <= pattern.rfind(']') + 1;
           return (each.uses & uses) == uses &&
                  (pattern == "*" || (ends_with_star && GlobMatch(pattern, prefix)));
         });
}

bool Selector::AllowsAllKeys(Use use) const {
  return all_keys_ || std::ranges::any_of(keys_, [use](const KeyPattern& each) {
           return each.pattern == "*" && (each.uses & use) != 0;
         });
}

// Whether a rule names the command or its container.
bool Selector::HasRule(char sign, std::string_view name) const {
  return std::ranges::any_of(command_rules_, [&](std::string_view rule) {
    return rule[0] == sign && (rule.substr(1) == name || rule.substr(1) == FirstWordOf(name));
  });
}

// REPLICAOF is missing here, so only its rules say whether it was taken away.
bool Selector::AllowsNamed(std::string_view name) const {
  const Command* const command = FindByFullName(name);
  if (command != nullptr) return commands_[IndexOf(*command)];
  return !HasRule('-', name) && !(name == "replicaof" && HasRule('-', "slaveof"));
}

// ---- as text

std::string Selector::Describe() const {
  std::string text = DescribeKeys();
  if (!text.empty()) text += ' ';
  if (!all_channels_) text += "resetchannels ";
  if (all_channels_ || !channels_.empty()) text += DescribeChannels() + ' ';
  if (!databases_.has_all()) text += databases_.Describe() + ' ';
  return text + DescribeCommands();
}

std::string Selector::DescribeCommands() const {
  std::string text = from_all_ ? "+@all" : "-@all";
  for (const std::string& rule : command_rules_) text += ' ' + rule;
  return text;
}

// No pattern may follow ~*, so a * among others keeps its letters.
std::string Selector::DescribeKeys() const {
  std::string text = all_keys_ ? "~*" : "";
  for (const auto& [pattern, uses] : keys_) {
    if (!text.empty()) text += ' ';
    text += uses == kReads ? "%R~" : uses == kWrites ? "%W~" : pattern == "*" ? "%RW~" : "~";
    text += pattern;
  }
  return text;
}

std::string Selector::DescribeChannels() const {
  std::string text = all_channels_ ? "&*" : "";
  for (const std::string& pattern : channels_) text += (text.empty() ? "&" : " &") + pattern;
  return text;
}

}  // namespace cartwheel::server
