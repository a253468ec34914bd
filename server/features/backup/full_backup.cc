#include "server/features/backup/full_backup.h"

#include "server/features/moment/piece.h"
#include "storage/check.h"

namespace cartwheel::server {

OrError<> FullBackup::AddChanges(std::string_view pieces) {
  storage::Check(!reader_, "changes stand behind all that was read from their base");
  if (file_.queued_bytes() > 2 * PartWriter::kMostQueued)
    return std::unexpected("the location takes a full backup more slowly than its keys change");
  std::string wanted;
  cluster::ByteReader in(pieces);
  while (const auto piece = TakePiece(in)) {
    if (place_.has_begun(cluster::PartitionOf(cluster::SlotIn(piece->store_key))))
      AppendPiece(*piece, wanted);
  }
  file_.Add(wanted);
  return {};
}

void FullBackup::GoOnAt(const Moment& moment, const MomentReader* changes) {
  reader_.emplace(moment, Reading::kRecords, began_us_);
  if (changes != nullptr) reader_->reader().GoOnFrom(place_, *changes);
}

OrError<bool> FullBackup::Read(Now now) {
  const OrError<std::string> pieces = reader_->Read(has_room(), now);
  if (!pieces) return std::unexpected(pieces.error());
  file_.Add(*pieces);
  progress_.Update(reader_->reader().partitions_done(), cluster::kPartitions, now.monotonic_us);
  return reader_->reader().is_done();
}

void FullBackup::Pause() {
  if (reader_) place_ = reader_->reader().place();
  reader_.reset();
}

}  // namespace cartwheel::server
