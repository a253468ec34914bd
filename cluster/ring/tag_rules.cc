#include "cluster/ring/tag_rules.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "cluster/record/store_key.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kTagInPattern = "{*}";

// The stored byte that says how a change stands. Release 0.4 knows the first two.
enum Course : uint8_t { kHasNoChange, kChanges, kIsCancelled, kHasTurned };

// Removes and returns the bytes before the pattern's next "*" or "{*}".
std::string_view TakeLiteral(std::string_view& pattern) {
  size_t end = std::min(pattern.find('*'), pattern.size());
  if (end > 0 && pattern.substr(end - 1).starts_with(kTagInPattern)) --end;
  return std::exchange(pattern, pattern.substr(end)).substr(0, end);
}

std::pair<Database, std::string_view> OrderOfPinned(const PinnedKey& key) {
  return {key.database, key.client_name};
}

void AppendWithPinned(const TagRules& rules, ByteWriter& out) {
  AppendRules(rules.rules, out);
  out.Varint(rules.pinned.size());
  for (const PinnedKey& key : rules.pinned)
    out.U8(key.database).Bytes(key.client_name).Bytes(key.tag);
}

TagRules TakeWithPinned(ByteReader& in) {
  TagRules rules{TakeRules(in)};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    PinnedKey key{in.U8(), std::string(in.Bytes()), std::string(in.Bytes())};
    in.Require(key.database < kMaxDatabases && !key.tag.contains('}'));
    in.Require(rules.pinned.empty() || OrderOfPinned(rules.pinned.back()) < OrderOfPinned(key));
    rules.pinned.push_back(std::move(key));
  }
  return rules;
}

}  // namespace

// ---- rules

std::optional<std::string_view> TagRule::Match(const KeyRef& ref) const {
  if (database != kAnyDatabase && database != ref.database) return std::nullopt;
  std::string_view key = ClientNameOf(ref.key);
  std::string_view rest = pattern;
  const std::string_view first = TakeLiteral(rest);
  if (!key.starts_with(first)) return std::nullopt;
  key.remove_prefix(first.size());
  std::string_view found = tag;
  while (!rest.empty()) {
    const bool is_tag = rest.starts_with(kTagInPattern);
    rest.remove_prefix(is_tag ? kTagInPattern.size() : 1);
    const std::string_view literal = TakeLiteral(rest);
    const size_t at = rest.empty() ? key.rfind(literal) : key.find(literal);
    if (at == std::string_view::npos) return std::nullopt;
    if (is_tag) found = key.substr(0, std::min({at, key.find('}'), kMaxTagRuleBytes}));
    key.remove_prefix(at + literal.size());
  }
  return key.empty() ? std::optional(found) : std::nullopt;
}

std::string_view TagRule::WhyInvalid() const {
  static_assert(kMaxTagRuleBytes == 128);
  if (pattern.empty()) return "the pattern is empty";
  if (std::max(pattern.size(), tag.size()) > kMaxTagRuleBytes)
    return "a pattern or tag has at most 128 bytes";
  if (tag.contains('}')) return "a tag has no '}'";
  if (pattern.find(kTagInPattern) != pattern.rfind(kTagInPattern))
    return "a pattern has {*} at most once";
  if (pattern.contains(kTagInPattern) && !tag.empty()) return "a pattern with {*} takes no tag";
  return database > kAnyDatabase ? "there is no such database" : "";
}

std::string_view TagRules::TagOf(const KeyRef& ref) const {
  const std::pair wanted(ref.database, ClientNameOf(ref.key));
  const auto pin = std::ranges::lower_bound(pinned, wanted, std::less(), OrderOfPinned);
  if (pin != pinned.end() && OrderOfPinned(*pin) == wanted) return pin->tag;
  for (const TagRule& rule : rules) {
    if (const auto tag = rule.Match({ref.database, wanted.second}))
      return HashTag(wanted.second).size() == wanted.second.size() ? *tag : "";
  }
  return {};
}

std::string TagRules::StoredNameOf(const KeyRef& ref) const {
  std::string name;
  AppendStoredName(TagOf(ref), ClientNameOf(ref.key), name);
  return name;
}

bool TagRules::Pin(const KeyRef& stored) {
  size_t bytes = stored.key.size();
  for (const PinnedKey& each : pinned) bytes += each.client_name.size() + each.tag.size() + 3;
  if (bytes > kMaxPinnedBytes) return false;
  PinnedKey key{stored.database, std::string(ClientNameOf(stored.key)),
                std::string(RuleTagOf(stored.key))};
  const auto at = std::ranges::lower_bound(pinned, OrderOfPinned(key), std::less(), OrderOfPinned);
  const bool is_new = at == pinned.end() || OrderOfPinned(*at) != OrderOfPinned(key);
  (is_new ? *pinned.emplace(at) : *at) = std::move(key);
  return true;
}

// ---- a change of the rules

Tagging::Found Tagging::Find(const KeyRef& ref) const {
  const std::string_view old_tag = current.TagOf(ref);
  const std::string_view new_tag = change ? change->next.TagOf(ref) : old_tag;
  if (!change || new_tag == old_tag) return {old_tag};
  if (change->turned_at && PlaceOfKey(change->next.StoredNameOf(ref)) >= *change->turned_at)
    return {new_tag};
  const ScanPlace place = PlaceOfKey(current.StoredNameOf(ref));
  return place < change->from ? Found{new_tag} : Found{old_tag, place < change->until};
}

std::string Tagging::StoredNameOf(const KeyRef& ref) const {
  std::string name;
  AppendStoredName(Find(ref).tag, ClientNameOf(ref.key), name);
  return name;
}

bool Tagging::Serves(const KeyRef& stored) const {
  const Found found = Find(stored);
  return !found.is_paused && found.tag == RuleTagOf(stored.key);
}

Tagging Tagging::WithPause(ScanPlace until) const {
  Tagging after = *this;
  after.change->step = Retagging::Step::kPauses;
  after.change->until = until;
  return after;
}

Tagging Tagging::AfterPause() const {
  Tagging after = *this;
  after.change->step = Retagging::Step::kRests;
  after.change->until = change->from;
  return after;
}

Tagging Tagging::AfterMove() const {
  Tagging after = *this;
  ++after.batches;
  after.change = Retagging{.next = change->next,
                           .from = change->until,
                           .until = change->until,
                           .turned_at = change->turned_at};
  if (change->is_cancelled) return after.Cancelled();
  if (change->until < kEndPlace) return after;
  after.current = change->next;
  after.change.reset();
  return after.empty() ? Tagging() : after;
}

Tagging Tagging::Cancelled() const {
  Tagging after = *this;
  if (!change || change->turned_at) return after;
  if (change->step == Retagging::Step::kMoves) {
    after.change->is_cancelled = true;
  } else if (change->from == 0) {
    after.change.reset();
  } else {
    after.current = change->next;
    after.change = Retagging{.next = current, .turned_at = change->from};
  }
  return after.empty() ? Tagging() : after;
}

// ---- bytes

void AppendRules(const std::vector<TagRule>& rules, ByteWriter& out) {
  out.Varint(rules.size());
  for (const TagRule& rule : rules) out.Bytes(rule.pattern).Bytes(rule.tag).U8(rule.database);
}

std::vector<TagRule> TakeRules(ByteReader& in) {
  std::vector<TagRule> rules;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    rules.push_back({std::string(in.Bytes()), std::string(in.Bytes()), in.U8()});
    in.Require(left <= kMaxTagRules && rules.back().WhyInvalid().empty());
  }
  return rules;
}

void AppendTagging(const Tagging& tagging, ByteWriter& out) {
  AppendWithPinned(tagging.current, out);
  out.Varint(tagging.epoch).Varint(tagging.batches);
  if (!tagging.change) return void(out.U8(kHasNoChange));
  const Retagging& change = *tagging.change;
  out.U8(change.turned_at ? kHasTurned : change.is_cancelled ? kIsCancelled : kChanges);
  AppendWithPinned(change.next, out);
  out.U8(std::to_underlying(change.step)).Varint(change.from).Varint(change.until);
  out.Bytes(change.trouble);
  if (change.turned_at) out.Varint(*change.turned_at);
}

Tagging TakeTagging(ByteReader& in) {
  Tagging tagging{TakeWithPinned(in), std::nullopt, in.Varint(), in.Varint()};
  const uint8_t course = in.U8();
  in.Require(course <= kHasTurned);
  if (course == kHasNoChange) return tagging;
  Retagging& change =
      tagging.change.emplace(Retagging{TakeWithPinned(in), static_cast<Retagging::Step>(in.U8()),
                                       in.Varint(), in.Varint(), std::string(in.Bytes())});
  change.is_cancelled = course == kIsCancelled;
  if (course == kHasTurned) change.turned_at = in.Varint();
  in.Require(!change.is_cancelled || change.step == Retagging::Step::kMoves);
  in.Require(change.step <= Retagging::Step::kMoves && change.from < kEndPlace &&
             change.until <= kEndPlace);
  in.Require(tagging.has_pause() ? change.from < change.until : change.from == change.until);
  in.Require(std::ranges::all_of(change.trouble, [](char c) { return c >= ' ' && c <= '~'; }));
  return tagging;
}

}  // namespace cartwheel::cluster
