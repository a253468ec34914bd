// XINFO: what a stream, its groups and their consumers look like.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/ops/op.h"

namespace cartwheel::server {

struct XInfoOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  enum class About : uint8_t { kStream, kFullStream, kGroups, kConsumers };
  About about = About::kStream;
  std::string_view group{};
  uint64_t most = 10;   // of each list in kFullStream
  std::string error{};  // the reply if the key is a stream
};

void Apply(const XInfoOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
