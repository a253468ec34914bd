#include "server/ops/sort.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "cluster/base/stored_name.h"
#include "server/ops/collection_value.h"
#include "server/ops/parsers.h"
#include "server/ops/repeats.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// A pattern as "weight_*" or "object_*->field": the element takes the place of the star.
struct Pattern {
  std::string_view before;
  std::string_view behind;
  std::string_view field;  // of a hash; empty: the key is a string

  std::string KeyOf(std::string_view element) const {
    return std::string(before).append(element).append(behind);
  }
};

// nullopt: it has no star.
std::optional<Pattern> ReadPattern(std::string_view text) {
  const size_t star = text.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  Pattern pattern{.before = text.substr(0, star), .behind = text.substr(star + 1), .field = {}};
  const size_t arrow = pattern.behind.find("->");
  if (arrow != std::string_view::npos && arrow + 2 < pattern.behind.size()) {
    pattern.field = pattern.behind.substr(arrow + 2);
    pattern.behind = pattern.behind.substr(0, arrow);
  }
  return pattern;
}

// What the keys hold that patterns name.
class NamedValues {
 public:
  NamedValues(const OpInput& in, size_t first, std::vector<std::string>& missing)
      : in_(in), missing_(missing) {
    for (size_t i = first; i < in.keys.size(); ++i)
      places_.emplace(cluster::ClientNameOf(in.keys[i].key), i);
  }

  std::optional<std::string_view> Find(const Pattern& pattern, std::string_view element) {
    std::string key = pattern.KeyOf(element);
    if (cluster::IsTagged(key)) return std::nullopt;  // no key has this client name
    const auto place = places_.find(std::string_view(key));
    if (place == places_.end()) {
      missing_.push_back(std::move(key));
      return std::nullopt;
    }
    const auto& value = in_.values[place->second];
    if (!value) return std::nullopt;
    if (pattern.field.empty()) {
      return value->type == cluster::Type::kString ? std::optional(value->bytes) : std::nullopt;
    }
    if (value->type != cluster::Type::kHash) return std::nullopt;
    const auto item = in_.collections[place->second]->Find(pattern.field);
    return item && !IsExpired(*item, in_) ? std::optional(item->value) : std::nullopt;
  }

 private:
  const OpInput& in_;
  std::vector<std::string>& missing_;
  std::map<std::string_view, size_t> places_;
};

struct Sorted {
  std::string_view element;
  std::optional<std::string_view> weight;
  double number = 0;
};

// Each pattern makes a key and a row of each element, and so repeats the element and itself. A few
// short patterns are free, however many the elements are.
bool PatternsRepeatTooMuch(std::span<const std::string_view> patterns,
                           std::span<const Sorted> elements) {
  constexpr size_t kRowBytes = 32;
  constexpr size_t kFreeCopies = 16;
  size_t pattern_bytes = 0;
  for (const std::string_view pattern : patterns) pattern_bytes += pattern.size();
  size_t made = 0;
  size_t allowed = kMostRepeatedBytes;
  for (const Sorted& each : elements) {
    const size_t bytes = kRowBytes + each.element.size();
    made += patterns.size() * bytes + pattern_bytes;
    allowed += kFreeCopies * bytes;
    if (made > allowed) return true;
  }
  return false;
}

// A missing weight counts 0, or comes before all others. Returns false if one is no number.
bool Weigh(const SortOp& op, const std::optional<Pattern>& by, NamedValues& values,
           std::vector<Sorted>& elements) {
  for (Sorted& each : elements) {
    each.weight = by ? values.Find(*by, each.element) : each.element;
    if (op.by_bytes || !each.weight) continue;
    const auto number = ParseScoreBound(*each.weight);
    if (!number) return false;
    const bool overflows =
        std::isinf(*number) && each.weight->find_first_of("iI") == std::string_view::npos;
    if (overflows) return false;
    each.number = *number;
  }
  return true;
}

void Order(const SortOp& op, std::vector<Sorted>& elements) {
  const auto comes_before = [&op](const Sorted& a, const Sorted& b) {
    return op.by_bytes ? std::tie(a.weight, a.element) < std::tie(b.weight, b.element)
                       : std::tie(a.number, a.element) < std::tie(b.number, b.element);
  };
  std::ranges::sort(elements, [&](const Sorted& a, const Sorted& b) {
    return op.descending ? comes_before(b, a) : comes_before(a, b);
  });
}

// The ranks that LIMIT leaves of so many elements: the first, and their number.
std::pair<uint64_t, uint64_t> Limit(const SortOp& op, uint64_t elements) {
  const auto size = static_cast<int64_t>(elements);
  const int64_t first = std::clamp<int64_t>(op.skipped, 0, size);
  return {first, op.count < 0 ? size - first : std::min(op.count, size - first)};
}

std::vector<Sorted> ReadElements(cluster::Collection& source, uint64_t first, uint64_t count) {
  std::vector<Sorted> elements;
  const bool is_list = source.type() == cluster::Type::kList;
  source.Range(first, count, [&](const cluster::Item& item) {
    elements.push_back({.element = is_list ? item.value : item.name, .weight = {}});
  });
  return elements;
}

using Rows = std::vector<std::optional<std::string_view>>;

Rows Get(const SortOp& op, std::span<const Sorted> elements, NamedValues& values) {
  Rows rows;
  for (const Sorted& each : elements) {
    if (op.get.empty()) rows.emplace_back(each.element);
    for (const std::string_view text : op.get) {
      const auto pattern = ReadPattern(text);
      if (text == "#") {
        rows.emplace_back(each.element);
      } else {
        rows.push_back(pattern ? values.Find(*pattern, each.element) : std::nullopt);
      }
    }
  }
  return rows;
}

void ReplyRows(const SortOp& op, const Rows& rows, const OpInput& in, OpOutput& out) {
  // Rows that show the same value borrow the same bytes.
  const auto place = [&](size_t i) { return rows[i].value_or("").data(); };
  const auto bytes = [&](size_t i) { return rows[i].value_or("").size(); };
  if (RepeatsTooMuch(rows.size(), place, bytes)) return out.reply.Error(kRepeatsTooMuch);
  if (!op.stores) {
    out.reply.Array(rows.size());
    for (const auto& row : rows) row ? out.reply.Bulk(*row) : out.reply.Null();
    return;
  }
  auto list = cluster::ElementsChange::Replacing(cluster::Type::kList);
  for (const auto& row : rows) list.Append({.value = row.value_or("")});
  PutOrDelete(std::move(list), 1, {kListEvents, "sortstore"}, in, out);
  out.reply.Integer(static_cast<int64_t>(rows.size()));
}

ParseResult ParseSortOptions(Args options, SortOp& op, bool may_store) {
  for (size_t i = 0; i < options.size(); ++i) {
    const size_t left = options.size() - i - 1;
    const auto is = [&](std::string_view name) { return EqualsIgnoreCase(options[i], name); };
    if (is("asc") || is("desc")) {
      op.descending = is("desc");
    } else if (is("alpha")) {
      op.by_bytes = true;
    } else if (is("limit") && left >= 2) {
      const auto skipped = ParseInteger(options[i + 1]);
      const auto count = ParseInteger(options[i + 2]);
      if (!skipped || !count) return Fail(kNotInteger);
      op.skipped = *skipped;
      op.count = *count;
      i += 2;
    } else if (is("store") && left >= 1 && may_store) {
      op.stores = true;
      ++i;
    } else if (is("by") && left >= 1) {
      op.by = options[++i];
    } else if (is("get") && left >= 1) {
      op.get.push_back(options[++i]);
    } else {
      return Fail(kSyntaxError);
    }
  }
  return {};
}

ParseResult ParseSortOf(Args args, bool may_store, OperationRequest& request) {
  SortOp op;
  if (auto parsed = ParseSortOptions(args.subspan(2), op, may_store); !parsed) return parsed;
  request.operation = std::move(op);
  return {};
}

}  // namespace

// SORT key [BY pattern] [LIMIT offset count] [GET pattern ...] [ASC | DESC] [ALPHA] [STORE key]
ParseResult ParseSort(Args args, const ParseContext&, OperationRequest& request) {
  return ParseSortOf(args, true, request);
}

ParseResult ParseSortRo(Args args, const ParseContext&, OperationRequest& request) {
  return ParseSortOf(args, false, request);
}

void Apply(const SortOp& op, const OpInput& in, OpOutput& out) {
  const auto& value = in.values[0];
  if (value && (value->type == cluster::Type::kString || value->type >= cluster::Type::kHash)) {
    return out.ReplyWrongType();
  }
  const auto by = op.by ? ReadPattern(*op.by) : std::nullopt;
  NamedValues values(in, op.stores ? 2 : 1, out.more_keys);
  cluster::Collection& source = *in.collections[0];
  const auto [first, count] = Limit(op, source.size());
  // BY a text without a star asks for no order. A set gets one all the same: scripts and STORE rely
  // on it.
  const bool asks_for_none = op.by && !by;
  std::vector<Sorted> elements;
  std::span<const Sorted> shown;
  if (asks_for_none && source.type() != cluster::Type::kSet) {
    elements = ReadElements(source, op.descending ? source.size() - first - count : first, count);
    if (op.descending) std::ranges::reverse(elements);
    shown = elements;
  } else {
    elements = ReadElements(source, 0, source.size());
    if (by && PatternsRepeatTooMuch({&*op.by, 1}, elements))
      return out.reply.Error(kRepeatsTooMuch);
    SortOp order = op;
    order.by_bytes |= asks_for_none;
    if (!Weigh(order, by, values, elements))
      return out.reply.Error("ERR One or more scores can't be converted into double");
    Order(order, elements);
    // A damaged page leaves fewer elements; the Executor then replaces the reply.
    if (elements.size() == source.size()) shown = std::span(elements).subspan(first, count);
  }
  if (PatternsRepeatTooMuch(op.get, shown)) return out.reply.Error(kRepeatsTooMuch);
  ReplyRows(op, Get(op, shown, values), in, out);
}

}  // namespace cartwheel::server
