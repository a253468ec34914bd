#include "server/ops/sorted_set_pops.h"

#include <algorithm>

#include "cluster/base/stored_name.h"
#include "server/ops/blocking_timeout.h"
#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/ops/sorted_sets.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;

ParseResult ParseZPop(SortedSetEnd end, Args args, OperationRequest& request) {
  ZPopOp op{.end = end};
  if (args.size() > 3) return Fail(kSyntaxError);
  if (args.size() == 3) {
    const auto count = ParseInteger(args[2]);
    if (!count || *count < 0) return Fail("ERR value is out of range, must be positive");
    op.count = static_cast<uint64_t>(*count);
  }
  request.operation = op;
  return {};
}

ParseResult ParseBZPop(SortedSetEnd end, Args args, OperationRequest& request) {
  const auto timeout = ParseBlockingTimeout(args.back());
  if (!timeout) return std::unexpected(timeout.error());
  request.operation = BZPopOp{.end = end, .timeout_ms = *timeout};
  return {};
}

// numkeys key [key ...] MIN | MAX [COUNT count]
std::expected<ZMPopOp, std::string> ParseKeysAndEnd(Args args) {
  const auto keys = ParseInteger(args[0]);
  if (!keys || *keys < 1) return Fail("ERR numkeys should be greater than 0");
  if (static_cast<uint64_t>(*keys) > args.size() - 2) return Fail(kSyntaxError);
  args = args.subspan(static_cast<size_t>(*keys) + 1);
  ZMPopOp op;
  if (EqualsIgnoreCase(args[0], "max")) {
    op.end = SortedSetEnd::kHighest;
  } else if (!EqualsIgnoreCase(args[0], "min")) {
    return Fail(kSyntaxError);
  }
  if (args.size() == 1) return op;
  if (args.size() == 2 || !EqualsIgnoreCase(args[1], "count")) return Fail(kSyntaxError);
  const auto count = ParseInteger(args[2]);
  if (!count || *count < 1) return Fail("ERR count should be greater than 0");
  if (args.size() > 3) return Fail(kSyntaxError);
  op.count = static_cast<uint64_t>(*count);
  return op;
}

// Replies `count` members with their scores, and removes them; all of them are there.
void PopMembers(size_t key, SortedSetEnd end, uint64_t count, bool in_pairs, const OpInput& in,
                OpOutput& out) {
  if (count == 0) return;
  Collection& set = *in.collections[key];
  out.Tell({kSortedSetEvents, end == SortedSetEnd::kLowest ? "zpopmin" : "zpopmax"}, key);
  const auto reply = [&](const cluster::Item& item) {
    if (in_pairs) out.reply.Array(2);
    out.reply.Bulk(item.name);
    out.reply.Double(item.score);
  };
  const uint64_t size = set.size();
  if (end == SortedSetEnd::kLowest) {
    set.Range(0, count, reply);
    set.Erase(0, count);
  } else {
    set.RangeBack(size - 1, count, reply);
    set.Erase(size - count, count);
  }
}

// As Redis, which looks no further than at the first key that exists, whatever that holds.
std::optional<size_t> FirstPresentKey(const OpInput& in) {
  const auto found =
      std::ranges::find_if(in.values, [](const auto& value) { return value.has_value(); });
  if (found == in.values.end()) return std::nullopt;
  return static_cast<size_t>(found - in.values.begin());
}

// The key, then an array of pairs.
void PopMembersOfKey(SortedSetEnd end, uint64_t count, size_t key, const OpInput& in,
                     OpOutput& out) {
  Collection& set = *in.collections[key];
  count = std::min(count, set.size());
  out.reply.Array(2);
  out.reply.Bulk(cluster::ClientNameOf(in.keys[key].key));
  out.reply.Array(count);
  PopMembers(key, end, count, true, in, out);
}

}  // namespace

// ---- parsers

ParseResult ParseZPopMin(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZPop(SortedSetEnd::kLowest, args, request);
}

ParseResult ParseZPopMax(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZPop(SortedSetEnd::kHighest, args, request);
}

ParseResult ParseZMPop(Args args, const ParseContext&, OperationRequest& request) {
  const auto op = ParseKeysAndEnd(args.subspan(1));
  if (!op) return std::unexpected(op.error());
  request.operation = *op;
  return {};
}

ParseResult ParseBZPopMin(Args args, const ParseContext&, OperationRequest& request) {
  return ParseBZPop(SortedSetEnd::kLowest, args, request);
}

ParseResult ParseBZPopMax(Args args, const ParseContext&, OperationRequest& request) {
  return ParseBZPop(SortedSetEnd::kHighest, args, request);
}

ParseResult ParseBZMPop(Args args, const ParseContext&, OperationRequest& request) {
  const auto op = ParseKeysAndEnd(args.subspan(2));
  if (!op) return std::unexpected(op.error());
  const auto timeout = ParseBlockingTimeout(args[1]);
  if (!timeout) return std::unexpected(timeout.error());
  request.operation = BZPopOp{.end = op->end, .count = op->count, .timeout_ms = *timeout};
  return {};
}

// ---- operations

void Apply(const ZPopOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  Collection& set = *in.collections[0];
  const uint64_t count = std::min(op.count.value_or(1), set.size());
  const bool in_pairs = op.count && out.reply.protocol() == resp::Protocol::kResp3;
  out.reply.Array(in_pairs ? count : 2 * count);
  PopMembers(0, op.end, count, in_pairs, in, out);
}

void Apply(const ZMPopOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<size_t> key = FirstPresentKey(in);
  if (!key) return out.reply.NullArray();
  if (!CheckSortedSet(in.values[*key], out)) return;
  PopMembersOfKey(op.end, op.count, *key, in, out);
}

void Apply(const BZPopOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<size_t> key = FirstPresentKey(in);
  if (!key && in.may_wait) {
    out.waits = true;
    return;
  }
  if (!key) return out.reply.NullArray();
  if (!CheckSortedSet(in.values[*key], out)) return;
  if (op.count) return PopMembersOfKey(op.end, *op.count, *key, in, out);
  out.reply.Array(3);
  out.reply.Bulk(cluster::ClientNameOf(in.keys[*key].key));
  PopMembers(*key, op.end, 1, false, in, out);
}

}  // namespace cartwheel::server
