#include "server/features/transfer/last_comparison.h"

#include <fmt/format.h>

#include "server/text/log.h"

namespace cartwheel::server {

void LastComparison::Begin() {
  keys_only_here_ = 0;
  comparison_.emplace(shared_.dialer, shared_.map.options(), shared_.databases,
                      [this](const StoredKey& key, Comparison::Difference difference) {
                        return DealsWith(key, difference);
                      });
}

bool LastComparison::DealsWith(const StoredKey& key, Comparison::Difference difference) {
  using enum Comparison::Difference;
  if (difference == kOnlyAtSource && shared_.tally.IsLeftOut(key)) return true;
  if (difference == kOnlyHere && shared_.copier.has_found_keys()) {
    ++keys_only_here_;
    return true;
  }
  if (is_second_) return false;
  shared_.copier.Note(key);
  ++copied_;
  return true;
}

std::expected<bool, std::string> LastComparison::Work(Now now) {
  if (!comparison_) {
    if (!shared_.copier.is_idle()) return false;
    is_second_ = true;
    Begin();
  }
  if (!shared_.copier.has_room()) return false;
  if (auto is_over = comparison_->Work(now); is_over != true) return is_over;
  if (const uint64_t different = comparison_->CountDifferent(); different > 0) {
    return std::unexpected(
        fmt::format("{} keys differ from the source's after their copy, such as {}. Does a client "
                    "still write there, or here?",
                    different, comparison_->examples().front()));
  }
  if (is_second_ || copied_ == 0) return true;
  LogWarning(fmt::format("the import has missed changes of {} keys, and copies them", copied_));
  comparison_.reset();
  return false;
}

}  // namespace cartwheel::server
