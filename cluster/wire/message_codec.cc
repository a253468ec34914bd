// Messages to bytes.
#include "cluster/wire/message_codec.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {
namespace {

using Writer = MessageWriter;

Told ToldBy(const ReadReply& message) {
  if (message.as_known) return Told::kAsKnown;
  return message.container ? Told::kContainer : Told::kNothing;
}

// `container`: one, or its form in a message.
template <typename Container>
bool AppendReplicate(const Replicate& head, const Container& container, std::string& out) {
  Writer writer(out);
  writer.Name(head.id).Key(head.ref).Varint(head.epoch).Name(head.target).Name(head.hint_for);
  writer.U8((head.wants_durable ? 1 : 0) | (head.term == kNoTerm ? 0 : kTermFollows) |
            (head.after ? kAfterFollows : 0) | (head.is_in_place ? kInPlace : 0) |
            (head.passes_on ? kPassesOn : 0));
  if (head.term != kNoTerm) writer.Varint(head.term);
  if (head.after) writer.Name(head.after->actor).Varint(head.after->number);
  return writer.Dots(head.dots).Value(container).End(MessageType::kReplicate);
}

void WriteDigestAndDropped(const Delta& delta, ByteWriter& writer) {
  writer.U64(delta.digest).Varint(delta.dropped.size());
  for (const Dot dot : delta.dropped) writer.Name(dot.actor).Varint(dot.number);
}

void WriteCuts(const Delta& delta, ByteWriter& writer) {
  writer.Varint(delta.cuts.size());
  for (const ItemPlace cut : delta.cuts) writer.U64(cut);
}

std::string EncodeRecords(const std::vector<Fetched::Item>& items) {
  std::string records;
  for (const auto& [ref, container] : items) RecordWriter(records).Append(ref, container);
  return records;
}

void WriteRoots(const std::vector<RootsReply::OfPartition>& roots, Writer& writer) {
  writer.Varint(roots.size());
  for (const auto& [partition, epoch, root] : roots) {
    writer.Little<2>(partition).Varint(epoch).U64(root);
  }
}

}  // namespace

bool AppendFrame(const Replicate& message, std::string& out) {
  if (!message.delta) return AppendReplicate(message, message.container, out);
  std::string encoded;
  (message.is_in_place ? AppendDeltaInPlace : AppendDelta)(message.container, *message.delta,
                                                           encoded);
  return AppendFrame(ReplicateEncoded{message, encoded}, out);
}

bool AppendFrame(const ReplicateEncoded& message, std::string& out) {
  return AppendReplicate(message.head, message.container, out);
}

bool AppendFrame(const ReplicateReply& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .U8(static_cast<uint8_t>(message.refusal))
      .U8(message.durable ? 1 : 0)
      .Name(message.actor)
      .End(MessageType::kReplicateReply);
}

bool AppendFrame(const Read& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Key(message.ref)
      .Varint(message.epoch)
      .Dots(message.session_dots)
      .FlagAndTerm(message.known.has_value(), message.term)
      .Known(message.known)
      .Value(message.pages)
      .End(MessageType::kRead);
}

bool AppendFrame(const ReadReply& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id)
      .U8(static_cast<uint8_t>(message.refusal))
      .U8(message.complete ? 1 : 0)
      .Name(message.actor)
      .Dots(message.received)
      .U8(static_cast<uint8_t>(ToldBy(message)));
  if (message.container && !message.as_known) writer.Value(*message.container);
  return writer.Value(message.pages).End(MessageType::kReadReply);
}

namespace {

void AppendNamed(const SeenOfKeys& seen, Writer& writer) {
  if (seen.named.empty()) return;
  writer.Varint(seen.named.size());
  for (const SeenOfKeys::Named& each : seen.named)
    writer.Key({each.database, each.key}).Value(each.seen);
}

}  // namespace

bool AppendFrame(const Forward& message, std::string& out) {
  const Levels& levels = message.levels;
  Writer writer(out);
  const bool is_timed = message.within_us != 0;
  if (is_timed) {
    writer.U64(static_cast<uint64_t>(message.sent_us))
        .U64(static_cast<uint64_t>(message.within_us));
  }
  writer.U64(message.sequence).U8(message.database).U8(message.resp);
  const bool is_of_regions = levels.regions != 1 || levels.decides_locally;
  writer.U8(levels.n | (is_of_regions ? kLevelsOfRegionsFollow : 0));
  for (const uint8_t level : {levels.r, levels.w, levels.pr, levels.pw, levels.dw})
    writer.U8(level);
  if (is_of_regions) writer.U8(levels.regions).U8(levels.decides_locally ? 1 : 0);
  writer.Value(message.session.of_only_key).Varint(message.arguments.size());
  for (const std::string_view argument : message.arguments) writer.Bytes(argument);
  const bool has_stamp = message.stamp != Hlc{};
  const uint8_t named = message.session.named.empty() ? 0 : kNamedSeenFollow;
  if (message.user) {
    writer.U8(kUserFollows | named).Bytes(*message.user);
  } else if (message.follows || has_stamp || named != 0) {
    writer.U8((message.follows ? kFollowsEarlier : 0) | (has_stamp ? kStampFollows : 0) | named);
    if (has_stamp) writer.U64(message.stamp.bits);
  }
  AppendNamed(message.session, writer);
  return writer.End(is_timed ? MessageType::kTimedForward : MessageType::kForward);
}

bool AppendFrame(const ForwardReply& message, std::string& out) {
  Writer writer(out);
  writer.U64(message.sequence).Value(message.seen.of_only_key).Writes(message.writes);
  writer.Bytes(message.reply)
      .U8(static_cast<uint8_t>(message.summary.status))
      .Varint(static_cast<uint64_t>(message.summary.integer));
  AppendNamed(message.seen, writer);
  return writer.End(MessageType::kForwardReply);
}

bool AppendFrame(const Ping& message, std::string& out) {
  return Writer(out).U64(message.nonce).End(MessageType::kPing);
}

bool AppendFrame(const Pong& message, std::string& out) {
  return Writer(out).U64(message.nonce).End(MessageType::kPong);
}

bool AppendFrame(const Clocks& message, std::string& out) {
  constexpr uint64_t kMicrosPerMilli = 1000;
  return Writer(out)
      .U64(static_cast<uint64_t>(message.monotonic_us))
      .U64(static_cast<uint64_t>(message.unix_ms) * kMicrosPerMilli)
      .End(MessageType::kClocks);
}

bool AppendFrame(const TellReceived& message, std::string& out) {
  Writer writer(out);
  writer.Varint(message.partitions.size());
  for (const auto& [partition, epoch, told] : message.partitions) {
    writer.Little<2>(partition).Varint(epoch).Value(told);
  }
  return writer.End(MessageType::kTellReceived);
}

bool AppendFrame(const ListKeys& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Varint(message.epoch)
      .U8(message.database)
      .U64(message.from)
      .U64(message.until)
      .Varint(message.count)
      .End(MessageType::kListKeys);
}

bool AppendFrame(const KeyList& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id)
      .Varint(message.epoch)
      .U8(message.complete ? 1 : 0)
      .Varint(message.database_keys)
      .U64(message.next)
      .Varint(message.keys.size());
  for (const std::string_view key : message.keys) writer.Bytes(key);
  return writer.End(MessageType::kKeyList);
}

bool AppendFrame(const AskReceived& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id).Writes(message.writes);
  if (message.on_disk) writer.U8(1);
  return writer.End(MessageType::kAskReceived);
}

bool AppendFrame(const ReceivedReply& message, std::string& out) {
  return Writer(out).Name(message.id).Partitions(message.held).End(MessageType::kReceivedReply);
}

bool AppendFrame(const Published& message, std::string& out) {
  return Writer(out)
      .U8(message.shard ? 1 : 0)
      .Bytes(message.channel)
      .Bytes(message.message)
      .End(MessageType::kPublished);
}

bool AppendFrame(const MemberNews& message, std::string& out) {
  Writer writer(out);
  writer.U64(message.epoch)
      .U8(message.holds_keys ? 1 : 0)
      .U8(message.drained ? 1 : 0)
      .Varint(message.keys)
      .Varint(message.bytes)
      .Varint(message.arrived.size());
  for (const Partition partition : message.arrived) writer.Little<2>(partition);
  return writer.Bytes(message.trouble).End(MessageType::kMemberNews);
}

bool AppendFrame(const Fetch& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Varint(message.max_bytes)
      .Bytes(message.after)
      .Value(message.known)
      .End(MessageType::kFetch);
}

bool AppendFrame(const Fetched& message, std::string& out) {
  const std::string records = EncodeRecords(message.items);
  return AppendFrame(FetchedEncoded{message, message.items.size(), records}, out);
}

bool AppendFrame(const FetchedEncoded& message, std::string& out) {
  const Fetched& head = message.head;
  Writer writer(out);
  writer.Name(head.id).U8(static_cast<uint8_t>(head.refusal)).U8(head.last ? 1 : 0);
  if (head.refusal == Refusal::kNone) {
    writer.Value(head.word).Bytes(head.next).Varint(message.count).Value(message.records);
  }
  return writer.End(MessageType::kFetched);
}

bool AppendFrame(const AskWord& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .End(MessageType::kAskWord);
}

// ---- comparisons

bool AppendFrame(const AskTree& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Name(message.actor)
      .Varint(message.leaves)
      .U64(message.root)
      .Numbers(message.branches)
      .End(MessageType::kAskTree);
}

bool AppendFrame(const TreeReply& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id).U8(static_cast<uint8_t>(message.refusal));
  if (message.refusal == Refusal::kNone) {
    writer.Name(message.actor).Varint(message.leaves).Digests(message.digests);
  }
  return writer.End(MessageType::kTreeReply);
}

bool AppendFrame(const AskKeys& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Varint(message.leaves)
      .U8(message.equal ? 1 : 0)
      .Numbers(message.numbers)
      .End(MessageType::kAskKeys);
}

bool AppendFrame(const KeysReply& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id).U8(static_cast<uint8_t>(message.refusal));
  if (message.refusal == Refusal::kNone) {
    writer.Varint(message.keys.size());
    for (const KeyDigest& key : message.keys) writer.U64(key.id).U64(key.digest);
  }
  return writer.End(MessageType::kKeysReply);
}

bool AppendFrame(const Swap& message, std::string& out) {
  const std::string records = EncodeRecords(message.items);
  return AppendFrame(SwapEncoded{message, message.items.size(), records}, out);
}

bool AppendFrame(const SwapEncoded& message, std::string& out) {
  const Swap& head = message.head;
  return Writer(out)
      .Name(head.id)
      .Little<2>(head.partition)
      .Varint(head.epoch)
      .Digests(head.wanted)
      .Varint(message.count)
      .Value(message.records)
      .End(MessageType::kSwap);
}

bool AppendFrame(const Swapped& message, std::string& out) {
  const std::string records = EncodeRecords(message.items);
  return AppendFrame(SwappedEncoded{message, message.items.size(), records}, out);
}

bool AppendFrame(const SwappedEncoded& message, std::string& out) {
  const Swapped& head = message.head;
  Writer writer(out);
  writer.Name(head.id).U8(static_cast<uint8_t>(head.refusal));
  if (head.refusal == Refusal::kNone) writer.Varint(message.count).Value(message.records);
  return writer.End(MessageType::kSwapped);
}

bool AppendFrame(const AskRoots& message, std::string& out) {
  return Writer(out).Name(message.id).End(MessageType::kAskRoots);
}

bool AppendFrame(const RootsReply& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id);
  WriteRoots(message.roots, writer);
  return writer.End(MessageType::kRootsReply);
}

bool AppendFrame(const SameRoots& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id);
  WriteRoots(message.roots, writer);
  return writer.End(MessageType::kSameRoots);
}

bool AppendFrame(const OtherRoots& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id);
  for (const auto* list : {&message.partitions, &message.not_yet}) {
    writer.Varint(list->size());
    for (const Partition partition : *list) writer.Little<2>(partition);
  }
  return writer.End(MessageType::kOtherRoots);
}

bool AppendFrame(const AskDigests& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Varint(message.leaves)
      .Numbers(message.numbers)
      .End(MessageType::kAskDigests);
}

bool AppendFrame(const Digests& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id).U8(static_cast<uint8_t>(message.refusal));
  if (message.refusal == Refusal::kNone) {
    writer.Digests(message.leaves).Varint(message.keys.size());
    for (const auto& [ref, digest] : message.keys) writer.Key(ref).U64(digest);
  }
  return writer.End(MessageType::kDigests);
}

// ---- former actors

bool AppendFrame(const AskFormer& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id).Varint(message.actors.size());
  for (const auto& [partition, epoch, actor] : message.actors) {
    writer.Little<2>(partition).Varint(epoch).Name(actor);
  }
  return writer.End(MessageType::kAskFormer);
}

bool AppendFrame(const FormerReply& message, std::string& out) {
  return Writer(out).Name(message.id).Partitions(message.kept).End(MessageType::kFormerReply);
}

bool AppendFrame(const RebuildingReplicas& message, std::string& out) {
  return Writer(out).Partitions(message.partitions).End(MessageType::kRebuildingReplicas);
}

// ---- room

bool AppendFrame(const EvictRequest& message, std::string& out) {
  return Writer(out)
      .Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Varint(message.bytes)
      .End(MessageType::kEvictRequest);
}

bool AppendFrame(const Evict& message, std::string& out) {
  Writer writer(out);
  writer.Name(message.id)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Varint(message.items.size());
  for (const auto& [ref, dots] : message.items) writer.Key(ref).Dots(dots);
  return writer.End(MessageType::kEvict);
}

bool AppendFrame(const Used& message, std::string& out) {
  Writer writer(out);
  writer.Varint(message.keys.size());
  for (const auto& [hash, level] : message.keys) writer.U64(hash).U8(level);
  return writer.End(MessageType::kUsed);
}

// ---- what members agree on

bool AppendFrame(const RegisterTalk& message, std::string& out) {
  return Writer(out).Bytes(message.bytes).End(MessageType::kRegisterTalk);
}

bool AppendFrame(const JoinTalk& message, std::string& out) {
  return Writer(out).Bytes(message.bytes).End(MessageType::kJoinTalk);
}

bool AppendFrame(const Proof& message, std::string& out) {
  return Writer(out).Value(message.mac).End(MessageType::kProof);
}

bool AppendFrame(const AskScript& message, std::string& out) {
  return Writer(out).Bytes(message.name).End(MessageType::kAskScript);
}

bool AppendFrame(const TellScript& message, std::string& out) {
  return Writer(out)
      .Bytes(message.name)
      .U8(message.is_known ? 1 : 0)
      .Bytes(message.body)
      .End(MessageType::kTellScript);
}

bool AppendFrame(const ForgetScripts&, std::string& out) {
  return Writer(out).End(MessageType::kForgetScripts);
}

bool AppendFrame(const TellLibrary& message, std::string& out) {
  return Writer(out)
      .Bytes(message.name)
      .U64(message.time_ms)
      .Name(message.node)
      .U8(message.is_deleted ? 1 : 0)
      .Bytes(message.code)
      .End(MessageType::kTellLibrary);
}

bool AppendFrame(const AwaitKey& message, std::string& out) {
  const bool is_stream = message.type == Type::kStream;
  Writer writer(out);
  writer.U64(message.wait).Key(message.ref).U64(message.since_ms).U8(message.is_over ? 1 : 0);
  writer.U8(is_stream ? 2 : message.type == Type::kSortedSet ? 1 : 0);
  if (is_stream) writer.Bytes(message.of_stream);
  return writer.End(MessageType::kAwaitKey);
}

bool AppendFrame(const KeyReady& message, std::string& out) {
  return Writer(out).U64(message.wait).Key(message.ref).End(MessageType::kKeyReady);
}

bool AppendFrame(const Together& message, std::string& out) {
  return Writer(out).Bytes(message.frames).End(MessageType::kTogether);
}

bool AppendFrame(const SwimTalk& message, std::string& out) {
  return Writer(out).Bytes(message.bytes).End(MessageType::kSwimTalk);
}

std::optional<uint16_t> CommonProtocol(const Hello& a, const Hello& b) {
  const uint16_t newest = std::min(a.newest_protocol, b.newest_protocol);
  if (newest < std::max(a.oldest_protocol, b.oldest_protocol)) return std::nullopt;
  return newest;
}

void AppendDelta(const Container& changed, const Delta& delta, std::string& out) {
  EncodeToMessage(changed, out);
  ByteWriter writer(out);
  WriteDigestAndDropped(delta, writer);
  writer.Bytes(delta.patch);
}

void AppendDeltaInPlace(const Container& changed, const Delta& delta, std::string& out) {
  AppendDelta(changed, delta, out);
  ByteWriter writer(out);
  WriteCuts(delta, writer);
  writer.Varint(delta.of_more_pages.size());
  for (const Delta& of_page : delta.of_more_pages) {
    WriteDigestAndDropped(of_page, writer);
    WriteCuts(of_page, writer);
  }
}

bool AppendFrame(const TellUsers& message, std::string& out) {
  return Writer(out).Bytes(message.records).End(MessageType::kTellUsers);
}

bool AppendFrame(const Started& /*message*/, std::string& out) {
  return Writer(out).End(MessageType::kStarted);
}

bool AppendFrame(const Stopping& /*message*/, std::string& out) {
  return Writer(out).End(MessageType::kStopping);
}

bool AppendFrame(const Released& /*message*/, std::string& out) {
  return Writer(out).End(MessageType::kReleased);
}

// ---- what clients listen to

bool AppendFrame(const TellAudience& message, std::string& out) {
  Writer writer(out);
  writer.Varint(message.round)
      .U8(message.monitors ? 1 : 0)
      .U8(message.tracks ? 1 : 0)
      .U8(message.is_full ? 1 : 0);
  writer.U64(static_cast<uint64_t>(message.slow_us)).Varint(message.counts.size());
  for (const auto& [kind, name, subscribers] : message.counts)
    writer.U8(static_cast<uint8_t>(kind)).Bytes(name).Varint(subscribers);
  return writer.End(MessageType::kTellAudience);
}

bool AppendFrame(const AudienceKnown& message, std::string& out) {
  return Writer(out).Varint(message.round).End(MessageType::kAudienceKnown);
}

bool AppendFrame(const Monitored& message, std::string& out) {
  return Writer(out).Bytes(message.line).End(MessageType::kMonitored);
}

bool AppendFrame(const SlowCall& message, std::string& out) {
  Writer writer(out);
  writer.U64(static_cast<uint64_t>(message.took_us)).Varint(message.arguments.size());
  for (const std::string_view argument : message.arguments) writer.Bytes(argument);
  return writer.End(MessageType::kSlowCall);
}

bool AppendFrame(const SpanningScript& message, std::string& out) {
  return Writer(out).Varint(message.seconds_ago).End(MessageType::kSpanningScript);
}

bool AppendFrame(const KeysChanged& message, std::string& out) {
  Writer writer(out);
  writer.Varint(message.keys.size());
  for (const auto& [name, write, database] : message.keys)
    writer.Bytes(name).Name(write.actor).Varint(write.first).Varint(write.last).U8(database);
  return writer.End(MessageType::kKeysChanged);
}

bool AppendFrame(const TellOption& message, std::string& out) {
  return Writer(out)
      .Bytes(message.name)
      .U64(message.time_ms)
      .Name(message.node)
      .Bytes(message.value)
      .End(MessageType::kTellOption);
}

bool AppendFrame(const LongScript& message, std::string& out) {
  Writer writer(out);
  writer.U8(message.runs ? 1 : 0).U8(message.is_function ? 1 : 0).U8(message.is_killable ? 1 : 0);
  writer.Varint(message.command.size());
  for (const std::string_view word : message.command) writer.Bytes(word);
  return writer.End(MessageType::kLongScript);
}

bool AppendFrame(const KillScript& message, std::string& out) {
  return Writer(out).U8(message.is_function ? 1 : 0).End(MessageType::kKillScript);
}

bool AppendFrame(const ReportTalk& message, std::string& out) {
  return Writer(out).Bytes(message.bytes).End(MessageType::kReportTalk);
}

}  // namespace cartwheel::cluster
