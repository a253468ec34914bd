#include "cluster/record/container_codec.h"

#include <algorithm>
#include <cstring>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>

#include "cluster/base/encoding.h"
#include "cluster/base/varint.h"
#include "cluster/record/cleared_dots.h"
#include "cluster/record/container_reader.h"
#include "cluster/record/dot.h"
#include "cluster/record/element_codec.h"
#include "cluster/record/packed_elements.h"
#include "cluster/record/plain_record.h"
#include "cluster/record/record_checksum.h"
#include "cluster/record/spliced_record.h"
#include "cluster/record/value.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

enum VersionFlags : uint8_t { kOtherValueDot = 1, kHasExpiry = 2, kIsSparse = 4 };

constexpr int kTypeShift = 4;
constexpr size_t kHlcBytes = 8;
// Upper bounds of encoded sizes. The head is the format byte and the numbers of actors, versions
// and counter entries. The other bounds are for one interval, one version without its value, and
// one counter entry.
constexpr size_t kMostHead = 1 + 3 * kMaxVarintBytes;
constexpr size_t kMostInterval = 4 * kMaxVarintBytes;
constexpr size_t kMostVersion = 5 * kMaxVarintBytes + kHlcBytes + 1 + kExpiryBytes;
constexpr size_t kMostEntry = 10 * kMaxVarintBytes;

bool HasElements(const Container& container) {
  return !container.elements.empty() || !container.element_counters.empty() || container.paging;
}

uint8_t FormatOfItems(Type type, bool expire) {
  if (IsSortedByName(type)) return type == Type::kJson ? kJsonFormat : kChunksFormat;
  return type == Type::kStream || expire ? kLaterElementsFormat : kElementsFormat;
}

// Returns the format number of the container. A message does not carry Paging::type, so that type
// counts only in the stored form.
uint8_t FormatOf(const Container& container, bool is_stored) {
  if (!HasElements(container)) return kContainerFormat;
  if (container.paging) {
    const Type type = is_stored ? container.paging->type : Type::kString;
    if (type >= Type::kJson || HasTrims(container.paging->cleared)) return kLatestRootFormat;
    return type == Type::kStream ? kLaterRootFormat : kRootFormat;
  }
  uint8_t format = kElementsFormat;
  for (const Element& each : container.elements) {
    if (each.type >= Type::kStream || Expires(each))
      format = std::max(format, FormatOfItems(each.type, Expires(each)));
  }
  return format;
}

uint8_t FormatOf(const PackedElements& packed) {
  return FormatOfItems(packed.type(), packed.base.has_expiries);
}

[[gnu::noinline]] bool MayAnyPartBeHidden(const Container& container) {
  return container.paging || container.IsDeleted() || ExpiryOfCollection(container) != kNoExpiry ||
         HasResetEntry(container.element_counters) ||
         std::ranges::any_of(container.versions,
                             [](const Version& version) { return version.expire_at != kNoExpiry; });
}

// Computes the flag kMayBeHidden. It is set if plain commands may find nothing under the key, now
// or later, or if an item's counter has a reset entry that is to be forgotten.
bool MayBeHidden(const Container& container) {
  const bool is_one_string = container.versions.size() == 1 && !HasElements(container);
  return is_one_string ? container.versions[0].expire_at != kNoExpiry
                       : MayAnyPartBeHidden(container);
}

// The same for a collection whose items are `packed`, and whose counters are in `container`.
bool MayBeHidden(const Container& container, const PackedElements& packed) {
  return packed.expire_at != kNoExpiry ||
         (!container.element_counters.empty() && HasResetEntry(container.element_counters));
}

uint8_t StoredFlags(const Container& container) {
  return static_cast<uint8_t>((container.own_contiguous ? kOwnContiguous : 0) |
                              (MayBeHidden(container) ? kMayBeHidden : 0));
}

bool MayBeHidden(const PlainKey& key) {
  return key.IsDeleted() || key.expire_at() != kNoExpiry;
}

size_t MostBytes(const PlainKey& key) {
  return kMostHead + 2 * kMostInterval + kMostVersion + kMostEntry + kChecksumBytes +
         (key.version ? key.version->bytes.size() : 0);
}

size_t MostBytes(const Container& container) {
  size_t most = kMostHead + (container.context.intervals().size() + 1) * kMostInterval +
                container.counter.entries().size() * kMostEntry + kChecksumBytes;
  for (const Version& version : container.versions) most += kMostVersion + version.bytes.size();
  if (!HasElements(container)) return most;
  if (const OptionalPaging& paging = container.paging) {
    most += kMostHead + paging->cleared.size() + paging->strays.intervals().size() * kMostInterval;
    for (const Page& page : paging->pages) most += kMostRangeBytes + MostBytes(page.container);
  }
  for (const ElementCounter& each : container.element_counters) {
    most += 1 + 2 * kMaxVarintBytes + each.name.size();
    most += each.counter.entries().size() * kMostEntry;
  }
  return most + kMaxVarintBytes + MostElementBytes(container);
}

// Writes an actor as messages do: as its full id, and not as a number of an ActorTable.
struct SentActors {
  static char* Put(ActorId actor, char* at) {
    StoreLittle<kActorBytes>(static_cast<uint64_t>(actor), at);
    return at + kActorBytes;
  }
};

template <typename Actors>
char* PutDot(const Actors& actors, Dot dot, char* at) {
  return PutVarint(dot.number, actors.Put(dot.actor, at));
}

template <typename Actors>
char* PutContext(const Actors& actors, std::span<const Context::Interval> intervals,
                 DecisionNumber decision, char* at) {
  uint64_t count = decision == 0 ? 0 : 1;
  ActorId actor{};
  for (const Context::Interval& interval : intervals) {
    if (interval.actor != actor) ++count;
    actor = interval.actor;
  }
  at = PutVarint(count, at);
  for (size_t i = 0; i < intervals.size();) {
    actor = intervals[i].actor;
    size_t end = i;
    while (end < intervals.size() && intervals[end].actor == actor) ++end;
    at = PutVarint(end - i, actors.Put(actor, at));
    for (uint64_t before = 0; i < end; ++i) {
      at = PutVarint(intervals[i].first - before, at);
      at = PutVarint(intervals[i].last - intervals[i].first, at);
      before = intervals[i].last;
    }
  }
  if (decision == 0) return at;
  at = PutVarint(1, actors.Put(kDeciders, at));
  return PutVarint(decision - 1, PutVarint(1, at));
}

template <typename Actors>
char* PutVersion(const Actors& actors, const Version& version, char* at) {
  storage::Check(version.expire_at >= 0 && version.expire_at <= kMaxExpireAt,
                 "a version's expiry fits 48 bits");
  const bool other_value_dot = version.value_dot != version.dot;
  const bool expires = version.expire_at != kNoExpiry;
  at = PutDot(actors, version.dot, at);
  StoreLittle<kHlcBytes>(version.hlc.bits, at);
  at += kHlcBytes;
  *at++ = static_cast<char>(static_cast<uint8_t>(version.type) << kTypeShift |
                            (other_value_dot ? kOtherValueDot : 0) | (expires ? kHasExpiry : 0) |
                            (version.is_sparse ? kIsSparse : 0));
  if (other_value_dot) at = PutDot(actors, version.value_dot, at);
  if (expires) {
    StoreLittle<kExpiryBytes>(static_cast<uint64_t>(version.expire_at), at);
    at += kExpiryBytes;
  }
  at = PutVarint(version.bytes.size(), at);
  // The data() of an empty view may be a null pointer, which memcpy does not allow.
  if (!version.bytes.empty()) std::memcpy(at, version.bytes.data(), version.bytes.size());
  return at + version.bytes.size();
}

template <typename Actors>
char* PutCounter(const Actors& actors, std::span<const Counter::Entry> entries, bool of_item,
                 char* at) {
  at = PutVarint(entries.size(), at);
  for (const Counter::Entry& entry : entries) {
    at = PutDot(actors, entry.first, at);
    at = PutVarint(entry.total.number - entry.first.number, at);
    at = PutVarint(entry.total.taken, PutVarint(entry.total.added, at));
    at = PutVarint(entry.reset.number, at);
    if (entry.reset.number == 0) continue;
    at = PutVarint(entry.reset.taken, PutVarint(entry.reset.added, at));
    if (!of_item) continue;
    at = PutVarint(entry.reset_by.number, at);
    if (entry.reset_by.number != 0) at = actors.Put(entry.reset_by.actor, at);
  }
  return at;
}

template <typename Actors>
[[gnu::flatten]] char* PutElementCounters(const Actors& actors, const ElementCounters& counters,
                                          char* at) {
  at = PutVarint(counters.size(), at);
  for (const ElementCounter& each : counters) {
    *at++ = static_cast<char>(each.type);
    at = PutVarint(each.name.size(), at);
    at = PutBytes(each.name, at);
    at = PutCounter(actors, each.counter.entries(), /*of_item=*/true, at);
  }
  return at;
}

template <typename Actors>
char* PutContainer(const Actors& actors, const Container& container, uint8_t flags, char* at,
                   const ElementBase* base = nullptr) {
  if (!container.counter.empty()) flags |= kHasCounter;
  if (container.has_siblings) flags |= kHasSiblings;
  const bool has_elements = HasElements(container);
  const OptionalPaging& paging = container.paging;
  const uint8_t format = has_elements
                             ? FormatOf(container, std::is_same_v<Actors, ActorNumberWriter>)
                             : kContainerFormat;
  *at++ = static_cast<char>(format << 4 | flags);
  at = PutContext(actors, container.context.intervals(), container.decision, at);
  at = PutVarint(container.versions.size(), at);
  for (const Version& version : container.versions) at = PutVersion(actors, version, at);
  if (!container.counter.empty())
    at = PutCounter(actors, container.counter.entries(), /*of_item=*/false, at);
  if (!has_elements) return at;
  at = PutElementCounters(actors, container.element_counters, at);
  at = PutElements(actors, container, at, base);
  if (!paging) return at;
  at = PutBytes(paging->cleared, PutVarint(paging->cleared.size(), at));
  if (std::is_same_v<Actors, ActorNumberWriter>) {
    *at++ = static_cast<char>(paging->type);
    return PutContext(actors, paging->strays.intervals(), 0, at);
  }
  at = PutVarint(paging->pages.size(), at);
  for (const Page& page : paging->pages) {
    PutRange(page.range, [&at](uint64_t word) {
      StoreLittle<sizeof(word)>(word, std::exchange(at, at + sizeof(word)));
    });
    at = PutContainer(actors, page.container, 0, at);
  }
  return at;
}

template <typename Actors>
[[gnu::flatten]] char* PutPlainKey(const Actors& actors, const PlainKey& key, int flags, char* at) {
  *at++ = static_cast<char>(kContainerFormat << 4 | flags | (key.count ? kHasCounter : 0));
  at = PutVarint(key.versions().size(), PutContext(actors, {&key.writes, 1}, key.decision, at));
  if (key.version) at = PutVersion(actors, *key.version, at);
  return key.count ? PutCounter(actors, {&*key.count, 1}, /*of_item=*/false, at) : at;
}

// Takes the place of a Context and of a Counter for a decoder, and refuses a second part of each.
struct PlainParts {
  PlainKey& key;

  bool AppendInterval(const Context::Interval& interval) const {
    return std::exchange(key.writes, interval).actor == ActorId{};
  }
  bool AppendEntry(const Counter::Entry& entry) const { return !std::exchange(key.count, entry); }
};

[[gnu::flatten]] void TakeContext(ContainerReader& in, auto& context, DecisionNumber& decision) {
  ActorId before{};
  for (uint64_t actors = in.Varint(); actors > 0 && in.ok(); --actors) {
    const ActorId actor = in.Actor();
    uint64_t intervals = in.Varint();
    // Each actor has at least one interval, and the actors strictly ascend.
    if (intervals == 0 || actor <= before) return in.Fail(ContainerFault::kMalformed);
    before = actor;
    for (uint64_t last = 0; intervals > 0 && in.ok(); --intervals) {
      const uint64_t distance = in.Varint();
      const uint64_t length = in.Varint();
      // This check keeps the sums below from overflowing.
      if (distance > kMaxDotNumber || length > kMaxDotNumber) {
        return in.Fail(ContainerFault::kMalformed);
      }
      const uint64_t first = last + distance;
      last = first + length;
      if (actor == kDeciders) {
        in.Require(first == 1 && intervals == 1 && last <= kMaxDotNumber);
        decision = last;
      } else if (!context.AppendInterval({actor, first, last})) {
        return in.Fail(ContainerFault::kMalformed);
      }
    }
  }
}

void TakeVersion(ContainerReader& in, Version& version) {
  version.dot = in.TakeDot();
  version.hlc.bits = in.Little<kHlcBytes>();
  const uint64_t head = in.Little<1>();
  version.type = static_cast<Type>(head >> kTypeShift);
  version.is_sparse = (head & kIsSparse) != 0;
  in.Require(
      (version.type == Type::kString || (version.type == Type::kBloom && !version.is_sparse)) &&
      (head & 0x0f & ~(kOtherValueDot | kHasExpiry | kIsSparse)) == 0);
  version.value_dot = version.dot;
  if ((head & kOtherValueDot) != 0) {
    version.value_dot = in.TakeDot();
    if (version.value_dot == version.dot) in.Fail(ContainerFault::kMalformed);
  }
  version.expire_at = kNoExpiry;
  if ((head & kHasExpiry) != 0) {
    version.expire_at = static_cast<ExpireAt>(in.Little<kExpiryBytes>());
    if (version.expire_at == kNoExpiry) in.Fail(ContainerFault::kMalformed);
  }
  version.bytes = in.Bytes(in.Varint());
}

void TakeCounter(ContainerReader& in, bool of_item, auto& counter) {
  uint64_t entries = in.Varint();
  if (entries == 0) in.Fail(ContainerFault::kMalformed);
  for (; entries > 0 && in.ok(); --entries) {
    Counter::Entry entry;
    entry.first = in.TakeDot();
    const uint64_t distance = in.Varint();
    if (entry.first.number > kMaxDotNumber || distance > kMaxDotNumber) {
      return in.Fail(ContainerFault::kMalformed);
    }
    entry.total.number = entry.first.number + distance;
    entry.total.added = in.Varint();
    entry.total.taken = in.Varint();
    entry.reset.number = in.Varint();
    if (entry.reset.number != 0) {
      entry.reset.added = in.Varint();
      entry.reset.taken = in.Varint();
      if (of_item) entry.reset_by.number = in.Varint();
    }
    if (entry.reset_by.number != 0) {
      entry.reset_by.actor = in.Actor();
      in.Require(entry.reset_by.actor != ActorId{});
    }
    if (in.ok() && !counter.AppendEntry(entry)) in.Fail(ContainerFault::kMalformed);
  }
}

[[gnu::flatten]] void TakeElementCounters(ContainerReader& in, ElementCounters& counters) {
  constexpr uint64_t kMostReserved = 1024;  // the count may be damaged
  const uint64_t count = in.Varint();
  if (count == 0) return;
  counters.reserve(std::min(count, kMostReserved) + 1);
  ContainerReader own = in;  // a local variable stays in registers
  std::pair<Type, std::string_view> before{Type::kString, {}};
  for (uint64_t i = 0; i < count && own.ok(); ++i) {
    const Type type{own.Byte()};
    const std::string_view name = own.Bytes(own.Varint());
    const bool comes_next = type == before.first ? before.second < name : before.first < type;
    own.Require(comes_next && (type == Type::kHash || type == Type::kSortedSet));
    before = {type, name};
    ElementCounter& each = counters.emplace_back();
    each.type = type;
    each.name.resize_and_overwrite(name.size(),
                                   [name](char* at, size_t) { return PutBytes(name, at) - at; });
    TakeCounter(own, /*of_item=*/true, each.counter);
    if (!own.ok()) counters.pop_back();
  }
  in = own;
}

// Reads the Paging of a root, except for the pages that a message carries. TakePages reads those.
void TakePaging(ContainerReader& in, Container& root) {
  in.Require(root.element_counters.empty() && !root.HoldsCollection());
  Paging& paging = root.paging.emplace();
  paging.cleared = in.Bytes(in.Varint());
  if (in.actors() == nullptr) {
    return in.Require(paging.cleared.empty() || JoinCleared(paging.cleared, {}) == paging.cleared);
  }
  paging.type = Type{in.Byte()};
  in.Require(paging.type <= Type::kRemains && paging.type != Type::kBloom);
  DecisionNumber none = 0;
  TakeContext(in, paging.strays, none);
  in.Require(none == 0);
}

// Points `packed` at the items that `in` has yet to read. Returns false if they have to be decoded.
bool StaysPacked(const ContainerReader& in, const Container& so_far, PackedElements& packed) {
  PeekElements(in.rest(), *in.actors(), packed);
  const ElementCounters& counters = so_far.element_counters;
  if (!counters.empty() &&
      (counters.front().type != packed.type() || counters.back().type != packed.type()))
    packed.clear();
  return !packed.empty();
}

// Reads all that a string has. Flattened, so that the reader stays in registers.
[[gnu::flatten]] void TakeString(ContainerReader& in, bool has_counter, Container& out) {
  ContainerReader own = in;
  TakeContext(own, out.context, out.decision);
  for (uint64_t versions = own.Varint(); versions > 0 && own.ok(); --versions)
    TakeVersion(own, out.versions.emplace_back());
  if (has_counter) TakeCounter(own, /*of_item=*/false, out.counter);
  in = own;
}

// Reads all of `in`, which must be of format 2.
[[gnu::flatten]] bool TakePlainKey(ContainerReader in, uint8_t known_flags, PlainKey& out) {
  const uint8_t head = in.Byte();
  if ((head & ~known_flags) != kContainerFormat << 4) return false;
  out.own_contiguous = (head & kOwnContiguous) != 0;
  const PlainParts parts{out};
  TakeContext(in, parts, out.decision);
  const uint64_t versions = in.Varint();
  if (!in.ok() || versions > 1) return false;
  if (versions == 1) TakeVersion(in, out.version.emplace());
  if ((head & kHasCounter) != 0) TakeCounter(in, /*of_item=*/false, parts);
  return in.ok() && in.rest().empty() && out.IsConsistent();
}

// Reads one container. If `packed` is not nullptr and the items of a collection can stay packed,
// they go into `packed` and are not decoded.
void TakeContainer(ContainerReader& in, uint8_t known_flags, Container& out,
                   PackedElements* packed = nullptr) {
  const uint64_t head = in.Little<1>();
  if (!in.ok()) return;
  const uint64_t format = head >> 4;
  if (format > kNewestFormat) return in.Fail(ContainerFault::kNewerFormat);
  const bool has_items =
      format == kElementsFormat || format == kLaterElementsFormat || format >= kJsonFormat;
  if (has_items) known_flags |= kHasSiblings;
  if (format < kContainerFormat || format == kPlainFormat || (head & 0x0f & ~known_flags) != 0) {
    return in.Fail(ContainerFault::kMalformed);
  }
  out.own_contiguous = (head & kOwnContiguous) != 0;
  TakeString(in, (head & kHasCounter) != 0, out);
  if (format >= kElementsFormat) {
    TakeElementCounters(in, out.element_counters);
    const bool is_plain =
        has_items && out.versions.empty() && out.counter.empty() && (head & kHasSiblings) == 0;
    if (packed != nullptr && is_plain && in.ok() && StaysPacked(in, out, *packed)) {
      in.Require(format == FormatOf(*packed) &&
                 (out.element_counters.empty() || out.IsConsistent()));
      return in.SkipRest();
    }
    TakeElements(in, out.elements);
    out.has_siblings = (head & kHasSiblings) != 0;
    if (!has_items) TakePaging(in, out);
    in.Require(format == FormatOf(out, /*is_stored=*/in.actors() != nullptr));
  }
  if (in.ok() && !out.IsConsistent()) in.Fail(ContainerFault::kMalformed);
}

void TakePages(ContainerReader& in, std::vector<Page>& pages) {
  constexpr uint64_t kMostReserved = 128;  // the count may be damaged
  const uint64_t count = in.Varint();
  pages.reserve(std::min(count, kMostReserved));
  for (uint64_t left = count; left > 0 && in.ok(); --left) {
    auto& [range, page] = pages.emplace_back();
    range = TakeRange([&in] { return in.Little<8>(); });
    TakeContainer(in, 0, page);
    in.Require(range.first <= range.last && !page.paging && page.versions.empty());
    for (const Element& each : page.elements) {
      in.Require(in.ok() && each.type != Type::kExpiry && range.Has(each.place()));
    }
    for (const ElementCounter& each : page.element_counters) in.Require(range.Has(each.place()));
  }
}

bool EndsWithChecksum(std::string_view store_key, std::string_view record) {
  const std::string_view covered = CoveredBy(record);
  return !covered.empty() && LoadLittle<kChecksumBytes>(covered.data() + covered.size()) ==
                                 RecordChecksum(store_key, covered);
}

[[gnu::noinline]] std::expected<void, ContainerFault> DecodeSpliced(std::string_view record,
                                                                    const ActorTable& actors,
                                                                    Container& out) {
  const auto parts = SplicedRecord::Split(record);
  if (!parts || PeekIsSpliced(parts->head)) return std::unexpected(ContainerFault::kMalformed);
  if (const auto head = DecodeSound(parts->head, actors, out, nullptr); !head) return head;
  if (!out.IsOneString() || !out.versions[0].bytes.empty()) {
    out.clear();
    return std::unexpected(ContainerFault::kMalformed);
  }
  out.versions[0].bytes = parts->value;
  return {};
}

}  // namespace

std::string_view Describe(ContainerFault fault) {
  switch (fault) {
    case ContainerFault::kTooShort: return "the record is cut short";
    case ContainerFault::kNewerFormat: return "the record was written by a later version";
    case ContainerFault::kChecksum: return "the record's checksum does not match: it is damaged";
    case ContainerFault::kUnknownActor: return "the record names an actor that the table lacks";
    case ContainerFault::kMalformed: return "the record is ill-formed";
    case ContainerFault::kChanged: return "the collection has changed while the script was paused";
  }
  return "the record is damaged";
}

void EncodeStored(std::string_view store_key, const Container& container, ActorTable& actors,
                  std::string& out, const ElementBase* base) {
  // Unlike resize, resize_and_overwrite does not first fill the new bytes with zeros.
  out.resize_and_overwrite(MostBytes(container), [&](char* begin, size_t) {
    char* const end =
        PutContainer(ActorNumberWriter(actors), container, StoredFlags(container), begin, base);
    return AppendChecksum(store_key, begin, end);
  });
}

void EncodeStored(std::string_view store_key, const Container& container,
                  const PackedElements& packed, ActorTable& actors, std::string& out) {
  const uint8_t flags = (container.own_contiguous ? kOwnContiguous : 0) |
                        (MayBeHidden(container, packed) ? kMayBeHidden : 0);
  out.resize_and_overwrite(MostBytes(container) + MostBytes(packed), [&](char* begin, size_t) {
    char* at = begin;
    *at++ = static_cast<char>(FormatOf(packed) << 4 | flags);
    at = PutContext(ActorNumberWriter(actors), container.context.intervals(), container.decision,
                    at);
    at = PutVarint(0, at);  // the number of versions
    at = PutElementCounters(ActorNumberWriter(actors), container.element_counters, at);
    return AppendChecksum(store_key, begin, PutPacked(packed, at));
  });
}

void EncodeStored(std::string_view store_key, const PlainKey& key, ActorTable& actors,
                  std::string& out) {
  const int flags =
      (key.own_contiguous ? kOwnContiguous : 0) | (MayBeHidden(key) ? kMayBeHidden : 0);
  out.resize_and_overwrite(MostBytes(key), [&](char* begin, size_t) {
    return AppendChecksum(store_key, begin,
                          PutPlainKey(ActorNumberWriter(actors), key, flags, begin));
  });
}

bool HasRightChecksum(std::string_view store_key, std::string_view record) {
  if (!PeekIsSpliced(record)) return EndsWithChecksum(store_key, record);
  const auto parts = SplicedRecord::Split(record);
  return parts && EndsWithChecksum(store_key, parts->head) && parts->HasRightDigest();
}

std::expected<void, ContainerFault> DecodeStored(std::string_view store_key,
                                                 std::string_view record, const ActorTable& actors,
                                                 Container& out, PackedElements* packed) {
  // A later format may keep its checksum elsewhere. So the checksum of such a record is not
  // checked, and DecodeSound reports kNewerFormat.
  const bool has_checksum =
      !CoveredBy(record).empty() && static_cast<uint8_t>(record[0]) >> 4 <= kNewestFormat;
  if (!has_checksum || HasRightChecksum(store_key, record))
    return DecodeSound(record, actors, out, packed);
  out.clear();
  if (packed != nullptr) packed->clear();
  return std::unexpected(ContainerFault::kChecksum);
}

std::expected<void, ContainerFault> DecodeSound(std::string_view record, const ActorTable& actors,
                                                Container& out, PackedElements* packed) {
  out.clear();
  if (packed != nullptr) packed->clear();
  if (PeekIsPlain(record)) {
    PlainKey key;
    return DecodePlain(record, actors, key).transform([&] { key.ExpandTo(out); });
  }
  if (PeekIsSpliced(record)) [[unlikely]]
    return DecodeSpliced(record, actors, out);
  ContainerReader in(CoveredBy(record), &actors);
  TakeContainer(in, kOwnContiguous | kHasCounter | kMayBeHidden, out, packed);
  const bool may_be_hidden =
      packed != nullptr && !packed->empty() ? MayBeHidden(out, *packed) : MayBeHidden(out);
  if (in.ok() && PeekMayBeHidden(record) != may_be_hidden) in.Fail(ContainerFault::kMalformed);
  if (in.ok() && !in.rest().empty()) in.Fail(ContainerFault::kMalformed);
  if (in.ok()) return {};
  out.clear();
  if (packed != nullptr) packed->clear();
  return std::unexpected(in.fault());
}

bool DecodeSound(std::string_view record, const ActorTable& actors, PlainKey& out) {
  if (PeekIsPlain(record)) return DecodePlain(record, actors, out).has_value();
  return TakePlainKey({CoveredBy(record), &actors}, kOwnContiguous | kHasCounter | kMayBeHidden,
                      out) &&
         PeekMayBeHidden(record) == MayBeHidden(out);
}

size_t RecordBytesOf(const Value& value) {
  // Encodes the record with an empty value and adds the value's size, to avoid copying the value.
  constexpr Dot kFirst{ActorId{1}, 1};
  Container frame;
  Put(frame, {.dot = kFirst,
              .value_dot = kFirst,
              .hlc = Hlc::At(value.written_at_ms),
              .type = value.type,
              .expire_at = value.expire_at,
              .bytes = {}});
  ActorTable actors;
  std::string record;
  if (!EncodePlain({}, frame, actors, record)) EncodeStored({}, frame, actors, record);
  return record.size() + value.bytes.size();
}

bool PeekMayBeHidden(std::string_view record) {
  return record.empty() || (static_cast<uint8_t>(record[0]) & kMayBeHidden) != 0;
}

bool PeekMayBeDecided(std::string_view record, const ActorTable& actors) {
  if (PeekIsSpliced(record)) return true;
  if (PeekIsPlain(record)) return PeekHasDecision(record);
  ContainerReader in(record, &actors);
  in.Byte();
  Context context;
  DecisionNumber decision = 0;
  TakeContext(in, context, decision);
  return decision != 0 || !in.ok();
}

void EncodeToMessage(const Container& container, std::string& out) {
  const size_t before = out.size();
  out.resize_and_overwrite(before + MostBytes(container), [&](char* begin, size_t) {
    return PutContainer(SentActors{}, container, 0, begin + before) - begin;
  });
}

void EncodeToMessage(const PlainKey& key, std::string& out) {
  const size_t before = out.size();
  out.resize_and_overwrite(before + MostBytes(key), [&](char* begin, size_t) {
    return PutPlainKey(SentActors{}, key, 0, begin + before) - begin;
  });
}

bool DecodeFromMessage(std::string_view in, PlainKey& out) {
  return TakePlainKey({in, nullptr}, kHasCounter, out);
}

std::expected<void, ContainerFault> TakeFromMessage(std::string_view& in, Container& out) {
  out.clear();
  ContainerReader reader(in, nullptr);
  TakeContainer(reader, kHasCounter, out);
  if (out.paging) TakePages(reader, out.paging->pages);
  if (reader.ok()) {
    in = reader.rest();
    return {};
  }
  out.clear();
  return std::unexpected(reader.fault());
}

}  // namespace cartwheel::cluster
