#include "cluster/record/plain_key.h"

#include "cluster/record/retraction.h"
#include "storage/check.h"

namespace cartwheel::cluster {

std::optional<PlainKey> PlainKey::Of(const Container& container) {
  if (container.context.intervals().size() != 1 || container.versions.size() > 1 ||
      container.counter.entries().size() > 1 || !container.elements.empty() ||
      !container.element_counters.empty() || container.paging || container.has_siblings)
    return std::nullopt;
  PlainKey key{.writes = container.context.intervals()[0],
               .decision = container.decision,
               .own_contiguous = container.own_contiguous,
               .version = {},
               .count = {}};
  if (!container.versions.empty()) key.version = container.versions[0];
  if (!container.counter.empty()) key.count = container.counter.entries()[0];
  return key.IsConsistent() ? std::optional(key) : std::nullopt;
}

void PlainKey::ExpandTo(Container& out) const {
  if (empty()) return;
  const bool is_sound =
      out.context.AppendInterval(writes) && (!count || out.counter.AppendEntry(*count));
  storage::Check(is_sound, "a plain key is consistent");
  if (version) out.versions.push_back(*version);
  out.decision = decision;
  out.own_contiguous = own_contiguous;
}

bool PlainKey::IsConsistent() const {
  static_assert(kRetractions < kDeciders);
  if (!writes.IsValid() || writes.actor >= kRetractions) return false;
  if (count && !(count->IsValid() && Covers(count->first) && Covers(count->last()))) return false;
  if (!version) return true;
  const Dot given = version->value_dot;
  return Covers(version->dot) && version->type == Type::kString && !version->is_sparse &&
         (version->is_decided() ? given.number != 0 && given.number <= decision : Covers(given));
}

}  // namespace cartwheel::cluster
