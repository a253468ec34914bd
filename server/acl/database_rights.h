// The databases that a selector may use: Valkey's rules alldbs, resetdbs and db=.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/table/command.h"

namespace cartwheel::server {

class DatabaseRights {
 public:
  // Both take a rule in lower case. Each rule replaces the earlier ones.
  static bool IsRule(std::string_view rule) {
    return rule == "alldbs" || rule == "resetdbs" || rule.starts_with("db=");
  }
  std::expected<void, std::string_view> Apply(std::string_view rule);

  bool has_all() const { return has_all_; }
  bool has_none() const { return !has_all_ && allowed_.empty(); }
  // Returns nullopt if the command uses only allowed databases. Otherwise returns the argument that
  // names a forbidden one, or 0 if no argument names it.
  std::optional<size_t> FindForbidden(const Command& command, Args args,
                                      cluster::Database selected) const;
  std::string Describe() const;  // as a rule

 private:
  bool has_all_ = true;
  std::set<int64_t> allowed_;
};

}  // namespace cartwheel::server
