#include "cluster/wire/change_codec.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "cluster/record/page_range.h"
#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {
namespace {

constexpr uint64_t kLongestSplicedString = uint64_t{1} << 32;

void ExpiryField(auto& io, auto& expire_at) {
  io.Varint(expire_at).Require(expire_at >= 0 && expire_at <= kMaxExpireAt);
}

void ElementsFields(auto& io, auto& change, auto& dropped_at) {
  io.U8(change.type).Require(std::ranges::count(kCollectionTypes, change.type) == 1);
  ExpiryField(io.Bits(change.replaces, change.has_siblings), change.expire_at);
  io.ListOf(change.dropped, [&](auto& dot) { io.Value(dot); });
  io.List(dropped_at).Require(change.dropped.size() == dropped_at.size());
  io.ListOf(change.trimmed, [&](auto& range) {
    ItemPlace last(range.last.coarse, range.last.fine);  // no trim ends between tiebreaks
    io.Value(range.first)
        .Value(last)
        .Set(range.last, ItemPlace(last.coarse, last.fine, UINT64_MAX));
    io.Require(range.first <= range.last);
  });
  io.ListOf(change.puts, [&](auto& put) {
    ExpiryField(io.Varint(put.order).Bytes(put.name).Bytes(put.value), put.expire_at);
    io.Varint(put.time.bits);
  });
  io.ListOf(change.added, [&](auto& added) {
    auto score = std::bit_cast<uint64_t>(added.score);
    io.Bytes(added.name).Varint(added.integer).Varint(score);
    io.Set(added.score, std::bit_cast<double>(score)).Require(!std::isnan(added.score));
  });
  io.ListOf(change.reset, [&](auto& name) { io.Bytes(name); });
}

void SpliceFields(auto& io, auto& splices) {
  io.ListOf(splices, [&](auto& splice) {
    io.Varint(splice.offset).Bytes(splice.bytes).Require(splice.offset < kLongestSplicedString);
  });
}

void PutChange(const Change& change, bool with_tiebreaks, MessageWriter& out) {
  out.U8(change.kind())
      .Varint(change.expire_at())
      .Bits(change.is_sparse(), change.vanishes(), change.type() == Type::kBloom);
  switch (change.kind()) {
    using enum Change::Kind;
    case kPut: return void(out.Bytes(change.bytes()));
    case kSibling: return void(out.Bytes(change.bytes()).Varint(change.written_at().bits));
    case kAdd: return void(out.Varint(change.delta()));
    case kElements: {
      auto dropped_at = change.elements().dropped_at;
      for (ItemPlace& place : dropped_at) place.tiebreak = with_tiebreaks ? place.tiebreak : 0;
      return ElementsFields(out, change.elements(), dropped_at);
    }
    case kSplice: {
      const std::vector<storage::Splice> splices = change.splices().List();
      return SpliceFields(out, splices);
    }
    case kNone:
    case kDelete:
    case kExpire: return;
  }
}

Change TakeChange(MessageReader& in) {
  Change::Kind kind{};
  ExpireAt expire_at = kNoExpiry;
  bool is_sparse = false;
  bool vanishes = false;
  bool is_filter = false;
  ExpiryField(in.U8(kind), expire_at);
  in.Bits(is_sparse, vanishes, is_filter);
  const Type type = is_filter ? Type::kBloom : Type::kString;
  switch (kind) {
    using enum Change::Kind;
    case kNone: return {};
    case kDelete: return vanishes ? Change::Vanish() : Change::Delete();
    case kExpire: return Change::Expire(expire_at);
    case kPut:
    case kSibling: {
      std::string_view bytes;
      in.Bytes(bytes);
      Change put = is_sparse ? Change::PutSparse(std::string(bytes), expire_at)
                             : Change::Put(bytes, expire_at, type);
      if (kind == kPut) return put;
      Hlc time;
      in.Varint(time.bits);
      return Change::Sibling(std::move(put), time);
    }
    case kAdd: {
      int64_t delta = 0;
      in.Varint(delta);
      return Change::Add(delta);
    }
    case kElements: {
      ElementsChange elements;
      ElementsFields(in, elements, elements.dropped_at);
      return Change::Elements(std::move(elements));
    }
    case kSplice: {
      std::vector<storage::Splice> list;
      SpliceFields(in, list);
      if (!in.ok()) return {};
      Splices splices;
      for (const storage::Splice& splice : list) splices.Write(splice.offset, splice.bytes);
      return Change::Splice(std::move(splices), expire_at, type);
    }
  }
  in.Require(false);
  return {};
}

}  // namespace

std::string EncodeChanges(std::span<const Change> changes, bool with_tiebreaks) {
  std::string bytes;
  MessageWriter out(bytes);
  for (const Change& change : changes) {
    if (change.kind() != Change::Kind::kNone) PutChange(change, with_tiebreaks, out);
  }
  return bytes;
}

std::optional<std::vector<Change>> DecodeChanges(std::string_view bytes) {
  std::vector<Change> changes;
  MessageReader in(bytes);
  while (in.ok() && !in.empty()) changes.push_back(TakeChange(in));
  if (!in.ok()) return std::nullopt;
  return changes;
}

}  // namespace cartwheel::cluster
