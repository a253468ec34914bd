#include "cluster/record/plain_record.h"

#include <algorithm>

#include "cluster/base/encoding.h"
#include "cluster/base/varint.h"
#include "cluster/record/container_reader.h"
#include "cluster/record/record_checksum.h"
#include "cluster/record/retraction.h"

namespace cartwheel::cluster {
namespace {

enum PlainFlags : uint8_t { kHasEarlierWrites = 1, kHasDecision = 2, kHasEarlierValue = 4 };
constexpr int kPlainFlagBits = 3;
constexpr size_t kMostPlainHead = 1 + 5 * kMaxVarintBytes + sizeof(Hlc) + kExpiryBytes;

bool IsOnlyCount(const PlainKey& key) {
  return key.count && key.decision == 0 && key.count->first.number == key.writes.first &&
         key.count->total.number == key.writes.last && key.count->reset.number == 0;
}

bool IsOnlyValue(const PlainKey& key) {
  const Version& version = *key.version;
  return !key.count && version.dot.number == key.writes.last && version.expire_at >= 0 &&
         version.expire_at <= kMaxExpireAt &&
         key.decision == (version.is_decided() ? version.value_dot.number : 0);
}

char* PutPlainValue(const Version& version, char* at) {
  if (version.value_dot != version.dot) {
    const uint64_t given = version.value_dot.number;
    at = PutVarint(version.is_decided() ? given : version.dot.number - given, at);
  }
  StoreLittle<sizeof(Hlc)>(version.hlc.bits, at);
  at += sizeof(Hlc);
  if (version.expire_at != kNoExpiry) {
    StoreLittle<kExpiryBytes>(static_cast<uint64_t>(version.expire_at), at);
    at += kExpiryBytes;
  }
  return PutBytes(version.bytes, at);
}

// Reads a number from 1 to `most`.
uint64_t TakeUpTo(ContainerReader& in, uint64_t most) {
  const uint64_t number = in.Varint();
  in.Require(number - 1 < most);
  return number;
}

void TakePlainValue(ContainerReader& in, uint64_t flags, bool expires, PlainKey& out) {
  const Context::Interval& writes = out.writes;
  Version& version = out.version.emplace();
  version.value_dot = version.dot = {writes.actor, writes.last};
  if ((flags & kHasDecision) != 0) {
    in.Require((flags & kHasEarlierValue) == 0);
    out.decision = TakeUpTo(in, kMaxDotNumber);
    version.value_dot = {kDeciders, out.decision};
  } else if ((flags & kHasEarlierValue) != 0) {
    version.value_dot.number -= TakeUpTo(in, writes.last - writes.first);
  }
  version.hlc.bits = in.Little<sizeof(Hlc)>();
  if (expires) {
    version.expire_at = static_cast<ExpireAt>(in.Little<kExpiryBytes>());
    in.Require(version.expire_at != kNoExpiry);
  }
  version.bytes = in.rest();
}

}  // namespace

bool PeekHasDecision(std::string_view record) {
  return record.size() < 2 || (record[1] & kHasDecision) != 0;
}

bool EncodePlain(std::string_view store_key, const Container& container, ActorTable& actors,
                 std::string& out) {
  const auto key = PlainKey::Of(container);
  return key && EncodePlain(store_key, *key, actors, out);
}

[[gnu::flatten]] bool EncodePlain(std::string_view store_key, const PlainKey& key,
                                  ActorTable& actors, std::string& out) {
  if (!(key.version ? IsOnlyValue(key) : IsOnlyCount(key))) return false;
  const Context::Interval& writes = key.writes;
  const Version* const version = key.version ? &*key.version : nullptr;
  int head = kPlainFormat << 4 | (key.own_contiguous ? kOwnContiguous : 0);
  uint64_t flags = writes.first != writes.last ? kHasEarlierWrites : 0;
  if (version == nullptr) {
    head |= kHasCounter;
  } else {
    if (version->expire_at != kNoExpiry) head |= kMayBeHidden;
    if (version->value_dot != version->dot)
      flags |= version->is_decided() ? kHasDecision : kHasEarlierValue;
  }
  const size_t value_bytes = version == nullptr ? 0 : version->bytes.size();
  out.resize_and_overwrite(kMostPlainHead + value_bytes + kChecksumBytes, [&](char* begin, size_t) {
    *begin = static_cast<char>(head);
    const uint64_t actor = actors.NumberOf(writes.actor);
    char* at = PutVarint(writes.last, PutVarint(actor << kPlainFlagBits | flags, begin + 1));
    if (writes.first != writes.last) at = PutVarint(writes.last - writes.first, at);
    if (version != nullptr) return AppendChecksum(store_key, begin, PutPlainValue(*version, at));
    const Counter::Sums& total = key.count->total;
    return AppendChecksum(store_key, begin, PutVarint(total.taken, PutVarint(total.added, at)));
  });
  return true;
}

[[gnu::flatten]] std::expected<void, ContainerFault> DecodePlain(std::string_view record,
                                                                 const ActorTable& actors,
                                                                 PlainKey& out) {
  ContainerReader in(CoveredBy(record), &actors);
  const uint8_t head = in.Byte();
  const uint64_t flags = in.Varint();
  const auto actor = actors.ActorOf(flags >> kPlainFlagBits);
  if (!actor) in.Fail(ContainerFault::kUnknownActor);
  Context::Interval& writes = out.writes;
  writes.actor = actor.value_or(ActorId{});
  writes.first = writes.last = TakeUpTo(in, kMaxDotNumber);
  if ((flags & kHasEarlierWrites) != 0) writes.first -= TakeUpTo(in, writes.last - 1);
  in.Require(writes.actor != ActorId{} && writes.actor < kRetractions &&
             (head & kHasSiblings) == 0);
  out.own_contiguous = (head & kOwnContiguous) != 0;
  if ((head & kHasCounter) == 0) {
    TakePlainValue(in, flags, /*expires=*/(head & kMayBeHidden) != 0, out);
  } else {
    const Counter::Sums total{.number = writes.last, .added = in.Varint(), .taken = in.Varint()};
    in.Require((head & kMayBeHidden) == 0 && (flags & (kHasDecision | kHasEarlierValue)) == 0 &&
               in.rest().empty());
    out.count = Counter::Entry{{writes.actor, writes.first}, total, {}};
  }
  if (in.ok()) return {};
  return std::unexpected(in.fault());
}

}  // namespace cartwheel::cluster
