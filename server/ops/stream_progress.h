// How far a consumer group has come in its stream: `entries-read` and `lag` of XINFO GROUPS.
//
// Both follow from the number of entries that were ever added. Deleted entries leave no trace but
// the greatest deleted id, so a count across such a gap is unknown.
#pragma once

#include <cstdint>
#include <optional>

#include "server/ops/stream.h"

namespace cartwheel::server {

// Returns how many entries were added up to this id, or kUnknownEntriesRead. `first` is the id of
// the first entry, or 0-0 in an empty stream.
int64_t EntriesUpTo(StreamId id, const StreamHead& head, StreamId first, uint64_t length);

class StreamProgress {
 public:
  explicit StreamProgress(Stream& stream) : stream_(stream), head_(stream.head()) {}

  // Moves the group on to the next entry, which has this id.
  void Deliver(StreamId id, StreamGroup& group);
  // Returns how many entries the group has yet to read, or nullopt if that is unknown.
  std::optional<int64_t> LagOf(const StreamGroup& group);

 private:
  int64_t EntriesUpTo(StreamId id) {
    return server::EntriesUpTo(id, head_, FirstId(), stream_.length());
  }
  StreamId FirstId();
  bool IsBeforeFirst(StreamId id);
  bool HasGapFrom(StreamId id);

  Stream& stream_;
  StreamHead head_;
  std::optional<StreamId> first_id_;   // once it is read; 0-0 in an empty stream
  std::optional<StreamId> delivered_;  // last
};

}  // namespace cartwheel::server
