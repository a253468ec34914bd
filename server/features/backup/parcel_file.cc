#include "server/features/backup/parcel_file.h"

#include <algorithm>
#include <fcntl.h>
#include <map>
#include <unistd.h>
#include <utility>

#include "cluster/base/stored_name.h"
#include "server/features/backup/key_slicer.h"
#include "server/features/transfer/talk.h"
#include "server/text/file.h"

namespace cartwheel::server {

// The file is open only here, so it needs no name once the work directory is gone.
OrError<SideStateLines> ParcelFile::Fill(const Extraction& from, int64_t now_ms) {
  constexpr size_t kBytesOfBatch = 2 << 20;
  path_ = from.directory.path() + "/keys";
  file_ = storage::UniqueFd(open(path_.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file_.valid()) return FailureAt(path_);
  SideStateLines states;
  KeySlicer slicer(now_ms, [&](const KeySlice& slice) { Add(slice, from.request.into); });
  const auto take = [&](const Piece& piece) -> OrError<> {
    if (!slicer.Add(piece))
      return std::unexpected(
          NameOfKey(piece.ref().database, cluster::ClientNameOf(piece.ref().key)) +
          " has an ill-formed record");
    return batch_.size() < kBytesOfBatch ? OrError<>() : EndBatch();
  };
  return ExtractPieces(
             from, [&states](SideStateLines read) { states = std::move(read); }, take)
      .and_then([this] { return EndBatch(); })
      .transform([&states] { return std::move(states); });
}

void ParcelFile::Add(KeySlice slice, std::optional<cluster::Database> into) {
  const cluster::Partition partition = cluster::PartitionOfKey(slice.ref.key);
  bytes_[partition] += slice.ref.key.size() + slice.changes.size();
  keys_[partition] += slice.is_first ? 1 : 0;
  slice.ref = {into.value_or(slice.ref.database), cluster::ClientNameOf(slice.ref.key)};
  databases_ = std::max(databases_, slice.ref.database + 1);
  AppendKeySlice(slice, batch_);
}

OrError<> ParcelFile::EndBatch() {
  if (batch_.empty()) return {};
  if (!WriteAll(file_.get(), batch_)) return FailureAt(path_);
  batch_bytes_.push_back(batch_.size());
  batch_.clear();
  return {};
}

// One step of the switch writes a whole parcel.
OrError<std::vector<Parcel>> ParcelFile::TakeBatch(uint64_t load, const cluster::TagRules& rules) {
  constexpr size_t kBytesOfParcel = 256 << 10;
  constexpr size_t kKeysOfParcel = 2048;
  batch_.resize(batch_bytes_.at(taken_++));
  if (pread(file_.get(), batch_.data(), batch_.size(), static_cast<off_t>(offset_)) !=
      std::ssize(batch_))
    return FailureAt(path_);
  offset_ += batch_.size();
  struct Open {
    size_t index = 0;
    size_t keys = 0;
  };
  std::map<cluster::Partition, Open> open;
  std::vector<Parcel> parcels;
  cluster::ByteReader in(batch_);
  while (auto slice = TakeKeySlice(in)) {
    const std::string name = rules.StoredNameOf(slice->ref);
    slice->ref.key = name;
    const cluster::Partition partition = cluster::PartitionOfKey(name);
    Open& last = open[partition];
    if (last.keys == 0 || last.keys >= kKeysOfParcel || !slice->is_first ||
        parcels[last.index].bytes.size() + slice->changes.size() > kBytesOfParcel) {
      last = {.index = parcels.size()};
      parcels.push_back({cluster::ParcelName(load, partition, parcels_[partition]++)});
    }
    ++last.keys;
    AppendKeySlice(*slice, parcels[last.index].bytes);
  }
  if (!in.ok()) return std::unexpected(path_ + " is damaged");
  return parcels;
}

}  // namespace cartwheel::server
