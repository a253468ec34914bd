// A user as in Redis 7: passwords, and selectors that say what the user may do. Only the SHA-256 of
// a password is kept.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/acl/selector.h"

namespace cartwheel::server {

inline constexpr std::string_view kDefaultUser = "default";

class User {
 public:
  // It is off and may do nothing. `all_channels` is acl-pubsub-default, here and in Apply.
  explicit User(std::string_view name, bool all_channels = false)
      : name_(name), selectors_{Selector(all_channels)} {}

  // Applies all rules or none. A selector may be spread over several. The error shows no password.
  std::expected<void, std::string> Apply(Args rules, bool all_channels = false);
  // Replaces the passwords with those of requirepass and requirepass-also.
  void Require(std::string_view password, std::string_view also);

  // Takes the same time whichever password matches, and however much of it.
  bool Accepts(std::string_view password) const;
  bool has_no_password() const { return no_password_; }
  bool IsOpen() const { return is_on_ && no_password_; }

  bool MayDoAll() const { return selectors_.front().AllowsAll(); }
  bool LimitsDatabases() const;
  // Returns nullopt if the command is allowed.
  std::optional<Denial> Check(const Command& command, Args args, cluster::Database selected) const;
  // SORT can read keys that it does not name. Returns "BY" or "GET" if the user may not, else "".
  std::string_view DeniedOptionOf(const Command& command, Args args,
                                  cluster::Database selected) const;

  const std::string& name() const { return name_; }
  std::vector<std::string_view> Flags() const;
  const std::vector<std::string>& hashes() const { return hashes_; }
  std::span<const Selector> selectors() const { return selectors_; }  // the user's own first
  // The rules that make a new user the same, each selector as one; and these as one line.
  std::vector<std::string> Rules() const;
  std::string Describe() const;

 private:
  RuleResult ApplyOne(std::string_view rule, bool all_channels);
  RuleResult ChangePasswords(std::string_view rule);

  std::string name_;
  bool is_on_ = false;
  bool no_password_ = false;
  std::optional<bool> sanitizes_;    // only shown: RESTORE checks every payload
  std::vector<std::string> hashes_;  // in hex
  std::vector<Selector> selectors_;
};

using Users = std::map<std::string, User, std::less<>>;

// Empty words are left out.
std::vector<std::string_view> WordsOfRules(std::string_view text);

}  // namespace cartwheel::server
