#include "cluster/record/shown_value.h"

#include <algorithm>
#include <charconv>

#include "cluster/record/bloom_filter.h"
#include "cluster/record/eras.h"
#include "cluster/record/hyperloglog.h"
#include "cluster/record/plain_key.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kMostDigits = 20;  // of an int64_t, with its sign

// A collection has no single time of writing, so `written_at_ms` is the present.
std::optional<Value> ShownCollection(const Container& container, int64_t now_ms) {
  if (!container.HoldsCollection()) return std::nullopt;
  const ExpireAt expire_at = ExpiryOfCollection(container);
  if (IsExpired(expire_at, now_ms)) return std::nullopt;
  Type type = container.elements.empty() ? Type::kExpiry : container.elements.front().type;
  for (const ElementCounter& each : container.element_counters) {
    if (each.counter.IsLive()) type = std::min(type, each.type);
  }
  if (container.paging) type = container.paging->type;
  if (type == Type::kString) return std::nullopt;
  return Value{.type = type, .bytes = {}, .expire_at = expire_at, .written_at_ms = now_ms};
}

// Returns the union of the HyperLogLogs that have not expired. Damage in a sibling is ignored: the
// registers before the damage still count.
std::string UnionOfSiblings(const Container& container, int64_t now_ms) {
  hyperloglog::Ranks ranks{};
  bool is_dense = false;
  for (const Version& version : container.versions) {
    if (IsExpired(version.expire_at, now_ms)) continue;
    hyperloglog::JoinInto(version.bytes, ranks);
    is_dense |= hyperloglog::IsDense(version.bytes);
  }
  return hyperloglog::Encode(ranks, is_dense ? 0 : hyperloglog::kDefaultMostSparseBytes);
}

std::string UnionOfFilters(const Container& container, const Version& winner, int64_t now_ms) {
  std::string all(winner.bytes);
  if (IsPlanted(Mutation::kShowsOneFilter)) return all;
  for (const Version& version : container.versions) {
    if (&version != &winner && version.type == Type::kBloom &&
        !IsExpired(version.expire_at, now_ms))
      all = UniteFilters(std::move(all), version.bytes);
  }
  return all;
}

// Returns the value of the version with the counts added. Either may be absent. A counter stores no
// time of writing, so the present is used.
Value ValueOf(const Version* version, std::span<const Counter::Entry> counts, int64_t now_ms,
              std::string& text) {
  Value value{.bytes = {}, .written_at_ms = now_ms};
  if (version != nullptr) {
    value = {.type = version->type,
             .is_sparse = version->is_sparse,
             .bytes = version->bytes,
             .expire_at = version->expire_at,
             .written_at_ms = version->hlc.unix_ms()};
  }
  if (std::ranges::none_of(counts, &Counter::Entry::IsLive)) return value;
  const std::optional<int64_t> base = version == nullptr ? 0 : IntegerIn(version->bytes);
  if (!base) return value;
  char digits[kMostDigits];
  const char* const end =
      std::to_chars(digits, std::end(digits), Counter::SumOf(counts, *base)).ptr;
  text.clear();
  text.append(digits, static_cast<size_t>(end - digits));
  value.bytes = text;
  return value;
}

}  // namespace

bool HasSiblingsThatUnite(const Container& container, int64_t now_ms) {
  if (container.versions.size() < 2) return false;
  size_t live = 0;
  size_t filters = 0;
  for (const Version& version : container.versions) {
    if (IsExpired(version.expire_at, now_ms)) continue;
    if (version.type != Type::kBloom && !hyperloglog::IsOne(version.bytes)) return false;
    filters += version.type == Type::kBloom ? 1 : 0;
    ++live;
  }
  return live > 1 && (filters == 0 || filters == live);
}

std::optional<int64_t> IntegerIn(std::string_view bytes) {
  if (bytes.empty() || bytes.size() > kMostDigits) return std::nullopt;
  int64_t number = 0;
  const char* const end = bytes.data() + bytes.size();
  const auto parsed = std::from_chars(bytes.data(), end, number);
  if (parsed.ec != std::errc() || parsed.ptr != end) return std::nullopt;
  const size_t first = bytes[0] == '-' ? 1 : 0;
  const bool as_printed = bytes[first] != '0' || bytes == "0";
  return as_printed ? std::optional(number) : std::nullopt;
}

std::optional<Value> ShownValue(const Container& container, int64_t now_ms, std::string& text) {
  if (HasMarks(container)) [[unlikely]]
    return ShownValue(AsShown(container), now_ms, text);
  const auto& versions = container.versions;
  const bool is_lasting = versions.size() == 1 && versions[0].expire_at == kNoExpiry;
  const Version* winner = is_lasting ? versions.data() : Winner(container, now_ms);
  const bool expired = winner == nullptr && !container.versions.empty();
  const bool counts = container.counter.IsLive();
  if (expired || (winner == nullptr && !counts)) return ShownCollection(container, now_ms);
  Value value = ValueOf(winner, container.counter.entries(), now_ms, text);
  if (versions.size() > 1 && winner->type == Type::kBloom) {
    value.bytes = text = UnionOfFilters(container, *winner, now_ms);
  } else if (versions.size() > 1 && HasSiblingsThatUnite(container, now_ms)) {
    value.bytes = text = UnionOfSiblings(container, now_ms);
  }
  return value;
}

[[gnu::flatten]] std::optional<Value> ShownValue(const PlainKey& key, int64_t now_ms,
                                                 std::string& text) {
  if (key.IsDeleted() || IsExpired(key.expire_at(), now_ms)) return std::nullopt;
  return ValueOf(key.version ? &*key.version : nullptr, key.entries(), now_ms, text);
}

bool IsDue(const Container& container, ExpireAt gone_at, int64_t now_ms) {
  return IsExpired(gone_at, now_ms) && gone_at != Eras(container).expired_at();
}

ExpireAt GoneAt(const Container& container) {
  if (container.elements.empty() && !container.paging && container.versions.size() <= 1)
    return container.versions.empty() ? kNoExpiry : container.versions[0].expire_at;
  if (HasMarks(container)) [[unlikely]] {
    const Container shown = AsShown(container);
    return shown.IsDeleted() ? Eras(container).expired_at() : GoneAt(shown);
  }
  ExpireAt last = kNoExpiry;
  if (container.HoldsCollection()) {
    last = ExpiryOfCollection(container);
    if (last == kNoExpiry) return kNoExpiry;
  }
  for (const Version& version : container.versions) {
    if (version.expire_at == kNoExpiry) return kNoExpiry;
    last = std::max(last, version.expire_at);
  }
  return last;
}

}  // namespace cartwheel::cluster
