#include "server/ops/hyperloglogs.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "cluster/record/hyperloglog.h"
#include "server/ops/estimate_cache.h"
#include "server/ops/parsers.h"
#include "server/ops/string_value.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

namespace hll = cluster::hyperloglog;

constexpr std::string_view kDamagedHyperLogLog = "INVALIDOBJ Corrupted HLL object detected";

// As CheckString.
bool CheckHyperLogLog(const std::optional<cluster::Value>& value, OpOutput& out) {
  if (!CheckString(value, out)) return false;
  if (!value || hll::IsOne(value->bytes)) return true;
  out.reply.Error("WRONGTYPE Key is not a valid HyperLogLog string value.");
  return false;
}

// Returns false, with the error replied, if a key holds something else.
bool JoinHyperLogLogs(const OpInput& in, hll::Ranks& ranks, OpOutput& out) {
  for (const auto& value : in.values) {
    if (!CheckHyperLogLog(value, out)) return false;
    if (!value || hll::JoinInto(value->bytes, ranks)) continue;
    out.reply.Error(kDamagedHyperLogLog);
    return false;
  }
  return true;
}

// Writes the few bytes in which `after` differs from `before`, which has the same size.
void WriteDifferences(uint64_t offset, std::string_view before, std::string_view after,
                      StringEditor& string) {
  constexpr size_t kFewBytes = 16;
  if (before == after) return;
  if (after.size() <= kFewBytes) return string.Write(offset, after);
  const size_t half = after.size() / 2;
  WriteDifferences(offset, before.substr(0, half), after.substr(0, half), string);
  WriteDifferences(offset + half, before.substr(half), after.substr(half), string);
}

}  // namespace

ParseResult ParsePfAdd(Args args, const ParseContext& context, OperationRequest& request) {
  request.operation =
      PfAddOp{.elements = args.subspan(2), .most_sparse_bytes = context.hll_sparse_max_bytes};
  return {};
}

ParseResult ParsePfCount(Args, const ParseContext&, OperationRequest& request) {
  request.operation = PfCountOp{};
  return {};
}

ParseResult ParsePfMerge(Args, const ParseContext& context, OperationRequest& request) {
  request.operation = PfMergeOp{.most_sparse_bytes = context.hll_sparse_max_bytes};
  return {};
}

ParseResult ParsePfDebug(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = PfDebugOp{.subcommand = args[1]};
  return {};
}

// Most elements raise no register, so the bytes are copied only for one that does.
void Apply(const PfAddOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<cluster::Value>& value = in.values[0];
  if (!CheckHyperLogLog(value, out)) return;
  std::string changed = value ? "" : hll::Empty();
  for (const std::string_view element : op.elements) {
    const hll::Mark mark = hll::MarkOf(element);
    const hll::Register found =
        hll::FindRegister(changed.empty() ? BytesOf(value) : changed, mark.index);
    if (found.rank >= mark.rank) continue;
    if (changed.empty()) {
      constexpr size_t kMostGrowth = 3;  // of sparse bytes, by one element
      changed.reserve(value->bytes.size() + kMostGrowth);
      changed = value->bytes;
    }
    if (!hll::Raise(changed, found, mark, op.most_sparse_bytes))
      return out.reply.Error(kDamagedHyperLogLog);
  }
  out.ReplyCount(changed.empty() ? 0 : 1, kPfAddEvent);
  if (changed.empty()) return;
  if (value && hll::IsDense(value->bytes)) {
    StringEditor string(value);
    WriteDifferences(0, value->bytes, changed, string);
    out.changes[0] = string.TakeChange();
  } else {
    out.changes[0] = cluster::Change::PutOwned(std::move(changed), ExpiryOf(value));
  }
}

void Apply(const PfCountOp&, const OpInput& in, OpOutput& out) {
  const std::string_view first = BytesOf(in.values[0]);
  const auto stored =
      in.values.size() == 1 && hll::IsOne(first) ? hll::StoredEstimate(first) : std::nullopt;
  if (stored) return out.reply.Integer(static_cast<int64_t>(*stored));
  for (const auto& value : in.values) {
    if (!CheckHyperLogLog(value, out)) return;
  }
  const uint64_t digest = in.estimates == nullptr ? 0 : EstimateCache::DigestOf(in.values);
  auto estimate = in.estimates == nullptr ? std::nullopt : in.estimates->Find(digest);
  if (!estimate) {
    hll::Ranks ranks{};
    if (!JoinHyperLogLogs(in, ranks, out)) return;
    estimate = hll::Estimate(ranks);
    if (in.estimates != nullptr) in.estimates->Put(digest, *estimate);
  }
  out.reply.Integer(static_cast<int64_t>(*estimate));
}

void Apply(const PfMergeOp& op, const OpInput& in, OpOutput& out) {
  hll::Ranks ranks{};
  if (!JoinHyperLogLogs(in, ranks, out)) return;
  const bool is_dense = std::ranges::any_of(
      in.values, [](const auto& value) { return value && hll::IsDense(value->bytes); });
  out.changes[0] = cluster::Change::PutOwned(
      hll::Encode(ranks, is_dense ? 0 : op.most_sparse_bytes), ExpiryOf(in.values[0]));
  out.Tell(kPfAddEvent);
  out.reply.Ok();
}

void Apply(const PfDebugOp& op, const OpInput& in, OpOutput& out) {
  const std::optional<cluster::Value>& value = in.values[0];
  if (!value) return out.reply.Error("ERR The specified key does not exist");
  hll::Ranks ranks{};
  if (!JoinHyperLogLogs(in, ranks, out)) return;
  const bool is_dense = hll::IsDense(value->bytes);
  const auto is = [&op](std::string_view name) { return EqualsIgnoreCase(op.subcommand, name); };
  if (is("encoding")) return out.reply.SimpleString(is_dense ? "dense" : "sparse");
  if (is("decode")) {
    return is_dense ? out.reply.Error("ERR HLL encoding is not sparse")
                    : out.reply.Bulk(hll::DescribeRuns(value->bytes).value_or(""));
  }
  if (!is("todense") && !is("getreg")) {
    return out.reply.Error("ERR Unknown PFDEBUG subcommand '" +
                           std::string(ShownInError(op.subcommand)) + "'");
  }
  if (!is_dense)
    out.changes[0] = cluster::Change::PutOwned(hll::Encode(ranks, 0), value->expire_at);
  if (is("todense")) return out.reply.Integer(is_dense ? 0 : 1);
  out.reply.Array(ranks.size());
  for (const uint8_t rank : ranks) out.reply.Integer(rank);
}

}  // namespace cartwheel::server
