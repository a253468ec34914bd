// Finds the fields of hashes that have expired. Commands hide such a field at once, but only a
// write removes it. In a cluster only the key's coordinator makes that write. So the fields may
// stay after Find has returned them, and Find then returns them again after about kAgainAfterMs.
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

  // Returns the expired fields of at most `limit` records. It begins with the records whose fields
  // expired first.
  std::vector<Expired> Find(int64_t now_ms, size_t limit);

 private:
  bool Load(const std::string& entry);

  RecordStore* records_;
  std::optional<int64_t> again_at_ms_;  // when Find looks again at records that it has returned
  StoredRecord record_;                 // scratch, reused
};

}  // namespace cartwheel::cluster
