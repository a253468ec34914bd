#include "server/backup/upload.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

std::optional<std::string> Upload::Read(Now now) {
  constexpr size_t kPartBytes = 2UL << 20;
  constexpr int64_t kPatienceUs = 60'000'000;
  const std::string pieces = reader_.Take(now);
  bytes_ += pieces.size();
  if (!part_.empty() && part_.size() + pieces.size() > kPartBytes) {
    Queue(name_.OfPart(++parts_), std::exchange(part_, {}));
    part_.reserve(kPartBytes);
  }
  part_ += pieces;
  if (reader_.is_done()) return "";
  if (queue_.bytes() >= kMostQueued)
    return now.monotonic_us - asked_us_ < kPatienceUs
               ? std::nullopt
               : std::optional("no file was stored for a minute");
  const uint64_t due = reader_.is_asking() ? 0 : BytesDue(now);
  if (due == 0) return std::nullopt;
  asked_us_ = now.monotonic_us;
  std::string error = reader_.Ask(due, now);
  return error.empty() ? std::nullopt : std::optional(std::move(error));
}

// A node reads some 200 bytes in a microsecond. So a slice delays clients by a fraction of the time
// that their turn takes anyway. Changes must keep up with any load, and get faster when they are
// late.
uint64_t Upload::BytesDue(Now now) const {
  constexpr int64_t kBytesPerUs = 16;
  constexpr int64_t kLeastBytes = 2 << 10;
  constexpr int64_t kMostBytes = 64 << 10;
  const int64_t haste =
      name_.base_ms == 0 ? 0 : std::min<int64_t>((now.monotonic_us - began_us_) / 250'000, 5);
  const int64_t bytes = std::min((now.monotonic_us - asked_us_) * kBytesPerUs, kMostBytes) << haste;
  return bytes < kLeastBytes ? 0 : static_cast<uint64_t>(bytes);
}

void Upload::Finish(BackupHead head) {
  head.earlier_parts = parts_;
  Queue(name_.Text(), head.Encode() + part_);
}

void Upload::Queue(std::string name, std::string content) {
  constexpr size_t kBytesOfJob = 4096;  // so many small files cannot pile up either
  const size_t bytes = kBytesOfJob + content.size();
  queue_.Add({[name = std::move(name), content = std::move(content)](FileStore& store) {
                return WriteBackupFile(store, name, content);
              },
              bytes});
}

}  // namespace cartwheel::server
