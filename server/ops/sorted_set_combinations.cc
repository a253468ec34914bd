#include "server/ops/sorted_set_combinations.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cmath>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "server/ops/collection_value.h"
#include "server/ops/member_finder.h"
#include "server/ops/parsers.h"
#include "server/ops/sorted_sets.h"
#include "server/text/text.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;
using Aggregate = ScoreCombination::Aggregate;

// ---- parsing

// The number of keys that stands at args[at] before the keys. `command` is shown in the error.
std::expected<size_t, std::string> ParseNumberOfSources(Args args, size_t at,
                                                        std::string_view command) {
  const auto sources = ParseInteger(args[at]);
  if (!sources) return Fail(kNotInteger);
  if (*sources < 1) {
    return Fail("ERR at least 1 input key is needed for '" + std::string(command) + "' command");
  }
  if (static_cast<uint64_t>(*sources) > args.size() - at - 1) return Fail(kSyntaxError);
  return static_cast<size_t>(*sources);
}

std::optional<Aggregate> ParseAggregate(std::string_view word) {
  if (EqualsIgnoreCase(word, "sum")) return Aggregate::kSum;
  if (EqualsIgnoreCase(word, "min")) return Aggregate::kMin;
  if (EqualsIgnoreCase(word, "max")) return Aggregate::kMax;
  if (EqualsIgnoreCase(word, "count")) return Aggregate::kCount;
  return std::nullopt;
}

// [WEIGHTS weight ...] [AGGREGATE how] [WITHSCORES]. A difference takes only the last,
// a command that stores (`with_scores` is null) all but that. The error, or empty.
std::string_view ParseCombinationOptions(Args options, size_t sources, ScoreCombination& how,
                                         bool* with_scores) {
  const bool takes_scores = how.combination != SetCombination::kDiff;
  while (!options.empty()) {
    if (takes_scores && options.size() > sources && EqualsIgnoreCase(options[0], "weights")) {
      how.weights.clear();
      for (const std::string_view word : options.subspan(1, sources)) {
        const std::optional<double> weight = ParseDouble(word);
        if (!weight) return "ERR weight value is not a float";
        how.weights.push_back(*weight);
      }
      options = options.subspan(1 + sources);
    } else if (takes_scores && options.size() > 1 && EqualsIgnoreCase(options[0], "aggregate")) {
      const std::optional<Aggregate> aggregate = ParseAggregate(options[1]);
      if (!aggregate) return kSyntaxError;
      how.aggregate = *aggregate;
      options = options.subspan(2);
    } else if (with_scores != nullptr && EqualsIgnoreCase(options[0], "withscores")) {
      *with_scores = true;
      options = options.subspan(1);
    } else {
      return kSyntaxError;
    }
  }
  return {};
}

ParseResult ParseZCombine(SetCombination combination, std::string_view command, Args args,
                          OperationRequest& request) {
  const auto sources = ParseNumberOfSources(args, 1, command);
  if (!sources) return std::unexpected(sources.error());
  ZCombineOp op{.how = {.combination = combination}};
  op.error = ParseCombinationOptions(args.subspan(2 + *sources), *sources, op.how, &op.with_scores);
  request.operation = std::move(op);
  return {};
}

ParseResult ParseZCombineStore(SetCombination combination, std::string_view command, Args args,
                               OperationRequest& request) {
  const auto sources = ParseNumberOfSources(args, 2, command);
  if (!sources) return std::unexpected(sources.error());
  ZCombineStoreOp op{.how = {.combination = combination}};
  op.error = ParseCombinationOptions(args.subspan(3 + *sources), *sources, op.how, nullptr);
  request.operation = std::move(op);
  return {};
}

// [LIMIT limit]. The error, or empty.
std::string_view ParseInterCardOptions(Args options, uint64_t& limit) {
  for (size_t i = 0; i < options.size(); i += 2) {
    if (!EqualsIgnoreCase(options[i], "limit") || i + 1 == options.size()) return kSyntaxError;
    const auto number = ParseInteger(options[i + 1]);
    if (!number || *number < 0) return "ERR LIMIT can't be negative";
    limit = static_cast<uint64_t>(*number);
  }
  return {};
}

// ---- combining

struct Operand {
  Collection* set;
  size_t place;  // among the keys of the command
  double weight = 1;
  bool only_counts = false;
  MemberFinder finder{*set};

  double ScoreOf(const Item& item) const {
    return weight * (only_counts || set->type() == cluster::Type::kSet ? 1 : item.score);
  }
};

// What 0 * inf and inf - inf are.
double ZeroIfNaN(double score) {
  return std::isnan(score) ? 0 : score;
}

// Redis's order of the operands: it decides what is left of a NaN.
double Aggregated(Aggregate aggregate, double score, double other) {
  switch (aggregate) {
    case Aggregate::kCount:
    case Aggregate::kSum: return ZeroIfNaN(score + other);
    case Aggregate::kMin: return other < score ? other : score;
    case Aggregate::kMax: return other > score ? other : score;
  }
  return score;
}

// As in Redis, a product that is no number makes the whole sum 0, unless it is the first.
std::vector<Item> IntersectScores(Aggregate aggregate, std::span<Operand> sources) {
  std::vector<Item> members;
  const Operand& first = sources[0];
  first.set->ForEach([&](const Item& item) {
    double score = ZeroIfNaN(first.ScoreOf(item));
    for (Operand& other : sources.subspan(1)) {
      const std::optional<Item> found = other.finder.Find(item.name);
      if (!found) return;
      score = Aggregated(aggregate, score, other.ScoreOf(*found));
    }
    members.push_back({.name = item.name, .score = score});
  });
  return members;
}

std::vector<Item> UniteScores(Aggregate aggregate, std::span<const Operand> sources) {
  std::vector<Item> members;
  boost::unordered_flat_map<std::string_view, size_t, storage::NameHash> places;
  for (const Operand& source : sources) {
    if (source.set->size() > places.size()) places.reserve(source.set->size());
    source.set->ForEach([&](const Item& item) {
      const double score = ZeroIfNaN(source.ScoreOf(item));
      const auto [place, is_new] = places.try_emplace(item.name, members.size());
      if (is_new) {
        members.push_back({.name = item.name, .score = score});
      } else {
        double& sum = members[place->second].score;
        sum = Aggregated(aggregate, sum, score);
      }
    });
  }
  return members;
}

std::vector<Item> SubtractScores(std::span<Operand> sources) {
  std::vector<Item> members;
  const Operand& first = sources[0];
  first.set->ForEach([&](const Item& item) {
    const bool is_elsewhere = std::ranges::any_of(sources.subspan(1), [&](Operand& other) {
      return other.finder.Find(item.name).has_value();
    });
    if (!is_elsewhere) members.push_back({.name = item.name, .score = first.ScoreOf(item)});
  });
  return members;
}

// In the order of a sorted set. Borrows from the sources.
std::vector<Item> CombineScores(const ScoreCombination& how, std::span<Collection* const> sets) {
  std::vector<Operand> sources;
  sources.reserve(sets.size());
  for (size_t i = 0; i < sets.size(); ++i) {
    sources.push_back({.set = sets[i],
                       .place = i,
                       .weight = how.weights.empty() ? 1 : how.weights[i],
                       .only_counts = how.aggregate == Aggregate::kCount});
  }
  // The smallest is gone through, and scores are added up in Redis's order, which can be seen in
  // their last digits.
  if (how.combination != SetCombination::kDiff) {
    std::ranges::sort(sources, {}, [](const Operand& source) {
      return std::pair(source.set->size(), source.place);
    });
  }
  std::vector<Item> members;
  switch (how.combination) {
    case SetCombination::kInter: members = IntersectScores(how.aggregate, sources); break;
    case SetCombination::kUnion: members = UniteScores(how.aggregate, sources); break;
    case SetCombination::kDiff: members = SubtractScores(sources); break;
  }
  std::ranges::sort(members, {}, [](const Item& item) { return std::tie(item.score, item.name); });
  return members;
}

// Replies the error if there is one: of a type, else of an option.
bool CheckSources(std::span<const std::optional<cluster::Value>> values, std::string_view error,
                  OpOutput& out) {
  for (const auto& value : values) {
    if (value && value->type == cluster::Type::kSet) continue;
    if (!CheckType(value, cluster::Type::kSortedSet, out)) return false;
  }
  if (!error.empty()) out.reply.Error(error);
  return error.empty();
}

}  // namespace

// ---- parsers

ParseResult ParseZUnion(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZCombine(SetCombination::kUnion, "zunion", args, request);
}

ParseResult ParseZInter(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZCombine(SetCombination::kInter, "zinter", args, request);
}

ParseResult ParseZDiff(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZCombine(SetCombination::kDiff, "zdiff", args, request);
}

ParseResult ParseZUnionStore(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZCombineStore(SetCombination::kUnion, "zunionstore", args, request);
}

ParseResult ParseZInterStore(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZCombineStore(SetCombination::kInter, "zinterstore", args, request);
}

ParseResult ParseZDiffStore(Args args, const ParseContext&, OperationRequest& request) {
  return ParseZCombineStore(SetCombination::kDiff, "zdiffstore", args, request);
}

ParseResult ParseZInterCard(Args args, const ParseContext&, OperationRequest& request) {
  const auto sources = ParseNumberOfSources(args, 1, "zintercard");
  if (!sources) return std::unexpected(sources.error());
  ZInterCardOp op;
  op.error = ParseInterCardOptions(args.subspan(2 + *sources), op.limit);
  request.operation = op;
  return {};
}

// ---- operations

void Apply(const ZCombineOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSources(in.values, op.error, out)) return;
  const std::vector<Item> members = CombineScores(op.how, in.collections);
  ReplyMemberCount(members.size(), op.with_scores, out.reply);
  for (const Item& member : members) ReplyMember(member, op.with_scores, out.reply);
}

void Apply(const ZCombineStoreOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSources(in.values.subspan(1), op.error, out)) return;
  const std::vector<Item> members = CombineScores(op.how, in.collections.subspan(1));
  auto result = cluster::ElementsChange::Replacing(cluster::Type::kSortedSet);
  for (const Item& member : members) result.Append(member);
  constexpr std::string_view kByCombination[] = {"zinterstore", "zunionstore", "zdiffstore"};
  PutOrDelete(std::move(result), 0,
              {kSortedSetEvents, kByCombination[static_cast<size_t>(op.how.combination)]}, in, out);
  out.reply.Integer(static_cast<int64_t>(members.size()));
}

void Apply(const ZInterCardOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckSources(in.values, op.error, out)) return;
  out.reply.Integer(static_cast<int64_t>(CountCommonMembers(in.collections, op.limit)));
}

}  // namespace cartwheel::server
