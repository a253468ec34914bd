// Messages from bytes.
#include <algorithm>
#include <string>
#include <utility>

#include "cluster/wire/message_codec.h"
#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {
namespace {

using FieldsIn = MessageReader;

constexpr uint8_t kOldestResp = 2;
constexpr uint8_t kNewestResp = 3;

// Members of a braced list are read in their order, so the structs' members stand as the fields do.

// Copies and forwards come in runs, so each takes over the memory of the one before it.
template <typename M>
M& Reused(Message& message) {
  M* const earlier = std::get_if<M>(&message);
  return earlier != nullptr ? *earlier : message.emplace<M>();
}

void TakeReplicate(FieldsIn& in, Replicate& copy) {
  copy.term = kNoTerm;
  copy.after.reset();
  copy.delta.reset();
  copy.id = in.Name<RequestId>();
  copy.ref = in.Key();
  copy.epoch = in.Varint();
  copy.target = in.Name<ActorId>();
  copy.hint_for = in.Name<NodeId>();
  const uint8_t bits = in.U8();
  in.Require(bits < 2 * kPassesOn);
  copy.passes_on = (bits & kPassesOn) != 0;
  copy.wants_durable = (bits & 1) != 0;
  copy.is_in_place = (bits & kInPlace) != 0;
  if ((bits & kTermFollows) != 0) {
    copy.term = in.TakeTerm();
    in.Require(copy.term != kNoTerm);
  }
  if ((bits & kAfterFollows) != 0) copy.after = Dot{in.Name<ActorId>(), in.Varint()};
  copy.dots = in.Dots();
  in.Value(copy.container);
  if (!in.empty()) copy.delta = in.TakeDelta(copy.is_in_place);
  in.Require(copy.delta || !copy.is_in_place);
}

ReplicateReply TakeReplicateReply(FieldsIn& in) {
  return {.id = in.Name<RequestId>(),
          .refusal = in.TakeRefusal(),
          .durable = in.Flag(),
          .actor = in.Name<ActorId>()};
}

Read TakeRead(FieldsIn& in) {
  Read read{.id = in.Name<RequestId>(),
            .ref = in.Key(),
            .epoch = in.Varint(),
            .session_dots = in.Dots(),
            .known = {}};
  if (in.FlagAndTerm(read.term)) read.known = {.low = in.U64(), .high = in.U64()};
  read.pages = in.TakePagesAsked();
  return read;
}

ReadReply TakeReadReply(FieldsIn& in) {
  ReadReply reply{.id = in.Name<RequestId>(),
                  .refusal = in.TakeRefusal(),
                  .complete = in.Flag(),
                  .actor = in.Name<ActorId>(),
                  .received = in.Dots(),
                  .as_known = false,
                  .container = {}};
  const Told told{in.U8()};
  in.Require(told <= Told::kContainer);
  reply.as_known = told == Told::kAsKnown;
  if (told == Told::kContainer) reply.container = in.Value();
  reply.pages = in.TakePagesTold();
  return reply;
}

Levels TakeLevels(FieldsIn& in) {
  Levels levels{
      .n = in.U8(), .r = in.U8(), .w = in.U8(), .pr = in.U8(), .pw = in.U8(), .dw = in.U8()};
  if ((levels.n & kLevelsOfRegionsFollow) != 0) {
    levels.n ^= kLevelsOfRegionsFollow;
    levels.regions = in.U8();
    levels.decides_locally = in.Flag();
    in.Require(levels.regions != 1 || levels.decides_locally);
  }
  in.Require(Validate(levels).has_value());
  return levels;
}

void TakeNamed(FieldsIn& in, SeenOfKeys& seen) {
  uint64_t left = in.Varint();
  in.Require(left > 0 && left <= SeenOfKeys::kMostNamed);
  for (; left > 0 && in.ok(); --left) {
    const KeyRef ref = in.Key();
    seen.named.push_back({ref.database, std::string(ref.key), in.TakeSeen()});
  }
}

void TakeForward(FieldsIn& in, Forward& forward) {
  forward.sequence = in.U64();
  forward.database = in.TakeDatabase();
  forward.resp = in.U8();
  forward.levels = TakeLevels(in);
  forward.session.of_only_key = in.TakeSeen();
  forward.session.named.clear();
  forward.arguments.clear();
  forward.sent_us = forward.within_us = 0;
  forward.user.reset();
  forward.follows = false;
  in.Require(forward.resp >= kOldestResp && forward.resp <= kNewestResp);
  uint64_t left = in.Varint();
  in.Require(left > 0);
  for (; left > 0 && in.ok(); --left) forward.arguments.push_back(in.Bytes());
  forward.stamp = {};
  if (in.empty()) return;
  const uint8_t ending = in.U8();
  const auto has = [ending](int bits) { return (ending & bits) != 0; };
  in.Require(ending > 0 && ending < 2 * kNamedSeenFollow &&
             !(has(kUserFollows) && has(kFollowsEarlier | kStampFollows)));
  forward.follows = has(kFollowsEarlier);
  if (has(kUserFollows)) forward.user = in.Bytes();
  if (has(kStampFollows)) {
    forward.stamp = {in.U64()};
    in.Require(forward.stamp != Hlc{} && forward.stamp.bits <= kMaxDotNumber);
  }
  if (has(kNamedSeenFollow)) TakeNamed(in, forward.session);
}

// What no clock shows is ill-formed, as sums of such times would overflow.
int64_t TakeMicroseconds(FieldsIn& in) {
  constexpr uint64_t kMost = uint64_t{1} << 60;
  const uint64_t microseconds = in.U64();
  in.Require(microseconds < kMost);
  return static_cast<int64_t>(microseconds);
}

void TakeTimedForward(FieldsIn& in, Forward& forward) {
  const int64_t sent_us = TakeMicroseconds(in);
  const int64_t within_us = TakeMicroseconds(in);
  in.Require(within_us > 0);
  TakeForward(in, forward);
  forward.sent_us = sent_us;
  forward.within_us = within_us;
}

Clocks TakeClocks(FieldsIn& in) {
  constexpr int64_t kMicrosPerMilli = 1000;
  const int64_t monotonic_us = TakeMicroseconds(in);
  const int64_t unix_us = TakeMicroseconds(in);
  in.Require(unix_us % kMicrosPerMilli == 0);  // milliseconds are all that is said
  return {.monotonic_us = monotonic_us, .unix_ms = unix_us / kMicrosPerMilli};
}

ForwardReply TakeForwardReply(FieldsIn& in) {
  const uint64_t sequence = in.U64();
  Seen seen = in.TakeSeen();
  std::vector<WriteRange> writes = in.Writes();
  ForwardReply reply{.sequence = sequence,
                     .reply = in.Bytes(),
                     .seen = {std::move(seen)},
                     .writes = std::move(writes)};
  const auto status = static_cast<Status>(in.U8());
  in.Require(status <= kLastStatus);
  reply.summary = {.status = status, .integer = static_cast<int64_t>(in.Varint())};
  if (!in.empty()) TakeNamed(in, reply.seen);
  return reply;
}

OwnerWord TakeOwnerWord(FieldsIn& in) {
  OwnerWord told{.actor = in.Name<ActorId>(), .counter = in.Varint(), .received = {}};
  told.rebuilding = in.FlagAndTerm(told.promised);
  told.received = in.Received();
  in.Require(told.actor != ActorId{} && told.counter <= kMaxDotNumber);
  return told;
}

TellReceived TakeTellReceived(FieldsIn& in) {
  TellReceived message;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Partition partition = in.TakePartition();
    const uint64_t epoch = in.Varint();
    OwnerWord told = TakeOwnerWord(in);
    if (in.ok()) message.partitions.push_back({partition, epoch, std::move(told)});
  }
  return message;
}

ListKeys TakeListKeys(FieldsIn& in) {
  const ListKeys message{.id = in.Name<RequestId>(),
                         .epoch = in.Varint(),
                         .database = in.TakeDatabase(),
                         .from = in.U64(),
                         .until = in.U64(),
                         .count = in.Varint()};
  in.Require(message.from < message.until && message.until <= kEndPlace);
  return message;
}

KeyList TakeKeyList(FieldsIn& in) {
  KeyList message{.id = in.Name<RequestId>(),
                  .epoch = in.Varint(),
                  .complete = in.Flag(),
                  .database_keys = in.Varint(),
                  .next = in.U64(),
                  .keys = {}};
  in.Require(message.next <= kEndPlace);
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) message.keys.push_back(in.Bytes());
  return message;
}

Published TakePublished(FieldsIn& in) {
  return {.shard = in.Flag(), .channel = in.Bytes(), .message = in.Bytes()};
}

MemberNews TakeMemberNews(FieldsIn& in) {
  MemberNews news{.epoch = in.U64(),
                  .holds_keys = in.Flag(),
                  .drained = in.Flag(),
                  .keys = in.Varint(),
                  .bytes = in.Varint()};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Partition partition = in.TakePartition();
    in.Require(news.arrived.empty() || news.arrived.back() < partition);
    if (in.ok()) news.arrived.push_back(partition);
  }
  news.trouble = in.Bytes();
  // It becomes a part of lines that people read.
  in.Require(std::ranges::all_of(news.trouble, [](char c) { return c >= ' ' && c <= '~'; }));
  return news;
}

Fetch TakeFetch(FieldsIn& in) {
  return {.id = in.Name<RequestId>(),
          .partition = in.TakePartition(),
          .epoch = in.Varint(),
          .max_bytes = in.Varint(),
          .after = in.Bytes(),
          .known = in.Received()};
}

std::vector<Fetched::Item> TakeRecords(FieldsIn& in) {
  std::vector<Fetched::Item> items;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const KeyRef ref = in.Key();
    Container container = in.Value();
    if (in.ok()) items.push_back({ref, std::move(container)});
  }
  return items;
}

Fetched TakeFetched(FieldsIn& in) {
  Fetched message{.id = in.Name<RequestId>(), .refusal = in.TakeRefusal(), .last = in.Flag()};
  if (message.refusal != Refusal::kNone) return message;
  message.word = TakeOwnerWord(in);
  message.next = in.Bytes();
  message.items = TakeRecords(in);
  return message;
}

AskWord TakeAskWord(FieldsIn& in) {
  return {.id = in.Name<RequestId>(), .partition = in.TakePartition(), .epoch = in.Varint()};
}

AskTree TakeAskTree(FieldsIn& in) {
  return {.id = in.Name<RequestId>(),
          .partition = in.TakePartition(),
          .epoch = in.Varint(),
          .actor = in.Name<ActorId>(),
          .leaves = in.Leaves(),
          .root = in.U64(),
          .branches = in.Numbers()};
}

TreeReply TakeTreeReply(FieldsIn& in) {
  TreeReply message{.id = in.Name<RequestId>(), .refusal = in.TakeRefusal()};
  if (message.refusal != Refusal::kNone) return message;
  message.actor = in.Name<ActorId>();
  message.leaves = in.Leaves();
  message.digests = in.Digests();
  return message;
}

AskKeys TakeAskKeys(FieldsIn& in) {
  return {.id = in.Name<RequestId>(),
          .partition = in.TakePartition(),
          .epoch = in.Varint(),
          .leaves = in.Leaves(),
          .equal = in.Flag(),
          .numbers = in.Numbers()};
}

KeysReply TakeKeysReply(FieldsIn& in) {
  KeysReply message{.id = in.Name<RequestId>(), .refusal = in.TakeRefusal()};
  if (message.refusal != Refusal::kNone) return message;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const KeyDigest key{.id = in.U64(), .digest = in.U64()};
    if (in.ok()) message.keys.push_back(key);
  }
  return message;
}

Swap TakeSwap(FieldsIn& in) {
  return {.id = in.Name<RequestId>(),
          .partition = in.TakePartition(),
          .epoch = in.Varint(),
          .wanted = in.Digests(),
          .items = TakeRecords(in)};
}

Swapped TakeSwapped(FieldsIn& in) {
  Swapped message{.id = in.Name<RequestId>(), .refusal = in.TakeRefusal()};
  if (message.refusal == Refusal::kNone) message.items = TakeRecords(in);
  return message;
}

Evict TakeEvict(FieldsIn& in) {
  Evict message{.id = in.Name<RequestId>(), .partition = in.TakePartition(), .epoch = in.Varint()};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    Evict::Item item{.ref = in.Key(), .dots = in.Dots()};
    if (in.ok()) message.items.push_back(std::move(item));
  }
  return message;
}

uint32_t TakeVarint32(FieldsIn& in) {
  const uint64_t number = in.Varint();
  in.Require(number <= UINT32_MAX);
  return static_cast<uint32_t>(number);
}

TellAudience TakeTellAudience(FieldsIn& in) {
  TellAudience message{.round = in.Varint(),
                       .monitors = in.Flag(),
                       .tracks = in.Flag(),
                       .is_full = in.Flag(),
                       .slow_us = static_cast<int64_t>(in.U64())};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const uint8_t kind = in.U8();
    const std::string_view name = in.Bytes();
    const uint32_t subscribers = TakeVarint32(in);
    in.Require(kind < kChannelKinds);
    if (in.ok()) message.counts.push_back({ChannelKind{kind}, name, subscribers});
  }
  return message;
}

Monitored TakeMonitored(FieldsIn& in) {
  const Monitored message{.line = in.Bytes()};
  in.Require(!message.line.contains('\r') && !message.line.contains('\n'));
  return message;
}

SlowCall TakeSlowCall(FieldsIn& in) {
  SlowCall message{.took_us = static_cast<int64_t>(in.U64())};
  uint64_t left = in.Varint();
  in.Require(left <= SlowCall::kMostArguments);
  for (; left > 0 && in.ok(); --left)
    in.Require(message.arguments.emplace_back(in.Bytes()).size() <= SlowCall::kMostArgumentBytes);
  return message;
}

Used TakeUsed(FieldsIn& in) {
  Used message;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Used::Key key{.hash = in.U64(), .level = in.U8()};
    if (in.ok()) message.keys.push_back(key);
  }
  return message;
}

std::vector<RootsReply::OfPartition> TakeRoots(FieldsIn& in) {
  std::vector<RootsReply::OfPartition> roots;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const RootsReply::OfPartition root{
        .partition = in.TakePartition(), .epoch = in.Varint(), .root = in.U64()};
    if (in.ok()) roots.push_back(root);
  }
  return roots;
}

RootsReply TakeRootsReply(FieldsIn& in) {
  const auto id = in.Name<RequestId>();
  return {.id = id, .roots = TakeRoots(in)};
}

SameRoots TakeSameRoots(FieldsIn& in) {
  const auto id = in.Name<RequestId>();
  return {.id = id, .roots = TakeRoots(in)};
}

OtherRoots TakeOtherRoots(FieldsIn& in) {
  OtherRoots message{.id = in.Name<RequestId>()};
  for (auto* list : {&message.partitions, &message.not_yet}) {
    for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
      const Partition partition = in.TakePartition();
      if (in.ok()) list->push_back(partition);
    }
  }
  return message;
}

AskDigests TakeAskDigests(FieldsIn& in) {
  return {.id = in.Name<RequestId>(),
          .partition = in.TakePartition(),
          .epoch = in.Varint(),
          .leaves = in.Leaves(),
          .numbers = in.Numbers()};
}

Digests TakeDigests(FieldsIn& in) {
  Digests message{.id = in.Name<RequestId>(), .refusal = in.TakeRefusal()};
  if (message.refusal != Refusal::kNone) return message;
  message.leaves = in.Digests();
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Digests::OfKey key{.ref = in.Key(), .digest = in.U64()};
    if (in.ok()) message.keys.push_back(key);
  }
  return message;
}

AskReceived TakeAskReceived(FieldsIn& in) {
  AskReceived message{.id = in.Name<RequestId>(), .writes = in.Writes(), .on_disk = !in.empty()};
  if (message.on_disk) in.Require(in.Flag());
  return message;
}

AwaitKey TakeAwaitKey(FieldsIn& in) {
  AwaitKey message{.wait = in.U64(), .ref = in.Key(), .since_ms = in.U64(), .is_over = in.Flag()};
  const uint8_t kind = in.U8();
  in.Require(kind <= 2);
  message.type = kind == 0 ? Type::kList : kind == 1 ? Type::kSortedSet : Type::kStream;
  if (message.type == Type::kStream) message.of_stream = in.Bytes();
  return message;
}

KeysChanged TakeKeysChanged(FieldsIn& in) {
  KeysChanged message;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    message.keys.push_back({in.Bytes(), {in.Name<ActorId>(), in.Varint(), in.Varint()}, in.U8()});
  return message;
}

LongScript TakeLongScript(FieldsIn& in) {
  LongScript message{.runs = in.Flag(), .is_function = in.Flag(), .is_killable = in.Flag()};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    message.command.push_back(in.Bytes());
  return message;
}

ReceivedReply TakeReceivedReply(FieldsIn& in) {
  return {.id = in.Name<RequestId>(), .held = in.Partitions()};
}

AskFormer TakeAskFormer(FieldsIn& in) {
  AskFormer message{.id = in.Name<RequestId>()};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const AskFormer::Actor actor{
        .partition = in.TakePartition(), .epoch = in.Varint(), .actor = in.Name<ActorId>()};
    in.Require(actor.actor != ActorId{});
    if (in.ok()) message.actors.push_back(actor);
  }
  return message;
}

FormerReply TakeFormerReply(FieldsIn& in) {
  return {.id = in.Name<RequestId>(), .kept = in.Partitions()};
}

// Into `out`, so that what was read is not moved from hand to hand.
void Take(MessageType type, uint8_t raw_type, FieldsIn& in, Message& out) {
  switch (type) {
    case MessageType::kHello: out.emplace<Hello>(TakeHello(in)); return;
    case MessageType::kReplicate: TakeReplicate(in, Reused<Replicate>(out)); return;
    case MessageType::kReplicateReply: out.emplace<ReplicateReply>(TakeReplicateReply(in)); return;
    case MessageType::kRead: out.emplace<Read>(TakeRead(in)); return;
    case MessageType::kReadReply: out.emplace<ReadReply>(TakeReadReply(in)); return;
    case MessageType::kForward: TakeForward(in, Reused<Forward>(out)); return;
    case MessageType::kForwardReply: out.emplace<ForwardReply>(TakeForwardReply(in)); return;
    case MessageType::kPing: out.emplace<Ping>(in.U64()); return;
    case MessageType::kPong: out.emplace<Pong>(in.U64()); return;
    case MessageType::kTellReceived: out.emplace<TellReceived>(TakeTellReceived(in)); return;
    case MessageType::kListKeys: out.emplace<ListKeys>(TakeListKeys(in)); return;
    case MessageType::kKeyList: out.emplace<KeyList>(TakeKeyList(in)); return;
    case MessageType::kPublished: out.emplace<Published>(TakePublished(in)); return;
    case MessageType::kMemberNews: out.emplace<MemberNews>(TakeMemberNews(in)); return;
    case MessageType::kRegisterTalk: out.emplace<RegisterTalk>(in.Bytes()); return;
    case MessageType::kJoinTalk: out.emplace<JoinTalk>(in.Bytes()); return;
    case MessageType::kProof: out.emplace<Proof>(in.Fixed<std::tuple_size_v<Mac>>()); return;
    case MessageType::kSwimTalk: out.emplace<SwimTalk>(in.Bytes()); return;
    case MessageType::kAskReceived: out.emplace<AskReceived>(TakeAskReceived(in)); return;
    case MessageType::kReceivedReply: out.emplace<ReceivedReply>(TakeReceivedReply(in)); return;
    case MessageType::kFetch: out.emplace<Fetch>(TakeFetch(in)); return;
    case MessageType::kFetched: out.emplace<Fetched>(TakeFetched(in)); return;
    case MessageType::kAskWord: out.emplace<AskWord>(TakeAskWord(in)); return;
    case MessageType::kAskTree: out.emplace<AskTree>(TakeAskTree(in)); return;
    case MessageType::kTreeReply: out.emplace<TreeReply>(TakeTreeReply(in)); return;
    case MessageType::kAskKeys: out.emplace<AskKeys>(TakeAskKeys(in)); return;
    case MessageType::kKeysReply: out.emplace<KeysReply>(TakeKeysReply(in)); return;
    case MessageType::kSwap: out.emplace<Swap>(TakeSwap(in)); return;
    case MessageType::kSwapped: out.emplace<Swapped>(TakeSwapped(in)); return;
    case MessageType::kAskRoots: out.emplace<AskRoots>(AskRoots{in.Name<RequestId>()}); return;
    case MessageType::kRootsReply: out.emplace<RootsReply>(TakeRootsReply(in)); return;
    case MessageType::kEvictRequest:
      out.emplace<EvictRequest>(EvictRequest{.id = in.Name<RequestId>(),
                                             .partition = in.TakePartition(),
                                             .epoch = in.Varint(),
                                             .bytes = in.Varint()});
      return;
    case MessageType::kEvict: out.emplace<Evict>(TakeEvict(in)); return;
    case MessageType::kUsed: out.emplace<Used>(TakeUsed(in)); return;
    case MessageType::kSameRoots: out.emplace<SameRoots>(TakeSameRoots(in)); return;
    case MessageType::kOtherRoots: out.emplace<OtherRoots>(TakeOtherRoots(in)); return;
    case MessageType::kAskDigests: out.emplace<AskDigests>(TakeAskDigests(in)); return;
    case MessageType::kDigests: out.emplace<Digests>(TakeDigests(in)); return;
    case MessageType::kAskFormer: out.emplace<AskFormer>(TakeAskFormer(in)); return;
    case MessageType::kFormerReply: out.emplace<FormerReply>(TakeFormerReply(in)); return;
    case MessageType::kClocks: out.emplace<Clocks>(TakeClocks(in)); return;
    case MessageType::kTimedForward: TakeTimedForward(in, Reused<Forward>(out)); return;
    case MessageType::kRebuildingReplicas:
      out.emplace<RebuildingReplicas>(RebuildingReplicas{in.Partitions()});
      return;
    case MessageType::kTogether: out.emplace<Together>(TakeTogether(in)); return;
    case MessageType::kAskNews: out.emplace<AskNews>(TakeAskNews(in)); return;
    case MessageType::kTellNews: out.emplace<TellNews>(TakeTellNews(in)); return;
    case MessageType::kAskPromise: out.emplace<AskPromise>(TakeAskPromise(in)); return;
    case MessageType::kTellPromise: out.emplace<TellPromise>(TakeTellPromise(in)); return;
    case MessageType::kStored: out.emplace<Stored>(TakeStored(in)); return;
    case MessageType::kTellUsers: out.emplace<TellUsers>(in.Bytes()); return;
    case MessageType::kStarted: out.emplace<Started>(); return;
    case MessageType::kStopping: out.emplace<Stopping>(); return;
    case MessageType::kReleased: out.emplace<Released>(); return;
    case MessageType::kTellAudience: out.emplace<TellAudience>(TakeTellAudience(in)); return;
    case MessageType::kAudienceKnown: out.emplace<AudienceKnown>(in.Varint()); return;
    case MessageType::kMonitored: out.emplace<Monitored>(TakeMonitored(in)); return;
    case MessageType::kSlowCall: out.emplace<SlowCall>(TakeSlowCall(in)); return;
    case MessageType::kSpanningScript: out.emplace<SpanningScript>(TakeVarint32(in)); return;
    case MessageType::kAskScript: out.emplace<AskScript>(in.Bytes()); return;
    case MessageType::kTellScript:
      out.emplace<TellScript>(
          TellScript{.name = in.Bytes(), .is_known = in.Flag(), .body = in.Bytes()});
      return;
    case MessageType::kForgetScripts: out.emplace<ForgetScripts>(); return;
    case MessageType::kTellLibrary:
      out.emplace<TellLibrary>(TellLibrary{.name = in.Bytes(),
                                           .time_ms = in.U64(),
                                           .node = in.Name<NodeId>(),
                                           .is_deleted = in.Flag(),
                                           .code = in.Bytes()});
      return;
    case MessageType::kAwaitKey: out.emplace<AwaitKey>(TakeAwaitKey(in)); return;
    case MessageType::kKeysChanged: out.emplace<KeysChanged>(TakeKeysChanged(in)); return;
    case MessageType::kTellOption:
      out.emplace<TellOption>(TellOption{
          .name = in.Bytes(), .time_ms = in.U64(), .node = in.Name<NodeId>(), .value = in.Bytes()});
      return;
    case MessageType::kLongScript: out.emplace<LongScript>(TakeLongScript(in)); return;
    case MessageType::kKillScript: out.emplace<KillScript>(KillScript{in.Flag()}); return;
    case MessageType::kReportTalk: out.emplace<ReportTalk>(ReportTalk{in.Bytes()}); return;
    case MessageType::kTeamTalk: out.emplace<TeamTalk>(TeamTalk{in.Flag(), in.Bytes()}); return;
    case MessageType::kStanding: out.emplace<Standing>(TakeStanding(in)); return;
    case MessageType::kTellHorizons: out.emplace<TellHorizons>(TakeTellHorizons(in)); return;
    case MessageType::kKeyReady:
      out.emplace<KeyReady>(KeyReady{.wait = in.U64(), .ref = in.Key()});
      return;
  }
  out.emplace<UnknownMessage>(raw_type);
}

}  // namespace

std::expected<void, std::string> DecodeMessage(const Frame& frame, Message& out) {
  FieldsIn in(frame.payload);
  Take(MessageType{frame.type}, frame.type, in, out);
  const bool may_have_more =
      std::holds_alternative<Hello>(out) || std::holds_alternative<UnknownMessage>(out);
  if (!may_have_more) in.Require(in.empty());
  if (in.ok()) return {};
  return std::unexpected("an ill-formed " + std::string(NameOf(MessageType{frame.type})) + " of " +
                         std::to_string(frame.payload.size()) + " bytes");
}

std::expected<Message, std::string> DecodeMessage(const Frame& frame) {
  std::expected<Message, std::string> message;
  if (auto decoded = DecodeMessage(frame, *message); !decoded)
    message = std::unexpected(std::move(decoded).error());
  return message;  // one object, so that nothing is moved
}

}  // namespace cartwheel::cluster
