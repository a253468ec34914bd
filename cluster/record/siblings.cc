#include "cluster/record/siblings.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <tuple>

#include "cluster/record/eras.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/string_bytes.h"

namespace cartwheel::cluster {
namespace {

// A range of one actor's writes that a client has not seen, and that its context must not cover.
struct Hole {
  ActorId actor;
  uint64_t first;
  uint64_t last;
};

bool SameValue(const Version& a, const Version& b) {
  return a.value_dot == b.value_dot;
}

std::vector<Version> LiveValues(const Container& container, int64_t now_ms) {
  std::vector<Version> live;
  for (const Version& version : container.versions) {
    if (!IsExpired(version.expire_at, now_ms)) live.push_back(version);
  }
  std::ranges::sort(live, IsShownBefore);
  live.erase(std::unique(live.begin(), live.end(), SameValue), live.end());
  return live;
}

std::string TextOfScore(double score) {
  constexpr int kSignificantDigits = 17;
  char text[32];
  return {text, std::to_chars(text, text + sizeof(text), score, std::chars_format::general,
                              kSignificantDigits)
                    .ptr};
}

// Counts the distinct values and the bytes of the versions for which `counts(version)` is true.
template <typename Predicate>
ValuesStored CountValues(const Container& container, Predicate counts) {
  ValuesStored stored;
  std::vector<Dot> values;
  for (const Version& version : container.versions) {
    if (!counts(version)) continue;
    values.push_back(version.value_dot);
    stored.bytes += version.bytes.size();
  }
  std::ranges::sort(values);
  stored.values = static_cast<size_t>(std::unique(values.begin(), values.end()) - values.begin());
  return stored;
}

// Returns the live writes in `after` other than the version `written`, sorted by actor and number.
// The client that made `written` has not been shown them in the reply.
std::vector<Hole> Unseen(const Container& after, Dot written) {
  std::vector<Hole> holes;
  for (const Version& version : after.versions) {
    if (version.dot == written) continue;
    holes.push_back({version.dot.actor, version.dot.number, version.dot.number});
  }
  for (const Element& element : after.elements) {
    holes.push_back({element.dot.actor, element.dot.number, element.dot.number});
  }
  const auto add_counts = [&holes](const Counter& counter) {
    for (const Counter::Entry& entry : counter.entries()) {
      if (!entry.IsLive()) continue;
      const uint64_t first = std::max(entry.reset.number + 1, entry.first.number);
      holes.push_back({entry.first.actor, first, entry.total.number});
    }
  };
  add_counts(after.counter);
  for (const ElementCounter& each : after.element_counters) add_counts(each.counter);
  std::ranges::sort(holes, {}, [](const Hole& hole) { return std::tuple(hole.actor, hole.first); });
  return holes;
}

// Returns `context` without the dots in `holes`. The holes must be sorted by actor and first
// number, and may overlap.
Context Without(const Context& context, const std::vector<Hole>& holes) {
  Context rest;
  for (Context::Interval left : context.intervals()) {
    for (const Hole& hole : holes) {
      if (hole.actor != left.actor || hole.last < left.first || left.last < hole.first) continue;
      // Keeps the part of `left` before the hole. If no part remains behind the hole, `left` then
      // ends before it begins, and AppendInterval refuses it.
      if (left.first < hole.first) rest.AppendInterval({left.actor, left.first, hole.first - 1});
      left.first = hole.last + 1;
    }
    rest.AppendInterval(left);
  }
  return rest;
}

// Returns a counter whose totals are the increments that are reset in `counter`. Increments that
// are still live are left out, because the client has not seen them.
Counter SeenCounter(const Counter& counter) {
  Counter seen;
  for (const Counter::Entry& entry : counter.entries()) {
    const Counter::Sums& sums = entry.IsLive() ? entry.reset : entry.total;
    if (sums.number == 0) continue;
    seen.AppendEntry({.first = entry.first, .total = sums, .reset = {}});
  }
  return seen;
}

void CoverEnds(const Counter& seen, Context& context) {
  for (const Counter::Entry& entry : seen.entries()) {
    for (const Dot dot : {entry.first, entry.last()}) {
      if (context.Covers(dot)) continue;
      Context end;
      end.AppendInterval({dot.actor, dot.number, dot.number});
      context.Join(end);
    }
  }
}

}  // namespace

std::vector<Version> SiblingsOf(const Container& container, int64_t now_ms, std::string& text) {
  const auto shown = ShownValue(container, now_ms, text);
  if (!shown) return {};
  std::vector<Version> siblings = LiveValues(container, now_ms);
  if (siblings.empty()) siblings.emplace_back();  // the key has increments, but no live version
  siblings.front().bytes = shown->bytes;
  return siblings;
}

// The first sibling gets the value that the collection shows, which includes the item's increments.
std::vector<Version> SiblingsOfItem(const Container& container, std::string_view name,
                                    int64_t now_ms, std::deque<std::string>& texts) {
  if (HasMarks(container)) return SiblingsOfItem(AsShown(container), name, now_ms, texts);
  std::string unused;
  const auto shown = ShownValue(container, now_ms, unused);
  if (!shown || !IsCollection(shown->type) || shown->type == Type::kList) return {};
  SmallCollection collection(&container, shown->type, {});
  const auto item = collection.Find(name);
  if (!item) return {};
  std::vector<Version> siblings;
  for (const Element& element : container.elements) {
    if (element.type != shown->type || element.name != name) continue;
    Version version{.dot = element.dot, .value_dot = element.dot, .hlc = element.hlc, .bytes = {}};
    version.bytes = element.value;
    if (element.type == Type::kSortedSet) {
      version.bytes = texts.emplace_back(TextOfScore(ScoreOf(element.order)));
    }
    siblings.push_back(version);
  }
  std::ranges::sort(siblings, IsShownBefore);
  if (siblings.empty()) siblings.emplace_back();  // the item has increments, but no element
  siblings.front().bytes = shown->type == Type::kSortedSet
                               ? std::string_view(texts.emplace_back(TextOfScore(item->score)))
                               : std::string_view(texts.emplace_back(item->value));
  return siblings;
}

void ListHeads(const Container& container, int64_t now_ms, std::vector<SiblingHead>& out) {
  out.clear();
  // The union hides no sibling, so there is no conflict.
  if (HasSiblingsThatUnite(container, now_ms)) return;
  for (const Version& version : LiveValues(container, now_ms)) {
    out.push_back({version.value_dot, version.hlc, LengthOf(version)});
  }
}

ValuesStored StoredIn(const Container& container) {
  return CountValues(container, [](const Version&) { return true; });
}

ValuesStored StoredAfterWrite(const Container& container, const Seen& seen, uint64_t bytes) {
  ValuesStored stored = CountValues(
      container, [&seen](const Version& version) { return !seen.context.Covers(version.dot); });
  ++stored.values;
  stored.bytes += bytes;
  return stored;
}

Seen SeenAfterWrite(const Container& after, const Seen& before, Dot written) {
  // The hole for a counter's entry is a range of numbers, which may include `written` and writes in
  // `before`. So both are added again at the end.
  Seen seen{.context = Without(after.context, Unseen(after, written)),
            .counter = SeenCounter(after.counter),
            .element_counters = after.element_counters};
  for (ElementCounter& each : seen.element_counters) each.counter = SeenCounter(each.counter);
  std::erase_if(seen.element_counters,
                [](const ElementCounter& each) { return each.counter.empty(); });
  // The context must cover the first and the last increment of each entry in `seen`. A hole for
  // live increments may have removed those dots, so they are added again.
  CoverEnds(seen.counter, seen.context);
  for (const ElementCounter& each : seen.element_counters) CoverEnds(each.counter, seen.context);
  seen.Join(before);
  Context own;
  own.AppendInterval({written.actor, written.number, written.number});
  seen.context.Join(own);
  return seen;
}

}  // namespace cartwheel::cluster
