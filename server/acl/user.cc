#include "server/acl/user.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/base/mac.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kPasswordSigns = "><#!";

std::string HashOfPassword(std::string_view password) {
  return fmt::format("{:02x}", fmt::join(cluster::Sha256(password), ""));
}

// Rules that were given as one word by mistake have their password in the middle.
std::string WithoutPassword(std::string_view rule) {
  const size_t sign = rule.find_first_of(kPasswordSigns);
  if (sign == std::string_view::npos) return std::string(ShownInError(rule));
  return std::string(ShownInError(rule.substr(0, sign + 1))) + "(redacted)";
}

std::expected<std::vector<std::string>, std::string> WithWholeSelectors(Args rules) {
  std::vector<std::string> whole;
  for (size_t i = 0; i < rules.size(); ++i) {
    const std::string_view first = rules[i];
    std::string& rule = whole.emplace_back(first);
    while (rule.starts_with('(') && !rule.ends_with(')')) {
      if (++i == rules.size())
        return std::unexpected("Unmatched parenthesis in acl selector starting at '" +
                               WithoutPassword(first) + "'.");
      rule.append(" ").append(rules[i]);
    }
  }
  return whole;
}

}  // namespace

std::vector<std::string_view> WordsOfRules(std::string_view text) {
  std::vector<std::string_view> words;
  while (!text.empty()) {
    const size_t length = std::min(text.find_first_of(" \t"), text.size());
    if (length > 0) words.push_back(text.substr(0, length));
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  return words;
}

std::expected<void, std::string> User::Apply(Args rules, bool all_channels) {
  const auto whole = WithWholeSelectors(rules);
  if (!whole) return std::unexpected(whole.error());
  User changed = *this;
  for (const std::string& rule : *whole) {
    const RuleResult applied = rule.empty() ? RuleResult() : changed.ApplyOne(rule, all_channels);
    if (!applied)
      return std::unexpected(fmt::format("Error in ACL SETUSER modifier '{}': {}",
                                         WithoutPassword(rule), applied.error()));
  }
  *this = std::move(changed);
  return {};
}

RuleResult User::ApplyOne(std::string_view rule, bool all_channels) {
  const std::string lower = ToLower(rule);
  if (lower == "on" || lower == "off") {
    is_on_ = lower == "on";
  } else if (lower == "nopass" || lower == "resetpass") {
    no_password_ = lower == "nopass";
    hashes_.clear();
  } else if (lower == "sanitize-payload" || lower == "skip-sanitize-payload") {
    sanitizes_ = lower == "sanitize-payload";
  } else if (lower == "clearselectors") {
    selectors_.erase(selectors_.begin() + 1, selectors_.end());
  } else if (lower == "reset") {
    *this = User(name_, all_channels);
    sanitizes_ = true;
  } else if (rule[0] == '(') {
    selectors_.emplace_back(all_channels);
    for (const std::string_view word : WordsOfRules(rule.substr(1, rule.size() - 2))) {
      if (const RuleResult applied = selectors_.back().Apply(word); !applied) return applied;
    }
  } else {
    return kPasswordSigns.contains(rule[0]) ? ChangePasswords(rule)
                                            : selectors_.front().Apply(rule);
  }
  return {};
}

RuleResult User::ChangePasswords(std::string_view rule) {
  const std::string hash = rule[0] == '>' || rule[0] == '<' ? HashOfPassword(rule.substr(1))
                                                            : std::string(rule.substr(1));
  if (hash.size() != 2 * sizeof(cluster::Mac) ||
      hash.find_first_not_of("0123456789abcdef") != std::string::npos) {
    return std::unexpected(
        "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
        "characters");
  }
  if (rule[0] == '>' || rule[0] == '#') {
    no_password_ = false;
    if (std::ranges::count(hashes_, hash) == 0) hashes_.push_back(hash);
  } else if (std::erase(hashes_, hash) == 0) {
    return std::unexpected("The password you are trying to remove from the user does not exist");
  }
  return {};
}

void User::Require(std::string_view password, std::string_view also) {
  no_password_ = password.empty();
  hashes_.clear();
  if (no_password_) return;
  hashes_.push_back(HashOfPassword(password));
  if (!also.empty() && also != password) hashes_.push_back(HashOfPassword(also));
}

bool User::Accepts(std::string_view password) const {
  const std::string given = HashOfPassword(password);
  bool is_known = no_password_;
  for (const std::string& hash : hashes_) is_known |= cluster::SameBytes(hash, given);
  return is_known && is_on_;
}

bool User::LimitsDatabases() const {
  return std::ranges::any_of(selectors_,
                             [](const Selector& each) { return !each.databases().has_all(); });
}

// The selector that came furthest names the reason.
std::optional<Denial> User::Check(const Command& command, Args args,
                                  cluster::Database selected) const {
  Denial furthest{Denial::Reason::kDatabase};
  for (const Selector& selector : selectors_) {
    const auto denial = selector.Check(command, args, selected);
    if (!denial) return std::nullopt;
    furthest = std::max(furthest, *denial);
  }
  return furthest;
}

std::string_view User::DeniedOptionOf(const Command& command, Args args,
                                      cluster::Database selected) const {
  const auto reads_all = [&](const Selector& each) {
    return each.ReadsAllKeys() && !each.Check(command, args, selected);
  };
  if (!command.keys.by_patterns || std::ranges::any_of(selectors_, reads_all)) return "";
  for (size_t i = 2; i + 1 < args.size(); ++i) {
    if (EqualsIgnoreCase(args[i], "get")) return "GET";
    if (EqualsIgnoreCase(args[i], "by") && args[i + 1].contains('*')) return "BY";
    if (EqualsIgnoreCase(args[i], "by") || EqualsIgnoreCase(args[i], "store")) ++i;
  }
  return "";
}

std::vector<std::string_view> User::Flags() const {
  std::vector<std::string_view> flags = {is_on_ ? "on" : "off"};
  if (no_password_) flags.emplace_back("nopass");
  if (sanitizes_) flags.emplace_back(*sanitizes_ ? "sanitize-payload" : "skip-sanitize-payload");
  return flags;
}

std::vector<std::string> User::Rules() const {
  std::vector<std::string> rules;
  for (const std::string_view flag : Flags()) rules.emplace_back(flag);
  for (const std::string& hash : hashes_) rules.push_back('#' + hash);
  const std::string own = selectors_.front().Describe();
  for (const std::string_view word : WordsOfRules(own)) rules.emplace_back(word);
  for (const Selector& selector : selectors().subspan(1))
    rules.push_back('(' + selector.Describe() + ')');
  return rules;
}

std::string User::Describe() const {
  return fmt::format("user {} {}", name_, fmt::join(Rules(), " "));
}

}  // namespace cartwheel::server
