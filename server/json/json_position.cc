#include "server/json/json_position.h"

#include <algorithm>

#include "cluster/base/encoding.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr size_t kDigitBytes = 6;
constexpr uint64_t kDigitEnd = uint64_t{1} << 8 * kDigitBytes;
// Insertions can halve this distance 24 times before a position needs another number.
constexpr uint64_t kInnerStep = uint64_t{1} << 24;

void AppendDigit(uint64_t digit, std::string& position) {
  position.resize(position.size() + kDigitBytes);
  cluster::StoreBig<kDigitBytes>(digit, &position[position.size() - kDigitBytes]);
}

}  // namespace

JsonPositions::JsonPositions(uint64_t index)
    : bytes_(kDigitBytes, '\0'), number_(kDigitEnd / 2 + index) {}

uint64_t JsonPositions::IndexOf(std::string_view position) {
  storage::Check(position.size() == kDigitBytes, "the element has come with its array");
  return cluster::LoadBig<kDigitBytes>(position.data()) - kDigitEnd / 2;
}

JsonPositions::JsonPositions(std::string_view before, std::string_view behind, uint64_t count,
                             uint64_t random)
    : JsonPositions(before, behind, count, {1, kInnerStep}, random) {}

JsonPositions JsonPositions::Spread(std::string_view before, std::string_view behind,
                                    uint64_t count, uint64_t least_step, uint64_t random) {
  return {before,
          behind,
          count,
          {std::min(least_step, kDigitEnd / 2 / (count + 1)), kDigitEnd},
          random};
}

// No position ends with 0, so there is room before each.
JsonPositions::JsonPositions(std::string_view before, std::string_view behind, uint64_t count,
                             Steps steps, uint64_t random) {
  for (;; at_ += kDigitBytes) {
    const bool has_low = at_ + kDigitBytes <= before.size();
    const bool has_high = at_ + kDigitBytes <= behind.size();
    const uint64_t low = has_low ? cluster::LoadBig<kDigitBytes>(&before[at_]) : 0;
    const uint64_t high = has_high ? cluster::LoadBig<kDigitBytes>(&behind[at_]) : kDigitEnd;
    if (high >= low + (count + 1) * (at_ == 0 ? 1 : steps.least)) {
      step_ = std::min(at_ == 0 ? 1 : steps.most, (high - low) / (count + 1));
      number_ = has_low ? low + step_ : high - count * step_;
      if (has_low == has_high) number_ = (low + high - (count - 1) * step_) / 2;
      break;
    }
    AppendDigit(low, bytes_);
    if (low < high) behind = {};
  }
  AppendDigit(0, bytes_);
  AppendDigit(IsPlanted(Mutation::kSharesArrayPositions) ? 1 : 1 + random % (kDigitEnd / 2),
              bytes_);
}

std::string_view JsonPositions::Next() {
  cluster::StoreBig<kDigitBytes>(number_, &bytes_[at_]);
  number_ += step_;
  return bytes_;
}

}  // namespace cartwheel::server
