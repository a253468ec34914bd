// The modules of Redis whose commands are built in, under the names that clients look for.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/table/command.h"

namespace cartwheel::server {

struct BuiltInModule {
  static constexpr int64_t kVersion = 80800;

  std::string_view name;
  AclCategory commands;
};
inline constexpr BuiltInModule kBuiltInModules[] = {
    {"ReJSON", kAclJson}, {"bf", kAclBloom}, {"search", kAclSearch}};

}  // namespace cartwheel::server
