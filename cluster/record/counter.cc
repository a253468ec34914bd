#include "cluster/record/counter.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <tuple>

#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

bool NamedBefore(const Counter::Entry& entry, Dot name) {
  return entry.first < name;
}

// How much an entry has added, and taken, since its reset.
uint64_t Added(const Counter::Entry& entry) {
  return entry.total.added - entry.reset.added;
}
uint64_t Taken(const Counter::Entry& entry) {
  return entry.total.taken - entry.reset.taken;
}

void NoteIncrement(Counter::Entry& entry, uint64_t number) {
  storage::Check(entry.total.number < number, "an increment comes after those before it");
  entry.total.number = number;
}

}  // namespace

Counter::Entry& Counter::ContinueOrBegin(Dot dot, uint64_t since) {
  // Entries are sorted by their first dot. So the actor's last entry, if any, is just before `at`.
  auto at = std::lower_bound(entries_.begin(), entries_.end(), dot, NamedBefore);
  const bool goes_on = at != entries_.begin() && (at - 1)->first.actor == dot.actor &&
                       (at - 1)->first.number >= since;
  return goes_on ? *(at - 1) : *entries_.insert(at, Entry{.first = dot, .total = {}, .reset = {}});
}

void Counter::Entry::Add(uint64_t number, int64_t delta) {
  NoteIncrement(*this, number);
  const auto bits = static_cast<uint64_t>(delta);
  if (delta >= 0) {
    total.added += bits;
  } else {
    total.taken += 0 - bits;
  }
  // Counting far up and down again and again makes both sums grow, even if the value stays small.
  // Before one of them can overflow, the same amount is taken off both, which keeps the value.
  constexpr uint64_t kLarge = uint64_t{1} << 63;
  if (std::max(Added(*this), Taken(*this)) < kLarge) return;
  const uint64_t both = std::min(Added(*this), Taken(*this));
  total.added -= both;
  total.taken -= both;
}

void Counter::Add(Dot dot, int64_t delta, uint64_t since) {
  ContinueOrBegin(dot, since).Add(dot.number, delta);
}

void Counter::AddScore(Dot dot, double delta, uint64_t since) {
  Entry& entry = ContinueOrBegin(dot, since);
  NoteIncrement(entry, dot.number);
  entry.total.added = std::bit_cast<uint64_t>(std::bit_cast<double>(entry.total.added) + delta);
}

void Counter::Reset(const Counter& seen) {
  Counter reset = seen;
  reset.ResetAll();
  Join(reset);
}

void Counter::ResetAll() {
  ResetIf([](const Entry&) { return true; });
}

void Counter::NoteResetsKnownTo(Dot write) {
  for (Entry& entry : entries_) {
    if (!entry.IsLive() && entry.reset_by == Dot{}) entry.reset_by = write;
  }
}

void Counter::Join(const Counter& other) {
  if (this == &other) return;
  auto ours = entries_.begin();
  for (const Entry& theirs : other.entries_) {
    ours = std::lower_bound(ours, entries_.end(), theirs.first, NamedBefore);
    if (ours == entries_.end() || ours->first != theirs.first) {
      ours = entries_.insert(ours, theirs);
    } else {
      ours->total = std::max(ours->total, theirs.total);
      std::tie(ours->reset, ours->reset_by) = std::max(std::pair(ours->reset, ours->reset_by),
                                                       std::pair(theirs.reset, theirs.reset_by));
    }
  }
}

Counter Counter::WithoutResets() const {
  Counter totals = *this;
  totals.DropResets();
  return totals;
}

const Counter::Entry* Counter::Find(Dot first) const {
  const auto at = std::lower_bound(entries_.begin(), entries_.end(), first, NamedBefore);
  return at == entries_.end() || at->first != first ? nullptr : &*at;
}

int64_t Counter::SumOf(std::span<const Entry> entries, int64_t base) {
  __int128_t sum = base;
  for (const Entry& entry : entries) sum += static_cast<__int128_t>(Added(entry)) - Taken(entry);
  using Limits = std::numeric_limits<int64_t>;
  return static_cast<int64_t>(std::clamp<__int128_t>(sum, Limits::min(), Limits::max()));
}

double Counter::SumOfScores(double base) const {
  for (const Entry& entry : entries_) {
    if (!entry.IsLive()) continue;
    const double added =
        std::bit_cast<double>(entry.total.added) - std::bit_cast<double>(entry.reset.added);
    if (std::isfinite(added)) base += added;  // skips infinity and NaN, which a peer might send
  }
  return base;
}

// Checks only conditions that Join preserves. Otherwise the join of two well-formed counters could
// be refused.
bool Counter::Entry::IsValid() const {
  if (first.actor == ActorId{} || first.number == 0) return false;
  if (total.number < first.number || total.number > kMaxDotNumber) return false;
  if (reset.number == 0) return reset == Sums{} && reset_by == Dot{};
  return first.number <= reset.number && reset.number <= total.number;
}

bool Counter::AppendEntry(const Entry& entry) {
  if (!entry.IsValid() || (!entries_.empty() && entry.first <= entries_.back().first)) return false;
  entries_.push_back(entry);
  return true;
}

}  // namespace cartwheel::cluster
