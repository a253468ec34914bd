#include "server/ops/bounded_increment.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <type_traits>

#include "server/ops/expiry.h"
#include "server/ops/parsers.h"
#include "server/ops/string_value.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Each option with its argument; empty if it is not given.
struct IncrExWords {
  Args by, least, most, expiry, saturate, enx;
};

// Returns nullopt if an option is unknown, incomplete or repeated.
std::optional<IncrExWords> ReadIncrExWords(Args rest) {
  IncrExWords words;
  const auto take = [&rest](std::string_view name, size_t count, Args& option) {
    if (!EqualsIgnoreCase(rest[0], name) || rest.size() < count || !option.empty()) return false;
    option = rest.first(count);
    rest = rest.subspan(count);
    return true;
  };
  while (!rest.empty()) {
    const bool is_taken = take("byint", 2, words.by) || take("byfloat", 2, words.by) ||
                          take("lbound", 2, words.least) || take("ubound", 2, words.most) ||
                          take("ex", 2, words.expiry) || take("px", 2, words.expiry) ||
                          take("exat", 2, words.expiry) || take("pxat", 2, words.expiry) ||
                          take("persist", 1, words.expiry) || take("saturate", 1, words.saturate) ||
                          take("enx", 1, words.enx);
    if (!is_taken) return std::nullopt;
  }
  return words;
}

template <typename Number>
ParseResult ParseBoundedStep(const IncrExWords& words,
                             std::optional<Number> (*parse)(std::string_view), IncrExOp& op) {
  const auto read = [parse](Args option, Number& number) {
    const std::optional<Number> parsed = option.empty() ? number : parse(option[1]);
    number = parsed.value_or(0);
    return parsed.has_value();
  };
  const auto fail = [](const std::string& what) {
    return Fail("ERR " + what + " is not " +
                (std::is_integral_v<Number> ? "an integer or out of range" : "a valid float"));
  };
  BoundedStep<Number> step;
  if (!read(words.by, step.delta)) return fail("Increment");
  if (std::isinf(step.delta)) return Fail("ERR BYFLOAT increment cannot be Infinity");
  if (!read(words.least, step.least)) return fail("LBOUND");
  if (!read(words.most, step.most)) return fail("UBOUND");
  if (step.least > step.most) return Fail("ERR LBOUND can't be greater than UBOUND");
  op.step = step;
  return {};
}

// Returns the key's next expiry. Apply has checked that it does not overflow.
cluster::ExpireAt ExpiryAfterStep(const IncrExOp& op, const OpInput& in) {
  const cluster::ExpireAt before = ExpiryOf(in.values[0]);
  if (op.keeps_expiry && before != cluster::kNoExpiry) return before;
  return *ResolveExpiry(op.expiry, before, in.now_ms);
}

void StoreStep(const IncrExOp& op, cluster::Change change, std::string_view event,
               const OpInput& in, OpOutput& out) {
  const bool had_expiry = ExpiryOf(in.values[0]) != cluster::kNoExpiry;
  const bool sets_expiry =
      op.expiry.kind >= ExpiryOption::Kind::kRelative && !(op.keeps_expiry && had_expiry);
  if (sets_expiry && HasPassed(ExpiryAfterStep(op, in), in.now_ms)) {
    if (in.values[0]) out.changes[0] = cluster::Change::Delete();
    return;
  }
  out.changes[0] = std::move(change);
  out.Tell({kStringEvents, event});
  if (sets_expiry) out.Tell(kExpireEvent);
  if (had_expiry && op.expiry.kind == ExpiryOption::Kind::kPersist) out.Tell(kPersistEvent);
}

void ApplyBoundedStep(const BoundedStep<int64_t>& step, const IncrExOp& op, const OpInput& in,
                      OpOutput& out) {
  const std::optional<int64_t> old = in.values[0] ? ParseInteger(in.values[0]->bytes) : 0;
  if (!old) return out.reply.Error(kNotInteger);
  int64_t sum = 0;
  const bool overflows = __builtin_add_overflow(*old, step.delta, &sum);
  if (overflows) sum = step.delta < 0 ? INT64_MIN : INT64_MAX;
  const bool counts = op.saturates || (!overflows && sum >= step.least && sum <= step.most);
  sum = counts ? std::clamp(sum, step.least, step.most) : *old;
  int64_t added = 0;
  if (__builtin_sub_overflow(sum, *old, &added))
    return out.reply.Error("ERR applied increment would overflow");
  out.reply.Array(2);
  out.reply.Integer(sum);
  out.reply.Integer(added);
  if (!counts) return;
  // An Add merges with concurrent increments, but it cannot change the expiry.
  const cluster::ExpireAt expire_at = ExpiryAfterStep(op, in);
  StoreStep(op,
            expire_at == ExpiryOf(in.values[0])
                ? cluster::Change::Add(added)
                : cluster::Change::PutOwned(std::to_string(sum), expire_at),
            "incrby", in, out);
}

void ApplyBoundedStep(const BoundedStep<long double>& step, const IncrExOp& op, const OpInput& in,
                      OpOutput& out) {
  const std::optional<long double> old = in.values[0] ? ParseLongDouble(in.values[0]->bytes) : 0;
  if (!old) return out.reply.Error(kNotFloat);
  if (std::isinf(*old)) return out.reply.Error("ERR value cannot be Infinity");
  long double sum = *old + step.delta;
  const bool counts = op.saturates || (std::isfinite(sum) && sum >= step.least && sum <= step.most);
  sum = counts ? std::clamp(sum, step.least, step.most) : *old;
  if (!std::isfinite(sum - *old)) return out.reply.Error("ERR applied increment would be Infinity");
  out.reply.Array(2);
  for (const long double number : {sum, sum - *old}) {
    const std::string text = FormatLongDouble(number);  // it has more digits than a double
    out.reply.protocol() == resp::Protocol::kResp3 ? out.reply.Raw("," + text + "\r\n")
                                                   : out.reply.Bulk(text);
  }
  if (!counts) return;
  StoreStep(op, cluster::Change::PutOwned(FormatLongDouble(sum), ExpiryAfterStep(op, in)),
            "incrbyfloat", in, out);
}

}  // namespace

ParseResult ParseIncrEx(Args args, const ParseContext&, OperationRequest& request) {
  const auto words = ReadIncrExWords(args.subspan(2));
  if (!words) return Fail(kSyntaxError);
  IncrExOp op{.saturates = !words->saturate.empty(), .keeps_expiry = !words->enx.empty()};
  const bool is_float = !words->by.empty() && EqualsIgnoreCase(words->by[0], "byfloat");
  auto parsed = is_float ? ParseBoundedStep<long double>(*words, ParseLongDouble, op)
                         : ParseBoundedStep<int64_t>(*words, ParseInteger, op);
  if (!parsed) return parsed;
  if (words->expiry.empty()) {
    if (op.keeps_expiry) return Fail("ERR ENX flag requires an expiration");
  } else if (EqualsIgnoreCase(words->expiry[0], "persist")) {
    if (op.keeps_expiry) return Fail(kSyntaxError);
    op.expiry.kind = ExpiryOption::Kind::kPersist;
  } else {
    const auto expiry = ParseSetExpiry(words->expiry, "increx");
    if (!expiry) return Fail(expiry.error());
    op.expiry = *expiry;
  }
  request.operation = op;
  return {};
}

void Apply(const IncrExOp& op, const OpInput& in, OpOutput& out) {
  if (!ResolveExpiry(op.expiry, cluster::kNoExpiry, in.now_ms))
    return out.reply.Error(InvalidExpireTime("increx"));
  if (!CheckString(in.values[0], out)) return;
  std::visit([&](const auto& step) { ApplyBoundedStep(step, op, in, out); }, op.step);
}

}  // namespace cartwheel::server
