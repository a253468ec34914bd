// What a replica knows of a string, a counter or a tombstone that only one actor has written.
// Nearly all such keys are of this kind. A PlainKey stands for one Container, but has a fixed size,
// so it is much cheaper to decode, change and encode.
//
// Each function does the same as its namesake for containers (container.h).
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "cluster/record/container.h"

namespace cartwheel::cluster {

struct PlainKey {
  Context::Interval writes;  // the whole context; all zero if the key has no record
  DecisionNumber decision = 0;
  bool own_contiguous = false;
  std::optional<Version> version;  // of the type kString, and not sparse
  std::optional<Counter::Entry> count;

  // Returns nullopt if no PlainKey stands for the container.
  static std::optional<PlainKey> Of(const Container& container);
  // `out` must be empty.
  void ExpandTo(Container& out) const;

  bool empty() const { return writes.last == 0; }
  bool Covers(Dot dot) const {
    return dot.actor == writes.actor && writes.first <= dot.number && dot.number <= writes.last;
  }
  bool counts() const { return count && count->IsLive(); }
  bool IsDeleted() const { return !version && !counts(); }
  bool IsConsistent() const;
  ExpireAt expire_at() const { return version ? version->expire_at : kNoExpiry; }

  // For code that also serves containers.
  std::span<const Version> versions() const { return SpanOf(version); }
  std::span<const Counter::Entry> entries() const { return SpanOf(count); }

  // Whether the key stays plain under the writes of an actor whose last write is `last`. If so,
  // that actor may make the changes below.
  bool TakesWritesAfter(Dot last) const {
    return empty() || (own_contiguous && writes.actor == last.actor && writes.last <= last.number);
  }
  void DiscardAll() {
    version.reset();
    if (count) count->reset = count->total;
  }
  void NoteWrite(Dot dot) {
    writes = {dot.actor, empty() ? dot.number : writes.first, dot.number};
    own_contiguous = true;
  }
  // Replaces the version, if there is one.
  void Put(const Version& next) {
    NoteWrite(next.dot);
    version = next;
  }
  void Increment(Dot dot, int64_t delta) {
    NoteWrite(dot);
    if (!count) count = Counter::Entry{.first = dot, .total = {}, .reset = {}};
    count->Add(dot.number, delta);
  }

  bool operator==(const PlainKey&) const = default;

 private:
  template <typename Part>
  static std::span<const Part> SpanOf(const std::optional<Part>& part) {
    return part ? std::span(&*part, 1) : std::span<const Part>();
  }
};

}  // namespace cartwheel::cluster
