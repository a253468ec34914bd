#include "server/acl/database_rights.h"

#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/acl/selector.h"
#include "server/table/database_use.h"
#include "server/text/text.h"

namespace cartwheel::server {

RuleResult DatabaseRights::Apply(std::string_view rule) {
  std::set<int64_t> named;
  if (rule.starts_with("db=")) {
    for (const auto text : std::views::split(rule.substr(3), ',')) {
      const auto number = ParseInteger(std::string_view(text.begin(), text.end()));
      if (!number) return std::unexpected(kRuleSyntaxError);
      if (*number < 0 || *number > INT32_MAX)
        return std::unexpected("The provided database ID is out of range");
      named.insert(*number);
    }
    if (named.empty()) return std::unexpected(kRuleSyntaxError);
  }
  has_all_ = rule == "alldbs";
  allowed_ = std::move(named);
  return {};
}

std::optional<size_t> DatabaseRights::FindForbidden(const Command& command, Args args,
                                                    cluster::Database selected) const {
  using enum DatabaseUse;
  const DatabaseUse use = has_all_ ? kNone : DatabaseUseOf(command);
  if (use == kNone) return std::nullopt;
  if (use == kAll || (use != kArguments && !allowed_.contains(selected))) return 0;
  for (size_t i = 1; use != kSelected && i < args.size(); ++i) {
    const bool is_database =
        use == kArguments || (use == kSelectedAndSecond && i == 2) ||
        (use == kSelectedAndOption && i > 3 && EqualsIgnoreCase(args[i - 1], "db"));
    if (is_database && !allowed_.contains(ParseInteger(args[i]).value_or(-1))) return i;
  }
  return std::nullopt;
}

std::string DatabaseRights::Describe() const {
  if (allowed_.empty()) return has_all_ ? "alldbs" : "resetdbs";
  return fmt::format("db={}", fmt::join(allowed_, ","));
}

}  // namespace cartwheel::server
