#include "server/ops/sets.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <optional>
#include <string>
#include <vector>

#include "server/ops/member_finder.h"
#include "server/ops/parsers.h"
#include "server/text/text.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;
using Collections = std::span<Collection* const>;

constexpr cluster::Type kSet = cluster::Type::kSet;

ParseResult ParseSCombine(SetCombination combination, OperationRequest& request) {
  request.operation = SCombineOp{.combination = combination};
  return {};
}

ParseResult ParseSCombineStore(SetCombination combination, OperationRequest& request) {
  request.operation = SCombineStoreOp{.combination = combination};
  return {};
}

// Members of the first, of which `wants(member)`.
template <typename Wants>
std::vector<std::string_view> Choose(Collection& set, const Wants& wants) {
  std::vector<std::string_view> members;
  set.ForEach([&](const Item& item) {
    if (wants(item.name)) members.push_back(item.name);
  });
  return members;
}

Collection* SmallestOf(Collections sets) {
  return *std::ranges::min_element(sets, {}, [](const Collection* set) { return set->size(); });
}

std::vector<MemberFinder> FindersOf(Collections sets, const Collection* but = nullptr) {
  std::vector<MemberFinder> finders;
  for (Collection* const set : sets) {
    if (set != but) finders.emplace_back(*set);
  }
  return finders;
}

bool IsInAll(std::span<MemberFinder> sets, std::string_view member) {
  return std::ranges::all_of(sets, [&](MemberFinder& set) { return set.Find(member).has_value(); });
}

// Members are looked up in each of the other sets; the smallest is gone through.
std::vector<std::string_view> Intersect(Collections sets) {
  Collection* const smallest = SmallestOf(sets);
  std::vector<MemberFinder> others = FindersOf(sets, smallest);
  return Choose(*smallest, [&](std::string_view member) { return IsInAll(others, member); });
}

std::vector<std::string_view> Unite(Collections sets) {
  std::vector<std::string_view> members;
  boost::unordered_flat_set<std::string_view, storage::NameHash> seen;
  for (Collection* const set : sets) {
    if (set->size() > seen.size()) seen.reserve(set->size());
    set->ForEach([&](const Item& item) {
      if (seen.insert(item.name).second) members.push_back(item.name);
    });
  }
  return members;
}

std::vector<std::string_view> Subtract(Collections sets) {
  std::vector<MemberFinder> others = FindersOf(sets.subspan(1));
  return Choose(*sets[0], [&](std::string_view member) {
    return std::ranges::none_of(others,
                                [&](MemberFinder& set) { return set.Find(member).has_value(); });
  });
}

std::vector<std::string_view> Combine(SetCombination combination, Collections sets) {
  switch (combination) {
    case SetCombination::kInter: return Intersect(sets);
    case SetCombination::kUnion: return Unite(sets);
    case SetCombination::kDiff: return Subtract(sets);
  }
  return {};
}

void ReplyMembers(const std::vector<std::string_view>& members, OpOutput& out) {
  out.reply.Set(members.size());
  for (const std::string_view member : members) out.reply.Bulk(member);
}

constexpr Event kSAddEvent{kSetEvents, "sadd"};
constexpr Event kSRemEvent{kSetEvents, "srem"};
// By SetCombination.
constexpr std::string_view kSetStoreNames[] = {"sinterstore", "sunionstore", "sdiffstore"};

}  // namespace

// ---- parsers

ParseResult ParseSAdd(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = SAddOp{.members = args.subspan(2)};
  return {};
}

ParseResult ParseSRem(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = SRemOp{.members = args.subspan(2)};
  return {};
}

ParseResult ParseSIsMember(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = SIsMemberOp{.members = args.subspan(2)};
  return {};
}

ParseResult ParseSMIsMember(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = SIsMemberOp{.members = args.subspan(2), .replies_array = true};
  return {};
}

ParseResult ParseSMove(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = SMoveOp{.member = args[3]};
  return {};
}

ParseResult ParseSPop(Args args, const ParseContext&, OperationRequest& request) {
  SPopOp op;
  if (args.size() > 3) return Fail(kSyntaxError);
  if (args.size() == 3) {
    const auto count = ParseInteger(args[2]);
    if (!count || *count < 0) return Fail("ERR value is out of range, must be positive");
    op.count = static_cast<uint64_t>(*count);
  }
  request.operation = op;
  return {};
}

ParseResult ParseSRandMember(Args args, const ParseContext&, OperationRequest& request) {
  if (args.size() > 3) return Fail(kSyntaxError);  // before it looks at the count
  const auto options = ParsePickOptions(args.subspan(2), {});
  if (!options) return std::unexpected(options.error());
  request.operation = SRandMemberOp{.options = *options};
  return {};
}

ParseResult ParseSInter(Args, const ParseContext&, OperationRequest& request) {
  return ParseSCombine(SetCombination::kInter, request);
}

ParseResult ParseSUnion(Args, const ParseContext&, OperationRequest& request) {
  return ParseSCombine(SetCombination::kUnion, request);
}

ParseResult ParseSDiff(Args, const ParseContext&, OperationRequest& request) {
  return ParseSCombine(SetCombination::kDiff, request);
}

ParseResult ParseSInterStore(Args, const ParseContext&, OperationRequest& request) {
  return ParseSCombineStore(SetCombination::kInter, request);
}

ParseResult ParseSUnionStore(Args, const ParseContext&, OperationRequest& request) {
  return ParseSCombineStore(SetCombination::kUnion, request);
}

ParseResult ParseSDiffStore(Args, const ParseContext&, OperationRequest& request) {
  return ParseSCombineStore(SetCombination::kDiff, request);
}

// SINTERCARD numkeys key [key ...] [LIMIT limit]
ParseResult ParseSInterCard(Args args, const ParseContext&, OperationRequest& request) {
  const auto keys = ParseNumberOfKeys(args, 1);
  if (!keys) return std::unexpected(keys.error());
  SInterCardOp op;
  const Args options = args.subspan(2 + *keys);
  for (size_t i = 0; i < options.size(); i += 2) {
    if (!EqualsIgnoreCase(options[i], "limit") || i + 1 == options.size()) {
      return Fail(kSyntaxError);
    }
    const auto limit = ParseInteger(options[i + 1]);
    if (!limit || *limit < 0) return Fail("ERR LIMIT can't be negative");
    op.limit = static_cast<uint64_t>(*limit);
  }
  request.operation = op;
  return {};
}

// ---- operations

void Apply(const SAddOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  Collection& set = *in.collections[0];
  const uint64_t before = set.size();
  for (const std::string_view member : op.members) {
    if (!set.Find(member)) set.Put({.name = member});
  }
  out.ReplyCount(set.size() - before, kSAddEvent);
}

void Apply(const SRemOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  uint64_t removed = 0;
  for (const std::string_view member : op.members) removed += in.collections[0]->Remove(member);
  out.ReplyCount(removed, kSRemEvent);
}

void Apply(const SIsMemberOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  if (op.replies_array) out.reply.Array(op.members.size());
  for (const std::string_view member : op.members) {
    out.reply.Integer(in.collections[0]->Find(member) ? 1 : 0);
  }
}

void Apply(const SMoveOp& op, const OpInput& in, OpOutput& out) {
  // Of a source that is not there Redis asks no more.
  if (!in.values[0]) return out.reply.Integer(0);
  if (!CheckTypes(in, kSet, out)) return;
  Collection& source = *in.collections[0];
  if (in.keys[0] == in.keys[1]) return out.reply.Integer(source.Find(op.member) ? 1 : 0);
  const bool moves = source.Remove(op.member);
  out.ReplyCount(moves ? 1 : 0, kSRemEvent);
  if (!moves || in.collections[1]->Find(op.member)) return;
  in.collections[1]->Put({.name = op.member});
  out.Tell(kSAddEvent, 1);
}

void Apply(const SPopOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  Collection& set = *in.collections[0];
  if (!op.count && set.size() == 0) return out.reply.Null();
  std::vector<uint64_t> ranks = PickRanks(set.size(), op.count.value_or(1), in.random);
  if (op.count) out.reply.Set(ranks.size());
  for (const uint64_t rank : ranks) out.reply.Bulk(set.At(rank).name);
  std::ranges::sort(ranks);
  set.EraseEach(ranks);
  if (!ranks.empty()) out.Tell({kSetEvents, "spop"});
}

void Apply(const SRandMemberOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  Collection& set = *in.collections[0];
  if (set.size() == 0) return op.options.count ? out.reply.Array(0) : out.reply.Null();
  const std::vector<uint64_t> ranks = PickRanks(op.options, set.size(), in.random);
  if (!CheckPicks(op.options, set, ranks, out)) return;
  if (op.options.count) out.reply.Array(ranks.size());
  for (const uint64_t rank : ranks) out.reply.Bulk(set.At(rank).name);
}

void Apply(const SCombineOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  ReplyMembers(Combine(op.combination, in.collections), out);
}

void Apply(const SCombineStoreOp& op, const OpInput& in, OpOutput& out) {
  for (const auto& source : in.values.subspan(1)) {
    if (!CheckType(source, kSet, out)) return;
  }
  const auto members = Combine(op.combination, in.collections.subspan(1));
  auto result = cluster::ElementsChange::Replacing(kSet);
  for (const std::string_view member : members) result.Append({.name = member});
  PutOrDelete(std::move(result), 0,
              {kSetEvents, kSetStoreNames[static_cast<size_t>(op.combination)]}, in, out);
  out.reply.Integer(static_cast<int64_t>(members.size()));
}

void Apply(const SInterCardOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckTypes(in, kSet, out)) return;
  out.reply.Integer(static_cast<int64_t>(CountCommonMembers(in.collections, op.limit)));
}

// Scan needs no order of a sorted set. Its steps double, since each one sorts a small collection.
uint64_t CountCommonMembers(Collections sets, uint64_t limit) {
  Collection* const smallest = SmallestOf(sets);
  if (limit == 0 || limit >= smallest->size()) return Intersect(sets).size();
  std::vector<MemberFinder> others = FindersOf(sets, smallest);
  uint64_t common = 0;
  const auto count = [&](const Item& item) {
    if (common < limit && IsInAll(others, item.name)) ++common;
  };
  cluster::ScanPlace from = smallest->Scan(0, limit, count);
  for (uint64_t step = limit; from != 0 && common < limit; step *= 2)
    from = smallest->Scan(from, step, count);
  return common;
}

}  // namespace cartwheel::server
