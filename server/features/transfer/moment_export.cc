#include "server/features/transfer/moment_export.h"

#include <utility>

namespace cartwheel::server {

std::string MomentExport::Work(RdbWriter& rdb, Progress& progress, Now now) {
  constexpr uint64_t kBytesInTurn = 32UL << 10;
  constexpr size_t kMostKept = 4UL << 20;
  if (!moment_) moment_.emplace(post_, MomentTerms{.is_whole = true}, now);
  if (const auto taken = moment_->Take(now); taken != "") return taken.value_or("");
  if (!reader_) reader_.emplace(*moment_, Reading::kKeys);
  kept_ += reader_->Take(now);
  if (reader_->AtRisk().none() || kept_.size() > kMostKept) attempts_left_ = 0;
  if (attempts_left_ == 0) rdb.AddPieces(std::exchange(kept_, {}), moment_->time_ms());
  if (!rdb.error().empty()) return rdb.error();
  progress.Update(reader_->partitions_done(), cluster::kPartitions, now.monotonic_us);
  if (reader_->is_done()) rdb.End();
  std::string error = reader_->Ask(kBytesInTurn, now);
  if (error.empty() || attempts_left_ == 0) return error;
  --attempts_left_;
  kept_.clear();
  reader_.reset();
  moment_.reset();
  return "";
}

}  // namespace cartwheel::server
