#include "server/ops/sorted_set_ranges.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/ops/sorted_sets.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

enum class RangeBy : uint8_t { kRank, kScore, kLex };

// What a command's name says of its range; nullopt: its options may say it.
struct RangeForm {
  std::optional<RangeBy> by{};
  std::optional<bool> reversed{};
  bool takes_scores = true;  // WITHSCORES
};

struct ParsedRange {
  SortedSetRange range;
  bool with_scores = false;
};

// ---- parsing

// [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]: `form` learns what they say of it. The
// error, or empty.
std::string_view ParseRangeOptions(Args options, RangeForm& form, ParsedRange& parsed) {
  for (size_t i = 0; i < options.size(); ++i) {
    if (form.takes_scores && EqualsIgnoreCase(options[i], "withscores")) {
      parsed.with_scores = true;
    } else if (EqualsIgnoreCase(options[i], "limit") && i + 2 < options.size()) {
      const std::optional<int64_t> offset = ParseInteger(options[++i]);
      const std::optional<int64_t> limit = ParseInteger(options[++i]);
      if (!offset || !limit) return kNotInteger;
      parsed.range.offset = *offset;
      parsed.range.limit = *limit;
    } else if (!form.reversed && EqualsIgnoreCase(options[i], "rev")) {
      form.reversed = true;
    } else if (!form.by && EqualsIgnoreCase(options[i], "bylex")) {
      form.by = RangeBy::kLex;
    } else if (!form.by && EqualsIgnoreCase(options[i], "byscore")) {
      form.by = RangeBy::kScore;
    } else {
      return kSyntaxError;
    }
  }
  return {};
}

// "1.5", or "(1.5" for a bound that does not belong to the range itself.
std::optional<ScoreCut> ParseScoreCut(std::string_view text, bool is_end) {
  const bool excluded = text.starts_with('(');
  if (excluded) text.remove_prefix(1);
  const std::optional<double> score = ParseScoreBound(text);
  if (!score) return std::nullopt;
  return ScoreCut{.score = *score, .behind = is_end != excluded};
}

// "[member", "(member", "-" or "+".
std::optional<MemberCut> ParseMemberCut(std::string_view text, bool is_end) {
  using Place = MemberCut::Place;
  if (text == "-") return MemberCut{.place = Place::kBeforeAll, .member = {}};
  if (text == "+") return MemberCut{.place = Place::kBehindAll, .member = {}};
  const bool excluded = text.starts_with('(');
  if (!excluded && !text.starts_with('[')) return std::nullopt;
  return MemberCut{.place = is_end != excluded ? Place::kBehind : Place::kBefore,
                   .member = text.substr(1)};
}

// The error, or empty.
std::string_view ParseBounds(RangeBy by, std::string_view from, std::string_view to,
                             SortedSetRange& range) {
  switch (by) {
    case RangeBy::kRank: {
      const auto first = ParseInteger(from);
      const auto last = ParseInteger(to);
      if (!first || !last) return kNotInteger;
      range.bounds = RankRange{.first = *first, .last = *last};
      return {};
    }
    case RangeBy::kScore: {
      const auto begin = ParseScoreCut(from, false);
      const auto end = ParseScoreCut(to, true);
      if (!begin || !end) return "ERR min or max is not a float";
      range.bounds = ScoreRange{.begin = *begin, .end = *end};
      return {};
    }
    case RangeBy::kLex: {
      const auto begin = ParseMemberCut(from, false);
      const auto end = ParseMemberCut(to, true);
      if (!begin || !end) return "ERR min or max not valid string range item";
      range.bounds = MemberRange{.begin = *begin, .end = *end};
      return {};
    }
  }
  return {};
}

// `args`: the two bounds, then options.
std::expected<ParsedRange, std::string> ParseSortedSetRange(RangeForm form, Args args) {
  ParsedRange parsed;
  const std::string_view error = ParseRangeOptions(args.subspan(2), form, parsed);
  if (!error.empty()) return Fail(error);
  const RangeBy by = form.by.value_or(RangeBy::kRank);
  parsed.range.reversed = form.reversed.value_or(false);
  if (by == RangeBy::kRank && parsed.range.limit != -1) {
    return Fail(
        "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  }
  // Redis overlooks the offset then.
  if (by == RangeBy::kRank) parsed.range.offset = 0;
  if (by == RangeBy::kLex && parsed.with_scores) {
    return Fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  }
  // Reversed ranges name their upper bound first, but for ranks.
  std::string_view from = args[0];
  std::string_view to = args[1];
  if (parsed.range.reversed && by != RangeBy::kRank) std::swap(from, to);
  if (const auto wrong = ParseBounds(by, from, to, parsed.range); !wrong.empty()) {
    return Fail(wrong);
  }
  return parsed;
}

ParseResult ParseZRangeAs(const RangeForm& form, Args args, OperationRequest& request) {
  const auto parsed = ParseSortedSetRange(form, args.subspan(2));
  if (!parsed) return std::unexpected(parsed.error());
  request.operation = ZRangeOp{.range = parsed->range, .with_scores = parsed->with_scores};
  return {};
}

// Of a command whose arity leaves no room for options.
template <typename Op>
ParseResult ParsePlainRange(RangeBy by, Args args, OperationRequest& request) {
  const auto parsed = ParseSortedSetRange({.by = by, .reversed = false}, args.subspan(2));
  if (!parsed) return std::unexpected(parsed.error());
  request.operation = Op{.range = parsed->range};
  return {};
}

// ---- ranks

// Ranks that follow each other.
struct Ranks {
  uint64_t first = 0;
  uint64_t count = 0;
};

Ranks Between(uint64_t begin, uint64_t end) {
  return begin < end ? Ranks{.first = begin, .count = end - begin} : Ranks{};
}

// As they count in the direction of the range.
Ranks RanksOf(const RankRange& range, Collection& set) {
  const auto size = static_cast<int64_t>(set.size());
  const int64_t first = range.first < 0 ? std::max<int64_t>(range.first + size, 0) : range.first;
  const int64_t last = range.last < 0 ? range.last + size : std::min(range.last, size - 1);
  if (last < 0) return {};
  return Between(static_cast<uint64_t>(first), static_cast<uint64_t>(last) + 1);
}

Ranks RanksOf(const ScoreRange& range, Collection& set) {
  return Between(set.CountBelow(range.begin.score, range.begin.behind),
                 set.CountBelow(range.end.score, range.end.behind));
}

uint64_t RankOfCut(const MemberCut& cut, Collection& set) {
  switch (cut.place) {
    case MemberCut::Place::kBeforeAll: return 0;
    case MemberCut::Place::kBefore: return set.CountBefore(cut.member, false);
    case MemberCut::Place::kBehind: return set.CountBefore(cut.member, true);
    case MemberCut::Place::kBehindAll: return set.size();
  }
  return 0;
}

Ranks RanksOf(const MemberRange& range, Collection& set) {
  return Between(RankOfCut(range.begin, set), RankOfCut(range.end, set));
}

// From the lowest member on, whatever the direction.
Ranks RanksOf(const SortedSetRange& range, Collection& set) {
  Ranks ranks = std::visit([&](const auto& bounds) { return RanksOf(bounds, set); }, range.bounds);
  if (range.reversed && std::holds_alternative<RankRange>(range.bounds)) {
    ranks.first = set.size() - ranks.first - ranks.count;
  }
  const auto offset = static_cast<uint64_t>(range.offset);
  if (range.offset < 0 || offset >= ranks.count) return {};
  const uint64_t rest = ranks.count - offset;
  const uint64_t count =
      range.limit < 0 ? rest : std::min(rest, static_cast<uint64_t>(range.limit));
  return {.first = range.reversed ? ranks.first + rest - count : ranks.first + offset,
          .count = count};
}

}  // namespace

// ---- parsers

ParseResult ParseZRange(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZRangeAs({}, args, request);
}

ParseResult ParseZRevRange(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZRangeAs({.by = RangeBy::kRank, .reversed = true}, args, request);
}

ParseResult ParseZRangeByScore(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZRangeAs({.by = RangeBy::kScore, .reversed = false}, args, request);
}

ParseResult ParseZRevRangeByScore(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZRangeAs({.by = RangeBy::kScore, .reversed = true}, args, request);
}

ParseResult ParseZRangeByLex(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZRangeAs({.by = RangeBy::kLex, .reversed = false}, args, request);
}

ParseResult ParseZRevRangeByLex(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZRangeAs({.by = RangeBy::kLex, .reversed = true}, args, request);
}

ParseResult ParseZRangeStore(Args args, const ParseContext&, OperationRequest& request) {
  const auto parsed = ParseSortedSetRange({.takes_scores = false}, args.subspan(3));
  if (!parsed) return std::unexpected(parsed.error());
  request.operation = ZRangeStoreOp{.range = parsed->range};
  return {};
}

ParseResult ParseZRemRangeByRank(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlainRange<ZRemRangeOp>(RangeBy::kRank, args, request);
}

ParseResult ParseZRemRangeByScore(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlainRange<ZRemRangeOp>(RangeBy::kScore, args, request);
}

ParseResult ParseZRemRangeByLex(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlainRange<ZRemRangeOp>(RangeBy::kLex, args, request);
}

ParseResult ParseZCount(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlainRange<ZCountOp>(RangeBy::kScore, args, request);
}

ParseResult ParseZLexCount(Args args, const ParseContext&, OperationRequest& request) {
  return ParsePlainRange<ZCountOp>(RangeBy::kLex, args, request);
}

// ---- operations

void Apply(const ZRangeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  Collection& set = *in.collections[0];
  const auto [first, count] = RanksOf(op.range, set);
  ReplyMemberCount(count, op.with_scores, out.reply);
  if (count == 0) return;
  const auto reply = [&](const Item& item) { ReplyMember(item, op.with_scores, out.reply); };
  op.range.reversed ? set.RangeBack(first + count - 1, count, reply)
                    : set.Range(first, count, reply);
}

void Apply(const ZRangeStoreOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[1], out)) return;
  Collection& source = *in.collections[1];
  const auto [first, count] = RanksOf(op.range, source);
  auto result = cluster::ElementsChange::Replacing(cluster::Type::kSortedSet);
  source.Range(first, count, [&](const Item& item) { result.Append(item); });
  PutOrDelete(std::move(result), 0, {kSortedSetEvents, "zrangestore"}, in, out);
  out.reply.Integer(static_cast<int64_t>(count));
}

void Apply(const ZRemRangeOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  const auto [first, count] = RanksOf(op.range, *in.collections[0]);
  if (count > 0) in.collections[0]->Erase(first, count);
  constexpr std::string_view kByBounds[] = {"zremrangebyrank", "zremrangebyscore",
                                            "zremrangebylex"};
  out.ReplyCount(count, {kSortedSetEvents, kByBounds[op.range.bounds.index()]});
}

void Apply(const ZCountOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSortedSet(in.values[0], out)) return;
  out.reply.Integer(static_cast<int64_t>(RanksOf(op.range, *in.collections[0]).count));
}

}  // namespace cartwheel::server
