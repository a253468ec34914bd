#include "server/ops/sorted_sets.h"

#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

struct ZAddOptions {
  ScoreCondition condition;
  bool counts_changed = false;
  bool increments = false;
};

// Takes the options that stand before the first score, and moves `args` behind them.
ZAddOptions TakeZAddOptions(Args& args) {
  ZAddOptions options;
  for (; !args.empty(); args = args.subspan(1)) {
    if (EqualsIgnoreCase(args[0], "nx")) {
      options.condition.only_new = true;
    } else if (EqualsIgnoreCase(args[0], "xx")) {
      options.condition.only_present = true;
    } else if (EqualsIgnoreCase(args[0], "gt")) {
      options.condition.only_up = true;
    } else if (EqualsIgnoreCase(args[0], "lt")) {
      options.condition.only_down = true;
    } else if (EqualsIgnoreCase(args[0], "ch")) {
      options.counts_changed = true;
    } else if (EqualsIgnoreCase(args[0], "incr")) {
      options.increments = true;
    } else {
      break;
    }
  }
  return options;
}

// `pairs`: score, member, score, member ... The error, or empty.
std::string_view CheckZAddOptions(const ZAddOptions& options, Args pairs) {
  const ScoreCondition& condition = options.condition;
  if (pairs.empty() || pairs.size() % 2 != 0) return kSyntaxError;
  if (condition.only_new && condition.only_present) {
    return "ERR XX and NX options at the same time are not compatible";
  }
  if (condition.only_new + condition.only_up + condition.only_down > 1) {
    return "ERR GT, LT, and/or NX options at the same time are not compatible";
  }
  if (options.increments && pairs.size() > 2) {
    return "ERR INCR option supports a single increment-element pair";
  }
  return {};
}

// Whether sums of such numbers are the same in any order.
bool AddsExactly(double number) {
  return std::fabs(number) <= 0x1p50 && number == std::trunc(number);
}

// Redis takes the options of ZADD in a ZINCRBY, too.
ParseResult ParseScores(Args args, bool increments, OperationRequest& request) {
  Args pairs = args.subspan(2);
  ZAddOptions options = TakeZAddOptions(pairs);
  options.increments |= increments;
  if (const auto error = CheckZAddOptions(options, pairs); !error.empty()) return Fail(error);
  ZAddOp op{.condition = options.condition, .counts_changed = options.counts_changed};
  for (size_t i = 0; i < pairs.size(); i += 2) {
    const std::optional<double> score = ParseDouble(pairs[i]);
    if (!score) return Fail(kNotFloat);
    op.members.push_back({.score = *score, .name = pairs[i + 1]});
  }
  if (options.increments) {
    request.operation = ZIncrByOp{
        .condition = op.condition, .delta = op.members[0].score, .member = op.members[0].name};
  } else {
    request.operation = std::move(op);
  }
  return {};
}

ParseResult ParseRankOf(Args args, bool reversed, OperationRequest& request) {
  if (args.size() > 4)
    return Fail("ERR wrong number of arguments for '" + ToLower(args[0]) + "' command");
  const bool with_score = args.size() == 4;
  if (with_score && !EqualsIgnoreCase(args[3], "withscore")) return Fail(kSyntaxError);
  request.operation = ZRankOp{.member = args[2], .reversed = reversed, .with_score = with_score};
  return {};
}

}  // namespace

// ---- parsers

ParseResult ParseZAdd(Args args, const ParseContext&, OperationRequest& request) {
  return ParseScores(args, false, request);
}

ParseResult ParseZIncrBy(Args args, const ParseContext&, OperationRequest& request) {
  return ParseScores(args, true, request);
}

ParseResult ParseDynZIncrBy(Args args, const ParseContext&, OperationRequest& request) {
  ParseResult parsed = ParseScores(args, true, request);
  if (parsed) std::get<ZIncrByOp>(request.operation).writes_sum = true;
  return parsed;
}

ParseResult ParseZRem(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = ZRemOp{.members = args.subspan(2)};
  return {};
}

ParseResult ParseZScore(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = ZScoreOp{.members = args.subspan(2)};
  return {};
}

ParseResult ParseZMScore(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = ZScoreOp{.members = args.subspan(2), .replies_array = true};
  return {};
}

ParseResult ParseZRank(Args args, const ParseContext&, OperationRequest& request) {
  return ParseRankOf(args, /*reversed=*/false, request);
}

ParseResult ParseZRevRank(Args args, const ParseContext&, OperationRequest& request) {
  return ParseRankOf(args, /*reversed=*/true, request);
}

ParseResult ParseZRandMember(Args args, const ParseContext&, OperationRequest& request) {
  const auto options = ParsePickOptions(args.subspan(2), "withscores");
  if (!options) return std::unexpected(options.error());
  request.operation = ZRandMemberOp{.options = *options};
  return {};
}

// ---- operations

void Apply(const ZAddOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  int64_t added = 0;
  int64_t changed = 0;
  for (const auto& [score, name] : op.members) {
    const std::optional<Item> old = in.collections[0]->Find(name);
    if (!op.condition.AllowsMember(old.has_value())) continue;
    if (old && (old->score == score || !op.condition.AllowsScore(old->score, score))) continue;
    in.collections[0]->Put({.name = name, .score = score});
    ++(old ? changed : added);
  }
  if (added + changed > 0) out.Tell(kZAddEvent);
  out.reply.Integer(op.counts_changed ? added + changed : added);
}

void Apply(const ZIncrByOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  Collection& set = *in.collections[0];
  const std::optional<Item> old = set.Find(op.member);
  if (!op.condition.AllowsMember(old.has_value())) return out.reply.Null();
  const double sum = old ? old->score + op.delta : op.delta;
  if (std::isnan(sum)) return out.reply.Error("ERR resulting score is not a number (NaN)");
  if (old && !op.condition.AllowsScore(old->score, sum)) return out.reply.Null();
  const bool changes = !old || old->score != sum;
  // The increments of several nodes add up only as long as their sums stay finite.
  constexpr double kLargestCounted = 0x1p960;  // a node writes fewer than 2^62 times
  // A counter adds up the increments apart from the score, and so rounds otherwise than Redis. That
  // is worth it only where another owner may be counting too.
  const bool may_count = in.concurrency != Concurrency::kNone ||
                         (AddsExactly(op.delta) && AddsExactly(old ? old->score : 0));
  const bool adds_up =
      !op.writes_sum && may_count && std::isfinite(sum) && std::fabs(op.delta) <= kLargestCounted;
  if (changes && adds_up) set.AddScore(op.member, op.delta);
  if (changes && !adds_up) set.Put({.name = op.member, .score = sum});
  if (changes) out.Tell({kSortedSetEvents, "zincr"});
  out.reply.Double(sum);
}

void Apply(const ZRemOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  uint64_t removed = 0;
  for (const std::string_view member : op.members) removed += in.collections[0]->Remove(member);
  out.ReplyCount(removed, {kSortedSetEvents, "zrem"});
}

void Apply(const ZScoreOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  if (op.replies_array) out.reply.Array(op.members.size());
  for (const std::string_view member : op.members) {
    const std::optional<Item> item = in.collections[0]->Find(member);
    item ? out.reply.Double(item->score) : out.reply.Null();
  }
}

void Apply(const ZRankOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  const std::optional<uint64_t> rank = in.collections[0]->RankOf(op.member);
  if (!rank) return op.with_score ? out.reply.NullArray() : out.reply.Null();
  const uint64_t last = in.collections[0]->size() - 1;
  if (op.with_score) out.reply.Array(2);
  out.reply.Integer(static_cast<int64_t>(op.reversed ? last - *rank : *rank));
  if (op.with_score) out.reply.Double(in.collections[0]->Find(op.member).value_or(Item{}).score);
}

void Apply(const ZRandMemberOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  Collection& set = *in.collections[0];
  if (set.size() == 0) return op.options.count ? out.reply.Array(0) : out.reply.Null();
  std::vector<uint64_t> ranks = PickRanks(op.options, set.size(), in.random);
  // From the highest score on: where all members are replied, Redis has them in this order.
  for (uint64_t& rank : ranks) rank = set.size() - 1 - rank;
  if (!CheckPicks(op.options, set, ranks, out)) return;
  if (op.options.count) ReplyMemberCount(ranks.size(), op.options.with_values, out.reply);
  for (const uint64_t rank : ranks) ReplyMember(set.At(rank), op.options.with_values, out.reply);
}

// ---- replies

void ReplyMemberCount(uint64_t count, bool with_scores, resp::ReplyWriter& reply) {
  const bool is_flat = with_scores && reply.protocol() == resp::Protocol::kResp2;
  reply.Array(is_flat ? 2 * count : count);
}

void ReplyMember(const cluster::Item& member, bool with_scores, resp::ReplyWriter& reply) {
  if (with_scores && reply.protocol() == resp::Protocol::kResp3) reply.Array(2);
  reply.Bulk(member.name);
  if (with_scores) reply.Double(member.score);
}

}  // namespace cartwheel::server
