#include "server/ops/stream_info.h"

#include <algorithm>
#include <map>
#include <vector>

#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/ops/stream_producers.h"
#include "server/ops/stream_progress.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

class StreamReport {
 public:
  StreamReport(Stream& stream, const OpInput& in, resp::ReplyWriter& reply)
      : stream_(stream), progress_(stream), in_(in), reply_(reply) {}

  void WriteStream();
  void WriteFullStream(uint64_t most);
  void WriteGroups();
  void WriteConsumers(const StreamGroup& group);

 private:
  // The number of a consumer's pending entries, and the first of them.
  struct Owed {
    uint64_t count = 0;
    std::vector<PendingEntry> first;
  };

  std::map<std::string_view, Owed> OwedByConsumer(const StreamGroup& group, uint64_t most);
  void WriteHead(size_t later_fields);
  void WriteProgress(const StreamGroup& group);
  void WriteFullGroup(const StreamGroup& group, uint64_t most);
  void WritePending(std::span<const PendingEntry> entries, bool with_consumer);
  void AddNumber(std::string_view name, std::optional<int64_t> number) {
    reply_.Bulk(name);
    number ? reply_.Integer(*number) : reply_.Null();
  }
  void AddId(std::string_view name, StreamId id) {
    reply_.Bulk(name);
    ReplyStreamId(id, reply_);
  }
  void AddName(std::string_view name) {
    reply_.Bulk("name");
    reply_.Bulk(name);
  }
  void AddEntry(std::string_view name, const std::optional<StreamEntry>& entry) {
    reply_.Bulk(name);
    entry ? ReplyEntry(*entry, reply_) : reply_.Null();
  }

  Stream& stream_;
  StreamProgress progress_;
  const OpInput& in_;
  resp::ReplyWriter& reply_;
};

// There is no radix tree here. Its two fields say about what Redis would have.
// Only a stream with idempotent producers has their fields: some clients refuse unknown ones.
void StreamReport::WriteHead(size_t later_fields) {
  StreamProducers producers(*in_.collections[0], in_.now_ms);
  reply_.Map((producers.is_used() ? 13 : 7) + later_fields);
  const uint64_t length = stream_.length();
  const uint64_t node = EntriesInNode(stream_, in_.encodings);
  const uint64_t nodes = (length + node - 1) / node;
  const StreamHead head = stream_.head();
  AddNumber("length", length);
  AddNumber("radix-tree-keys", nodes);
  AddNumber("radix-tree-nodes", nodes + 1);
  AddId("last-generated-id", head.last_id);
  AddId("max-deleted-entry-id", head.max_deleted_id);
  AddNumber("entries-added", head.entries_added);
  AddId("recorded-first-entry-id", stream_.FirstEntry().value_or(StreamEntry()).id);
  if (!producers.is_used()) return;
  const StreamProducers::Counts counts = producers.Count();
  AddNumber("idmp-duration", producers.settings().seconds);
  AddNumber("idmp-maxsize", producers.settings().messages);
  AddNumber("pids-tracked", counts.producers);
  AddNumber("iids-tracked", counts.messages);
  AddNumber("iids-added", producers.settings().added);
  AddNumber("iids-duplicates", producers.settings().duplicates);
}

void StreamReport::WriteStream() {
  WriteHead(/*later_fields=*/3);
  AddNumber("groups", stream_.Groups().size());
  AddEntry("first-entry", stream_.FirstEntry());
  AddEntry("last-entry", stream_.LastEntry());
}

void StreamReport::WriteFullStream(uint64_t most) {
  WriteHead(/*later_fields=*/2);
  const std::vector<StreamEntry> entries = stream_.Entries({}, most);
  reply_.Bulk("entries");
  reply_.Array(entries.size());
  for (const StreamEntry& entry : entries) ReplyEntry(entry, reply_);
  const std::vector<StreamGroup> groups = stream_.Groups();
  reply_.Bulk("groups");
  reply_.Array(groups.size());
  for (const StreamGroup& group : groups) WriteFullGroup(group, most);
}

void StreamReport::WriteProgress(const StreamGroup& group) {
  AddId("last-delivered-id", group.last_id);
  AddNumber("entries-read",
            group.entries_read < 0 ? std::nullopt : std::optional(group.entries_read));
  AddNumber("lag", progress_.LagOf(group));
}

void StreamReport::WriteFullGroup(const StreamGroup& group, uint64_t most) {
  reply_.Map(7);
  AddName(group.name);
  WriteProgress(group);
  AddNumber("pel-count", stream_.CountPending(group));
  std::vector<PendingEntry> first;
  stream_.ForEachPending(group, {}, [&](const PendingEntry& pending) {
    first.push_back(pending);
    return first.size() < most;
  });
  WritePending(first, /*with_consumer=*/true);
  auto owed = OwedByConsumer(group, most);
  const std::vector<StreamConsumer> consumers = stream_.Consumers(group);
  reply_.Bulk("consumers");
  reply_.Array(consumers.size());
  for (const StreamConsumer& consumer : consumers) {
    reply_.Map(5);
    AddName(consumer.name);
    AddNumber("seen-time", consumer.seen_ms);
    AddNumber("active-time", consumer.active_ms);
    AddNumber("pel-count", owed[consumer.name].count);
    WritePending(owed[consumer.name].first, /*with_consumer=*/false);
  }
}

void StreamReport::WritePending(std::span<const PendingEntry> entries, bool with_consumer) {
  reply_.Bulk("pending");
  reply_.Array(entries.size());
  for (const PendingEntry& pending : entries) {
    reply_.Array(with_consumer ? 4 : 3);
    ReplyStreamId(pending.id, reply_);
    if (with_consumer) reply_.Bulk(pending.consumer);
    reply_.Integer(pending.delivered_ms);
    reply_.Integer(pending.deliveries);
  }
}

std::map<std::string_view, StreamReport::Owed> StreamReport::OwedByConsumer(
    const StreamGroup& group, uint64_t most) {
  std::map<std::string_view, Owed> all;
  if (!stream_.HasIndexOfPending()) {  // one look at each entry serves all consumers
    stream_.ForEachPending(group, {}, [&](const PendingEntry& pending) {
      Owed& owed = all[pending.consumer];
      if (owed.count++ < most) owed.first.push_back(pending);
      return true;
    });
    return all;
  }
  for (const auto& [consumer, count] : stream_.CountPendingByConsumer(group)) {
    Owed& owed = all[consumer] = {.count = count, .first = {}};
    stream_.ForEachPendingOf(group, consumer, {}, [&](const PendingEntry& pending) {
      owed.first.push_back(pending);
      return owed.first.size() < most;
    });
  }
  return all;
}

void StreamReport::WriteGroups() {
  const std::vector<StreamGroup> groups = stream_.Groups();
  reply_.Array(groups.size());
  for (const StreamGroup& group : groups) {
    reply_.Map(6);
    AddName(group.name);
    AddNumber("consumers", stream_.CountConsumers(group));
    AddNumber("pending", stream_.CountPending(group));
    WriteProgress(group);
  }
}

void StreamReport::WriteConsumers(const StreamGroup& group) {
  auto counts = stream_.CountPendingByConsumer(group);
  const std::vector<StreamConsumer> consumers = stream_.Consumers(group);
  const auto ms_since = [this](int64_t at_ms) { return std::max<int64_t>(in_.now_ms - at_ms, 0); };
  reply_.Array(consumers.size());
  for (const StreamConsumer& consumer : consumers) {
    reply_.Map(4);
    AddName(consumer.name);
    AddNumber("pending", counts[consumer.name]);
    AddNumber("idle", ms_since(consumer.seen_ms));
    AddNumber("inactive", consumer.active_ms < 0 ? -1 : ms_since(consumer.active_ms));
  }
}

}  // namespace

// XINFO STREAM key [FULL [COUNT count]]
ParseResult ParseXInfoStream(Args args, const ParseContext&, OperationRequest& request) {
  XInfoOp& op = request.operation.emplace<XInfoOp>();
  if (args.size() == 3) return {};
  op.about = XInfoOp::About::kFullStream;
  const bool has_count = args.size() == 6 && EqualsIgnoreCase(args[4], "count");
  if (!EqualsIgnoreCase(args[3], "full") || (args.size() > 4 && !has_count)) {
    op.error = WrongSubcommand("XINFO", args[1]);
  } else if (const auto count = has_count ? ParseInteger(args[5]) : -1; !count) {
    op.error = kNotInteger;
  } else if (*count >= 0) {
    op.most = *count == 0 ? UINT64_MAX : static_cast<uint64_t>(*count);
  }
  return {};
}

ParseResult ParseXInfoGroups(Args, const ParseContext&, OperationRequest& request) {
  request.operation = XInfoOp{.about = XInfoOp::About::kGroups};
  return {};
}

ParseResult ParseXInfoConsumers(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = XInfoOp{.about = XInfoOp::About::kConsumers, .group = args[3]};
  return {};
}

void Apply(const XInfoOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Error(kNoSuchKey);
  if (!CheckType(in.values[0], cluster::Type::kStream, out)) return;
  if (!op.error.empty()) return out.reply.Error(op.error);
  Stream stream(*in.collections[0]);
  StreamReport report(stream, in, out.reply);
  switch (op.about) {
    case XInfoOp::About::kStream: return report.WriteStream();
    case XInfoOp::About::kFullStream: return report.WriteFullStream(op.most);
    case XInfoOp::About::kGroups: return report.WriteGroups();
    case XInfoOp::About::kConsumers: break;
  }
  const auto group = stream.FindGroup(op.group);
  group ? report.WriteConsumers(*group) : out.reply.Error(NoSuchGroup(in.keys[0].key, op.group));
}

}  // namespace cartwheel::server
