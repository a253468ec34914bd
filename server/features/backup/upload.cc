#include "server/features/backup/upload.h"

#include <algorithm>
#include <utility>

#include "server/features/moment/piece.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kSlicePeriodUs = 250;  // at least

}  // namespace

std::optional<std::string> Upload::Read(Now now) {
  constexpr size_t kPartBytes = 2UL << 20;
  constexpr int64_t kPatienceUs = 60'000'000;
  if (reader_.is_asking()) round_us_ = now.monotonic_us - asked_us_;
  const std::string pieces = reader_.Take(now);
  bytes_ += pieces.size();
  if (!part_.empty() && part_.size() + pieces.size() > kPartBytes) {
    Queue(name_.OfPart(++parts_), std::exchange(part_, {}), 0);
    part_.reserve(kPartBytes);
  }
  part_ += pieces;
  if (reader_.is_done()) return "";
  if (queue_.bytes() >= kMostQueued)
    return now.monotonic_us - asked_us_ < kPatienceUs
               ? std::nullopt
               : std::optional("no file was stored for a minute");
  if (reader_.is_asking() || now.monotonic_us < asked_us_ + kSlicePeriodUs) return std::nullopt;
  std::string error = AskForSlice(now);
  return error.empty() ? std::nullopt : std::optional(std::move(error));
}

// A node reads 30 to 150 bytes a microsecond. A slice grows with the time that the last answer
// has taken, so it delays clients by a fraction of what their turns take anyway. The pause behind
// it frees the core for other processes. Slices also grow as time passes: changes must keep up with
// any load, and all nodes keep old records while a full backup lasts.
std::string Upload::AskForSlice(Now now) {
  constexpr int64_t kBytesPerUs = 8;
  const int64_t age_us = now.monotonic_us - began_us_;
  const int64_t doublings = name_.base_ms == 0 ? std::min<int64_t>(age_us / 60'000'000, 4)
                                               : std::min<int64_t>(age_us / 200'000, 7);
  asked_us_ = now.monotonic_us;
  return reader_.Ask(
      static_cast<uint64_t>(std::clamp<int64_t>(round_us_, kSlicePeriodUs, 2'000) * kBytesPerUs
                            << doublings),
      now);
}

void Upload::Finish(BackupHead head) {
  head.earlier_parts = parts_;
  const std::string encoded = head.Encode();
  Queue(name_.Text(), encoded + part_, encoded.size());
}

void Upload::Queue(std::string name, std::string content, size_t pieces_at) {
  constexpr size_t kBytesOfJob = 4096;  // so many small files cannot pile up either
  const size_t bytes = kBytesOfJob + content.size();
  queue_.Add({[name = std::move(name), content = std::move(content), pieces_at](FileStore& store) {
                return WriteBackupFile(store, name, content,
                                       HaveNewFormats(std::string_view(content).substr(pieces_at)));
              },
              bytes});
}

}  // namespace cartwheel::server
