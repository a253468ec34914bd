#include "cluster/record/plain_record.h"

#include <algorithm>

#include "cluster/base/encoding.h"
#include "cluster/base/varint.h"
#include "cluster/record/container_reader.h"
#include "cluster/record/record_checksum.h"

namespace cartwheel::cluster {
namespace {

enum PlainFlags : uint8_t { kHasEarlierWrites = 1, kHasDecision = 2, kHasEarlierValue = 4 };
constexpr int kPlainFlagBits = 3;
constexpr size_t kMostPlainHead = 1 + 5 * kMaxVarintBytes + sizeof(Hlc) + kExpiryBytes;

bool IsPlainCount(const Container& container, const Context::Interval& writes) {
  if (container.counter.entries().size() != 1 || container.decision != 0) return false;
  const Counter::Entry& entry = container.counter.entries()[0];
  return entry.first == Dot{writes.actor, writes.first} && entry.total.number == writes.last &&
         entry.reset.number == 0;
}

bool IsPlainValue(const Container& container, const Context::Interval& writes) {
  if (container.versions.size() != 1 || !container.counter.empty()) return false;
  const Version& version = container.versions[0];
  const Dot value_dot = version.value_dot;
  return version.dot == Dot{writes.actor, writes.last} && version.type == Type::kString &&
         !version.is_sparse && version.expire_at >= 0 && version.expire_at <= kMaxExpireAt &&
         (container.decision != 0
              ? value_dot == Dot{kDeciders, container.decision}
              : value_dot.actor == writes.actor && value_dot.number >= writes.first &&
                    value_dot.number <= writes.last);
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

void TakePlainValue(ContainerReader& in, const Context::Interval& writes, uint64_t flags,
                    bool expires, Container& out) {
  Version& version = out.versions.emplace_back();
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

[[gnu::flatten]] bool EncodePlain(std::string_view store_key, const Container& container,
                                  ActorTable& actors, std::string& out) {
  if (container.context.intervals().size() != 1 || !container.elements.empty() ||
      !container.element_counters.empty() || container.paging || container.has_siblings)
    return false;
  const Context::Interval& writes = container.context.intervals()[0];
  const Version* const version = container.versions.empty() ? nullptr : container.versions.data();
  if (!(version == nullptr ? IsPlainCount(container, writes) : IsPlainValue(container, writes)))
    return false;
  int head = kPlainFormat << 4 | (container.own_contiguous ? kOwnContiguous : 0);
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
    const Counter::Sums& total = container.counter.entries()[0].total;
    return AppendChecksum(store_key, begin, PutVarint(total.taken, PutVarint(total.added, at)));
  });
  return true;
}

[[gnu::flatten]] std::expected<void, ContainerFault> DecodePlain(std::string_view record,
                                                                 const ActorTable& actors,
                                                                 Container& out) {
  ContainerReader in(CoveredBy(record), &actors);
  const uint8_t head = in.Byte();
  const uint64_t flags = in.Varint();
  const auto actor = actors.ActorOf(flags >> kPlainFlagBits);
  if (!actor) in.Fail(ContainerFault::kUnknownActor);
  Context::Interval writes{.actor = actor.value_or(ActorId{})};
  writes.first = writes.last = TakeUpTo(in, kMaxDotNumber);
  if ((flags & kHasEarlierWrites) != 0) writes.first -= TakeUpTo(in, writes.last - 1);
  in.Require(writes.actor != kDeciders && (head & kHasSiblings) == 0 &&
             out.context.AppendInterval(writes));
  out.own_contiguous = (head & kOwnContiguous) != 0;
  if ((head & kHasCounter) == 0) {
    TakePlainValue(in, writes, flags, /*expires=*/(head & kMayBeHidden) != 0, out);
  } else {
    const Counter::Sums total{.number = writes.last, .added = in.Varint(), .taken = in.Varint()};
    in.Require((head & kMayBeHidden) == 0 && (flags & (kHasDecision | kHasEarlierValue)) == 0 &&
               in.rest().empty() &&
               out.counter.AppendEntry({{writes.actor, writes.first}, total, {}}));
  }
  if (in.ok()) return {};
  out.clear();
  return std::unexpected(in.fault());
}

}  // namespace cartwheel::cluster
