// The records of this replica as they were at one commit.
//
// Each snapshot of the durable engine leaves a generation behind, which slows scans until the next
// flush. That is too dear for the changes of every few seconds. So this class keeps the old record
// when one changes, and takes a snapshot only when it has to.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/engine.h"

namespace cartwheel::server {

class FrozenRecords {
 public:
  // `engine` must outlive this object, and have no uncommitted changes.
  FrozenRecords(storage::Engine& engine, bool needs_scans)
      : engine_(engine),
        snapshot_(needs_scans ? engine.NewSnapshot() : nullptr),
        can_scan_(needs_scans) {}

  void BeforeChange(std::string_view store_key);
  // Call before a flush, and at the end of a turn if it is too large. Ends the validity of the
  // engine's values.
  void TakeSnapshot();
  bool is_too_large() const { return bytes_ > 16UL << 20; }
  bool has_snapshot() const { return snapshot_ != nullptr; }

  // The record is valid until the engine's next write.
  std::optional<std::string_view> Get(std::string_view store_key) const;
  // Returns nullptr unless it was made with `needs_scans`.
  storage::Reader* reader() const { return can_scan_ ? snapshot_.get() : nullptr; }

 private:
  storage::Engine& engine_;
  std::unique_ptr<storage::Reader> snapshot_;
  bool can_scan_;
  std::map<std::string, std::optional<std::string>, std::less<>> before_;
  size_t bytes_ = 0;
};

}  // namespace cartwheel::server
