// Which databases a command uses, for users that are limited to some of them.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "server/table/command.h"
#include "server/table/counterparts.h"

namespace cartwheel::server {

enum class DatabaseUse : uint8_t {
  kNone,
  kSelected,
  kArguments,          // each argument names a database
  kSelectedAndSecond,  // the second argument names another one
  kSelectedAndOption,  // the option DB names another one
  kAll,
};

inline DatabaseUse DatabaseUseOf(const Command& command) {
  using enum DatabaseUse;
  static constexpr std::pair<std::string_view, DatabaseUse> kUnusual[] = {
      {"select", kArguments},
      {"swapdb", kArguments},
      {"move", kSelectedAndSecond},
      {"copy", kSelectedAndOption},
      {"flushall", kAll},
      {"sync", kAll},
      {"psync", kAll},
      {"watch", kSelected},
      {"debug", kSelected},
      {"cluster|countkeysinslot", kSelected},
      {"cluster|getkeysinslot", kSelected}};
  for (const auto& [name, use] : kUnusual) {
    if (name == command.name) return use;
  }
  const Counterpart* const counterpart = CounterpartOf(command);
  if (counterpart != nullptr && counterpart->all_keys != 0) return kAll;
  const bool is_on_data = command.parse != nullptr || command.program != Program::kNone ||
                          (AclCategoriesOf(command) & (kAclKeyspace | kAclRead | kAclWrite)) != 0;
  return is_on_data ? kSelected : kNone;
}

}  // namespace cartwheel::server
