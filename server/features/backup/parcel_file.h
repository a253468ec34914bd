// Keeps the keys of a restore on this node's disk, from the reading of its backup until they are
// sent off in parcels. The calls block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/ring/tag_rules.h"
#include "server/features/backup/extraction.h"
#include "server/features/job/job_store.h"
#include "storage/posix_file.h"

namespace cartwheel::server {

class ParcelFile {
 public:
  // Reads the backup, and returns its side states. What has expired at `now_ms` is left out.
  OrError<SideStateLines> Fill(const Extraction& from, int64_t now_ms);

  // These two have a number for each partition, as the backup has placed the keys.
  const std::vector<uint64_t>& bytes() const { return bytes_; }
  const std::vector<uint64_t>& keys() const { return keys_; }
  int databases() const { return databases_; }  // that a server needs for the keys

  // A batch has a few MB. They are to be taken in their order, and each one once.
  size_t batches() const { return batch_bytes_.size(); }
  OrError<std::vector<Parcel>> TakeBatch(uint64_t load, const cluster::TagRules& rules);

 private:
  void Add(KeySlice slice, std::optional<cluster::Database> into);
  OrError<> EndBatch();

  std::string path_;
  storage::UniqueFd file_;
  std::string batch_;
  std::vector<size_t> batch_bytes_;
  size_t taken_ = 0;
  uint64_t offset_ = 0;  // of the next batch to be taken
  std::vector<uint64_t> bytes_ = std::vector<uint64_t>(cluster::kPartitions);
  std::vector<uint64_t> keys_ = std::vector<uint64_t>(cluster::kPartitions);
  std::vector<uint64_t> parcels_ = std::vector<uint64_t>(cluster::kPartitions);  // made so far
  int databases_ = 0;
};

}  // namespace cartwheel::server
