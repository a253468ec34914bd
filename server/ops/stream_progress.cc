#include "server/ops/stream_progress.h"

namespace cartwheel::server {

StreamId StreamProgress::FirstId() {
  if (!first_id_) first_id_ = stream_.FirstEntry().value_or(StreamEntry()).id;
  return *first_id_;
}

// Whether an entry from this id on, and behind the first one, may have been deleted.
bool StreamProgress::HasGapFrom(StreamId id) {
  const StreamId deleted = head_.max_deleted_id;
  return deleted != StreamId{} && deleted >= id && FirstId() != StreamId{} && deleted >= FirstId();
}

int64_t EntriesUpTo(StreamId id, const StreamHead& head, StreamId first, uint64_t length) {
  const auto added = static_cast<int64_t>(head.entries_added);
  if (added == 0 || id == head.last_id) return added;
  if (id > head.last_id) return kUnknownEntriesRead;
  if (first == StreamId{}) return added;
  if (id > first || head.max_deleted_id >= first) return kUnknownEntriesRead;
  return added - static_cast<int64_t>(length) + (id == first ? 1 : 0);
}

// A group's last entry is mostly in a page at hand, which the stream's first one seldom is.
bool StreamProgress::IsBeforeFirst(StreamId id) {
  if (id == delivered_ || (!first_id_ && stream_.FindEntry(id))) return false;
  return id < FirstId();
}

// Entries that were trimmed before the group read them count as read.
void StreamProgress::Deliver(StreamId id, StreamGroup& group) {
  const bool counts_on = group.entries_read != kUnknownEntriesRead &&
                         group.entries_read < INT64_MAX && !HasGapFrom(group.last_id) &&
                         !IsBeforeFirst(group.last_id);
  group.entries_read = counts_on ? group.entries_read + 1 : EntriesUpTo(id);
  delivered_ = group.last_id = id;
}

std::optional<int64_t> StreamProgress::LagOf(const StreamGroup& group) {
  if (head_.entries_added == 0 || FirstId() == StreamId{}) return 0;
  if (group.last_id < FirstId() && head_.max_deleted_id < FirstId()) return stream_.length();
  const bool is_known = group.entries_read != kUnknownEntriesRead && !HasGapFrom(group.last_id);
  const int64_t read = is_known ? group.entries_read : EntriesUpTo(group.last_id);
  if (read == kUnknownEntriesRead) return std::nullopt;
  return static_cast<int64_t>(head_.entries_added - static_cast<uint64_t>(read));
}

}  // namespace cartwheel::server
