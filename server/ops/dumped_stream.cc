#include "server/ops/dumped_stream.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "server/ops/listpack.h"
#include "server/ops/payload_budget.h"
#include "server/ops/redis_dump.h"
#include "server/ops/stream.h"
#include "server/ops/stream_producers.h"
#include "server/ops/stream_progress.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// The flags of an entry.
constexpr int64_t kEntryIsDeleted = 1;
constexpr int64_t kEntryHasFieldsOfNode = 2;
constexpr size_t kRawIdBytes = 16;

using EntryTexts = boost::container::small_vector<std::string_view, 16>;  // fields and values

// ---- writing

void AppendRawId(StreamId id, std::string& out) {
  char bytes[kRawIdBytes];
  cluster::StoreBig<8>(id.ms, bytes);
  cluster::StoreBig<8>(id.sequence, bytes + 8);
  out.append(bytes, kRawIdBytes);
}

void AppendIdAsLengths(StreamId id, std::string& out) {
  AppendRdbLength(id.ms, out);
  AppendRdbLength(id.sequence, out);
}

EntryTexts TextsOf(const StreamEntry& entry) {
  EntryTexts texts;
  entry.ForEachText([&texts](std::string_view text) { texts.push_back(text); });
  texts.resize(texts.size() + texts.size() % 2);
  return texts;
}

std::string ListpackOfNode(std::span<const StreamEntry> entries, bool has_short_back_lengths) {
  ListpackWriter node(has_short_back_lengths);
  const auto add = [&node](uint64_t number) { node.AddInteger(static_cast<int64_t>(number)); };
  const EntryTexts first = TextsOf(entries[0]);
  add(entries.size());
  add(0);  // deleted
  add(first.size() / 2);
  for (size_t i = 0; i < first.size(); i += 2) node.Add(first[i]);
  add(0);
  for (const StreamEntry& entry : entries) {
    const EntryTexts texts = TextsOf(entry);
    bool is_like_first = texts.size() == first.size();
    for (size_t i = 0; is_like_first && i < texts.size(); i += 2)
      is_like_first = texts[i] == first[i];
    const uint64_t before = node.count();
    add(is_like_first ? kEntryHasFieldsOfNode : 0);
    add(entry.id.ms - entries[0].id.ms);
    add(entry.id.sequence - entries[0].id.sequence);
    if (!is_like_first) add(texts.size() / 2);
    for (size_t i = is_like_first ? 1 : 0; i < texts.size(); i += is_like_first ? 2 : 1)
      node.Add(texts[i]);
    add(node.count() - before);
  }
  return node.Finish();
}

void AppendNodes(std::span<const StreamEntry> entries, bool has_short_back_lengths,
                 std::string& out) {
  std::string nodes;
  uint64_t count = 0;
  PayloadBudget budget;
  for (; !entries.empty(); ++count) {
    StreamNodeSize size;
    while (size.entries < entries.size() && size.Add(entries[size.entries])) {
    }
    AppendStreamNode(entries.first(size.entries), has_short_back_lengths, budget, nodes);
    entries = entries.subspan(size.entries);
  }
  AppendRdbLength(count, out);
  out += nodes;
}

void AppendGroup(RdbObject form, const StreamGroup& group, Stream& stream, std::string& out) {
  struct Consumer {
    int64_t seen_ms = 0;
    int64_t active_ms = 0;
    std::string ids{};
  };
  std::map<std::string_view, Consumer> consumers;
  for (const StreamConsumer& each : stream.Consumers(group))
    consumers[each.name] = {each.seen_ms, each.active_ms};
  AppendRdbString(group.name, out);
  AppendIdAsLengths(group.last_id, out);
  AppendRdbLength(static_cast<uint64_t>(group.entries_read), out);
  AppendRdbLength(stream.CountPending(group), out);
  stream.ForEachPending(group, {}, [&](const PendingEntry& pending) {
    AppendRawId(pending.id, out);
    cluster::ByteWriter(out).U64(static_cast<uint64_t>(pending.delivered_ms));
    AppendRdbLength(static_cast<uint64_t>(pending.deliveries), out);
    AppendRawId(pending.id, consumers[pending.consumer].ids);
    return true;
  });
  AppendRdbLength(consumers.size(), out);
  for (const auto& [name, consumer] : consumers) {
    AppendRdbString(name, out);
    cluster::ByteWriter(out).U64(static_cast<uint64_t>(consumer.seen_ms));
    if (form >= RdbObject::kStream3)
      cluster::ByteWriter(out).U64(static_cast<uint64_t>(consumer.active_ms));
    AppendRdbLength(consumer.ids.size() / kRawIdBytes, out);
    out += consumer.ids;
  }
}

// A dump does not depend on the time, so it may have messages that are too old to count.
void AppendProducers(cluster::Collection& items, std::string& out) {
  StreamProducers producers(items, /*now_ms=*/0);
  const StreamProducers::Messages all = producers.List();
  AppendRdbLength(producers.settings().seconds, out);
  AppendRdbLength(producers.settings().messages, out);
  AppendRdbLength(all.size(), out);
  for (const auto& [producer, messages] : all) {
    AppendRdbString(producer, out);
    AppendRdbLength(messages.size(), out);
    for (const auto& [number, message] : messages) {
      AppendRdbString(message.first, out);
      AppendIdAsLengths(message.second, out);
    }
  }
  AppendRdbLength(producers.settings().added, out);
  AppendRdbLength(producers.settings().duplicates, out);
}

// ---- reading. A fault is one of `in`, which then gives nothing more.

// The entries of a node's listpack, one after the other.
class NodeTexts {
 public:
  NodeTexts(std::string_view listpack, size_t most, RdbReader& in) : in_(in) {
    in.Require(ReadListpack(listpack, [this, most](std::string_view text) {
      bytes_ += text;
      ends_.push_back(bytes_.size());
      return ends_.size() <= most;
    }));
  }

  size_t left() const { return ends_.size() - next_; }
  std::string_view Text() {
    in_.Require(left() > 0);
    if (left() == 0) return {};
    const size_t begin = next_ == 0 ? 0 : ends_[next_ - 1];
    return std::string_view(bytes_).substr(begin, ends_[next_++] - begin);
  }
  uint64_t Number() {
    const auto number = ParseInteger(Text());
    in_.Require(number.has_value());
    return static_cast<uint64_t>(number.value_or(0));
  }
  // Of things that each take a text at least.
  uint64_t Count() {
    const uint64_t count = Number();
    in_.Require(count <= left());
    return in_.ok() ? count : 0;
  }

 private:
  RdbReader& in_;
  std::string bytes_;
  std::vector<size_t> ends_;
  size_t next_ = 0;
};

class DumpedStreamReader {
 public:
  DumpedStreamReader(RdbObject object, RdbReader& in, size_t max_string_bytes)
      : object_(object),
        in_(in),
        max_string_bytes_(max_string_bytes),
        payload_bytes_(in.left() + 1) {}

  std::expected<cluster::ElementsChange, std::string_view> Read(bool is_part);

 private:
  void ReadNode();
  void ReadEntry(StreamId base, std::span<const std::string_view> fields, NodeTexts& texts);
  void ReadHead(bool is_part);
  void ReadGroup(cluster::GroupNumber number);
  void ReadConsumer(cluster::GroupNumber group, std::map<StreamId, PendingEntry>& unowned);
  void ReadProducers();
  void Add(const StreamItem& item);
  void Count(uint64_t items, uint64_t bytes) {
    budget_.Count(items, bytes);
    in_.Require(budget_.FitsIn(payload_bytes_));
  }
  // Of a name that the payload has once, and many items have. Uncompressed payloads of Redis have
  // them dozens of times.
  void CountRepeated(std::string_view name) {
    constexpr uint64_t kMostRepeats = 64;
    repeated_bytes_ += name.size();
    if (repeated_bytes_ > kMostRepeats * payload_bytes_) Count(0, name.size());
  }
  std::string String(size_t longest) {
    std::string string = in_.String(longest);
    Count(0, string.size());
    return string;
  }
  StreamId Id() { return {in_.Length(), in_.Length()}; }
  static StreamId RawId(PackedReader& in) { return {in.Big<8>(), in.Big<8>()}; }
  int64_t Time() { return std::max<int64_t>(in_.Integer<8>(), 0); }

  RdbObject object_;  // each later form has a larger number
  RdbReader& in_;
  size_t max_string_bytes_;
  size_t payload_bytes_;
  PayloadBudget budget_;
  cluster::ElementsChange items_ = cluster::ElementsChange::Replacing(cluster::Type::kStream);
  uint64_t repeated_bytes_ = 0;
  uint64_t entries_ = 0;
  bool has_all_entries_ = true;  // otherwise the next one and entries_ are of a part
  StreamId first_entry_;
  StreamId last_entry_;
  StreamHead head_;
  std::set<std::string> names_;  // of groups, consumers and producers
};

std::expected<cluster::ElementsChange, std::string_view> DumpedStreamReader::Read(bool is_part) {
  for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) ReadNode();
  if (!is_part || !in_.empty()) {
    ReadHead(is_part);
    const uint64_t groups = in_.Length();
    for (uint64_t number = 0; number < groups && in_.ok(); ++number) ReadGroup(number);
    if (object_ >= RdbObject::kStream4) ReadProducers();
  }
  if (!budget_.FitsIn(payload_bytes_)) return std::unexpected(kDumpTooManyItems);
  if (!in_.ok() || !in_.empty()) return std::unexpected(kDumpBadFormat);
  return std::move(items_);
}

void DumpedStreamReader::ReadNode() {
  constexpr size_t kLargestNode = 1UL << 30;
  const std::string key = String(kRawIdBytes);
  PackedReader key_reader(key);
  const StreamId base = RawId(key_reader);
  in_.Require(key_reader.ok());
  constexpr size_t kTextsOfItem = 8;
  NodeTexts texts(String(kLargestNode), kTextsOfItem * (PayloadBudget::kFreeItems + payload_bytes_),
                  in_);
  const uint64_t live = texts.Count();
  const uint64_t deleted = texts.Count();
  std::vector<std::string_view> fields(texts.Count());
  for (std::string_view& field : fields) field = texts.Text();
  in_.Require(texts.Number() == 0);
  const uint64_t before = entries_;
  for (uint64_t i = 0; i < live + deleted && in_.ok(); ++i) ReadEntry(base, fields, texts);
  in_.Require(texts.left() == 0 && entries_ - before == live);
}

void DumpedStreamReader::ReadEntry(StreamId base, std::span<const std::string_view> fields,
                                   NodeTexts& texts) {
  const size_t left = texts.left();
  const uint64_t flags = texts.Number();
  const StreamId id{base.ms + texts.Number(), base.sequence + texts.Number()};
  const bool has_own_fields = (flags & kEntryHasFieldsOfNode) == 0;
  EntryTexts pairs;
  for (uint64_t i = 0, count = has_own_fields ? texts.Count() : fields.size();
       i < count && in_.ok(); ++i) {
    pairs.push_back(has_own_fields ? texts.Text() : fields[i]);
    pairs.push_back(texts.Text());
    if (!has_own_fields) CountRepeated(fields[i]);
  }
  const size_t taken = left - texts.left();
  in_.Require(texts.Number() == taken);
  if ((flags & kEntryIsDeleted) != 0 || !in_.ok()) return;
  in_.Require(std::exchange(last_entry_, id) < id);
  in_.Require(
      std::ranges::all_of(pairs, [this](auto text) { return text.size() <= max_string_bytes_; }));
  if (++entries_ == 1) first_entry_ = id;
  Add(ItemOf(id, 0, {pairs.data(), pairs.size()}));
}

void DumpedStreamReader::ReadHead(bool is_part) {
  const uint64_t length = in_.Length();
  StreamHead head{.last_id = Id(), .entries_added = length};
  if (object_ >= RdbObject::kStream2) {
    Id();  // the first one
    head.max_deleted_id = Id();
    head.entries_added = in_.Length();
  }
  in_.Require((is_part || length == entries_) && head.last_id >= last_entry_ &&
              head.entries_added <= INT64_MAX);
  Add(ItemOf(head));
  head_ = head;
  has_all_entries_ = length == entries_;
}

void DumpedStreamReader::ReadGroup(cluster::GroupNumber number) {
  const std::string name = String(max_string_bytes_);
  StreamGroup group{.name = name, .number = number, .last_id = Id()};
  group.entries_read = object_ >= RdbObject::kStream2
                           ? std::max(static_cast<int64_t>(in_.Length()), kUnknownEntriesRead)
                       : has_all_entries_ || group.last_id == head_.last_id
                           ? EntriesUpTo(group.last_id, head_, first_entry_, entries_)
                           : kUnknownEntriesRead;
  in_.Require(names_.insert(cluster::NameOfGroup(name)).second);
  Add(ItemOf(group));
  std::map<StreamId, PendingEntry> unowned;
  for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) {
    const PendingEntry pending{
        .id = RawId(in_),
        .delivered_ms = Time(),
        .deliveries = static_cast<int64_t>(std::min<uint64_t>(in_.Length(), INT64_MAX))};
    in_.Require(unowned.emplace(pending.id, pending).second);
  }
  for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) ReadConsumer(number, unowned);
  // Redis 8.8 lists the entries that XNACK has taken from their consumers. Any claim gets them.
  const bool has_unowned = object_ >= RdbObject::kStream5;
  for (uint64_t left = has_unowned ? in_.Length() : 0; left > 0 && in_.ok(); --left) RawId(in_);
  in_.Require(has_unowned || unowned.empty());
  for (const auto& [id, pending] : unowned) Add(ItemOf(number, pending));
}

void DumpedStreamReader::ReadConsumer(cluster::GroupNumber group,
                                      std::map<StreamId, PendingEntry>& unowned) {
  const std::string name = String(max_string_bytes_);
  StreamConsumer consumer{.name = name, .seen_ms = Time()};
  consumer.active_ms =
      object_ >= RdbObject::kStream3 ? std::max<int64_t>(in_.Integer<8>(), -1) : consumer.seen_ms;
  in_.Require(names_.insert(cluster::NameOfConsumer(group, name)).second);
  Add(ItemOf(group, consumer));
  for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) {
    auto pending = unowned.extract(RawId(in_));
    if (pending.empty()) return in_.Fail();
    pending.mapped().consumer = name;
    CountRepeated(name);
    Add(ItemOf(group, pending.mapped()));
  }
}

// What Redis 8.6 remembers of idempotent producers.
void DumpedStreamReader::ReadProducers() {
  ProducerSettings settings{.seconds = in_.Length(), .messages = in_.Length()};
  in_.Require(settings.seconds <= ProducerSettings::kMostSeconds &&
              settings.messages <= ProducerSettings::kMostMessages);
  const auto add = [this](MessageName name, MessageReceipt receipt) {
    const StreamItem item = ItemOf(name, receipt);
    CountRepeated(name.producer);
    in_.Require(names_.insert(item.name).second);
    Add(item);
  };
  for (uint64_t producers = in_.Length(); producers > 0 && in_.ok(); --producers) {
    const std::string producer = String(max_string_bytes_);
    MessageReceipt last;
    for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) {
      const std::string message = String(max_string_bytes_);
      const StreamId id = Id();
      last = {last.number + 1, std::max(last.id, id)};
      add({producer, message}, {last.number, id});
    }
    add({producer}, last);
  }
  settings.added = in_.Length();
  settings.duplicates = in_.Length();
  if (settings != ProducerSettings{}) Add(ItemOf(settings));
}

void DumpedStreamReader::Add(const StreamItem& item) {
  Count(1, 0);
  if (in_.ok()) items_.Append({.name = item.name, .value = item.value});
}

}  // namespace

bool IsLostInDump(const cluster::Item& item, const EncodingLimits& limits) {
  const cluster::StreamPart part = cluster::PartOfStreamItem(item.name);
  if (part == cluster::StreamPart::kProducer) return !limits.has_producers;
  if (part != cluster::StreamPart::kConsumer || limits.has_active_times) return false;
  const StreamConsumer consumer = ConsumerIn(item);
  return consumer.active_ms != consumer.seen_ms;  // a reader takes the one for the other
}

void AppendDumpedStream(cluster::Collection& items, const EncodingLimits& limits,
                        std::string& out) {
  const RdbObject form = FormOfStream(StreamProducers(items, /*now_ms=*/0).is_used(), limits);
  const std::vector<StreamEntry> entries = Stream(items).Entries({}, UINT64_MAX);
  out.push_back(static_cast<char>(form));
  AppendNodes(entries, limits.has_short_back_lengths, out);
  AppendStreamEnd(form, items, entries.size(), entries.empty() ? StreamId{} : entries[0].id, out);
}

bool StreamNodeSize::Add(const StreamEntry& entry) {
  constexpr size_t kMostEntries = 100;
  constexpr size_t kMostBytes = 4096;
  if (entries == kMostEntries || (entries > 0 && bytes + entry.fields.size() > kMostBytes))
    return false;
  ++entries;
  bytes += entry.fields.size();
  return true;
}

void AppendStreamNode(std::span<const StreamEntry> entries, bool has_short_back_lengths,
                      PayloadBudget& budget, std::string& out) {
  AppendRdbLength(kRawIdBytes, out);
  AppendRawId(entries[0].id, out);
  budget.Append(ListpackOfNode(entries, has_short_back_lengths), entries.size(), out);
}

void AppendStreamEnd(RdbObject form, cluster::Collection& items, uint64_t length, StreamId first_id,
                     std::string& out) {
  Stream stream(items);
  const StreamHead head = stream.head();
  AppendRdbLength(length, out);
  AppendIdAsLengths(head.last_id, out);
  AppendIdAsLengths(first_id, out);
  AppendIdAsLengths(head.max_deleted_id, out);
  AppendRdbLength(head.entries_added, out);
  const std::vector<StreamGroup> groups = stream.Groups();
  AppendRdbLength(groups.size(), out);
  for (const StreamGroup& group : groups) AppendGroup(form, group, stream, out);
  if (form >= RdbObject::kStream4) AppendProducers(items, out);
}

std::expected<cluster::ElementsChange, std::string_view> ReadDumpedStream(RdbObject object,
                                                                          RdbReader& in,
                                                                          size_t max_string_bytes,
                                                                          bool is_part) {
  return DumpedStreamReader(object, in, max_string_bytes).Read(is_part);
}

}  // namespace cartwheel::server
