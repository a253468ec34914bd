// Operations on Bloom filters.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/ops/op.h"

namespace cartwheel::server {

inline constexpr std::string_view kBloomCursorIsNoNumber = "ERR Second argument must be numeric";

struct BloomShape {
  static constexpr int64_t kMostCapacity = 1 << 30;
  static constexpr int64_t kMostExpansion = 32768;

  double error = 0.01;
  uint64_t capacity = 100;
  uint64_t expansion = 2;  // 0: the filter does not grow
};

struct BloomAddOp {
  static constexpr Access kAccess = Access::kUpdate;
  enum class Form : uint8_t { kReserve, kOne, kMany, kManyIfExists };
  Form form = Form::kOne;
  BloomShape shape;  // of a new filter
  Args items;
};

struct BloomReadOp {
  static constexpr Access kAccess = Access::kRead;
  enum class Question : uint8_t { kExists, kMExists, kCard, kInfo, kDebug, kScanDump };
  Question question = Question::kExists;
  Args args;  // behind the key
};

struct BloomLoadChunkOp {
  static constexpr Access kAccess = Access::kUpdate;
  int64_t cursor = 0;
  std::string_view chunk;
};

void Apply(const BloomAddOp& op, const OpInput& in, OpOutput& out);
void Apply(const BloomReadOp& op, const OpInput& in, OpOutput& out);
void Apply(const BloomLoadChunkOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
