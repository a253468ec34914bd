// What the rows of the command table have in common: key positions and the rows that every
// container has.
#pragma once

#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {

constexpr KeyPositions OneKey(uint32_t flags) {
  return {1, 1, 1, flags};
}
constexpr KeyPositions OneKeyByArgs(uint32_t (*flags_of)(Args args)) {
  KeyPositions keys = OneKey(kKeyRw | kKeyAccess | kKeyUpdate | kKeyVariable);
  keys.flags_of = flags_of;
  return keys;
}
constexpr KeyPositions KeyAfterSubcommand(uint32_t flags) {
  return {2, 2, 1, flags};
}
constexpr KeyPositions AllKeys(uint32_t flags) {
  return {1, -1, 1, flags};
}
constexpr KeyPositions TwoKeys(uint32_t flags, uint32_t flags_of_second) {
  return {1, 2, 1, flags, flags_of_second};
}

// For Command::is_secret: all arguments behind this one.
template <size_t kLastShown>
bool IsBehind(Args /*args*/, size_t index) {
  return index > kLastShown;
}

constexpr Command ContainerRow(std::string_view name, std::string_view group,
                               std::string_view since, std::string_view summary) {
  return {.name = name,
          .arity = -2,
          .group = group,
          .since = since,
          .complexity = "Depends on the subcommand",
          .summary = summary};
}

constexpr Command WithTraits(uint64_t traits, Command row) {
  row.traits |= traits;
  return row;
}

constexpr Command HelpRow(std::string_view name, std::string_view group, std::string_view since,
                          uint32_t acl) {
  return {.name = name,
          .arity = 2,
          .flags = kLoading | kStale,
          .acl = acl,
          .handler = With<ContainerHelp>,
          .group = group,
          .since = since,
          .summary = "Prints this help."};
}

}  // namespace cartwheel::server
