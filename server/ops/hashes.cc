#include "server/ops/hashes.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cmath>
#include <optional>
#include <string>
#include <vector>

#include "server/ops/parsers.h"
#include "server/ops/repeats.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

bool CheckHash(const OpInput& in, OpOutput& out) {
  return CheckType(in.values[0], cluster::Type::kHash, out);
}

// Only a pick that meets an expired field looks at all fields.
std::vector<uint64_t> PickFields(const PickOptions& options, const OpInput& in) {
  Collection& hash = *in.collections[0];
  if (hash.size() == 0) return {};
  std::vector<uint64_t> ranks = options.count ? PickRanks(options, hash.size(), in.random)
                                              : std::vector<uint64_t>{in.random % hash.size()};
  if (std::ranges::none_of(ranks, [&](uint64_t rank) { return IsExpired(hash.At(rank), in); }))
    return ranks;
  std::vector<uint64_t> live;
  uint64_t next = 0;
  hash.Range(0, hash.size(), [&](const Item& field) {
    if (!IsExpired(field, in)) live.push_back(next);
    ++next;
  });
  if (live.empty()) return {};
  ranks = PickRanks(options, live.size(), in.random);
  for (uint64_t& rank : ranks) rank = live[rank];
  return ranks;
}

ParseResult ParseHField(HFieldOp::Question question, Args args, OperationRequest& request) {
  request.operation = HFieldOp{.question = question, .field = args[2]};
  return {};
}

}  // namespace

// ---- parsers

ParseResult ParseHSet(Args args, const ParseContext&, OperationRequest& request) {
  if (args.size() % 2 != 0) return Fail(WrongNumberOfArguments("hset"));
  request.operation = HSetOp{.pairs = args.subspan(2)};
  return {};
}

ParseResult ParseHMSet(Args args, const ParseContext&, OperationRequest& request) {
  if (args.size() % 2 != 0) return Fail(WrongNumberOfArguments("hmset"));
  request.operation = HSetOp{.pairs = args.subspan(2), .replies_ok = true};
  return {};
}

ParseResult ParseHSetNx(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = HSetNxOp{.field = args[2], .value = args[3]};
  return {};
}

ParseResult ParseHDel(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = HDelOp{.fields = args.subspan(2)};
  return {};
}

ParseResult ParseHGet(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHField(HFieldOp::Question::kValue, args, request);
}

ParseResult ParseHExists(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHField(HFieldOp::Question::kExists, args, request);
}

ParseResult ParseHStrLen(Args args, const ParseContext&, OperationRequest& request) {
  return ParseHField(HFieldOp::Question::kLength, args, request);
}

ParseResult ParseHMGet(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = HMGetOp{.fields = args.subspan(2)};
  return {};
}

ParseResult ParseHGetAll(Args, const ParseContext&, OperationRequest& request) {
  request.operation = HGetAllOp{};
  return {};
}

ParseResult ParseHKeys(Args, const ParseContext&, OperationRequest& request) {
  request.operation = HGetAllOp{.values = false};
  return {};
}

ParseResult ParseHVals(Args, const ParseContext&, OperationRequest& request) {
  request.operation = HGetAllOp{.names = false};
  return {};
}

ParseResult ParseHIncrBy(Args args, const ParseContext&, OperationRequest& request) {
  const std::optional<int64_t> delta = ParseInteger(args[3]);
  if (!delta) return Fail(kNotInteger);
  request.operation = HIncrByOp{.field = args[2], .delta = *delta};
  return {};
}

ParseResult ParseHIncrByFloat(Args args, const ParseContext&, OperationRequest& request) {
  const std::optional<long double> delta = ParseLongDouble(args[3]);
  if (!delta) return Fail(kNotFloat);
  if (std::isinf(*delta)) return Fail("ERR value is NaN or Infinity");
  request.operation = HIncrByFloatOp{.field = args[2], .delta = *delta};
  return {};
}

ParseResult ParseHRandField(Args args, const ParseContext&, OperationRequest& request) {
  const auto options = ParsePickOptions(args.subspan(2), "withvalues");
  if (!options) return std::unexpected(options.error());
  request.operation = HRandFieldOp{.options = *options};
  return {};
}

// ---- operations

void Apply(const HSetOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  Collection& hash = *in.collections[0];
  int64_t added = 0;
  for (size_t i = 0; i < op.pairs.size(); i += 2) {
    added += FindFieldToChange(op.pairs[i], in, out) ? 0 : 1;
    hash.Put({.name = op.pairs[i], .value = op.pairs[i + 1]});
  }
  out.Tell(kHSetEvent);
  op.replies_ok ? out.reply.Ok() : out.reply.Integer(added);
}

void Apply(const HSetNxOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  const bool sets = !FindFieldToChange(op.field, in, out);
  if (sets) in.collections[0]->Put({.name = op.field, .value = op.value});
  out.ReplyCount(sets ? 1 : 0, kHSetEvent);
}

void Apply(const HDelOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  uint64_t removed = 0;
  for (const std::string_view field : op.fields)
    removed += FindFieldToChange(field, in, out) && in.collections[0]->Remove(field) ? 1 : 0;
  out.ReplyCount(removed, kHDelEvent);
}

void Apply(const HFieldOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  const std::optional<Item> item = FindField(op.field, in);
  switch (op.question) {
    case HFieldOp::Question::kValue: return item ? out.reply.Bulk(item->value) : out.reply.Null();
    case HFieldOp::Question::kExists: return out.reply.Integer(item ? 1 : 0);
    case HFieldOp::Question::kLength:
      return out.reply.Integer(item ? static_cast<int64_t>(item->value.size()) : 0);
  }
}

void Apply(const HMGetOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  boost::container::small_vector<std::optional<Item>, 16> items;
  for (const std::string_view field : op.fields) items.push_back(FindField(field, in));
  const auto name = [&](size_t i) { return op.fields[i]; };
  const auto bytes = [&](size_t i) { return items[i] ? items[i]->value.size() : 0; };
  if (RepeatsTooMuch(items.size(), name, bytes)) return out.reply.Error(kRepeatsTooMuch);
  out.reply.Array(items.size());
  for (const auto& item : items) item ? out.reply.Bulk(item->value) : out.reply.Null();
}

void Apply(const HGetAllOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  Collection& hash = *in.collections[0];
  const auto write_head = [&op](uint64_t fields, resp::ReplyWriter& reply) {
    if (op.names && op.values) return reply.Map(fields);
    reply.Array(fields);
  };
  const size_t begin = out.reply.size();
  write_head(hash.size(), out.reply);
  const size_t end_of_head = out.reply.size();
  uint64_t expired = 0;
  hash.ForEach([&](const Item& item) {
    if (IsExpired(item, in)) return void(++expired);
    if (op.names) out.reply.Bulk(item.name);
    if (op.values) out.reply.Bulk(item.value);
  });
  if (expired == 0) return;
  out.reply.TakeBack(begin, end_of_head);
  out.reply.InsertAt(begin,
                     [&](resp::ReplyWriter& head) { write_head(hash.size() - expired, head); });
}

void Apply(const HIncrByOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  const std::optional<Item> item = FindFieldToChange(op.field, in, out);
  const std::optional<int64_t> old = item ? ParseInteger(item->value) : 0;
  if (!old) return out.reply.Error("ERR hash value is not an integer");
  int64_t sum = 0;
  if (__builtin_add_overflow(*old, op.delta, &sum)) {
    return out.reply.Error("ERR increment or decrement would overflow");
  }
  in.collections[0]->AddInteger(op.field, op.delta);
  out.Tell({kHashEvents, "hincrby"});
  out.reply.Integer(sum);
}

void Apply(const HIncrByFloatOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  const std::optional<Item> item = FindFieldToChange(op.field, in, out);
  const std::optional<long double> old = item ? ParseLongDouble(item->value) : 0;
  if (!old) return out.reply.Error("ERR hash value is not a float");
  const long double sum = *old + op.delta;
  if (!std::isfinite(sum)) {
    return out.reply.Error("ERR increment would produce NaN or Infinity");
  }
  const std::string_view text = in.collections[0]->Keep(FormatLongDouble(sum));
  in.collections[0]->Put(
      {.name = op.field, .value = text, .expire_at = item.value_or(Item()).expire_at});
  out.Tell({kHashEvents, "hincrbyfloat"});
  out.reply.Bulk(text);
}

// In RESP3 each field comes in a pair with its value.
void Apply(const HRandFieldOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckHash(in, out)) return;
  Collection& hash = *in.collections[0];
  const std::vector<uint64_t> ranks = PickFields(op.options, in);
  if (!op.options.count)
    return ranks.empty() ? out.reply.Null() : out.reply.Bulk(hash.At(ranks[0]).name);
  if (!CheckPicks(op.options, hash, ranks, out)) return;
  const bool in_pairs = op.options.with_values && out.reply.protocol() == resp::Protocol::kResp3;
  out.reply.Array(op.options.with_values && !in_pairs ? 2 * ranks.size() : ranks.size());
  for (const uint64_t rank : ranks) {
    const Item item = hash.At(rank);
    if (in_pairs) out.reply.Array(2);
    out.reply.Bulk(item.name);
    if (op.options.with_values) out.reply.Bulk(item.value);
  }
}

}  // namespace cartwheel::server
