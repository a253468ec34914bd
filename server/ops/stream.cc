#include "server/ops/stream.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/record/pending_index.h"

namespace cartwheel::server {

using cluster::StreamPart;

// ---- the head

void Stream::ReadEnd() {
  stored_head_.reset();
  last_entry_.reset();
  const uint64_t count = std::min<uint64_t>(items_.size(), 2);
  items_.Range(items_.size() - count, count, [this](const cluster::Item& item) {
    const StreamPart part = cluster::PartOfStreamItem(item.name);
    if (part == StreamPart::kHead) stored_head_ = HeadIn(item);
    if (part == StreamPart::kEntry) last_entry_ = EntryIn(item);
  });
  knows_last_entry_ = true;
  head_ = stored_head_.value_or(StreamHead{});
  if (!last_entry_ || last_entry_->id <= head_->last_id) return;
  head_->last_id = last_entry_->id;
  head_->entries_added = last_entry_->entries_added;
}

const StreamHead& Stream::head() {
  if (!head_) ReadEnd();
  return *head_;
}

void Stream::SetHead(const StreamHead& head) {
  stored_head_ = head_ = head;
  Put(ItemOf(head));
}

// A DEL that was concurrent with a write leaves items without a head.
void Stream::Create() {
  const StreamHead present = head();
  if (!stored_head_) SetHead(present);
}

// Call this before the last entry may go, since it can hold the head's id and count.
void Stream::KeepHead() {
  const StreamHead present = head();
  if (stored_head_ != present) SetHead(present);
  knows_last_entry_ = false;
}

cluster::Item Stream::Put(StreamItem item) {
  const cluster::Item kept{.name = items_.Keep(std::move(item.name)),
                           .value = items_.Keep(std::move(item.value))};
  items_.Put(kept);
  return kept;
}

Stream::Ranks Stream::Between(std::string_view first, std::string_view end, bool with_end) {
  const uint64_t before = items_.CountBefore(first, false);
  return {before, std::max(items_.CountBefore(end, with_end), before) - before};
}

// ---- entries

// Most ranges end with the stream, and then need one search.
Stream::Ranks Stream::RanksOf(IdRange range) {
  const std::string first = cluster::NameOfEntry(range.first);
  if (range.last < head().last_id) return Between(first, cluster::NameOfEntry(range.last), true);
  if (range.first > head().last_id) return {};
  const uint64_t before = items_.CountBefore(first, false);
  return {before, std::max(items_.size() - (stored_head_ ? 1 : 0), before) - before};
}

uint64_t Stream::CountEntries(IdRange range) {
  return RanksOf(range).count;
}

std::optional<StreamEntry> Stream::FirstEntry() {
  const Ranks all = RanksOf(IdRange{});
  return all.count == 0 ? std::nullopt : std::optional(EntryIn(items_.At(all.first)));
}

const std::optional<StreamEntry>& Stream::LastEntry() {
  if (!knows_last_entry_) ReadEnd();
  return last_entry_;
}

std::optional<StreamEntry> Stream::FindEntry(StreamId id) {
  return items_.Find(items_.Keep(cluster::NameOfEntry(id))).transform(EntryIn);
}

std::vector<StreamEntry> Stream::Entries(IdRange range, uint64_t most, bool from_end) {
  const Ranks ranks = RanksOf(range);
  const uint64_t count = std::min(most, ranks.count);
  std::vector<StreamEntry> entries;
  entries.reserve(count);
  items_.Range(ranks.first + (from_end ? ranks.count - count : 0), count,
               [&entries](const cluster::Item& item) { entries.push_back(EntryIn(item)); });
  if (from_end) std::ranges::reverse(entries);
  return entries;
}

bool Stream::HasRoomAt(StreamId id) {
  const bool is_usual = id.ms >> 40 != 0 && id.ms >> 42 == 0 && id.sequence < 1024;
  if (is_usual || !LastEntry()) return true;
  const auto place_of = [](StreamId of) {
    return cluster::PlaceOfStreamItem(cluster::NameOfEntry(of));
  };
  const cluster::ItemPlace place = place_of(id);
  if (place_of(LastEntry()->id) != place) return true;
  for (uint64_t most = 16;; most *= 16) {
    const std::vector<StreamEntry> last = Entries({}, most, /*from_end=*/true);
    const auto end = std::ranges::partition_point(
        last, [&](const StreamEntry& each) { return place_of(each.id) == place; });
    if (end == last.end() && last.size() == most && most < kMostEntriesInPlace) continue;
    uint64_t bytes = 0;
    for (auto each = last.begin(); each != end; ++each) bytes += each->fields.size();
    return std::cmp_less(end - last.begin(), kMostEntriesInPlace) && bytes < kMostBytesInPlace;
  }
}

void Stream::Add(StreamId id, Args fields_and_values) {
  Create();
  head_->last_id = id;
  head_->entries_added = std::min<uint64_t>(head_->entries_added + 1, INT64_MAX);
  last_entry_ = EntryIn(Put(ItemOf(id, head_->entries_added, fields_and_values)));
  knows_last_entry_ = true;
}

bool Stream::Delete(StreamId id, bool is_trimmed) {
  if (!FindEntry(id)) return false;
  if (StreamHead changed = head(); !is_trimmed && id > changed.max_deleted_id) {
    changed.max_deleted_id = id;
    SetHead(changed);
  }
  KeepHead();
  return items_.Remove(items_.Keep(cluster::NameOfEntry(id)));
}

void Stream::TrimFirst(uint64_t count) {
  if (count == 0) return;
  const Ranks all = RanksOf(IdRange{});
  if (count >= all.count) KeepHead();
  items_.Erase(all.first, std::min(count, all.count));
}

// ---- groups

std::optional<StreamGroup> Stream::FindGroup(std::string_view name) {
  return items_.Find(items_.Keep(cluster::NameOfGroup(name))).transform(GroupIn);
}

std::vector<StreamGroup> Stream::Groups() {
  std::vector<StreamGroup> groups;
  items_.Range(0, items_.CountBefore(cluster::FirstNameOf(StreamPart::kConsumer), false),
               [&groups](const cluster::Item& item) { groups.push_back(GroupIn(item)); });
  std::ranges::sort(groups, {}, &StreamGroup::name);
  return groups;
}

// The smallest free number leaves the most bits of a place to the ids of pending entries.
void Stream::CreateGroup(StreamGroup group, Lane lane) {
  std::vector<StreamGroup> groups = Groups();
  std::ranges::sort(groups, {}, &StreamGroup::number);
  group.number = lane.index;
  for (const StreamGroup& each : groups)
    group.number += each.number == group.number ? lane.count : 0;
  EraseOf(group.number);  // what a concurrent DEL has left of an earlier group
  PutGroup(group);
}

void Stream::DestroyGroup(const StreamGroup& group) {
  Create();
  EraseOf(group.number);
  items_.Remove(items_.Keep(cluster::NameOfGroup(group.name)));
}

Stream::Ranks Stream::RanksOf(StreamPart part, cluster::GroupNumber group) {
  return Between(cluster::FirstNameOf(part, group), cluster::FirstNameOf(part, group + 1));
}

void Stream::EraseOf(cluster::GroupNumber group) {
  for (const StreamPart part : {StreamPart::kPending, StreamPart::kConsumer}) {
    if (const Ranks ranks = RanksOf(part, group); ranks.count > 0)
      items_.Erase(ranks.first, ranks.count);
  }
}

std::optional<StreamConsumer> Stream::FindConsumer(const StreamGroup& group,
                                                   std::string_view name) {
  return items_.Find(items_.Keep(cluster::NameOfConsumer(group.number, name)))
      .transform(ConsumerIn);
}

std::vector<StreamConsumer> Stream::Consumers(const StreamGroup& group) {
  const Ranks ranks = RanksOf(StreamPart::kConsumer, group.number);
  std::vector<StreamConsumer> consumers;
  items_.Range(ranks.first, ranks.count,
               [&consumers](const cluster::Item& item) { consumers.push_back(ConsumerIn(item)); });
  std::ranges::sort(consumers, {}, &StreamConsumer::name);
  return consumers;
}

uint64_t Stream::CountConsumers(const StreamGroup& group) {
  return RanksOf(StreamPart::kConsumer, group.number).count;
}

uint64_t Stream::DeleteConsumer(const StreamGroup& group, std::string_view name) {
  std::vector<StreamId> ids;
  ForEachPendingOf(group, name, {}, [&](const PendingEntry& pending) {
    ids.push_back(pending.id);
    return true;
  });
  for (const StreamId id : ids) RemovePending(group, id);
  items_.Remove(items_.Keep(cluster::NameOfConsumer(group.number, name)));
  return ids.size();
}

uint64_t Stream::CountPending(const StreamGroup& group) {
  return RanksOf(StreamPart::kPending, group.number).count;
}

std::optional<PendingEntry> Stream::FindPending(const StreamGroup& group, StreamId id) {
  return items_.Find(items_.Keep(cluster::NameOfPending(group.number, id))).transform(PendingIn);
}

void Stream::ForEachPending(const StreamGroup& group, IdRange range,
                            const std::function<bool(const PendingEntry&)>& each) {
  constexpr uint64_t kAtOnce = 64;
  const Ranks ranks = Between(cluster::NameOfPending(group.number, range.first),
                              cluster::NameOfPending(group.number, range.last), true);
  std::vector<PendingEntry> some;
  for (uint64_t done = 0; done < ranks.count; done += kAtOnce) {
    some.clear();
    items_.Range(ranks.first + done, std::min(kAtOnce, ranks.count - done),
                 [&some](const cluster::Item& item) { some.push_back(PendingIn(item)); });
    if (!std::ranges::all_of(some, each)) return;
  }
}

void Stream::ForEachPendingOf(const StreamGroup& group, std::string_view consumer, IdRange range,
                              const std::function<bool(const PendingEntry&)>& each) {
  if (const cluster::PendingIndex* const index = items_.IndexOfPending()) {
    return index->ForEachId(group.number, consumer, range.first, [&](StreamId id) {
      const auto pending = id <= range.last ? FindPending(group, id) : std::nullopt;
      return pending && each(*pending);
    });
  }
  ForEachPending(group, range, [&](const PendingEntry& pending) {
    return pending.consumer != consumer || each(pending);
  });
}

void Stream::ForEachPendingByDelivery(const StreamGroup& group,
                                      const std::function<bool(const PendingEntry&)>& each) {
  if (const cluster::PendingIndex* const index = items_.IndexOfPending()) {
    return index->ForEachIdByDelivery(group.number, [&](StreamId id) {
      const auto pending = FindPending(group, id);
      return pending && each(*pending);
    });
  }
  std::vector<PendingEntry> heap;
  ForEachPending(group, {}, [&heap](const PendingEntry& pending) {
    heap.push_back(pending);
    return true;
  });
  const auto is_later = [](const PendingEntry& a, const PendingEntry& b) {
    return std::tie(a.delivered_ms, a.id) > std::tie(b.delivered_ms, b.id);
  };
  std::ranges::make_heap(heap, is_later);
  for (; !heap.empty() && each(heap.front()); heap.pop_back())
    std::ranges::pop_heap(heap, is_later);
}

std::map<std::string_view, uint64_t> Stream::CountPendingByConsumer(const StreamGroup& group) {
  std::map<std::string_view, uint64_t> counts;
  if (const cluster::PendingIndex* const index = items_.IndexOfPending()) {
    index->ForEachConsumer(
        group.number, [&](std::string_view consumer, uint64_t count) { counts[consumer] = count; });
    return counts;
  }
  ForEachPending(group, {}, [&counts](const PendingEntry& pending) {
    ++counts[pending.consumer];
    return true;
  });
  return counts;
}

IdRange Stream::PendingIds(const StreamGroup& group) {
  const Ranks ranks = RanksOf(StreamPart::kPending, group.number);
  return {PendingIn(items_.At(ranks.first)).id,
          PendingIn(items_.At(ranks.first + ranks.count - 1)).id};
}

bool Stream::RemovePending(const StreamGroup& group, StreamId id) {
  return items_.Remove(items_.Keep(cluster::NameOfPending(group.number, id)));
}

}  // namespace cartwheel::server
