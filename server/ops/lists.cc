#include "server/ops/lists.h"

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/base/stored_name.h"
#include "server/text/errors.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

constexpr cluster::Type kListType = cluster::Type::kList;

// Ranks from `begin` to before `end`.
struct ListRanks {
  uint64_t begin = 0;
  uint64_t end = 0;
};

ListRanks RanksBetween(int64_t start, int64_t stop, uint64_t size) {
  const auto count = static_cast<int64_t>(size);
  const int64_t first = std::max<int64_t>(start < 0 ? count + start : start, 0);
  const int64_t last = std::min(stop < 0 ? count + stop : stop, count - 1);
  if (first > last) return {};
  return {static_cast<uint64_t>(first), static_cast<uint64_t>(last) + 1};
}

std::optional<uint64_t> RankAt(int64_t index, uint64_t size) {
  if (index < 0) index += static_cast<int64_t>(size);
  if (index < 0 || static_cast<uint64_t>(index) >= size) return std::nullopt;
  return static_cast<uint64_t>(index);
}

uint64_t RankOfEnd(ListEnd end, uint64_t size) {
  return end == ListEnd::kLeft ? 0 : size;
}

// As many as there are, the one at the end first.
Event PushAt(ListEnd end) {
  return {kListEvents, end == ListEnd::kLeft ? "lpush" : "rpush"};
}

Event PopAt(ListEnd end) {
  return {kListEvents, end == ListEnd::kLeft ? "lpop" : "rpop"};
}

void PopInto(Collection& list, ListEnd end, uint64_t count, OpOutput& out) {
  const auto reply = [&out](const Item& item) { out.reply.Bulk(item.value); };
  const uint64_t size = list.size();
  if (end == ListEnd::kLeft) {
    list.Range(0, count, reply);
  } else {
    list.RangeBack(size - 1, count, reply);
  }
  list.Erase(end == ListEnd::kLeft ? 0 : size - count, count);
}

void ReplyNothingPopped(const PopOp& op, const OpInput& in, OpOutput& out) {
  if (op.blocks && in.may_wait) {
    out.waits = true;
  } else if (op.reply == PopOp::Reply::kValue) {
    out.reply.Null();
  } else {
    out.reply.NullArray();
  }
}

bool NamesKey(PopOp::Reply reply) {
  return reply == PopOp::Reply::kKeyAndValue || reply == PopOp::Reply::kKeyAndValues;
}

// Returns the ranks of the first `wanted` items with this value, among the `compared` ones at an
// end. It goes through a long list only as far as it has to.
std::vector<uint64_t> RanksOfValue(Collection& list, std::string_view value, bool from_end,
                                   uint64_t wanted, uint64_t compared) {
  std::vector<uint64_t> ranks;
  uint64_t passed = 0;
  const uint64_t last = list.size() - 1;
  const auto look = [&](const Item& item) {
    if (item.value == value && ranks.size() < wanted)
      ranks.push_back(from_end ? last - passed : passed);
    ++passed;
  };
  for (uint64_t begin = 0, count = 4; begin < compared && ranks.size() < wanted;
       begin += count, count *= 2) {
    const uint64_t here = std::min(count, compared - begin);
    from_end ? list.RangeBack(last - begin, here, look) : list.Range(begin, here, look);
  }
  return ranks;
}

uint64_t MagnitudeOf(int64_t number) {
  return number < 0 ? 0 - static_cast<uint64_t>(number) : static_cast<uint64_t>(number);
}

}  // namespace

void Apply(const PushOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kListType, out)) return;
  Collection& list = *in.collections[0];
  if (op.only_if_exists && !in.values[0]) return out.reply.Integer(0);
  if (op.end == ListEnd::kRight || op.values.size() == 1) {
    list.Insert(RankOfEnd(op.end, list.size()), op.values);
  } else {  // the last one that is pushed comes first
    const std::vector<std::string_view> reversed(op.values.rbegin(), op.values.rend());
    list.Insert(0, reversed);
  }
  out.Tell(PushAt(op.end));
  out.reply.Integer(static_cast<int64_t>(list.size()));
}

void Apply(const PopOp& op, const OpInput& in, OpOutput& out) {
  for (size_t i = 0; i < in.keys.size(); ++i) {
    if (!in.values[i]) continue;
    if (!CheckType(in.values[i], kListType, out)) return;
    if (op.count == 0) return out.reply.Array(0);
    if (NamesKey(op.reply)) {
      out.reply.Array(2);
      out.reply.Bulk(cluster::ClientNameOf(in.keys[i].key));
    }
    const uint64_t count = std::min(op.count, in.collections[i]->size());
    const bool replies_array =
        op.reply == PopOp::Reply::kValues || op.reply == PopOp::Reply::kKeyAndValues;
    if (replies_array) out.reply.Array(count);
    out.Tell(PopAt(op.end), i);
    return PopInto(*in.collections[i], op.end, count, out);
  }
  ReplyNothingPopped(op, in, out);
}

void Apply(const LMoveOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) {
    out.waits = op.blocks && in.may_wait;
    return out.waits ? void() : out.reply.Null();
  }
  if (!CheckTypes(in, kListType, out)) return;
  Collection& source = *in.collections[0];
  Collection& destination = in.keys[0] == in.keys[1] ? source : *in.collections[1];
  const uint64_t rank = op.from == ListEnd::kLeft ? 0 : source.size() - 1;
  const std::string_view value = destination.Keep(std::string(source.At(rank).value));
  source.Erase(rank, 1);
  destination.Insert(RankOfEnd(op.to, destination.size()), std::span(&value, 1));
  out.Tell(PushAt(op.to), &destination == &source ? 0 : 1);
  out.Tell(PopAt(op.from));
  out.reply.Bulk(value);
}

void Apply(const LRangeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kListType, out)) return;
  const ListRanks ranks = RanksBetween(op.start, op.stop, in.collections[0]->size());
  out.reply.Array(ranks.end - ranks.begin);
  in.collections[0]->Range(ranks.begin, ranks.end - ranks.begin,
                           [&out](const Item& item) { out.reply.Bulk(item.value); });
}

void Apply(const LTrimOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kListType, out)) return;
  Collection& list = *in.collections[0];
  const uint64_t size = list.size();
  const ListRanks stay = RanksBetween(op.start, op.stop, size);
  if (stay.end < size) list.Erase(stay.end, size - stay.end);
  if (stay.begin > 0) list.Erase(0, stay.begin);
  if (in.values[0]) out.Tell({kListEvents, "ltrim"});
  out.reply.Ok();
}

void Apply(const LIndexOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Null();
  if (!CheckTypes(in, kListType, out)) return;
  if (!op.index) return out.reply.Error(kNotInteger);
  const auto rank = RankAt(*op.index, in.collections[0]->size());
  rank ? out.reply.Bulk(in.collections[0]->At(*rank).value) : out.reply.Null();
}

void Apply(const LSetOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Error(kNoSuchKey);
  if (!CheckTypes(in, kListType, out)) return;
  if (!op.index) return out.reply.Error(kNotInteger);
  const auto rank = RankAt(*op.index, in.collections[0]->size());
  if (!rank) return out.reply.Error("ERR index out of range");
  in.collections[0]->Replace(*rank, op.value);
  out.Tell({kListEvents, "lset"});
  out.reply.Ok();
}

void Apply(const LInsertOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Integer(0);
  if (!CheckTypes(in, kListType, out)) return;
  Collection& list = *in.collections[0];
  const std::vector<uint64_t> pivot = RanksOfValue(list, op.pivot, false, 1, list.size());
  if (pivot.empty()) return out.reply.Integer(-1);
  list.Insert(pivot[0] + (op.behind ? 1 : 0), std::span(&op.value, 1));
  out.Tell({kListEvents, "linsert"});
  out.reply.Integer(static_cast<int64_t>(list.size()));
}

void Apply(const LRemOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kListType, out)) return;
  Collection& list = *in.collections[0];
  const uint64_t wanted = op.count == 0 ? list.size() : MagnitudeOf(op.count);
  std::vector<uint64_t> ranks = RanksOfValue(list, op.value, op.count < 0, wanted, list.size());
  if (op.count < 0) std::ranges::reverse(ranks);
  list.EraseEach(ranks);
  out.ReplyCount(ranks.size(), {kListEvents, "lrem"});
}

void Apply(const LPosOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return op.count ? out.reply.Array(0) : out.reply.Null();
  if (!CheckTypes(in, kListType, out)) return;
  Collection& list = *in.collections[0];
  const uint64_t size = list.size();
  const uint64_t skipped = MagnitudeOf(op.rank) - 1;
  const uint64_t compared = op.most_compared == 0 ? size : std::min(op.most_compared, size);
  const uint64_t wanted = op.count.value_or(1) == 0 ? size : op.count.value_or(1);
  const auto ranks = RanksOfValue(list, op.value, op.rank < 0, skipped + wanted, compared);
  const auto found = std::span(ranks).subspan(std::min(skipped, ranks.size()));
  if (!op.count) {
    return found.empty() ? out.reply.Null() : out.reply.Integer(static_cast<int64_t>(found[0]));
  }
  out.reply.Array(found.size());
  for (const uint64_t each : found) out.reply.Integer(static_cast<int64_t>(each));
}

}  // namespace cartwheel::server
