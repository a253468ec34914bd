// Finds the fields of hashes that have expired. Commands hide such a field at once; a write has to
// remove it. In a cluster only the key's coordinator makes that write, so a record whose fields
// stay is returned by Find again after a while (kAgainAfterMs).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/record/value.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class FieldReaper {
 public:
  static constexpr int64_t kAgainAfterMs = 10'000;

  // The expired fields of one record or page.
  struct Expired {
    Database database;
    std::string key;
    std::vector<std::string> fields;
    bool has_counts = false;  // one of the fields has a live counter, from HINCRBY
  };

  explicit FieldReaper(RecordStore& records) : records_(&records) {}

  // Looks at `limit` records at most, those with the oldest fields first.
  std::vector<Expired> Find(int64_t now_ms, size_t limit);

 private:
  bool Load(const std::string& entry);

  RecordStore* records_;
  std::optional<int64_t> again_at_ms_;  // when Find returns to the records that it now skips
  StoredRecord record_;                 // scratch, reused
};

}  // namespace cartwheel::cluster
