#include "cluster/coordinator/list_quorum.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "cluster/record/store_key.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

using Kind = ReadOutcome::Kind;

// A key as one member lists it.
struct Listed {
  ScanPlace place;
  std::string_view key;
  NodeId by;
};

Partition PartitionAt(ScanPlace place) {
  return PartitionOf(SlotAt(place));
}

}  // namespace

size_t ShareOfPage(const Ring& ring, size_t members, size_t count) {
  return (count * ring.copies() + members - 1) / members;
}

ListQuorum::ListQuorum(const Ring& ring, std::span<const NodeId> asked, const Levels& levels,
                       ScanPlace from, ScanPlace until, const ReadQuorum::Options& options,
                       int64_t now_us)
    : ring_(ring),
      asked_for_(levels),
      levels_(levels.Over(ring.copies())),
      from_(from),
      patient_until_us_(now_us + options.rpc_timeout_us),
      deadline_us_(now_us + std::max(options.deadline_us, options.rpc_timeout_us)),
      next_(until) {
  storage::Check(from < until && until <= kEndPlace, "a listing has a range");
  for (const NodeId node : asked) asked_.push_back({.node = node});
  Advance();
}

void ListQuorum::Restart(std::span<const NodeId> asked) {
  storage::Check(!IsOver(), "what is decided does not begin again");
  levels_ = asked_for_.Over(ring_.copies());
  asked_.clear();
  for (const NodeId node : asked) asked_.push_back({.node = node});
}

void ListQuorum::Answered(NodeId node, Answer answer, int64_t) {
  const auto asked = std::ranges::find(asked_, node, &Asked::node);
  if (IsOver() || asked == asked_.end() || !asked->waiting) return;
  asked->waiting = false;
  const bool is_left_out = answer.is_flushing && levels_.pr > 0;
  has_met_flush_ |= is_left_out;
  if (!is_left_out) asked->answer = std::move(answer);
  Advance();
}

void ListQuorum::AnsweredForAll(KeyPage page) {
  storage::Check(!IsOver() && asked_.size() == 1, "one owner was asked");
  next_ = std::clamp(page.next, from_, next_);
  keys_.reserve(page.keys.size());
  for (std::string& key : page.keys) keys_.push_back({std::move(key), /*agreed=*/true});
  outcome_ = ReadOutcome{};
}

void ListQuorum::Lost(NodeId node, int64_t) {
  const auto asked = std::ranges::find(asked_, node, &Asked::node);
  if (IsOver() || asked == asked_.end()) return;
  asked->waiting = false;
  Advance();
}

// A single busy node extends only the final deadline, and not patient_until_us_. So a listing that
// has enough answers does not wait longer for a busy node than for a silent one.
void ListQuorum::Postpone(int64_t by_us, NodeId node) {
  const auto is_awaited = [node](const Asked& asked) {
    return asked.waiting && asked.node == node;
  };
  if (node == kNoNode || std::ranges::any_of(asked_, is_awaited)) deadline_us_ += by_us;
  if (node == kNoNode && patient_until_us_ != INT64_MAX) patient_until_us_ += by_us;
}

// Like a read, a listing stops waiting for silent nodes at patient_until_us_ if enough other nodes
// have answered. If too few have answered, it waits until deadline_us_.
void ListQuorum::OnTime(int64_t now_us) {
  if (IsOver() || now_us < patient_until_us_) return;
  hurries_ = true;
  if (const auto too_few = TooFew()) {
    if (now_us >= deadline_us_) outcome_ = too_few;
    return;
  }
  Advance();
}

std::optional<int64_t> ListQuorum::NextDeadline() const {
  if (IsOver()) return std::nullopt;
  return hurries_ ? deadline_us_ : patient_until_us_;
}

void ListQuorum::Advance() {
  if (hurries_ && !TooFew()) {
    for (Asked& asked : asked_) asked.waiting = false;
  }
  if (std::ranges::any_of(asked_, &Asked::waiting)) return;
  if (const auto too_few = TooFew()) {
    outcome_ = too_few;
    return;
  }
  Unite();
  outcome_ = ReadOutcome{.degraded = std::ranges::any_of(asked_, [](const Asked& asked) {
                           return asked.answer && !asked.answer->complete;
                         })};
}

// Returns the failure if too few nodes have answered, or nullopt if enough have. R and PR must be
// reached in every partition of the listed range. As in a read, another member counts towards R in
// place of an owner that cannot be reached, but never in place of one that is merely slow.
std::optional<ReadOutcome> ListQuorum::TooFew() const {
  const auto has_answered = [this](NodeId node) {
    const auto asked = std::ranges::find(asked_, node, &Asked::node);
    return asked != asked_.end() && asked->answer.has_value();
  };
  const auto is_not_awaited = [this](NodeId node) {
    const auto asked = std::ranges::find(asked_, node, &Asked::node);
    return asked == asked_.end() || !asked->waiting;
  };
  const auto answered = static_cast<int>(
      std::ranges::count_if(asked_, [](const Asked& asked) { return asked.answer.has_value(); }));
  if (answered < levels_.r) return ReadOutcome{Kind::kTooFew, Level::kR, answered, levels_.r};
  if (levels_.pr == 0 && std::ranges::none_of(asked_, &Asked::waiting)) return std::nullopt;
  for (Partition at = PartitionAt(from_); at <= PartitionAt(next_ - 1); ++at) {
    const std::span<const NodeId> owners = ring_.OwnersOf(at);
    const auto counted = static_cast<int>(std::ranges::count_if(owners, is_not_awaited));
    if (counted < std::min<int>(levels_.r, static_cast<int>(owners.size())))
      return ReadOutcome{Kind::kTooFew, Level::kR, counted, levels_.r};
    const auto heard = static_cast<int>(std::ranges::count_if(owners, has_answered));
    if (heard < levels_.pr) return ReadOutcome{Kind::kTooFew, Level::kPR, heard, levels_.pr};
  }
  return std::nullopt;
}

// Unites the members' pages into keys_. Their pages end at different positions. The united page
// ends at the earliest of these, since only up to there has every member listed all its keys.
void ListQuorum::Unite() {
  std::vector<Listed> all;
  for (const Asked& asked : asked_) {
    if (!asked.answer) continue;
    next_ = std::min(next_, asked.answer->page.next);
    for (const std::string& key : asked.answer->page.keys) {
      all.push_back({PlaceOfKey(key), key, asked.node});
    }
  }
  std::erase_if(
      all, [this](const Listed& listed) { return listed.place < from_ || listed.place >= next_; });
  std::ranges::sort(all, [](const Listed& a, const Listed& b) {
    return std::tie(a.place, a.key, a.by) < std::tie(b.place, b.key, b.by);
  });
  std::vector<NodeId> by;
  for (auto at = all.begin(); at != all.end();) {
    by.clear();
    const auto same = at;
    for (; at != all.end() && at->key == same->key; ++at) by.push_back(at->by);
    keys_.push_back({std::string(same->key), AllOwnersList(PartitionAt(same->place), by)});
  }
}

bool ListQuorum::AllOwnersList(Partition partition, std::span<const NodeId> listed_by) const {
  int complete = 0;
  for (const NodeId owner : ring_.OwnersOf(partition)) {
    const auto asked = std::ranges::find(asked_, owner, &Asked::node);
    if (asked == asked_.end() || !asked->answer || !asked->answer->complete) continue;
    if (std::ranges::find(listed_by, owner) == listed_by.end()) return false;
    ++complete;
  }
  return complete >= levels_.r;
}

bool ListQuorum::CoversEvenly() const {
  const auto is_counted = [this](NodeId holder) {
    const auto asked = std::ranges::find(asked_, holder, &Asked::node);
    return asked != asked_.end() && asked->answer && asked->answer->complete;
  };
  const auto of_first = std::ranges::count_if(ring_.HoldersOf(0), is_counted);
  for (Partition i = 0; i < kPartitions; ++i) {
    if (ring_.IsMovingAnywhere(i) ||
        std::ranges::count_if(ring_.HoldersOf(i), is_counted) != of_first)
      return false;
  }
  return of_first > 0;
}

bool ListQuorum::HaveAllLeases() const {
  return std::ranges::all_of(
      asked_, [](const Asked& asked) { return !asked.answer || asked.answer->has_leases; });
}

// The estimate leaves out the keys of each partition of which no owner has answered.
uint64_t ListQuorum::EstimateKeys() const {
  std::vector<uint64_t> held(asked_.size());
  uint64_t answered = 0;
  for (Partition i = 0; i < kPartitions; ++i) {
    bool has_owner = false;
    for (const NodeId holder : ring_.HoldersOf(i)) {
      const auto asked = std::ranges::find(asked_, holder, &Asked::node);
      if (asked == asked_.end() || !asked->answer) continue;
      ++held[static_cast<size_t>(asked - asked_.begin())];
      has_owner = true;
    }
    if (has_owner) ++answered;
  }
  uint64_t keys = 0;
  uint64_t partitions = 0;
  for (const bool complete : {true, false}) {
    for (size_t i = 0; i < asked_.size(); ++i) {
      const auto& answer = asked_[i].answer;
      if (!answer || answer->complete != complete) continue;
      keys += answer->database_keys;
      partitions += held[i];
    }
    // Rebuilding nodes may lack keys, so their counts are used only if no complete owner answered.
    if (partitions > 0) break;
  }
  return partitions == 0 ? 0 : (keys * answered + partitions / 2) / partitions;
}

}  // namespace cartwheel::cluster
