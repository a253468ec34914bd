#include "server/features/backup/paced_reader.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {
namespace {

constexpr int64_t kSlicePeriodUs = 250;  // at least

}  // namespace

OrError<std::string> PacedReader::Read(bool may_ask, Now now) {
  if (reader_.is_asking()) round_us_ = now.monotonic_us - asked_us_;
  std::string pieces = reader_.Take(now);
  if (!may_ask || reader_.is_asking() || now.monotonic_us < asked_us_ + kSlicePeriodUs)
    return pieces;
  NoteActivity(now.monotonic_us);
  asked_us_ = now.monotonic_us;
  std::string error = reader_.Ask(BytesOfSlice(now.monotonic_us), now);
  if (!error.empty()) return std::unexpected(std::move(error));
  return pieces;
}

// The counts of two sources are far apart, so a new source looks busy at first.
void PacedReader::NoteActivity(int64_t now_us) {
  constexpr int64_t kWindowUs = 20'000;
  if (activity_before_ != 0 && now_us < window_from_us_ + kWindowUs) return;
  window_from_us_ = now_us;
  const uint64_t before = std::exchange(activity_before_, reader_.activity());
  activity_in_window_ = before == 0 ? UINT64_MAX : activity_before_ - before;
}

// A node reads 30 to 150 bytes a microsecond. The smallest slice grows with the time that the last
// answer has taken, so it delays clients by a fraction of what their turns take anyway. It also
// grows as time passes: changes must keep up with any load, and a full backup must end.
//
// The fewer commands the source has, the larger the slice. A client that sends as fast as it can
// gets a command in behind each slice, and so makes them smaller in each window.
uint64_t PacedReader::BytesOfSlice(int64_t now_us) const {
  constexpr int64_t kBytesPerUs = 8;
  constexpr uint64_t kBytesWhenIdle = 256 << 10;
  const int64_t age_us = now_us - began_us_;
  const int64_t doublings = reading_ == Reading::kChanges
                                ? std::min<int64_t>(age_us / 200'000, 7)
                                : std::min<int64_t>(age_us / 60'000'000, 4);
  const auto least = static_cast<uint64_t>(
      std::clamp<int64_t>(round_us_, kSlicePeriodUs, 2'000) * kBytesPerUs << doublings);
  return std::max(least, kBytesWhenIdle / std::max<uint64_t>(activity_in_window_ / 2, 1));
}

}  // namespace cartwheel::server
