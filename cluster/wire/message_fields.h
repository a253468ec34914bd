// The fields that messages are made of, as bytes: what message_codec.cc writes and reads them with.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/record/container_codec.h"
#include "cluster/wire/frame.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

enum class MessageType : uint8_t {
  kHello = 1,
  kReplicate = 2,
  kReplicateReply = 3,
  kRead = 4,
  kReadReply = 5,
  kForward = 6,
  kForwardReply = 7,
  kPing = 8,
  kPong = 9,
  kTellReceived = 10,
  kListKeys = 11,
  kKeyList = 12,
  kPublished = 13,
  kMemberNews = 14,
  kRegisterTalk = 15,
  kJoinTalk = 16,
  kProof = 17,
  kSwimTalk = 18,
  kAskReceived = 19,
  kReceivedReply = 20,
  kFetch = 21,
  kFetched = 22,
  kAskWord = 23,
  kAskTree = 24,
  kTreeReply = 25,
  kAskKeys = 26,
  kKeysReply = 27,
  kSwap = 28,
  kSwapped = 29,
  kAskRoots = 30,
  kRootsReply = 31,
  kEvictRequest = 32,
  kEvict = 33,
  kUsed = 34,
  kSameRoots = 35,
  kOtherRoots = 36,
  kAskDigests = 37,
  kDigests = 38,
  kAskFormer = 39,
  kFormerReply = 40,
  kClocks = 50,
  kTimedForward = 51,
  kRebuildingReplicas = 45,
  kTogether = 52,
  kAskScript = 53,
  kTellScript = 54,
  kForgetScripts = 55,
  kTellLibrary = 56,
  kAwaitKey = 57,
  kKeyReady = 58,
  kAskNews = 59,
  kTellNews = 60,
  kAskPromise = 61,
  kTellPromise = 62,
  kStored = 63,
  kTellUsers = 64,
  kStarted = 65,
  kStopping = 66,
  kReleased = 67,
  kTellAudience = 70,
  kAudienceKnown = 71,
  kMonitored = 72,
  kSlowCall = 73,
  kSpanningScript = 74,
  kKeysChanged = 75,
  kTellOption = 76,
  kLongScript = 77,
  kKillScript = 78,
  kReportTalk = 79,
  kTeamTalk = 80,
  kStanding = 81,
  kTellHorizons = 82,
};
// For people.
std::string_view NameOf(MessageType type);

// What a replica tells of its record.
enum class Told : uint8_t { kNothing = 0, kAsKnown = 1, kContainer = 2 };

// A bit in the byte of a flag.
inline constexpr uint8_t kTermFollows = 2;
// Further bits of that byte in a Replicate.
inline constexpr uint8_t kAfterFollows = 4;
inline constexpr uint8_t kInPlace = 8;
inline constexpr uint8_t kPassesOn = 16;
// The bits of the byte behind the arguments of a Forward.
inline constexpr uint8_t kUserFollows = 1;
inline constexpr uint8_t kFollowsEarlier = 2;
inline constexpr uint8_t kStampFollows = 4;
inline constexpr uint8_t kNamedSeenFollow = 8;

// In the N of a Forward: REGIONS and where to decide follow the other levels.
inline constexpr uint8_t kLevelsOfRegionsFollow = 128;

// Appends a payload, field by field.
class MessageWriter : public FieldWriter<MessageWriter> {
 public:
  explicit MessageWriter(std::string& out) : FieldWriter(out), begin_(BeginFrame(out)) {}

  MessageWriter& Key(const KeyRef& ref) { return U8(ref.database).Bytes(ref.key); }
  MessageWriter& Dots(const DotList& dots) {
    Varint(dots.size());
    for (const Dot dot : dots) Name(dot.actor).Varint(dot.number);
    return *this;
  }
  MessageWriter& Writes(const std::vector<WriteRange>& writes) {
    Varint(writes.size());
    for (const WriteRange& range : writes) {
      Little<2>(range.partition).Name(range.actor).Varint(range.first);
      Varint(range.last - range.first);
    }
    return *this;
  }
  MessageWriter& Partitions(const std::vector<Partition>& partitions) {
    Varint(partitions.size());
    for (const Partition partition : partitions) Little<2>(partition);
    return *this;
  }
  // Ascending.
  MessageWriter& Numbers(const std::vector<uint32_t>& numbers) {
    Varint(numbers.size());
    uint32_t before = 0;
    for (const uint32_t number : numbers) Varint(number - std::exchange(before, number));
    return *this;
  }
  MessageWriter& Digests(const std::vector<uint64_t>& digests) {
    Varint(digests.size());
    for (const uint64_t digest : digests) U64(digest);
    return *this;
  }
  MessageWriter& FlagAndTerm(bool flag, Term term) {
    U8((flag ? 1 : 0) | (term == kNoTerm ? 0 : kTermFollows));
    return term == kNoTerm ? *this : Varint(term);
  }
  MessageWriter& Known(const std::optional<ContainerDigest>& digest) {
    return digest ? U64(digest->low).U64(digest->high) : *this;
  }
  template <size_t kBytes>
  MessageWriter& Value(const std::array<uint8_t, kBytes>& bytes) {
    out_.append(bytes.begin(), bytes.end());
    return *this;
  }
  MessageWriter& Value(const Container& container) {
    EncodeToMessage(container, out_);
    return *this;
  }
  MessageWriter& Value(std::string_view encoded) {
    out_.append(encoded);
    return *this;
  }
  MessageWriter& Value(const ReceivedDots& received) {
    received.EncodeTo(out_);
    return *this;
  }
  MessageWriter& Value(const OwnerWord& word) {
    return Name(word.actor)
        .Varint(word.counter)
        .FlagAndTerm(word.rebuilding, word.promised)
        .Value(word.received);
  }
  MessageWriter& Value(const PageCursor& cursor) {
    return U64(cursor.run).Varint(cursor.since).Varint(cursor.began).Varint(cursor.next);
  }
  // These two end a message, and are left out if there are none.
  MessageWriter& Value(const std::optional<PagesAsked>& asked) {
    if (!asked) return *this;
    return Dots(asked->bases)
        .Digests(asked->places)
        .Value(asked->cursor)
        .U8(asked->at_once ? 1 : 0);
  }
  MessageWriter& Value(const std::optional<PagesTold>& told) {
    return told ? Value(told->cursor).U8(told->is_all ? 1 : 0).Value(told->pages) : *this;
  }
  MessageWriter& Value(const Seen& seen) {
    if (!seen.empty()) return Value(ContainerOf(seen));
    out_ += kEmptyContainer;
    return *this;
  }
  bool End(MessageType type) { return EndFrame(static_cast<uint8_t>(type), begin_, out_); }

 private:
  size_t begin_;
};

// Appends records as a Fetched has them.
class RecordWriter : public FieldWriter<RecordWriter> {
 public:
  explicit RecordWriter(std::string& out) : FieldWriter(out) {}

  void Append(const KeyRef& ref, const Container& container) {
    U8(ref.database).Bytes(ref.key);
    EncodeToMessage(container, out_);
  }
};

class MessageReader : public ByteReader {
 public:
  explicit MessageReader(std::string_view payload) : ByteReader(payload) {}

  Database TakeDatabase() {
    const uint8_t database = U8();
    Require(database < kMaxDatabases);
    return database;
  }
  KeyRef Key() {
    const Database database = TakeDatabase();
    return {database, Bytes()};
  }
  // What a count claims is not believed: the list grows only with what is there.
  DotList Dots() {
    DotList dots;
    for (uint64_t left = Varint(); left > 0 && ok(); --left) {
      const auto actor = Name<ActorId>();
      const Dot dot{actor, Varint()};
      Require(dot.actor != ActorId{} && dot.number > 0 && dot.number <= kMaxDotNumber);
      if (ok()) dots.push_back(dot);
    }
    return dots;
  }
  Partition TakePartition() {
    const auto partition = static_cast<Partition>(Little<2>());
    Require(partition < kPartitions);
    return partition;
  }
  std::vector<WriteRange> Writes() {
    std::vector<WriteRange> writes;
    for (uint64_t left = Varint(); left > 0 && ok(); --left) {
      WriteRange range{.partition = TakePartition(), .actor = Name<ActorId>()};
      range.first = Varint();
      const uint64_t more = Varint();
      Require(range.actor != ActorId{} && range.first > 0 && range.first <= kMaxDotNumber &&
              more <= kMaxDotNumber - range.first);
      range.last = range.first + more;
      Require(writes.empty() || std::pair(writes.back().partition, writes.back().actor) <
                                    std::pair(range.partition, range.actor));
      if (ok()) writes.push_back(range);
    }
    return writes;
  }
  // Ascending.
  std::vector<Partition> Partitions() {
    std::vector<Partition> partitions;
    for (uint64_t left = Varint(); left > 0 && ok(); --left) {
      const Partition partition = TakePartition();
      Require(partitions.empty() || partitions.back() < partition);
      if (ok()) partitions.push_back(partition);
    }
    return partitions;
  }
  // Of leaves or branches.
  std::vector<uint32_t> Numbers() {
    std::vector<uint32_t> numbers;
    for (uint64_t left = Varint(); left > 0 && ok(); --left) {
      const uint64_t before = numbers.empty() ? 0 : numbers.back();
      const uint64_t number = before + Varint();
      Require(number < kMostLeaves && (numbers.empty() || number > before));
      if (ok()) numbers.push_back(static_cast<uint32_t>(number));
    }
    return numbers;
  }
  std::vector<uint64_t> Digests() {
    std::vector<uint64_t> digests;
    uint64_t left = Varint();
    digests.reserve(std::min<uint64_t>(left, rest_.size() / sizeof(uint64_t)));
    for (; left > 0 && ok(); --left) {
      const uint64_t digest = U64();
      if (ok()) digests.push_back(digest);
    }
    return digests;
  }
  uint32_t Leaves() {
    const uint64_t leaves = Varint();
    Require(std::has_single_bit(leaves) && leaves >= kFewestLeaves && leaves <= kMostLeaves);
    return ok() ? static_cast<uint32_t>(leaves) : kFewestLeaves;
  }
  template <size_t kBytes>
  std::array<uint8_t, kBytes> Fixed() {
    std::array<uint8_t, kBytes> bytes{};
    std::ranges::copy(Take(kBytes), bytes.begin());
    return bytes;
  }
  ReceivedDots Received() {
    ReceivedDots received;
    if (!ReceivedDots::TakeFrom(rest_, received)) Fail();
    return received;
  }
  Term TakeTerm() {
    const Term term = Varint();
    Require(term <= kMaxTerm);
    return term;
  }
  bool FlagAndTerm(Term& term) {
    const uint8_t bits = U8();
    term = bits < kTermFollows ? kNoTerm : TakeTerm();
    Require(bits <= (kTermFollows | 1) && (bits < kTermFollows || term != kNoTerm));
    return (bits & 1) != 0;
  }
  void Value(Container& container) {
    if (!TakeFromMessage(rest_, container)) Fail();
  }
  Refusal TakeRefusal() {
    const uint8_t refusal = U8();
    Require(refusal <= static_cast<uint8_t>(kLastRefusal));
    return ok() ? Refusal{refusal} : Refusal::kNone;
  }
  Container Value() {
    Container container;
    Value(container);
    return container;
  }
  PageCursor Cursor() { return {U64(), Varint(), Varint(), Varint()}; }
  std::vector<ItemPlace> Cuts() {
    std::vector<ItemPlace> cuts;
    for (uint64_t left = Varint(); left > 0 && ok(); --left) cuts.push_back(U64());
    return cuts;
  }
  // These three end a message, if it has them.
  std::optional<Delta> TakeDelta(bool is_in_place) {
    if (empty()) return std::nullopt;
    Delta delta{U64(), Dots(), Bytes()};
    if (!is_in_place) return delta;
    delta.cuts = Cuts();
    for (uint64_t left = Varint(); left > 0 && ok(); --left)
      delta.of_more_pages.push_back({.digest = U64(), .dropped = Dots(), .cuts = Cuts()});
    return delta;
  }
  std::optional<PagesAsked> TakePagesAsked() {
    if (empty()) return std::nullopt;
    return PagesAsked{Dots(), Digests(), Cursor(), Flag()};
  }
  std::optional<PagesTold> TakePagesTold() {
    if (empty()) return std::nullopt;
    PagesTold told{Cursor(), Flag(), Value()};
    Require(told.pages.paging && told.pages.context.empty());
    return told;
  }
  Seen TakeSeen() {
    if (rest_.starts_with(kEmptyContainer)) {
      rest_.remove_prefix(kEmptyContainer.size());
      return {};
    }
    auto seen = SeenIn(Value());
    Require(seen.has_value());
    return ok() ? *std::move(seen) : Seen{};
  }
};

// message_frames.cc
Together TakeTogether(MessageReader& in);

// owner_talk.cc
AskNews TakeAskNews(MessageReader& in);
TellNews TakeTellNews(MessageReader& in);
AskPromise TakeAskPromise(MessageReader& in);
TellPromise TakeTellPromise(MessageReader& in);
Standing TakeStanding(MessageReader& in);
TellHorizons TakeTellHorizons(MessageReader& in);
Stored TakeStored(MessageReader& in);

// hello.cc
Hello TakeHello(MessageReader& in);

}  // namespace cartwheel::cluster
