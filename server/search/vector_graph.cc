#include "server/search/vector_graph.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "storage/check.h"

namespace cartwheel::server {

VectorGraph::VectorGraph(const VectorOptions& options, const VectorCodes& codes,
                         std::vector<VectorId>& free)
    : codes_(codes),
      free_(free),
      links_(options.links),
      ef_construction_(std::max(options.ef_construction, options.links)),
      lowest_(2 * links_ * sizeof(VectorId)) {}

// ---- links

std::span<VectorId> VectorGraph::RoomOf(VectorId id, size_t level) const {
  if (level == 0) return {reinterpret_cast<VectorId*>(lowest_[id]), 2 * links_};
  const auto found = upper_.find(id);
  if (found == upper_.end() || found->second.size() < level * links_) return {};
  return std::span(found->second).subspan((level - 1) * links_, links_);
}

std::span<const VectorId> VectorGraph::LinksOf(VectorId id, size_t level) const {
  const std::span<const VectorId> room = RoomOf(id, level);
  return {room.begin(), std::ranges::find(room, kNoVector)};
}

size_t VectorGraph::LevelOf(VectorId id) const {
  const auto found = upper_.find(id);
  return found == upper_.end() ? 0 : found->second.size() / links_;
}

// Takes the nearest first, and leaves a vector out that is nearer to a taken one than to `id`. So
// the links point in all directions (algorithm 4 of the paper).
void VectorGraph::SetLinks(VectorId id, size_t level, std::vector<NearVector>& near, size_t most,
                           Budget& budget) {
  std::sort(near.begin(), near.end());
  const std::span<VectorId> room = RoomOf(id, level);
  std::ranges::fill(room, kNoVector);
  size_t taken = 0;
  for (size_t i = 0; i < near.size() && taken < most; ++i) {
    const auto is_nearer = [&](VectorId other) {
      budget.Spend(codes_.estimate_ns() / 3);
      return codes_.Estimate(of_other_, other) < near[i].estimate;
    };
    if (near.size() > most) codes_.LoadProbe(near[i].id, of_other_);
    if (near.size() <= most || std::ranges::none_of(room.first(taken), is_nearer))
      room[taken++] = near[i].id;
  }
}

void VectorGraph::LinkToBest(VectorId id, size_t level, std::span<const VectorId> candidates,
                             Budget& budget) {
  codes_.LoadProbe(id, of_other_);
  std::vector<NearVector> near;
  near.reserve(candidates.size());
  for (size_t i = 0; i < candidates.size(); ++i) {
    if (i + 1 < candidates.size()) codes_.Prefetch(candidates[i + 1]);
    near.push_back({codes_.Estimate(of_other_, candidates[i]), candidates[i]});
  }
  budget.Spend(near.size() * codes_.estimate_ns());
  SetLinks(id, level, near, RoomOf(id, level).size(), budget);
}

void VectorGraph::LinkBack(VectorId from, VectorId to, size_t level, Budget& budget) {
  const std::span<VectorId> room = RoomOf(from, level);
  const size_t used = LinksOf(from, level).size();
  if (used < room.size()) return void(room[used] = to);
  std::vector<VectorId> candidates(room.begin(), room.end());
  candidates.push_back(to);
  LinkToBest(from, level, candidates, budget);
}

void VectorGraph::Link(VectorId id, Budget& budget) {
  size_t top = 0;
  while (cluster::NextRandom(random_state_) % links_ == 0) ++top;
  if (top > 0) upper_[id].assign(top * links_, kNoVector);
  std::ranges::fill(RoomOf(id, 0), kNoVector);
  codes_.LoadProbe(id, of_new_);
  // From the bottom up, since a walk must not meet the new vector on its way down.
  for (size_t level = 0; entry_ != kNoVector && level <= std::min(top, LevelOf(entry_)); ++level) {
    GraphWalk walk(*this, of_new_, ef_construction_, level);
    Budget whole(INT64_MAX);
    walk.Step(nullptr, whole);
    constexpr size_t kCostOfWideWalk = 2;  // its heaps are large, and its rows in no cache
    budget.Spend(kCostOfWideWalk * static_cast<size_t>(INT64_MAX - whole.left_ns()));
    SetLinks(id, level, walk.results(), links_, budget);
    for (const VectorId other : LinksOf(id, level)) LinkBack(other, id, level, budget);
  }
  if (entry_ == kNoVector || top > LevelOf(entry_)) entry_ = id;
  states_[id] = State::kLinked;
  unlinked_.Remove(id);
  ++linked_;
}

// ---- vectors come and go

void VectorGraph::Add(VectorId id) {
  storage::Check(states_.Reach(id) == State::kFree, "a new vector has a free id");
  lowest_.Reach(id);
  Unlink(id, State::kUnlinked);
}

void VectorGraph::Remove(VectorId id) {
  if (states_[id] == State::kUnlinked) return Unlink(id, State::kFree);
  storage::Check(states_[id] == State::kLinked, "a vector is removed once");
  states_[id] = State::kDeleted;
  --linked_;
  ++deleted_;
  BeginSweepIfDue();
}

void VectorGraph::Unlink(VectorId id, State state) {
  const State before = std::exchange(states_[id], state);
  linked_ -= before == State::kLinked ? 1 : 0;
  deleted_ -= before == State::kDeleted || before == State::kSwept ? 1 : 0;
  // The room of a new vector is not touched, and so takes no memory, until it is linked.
  if (before != State::kFree && before != State::kUnlinked)
    std::ranges::fill(RoomOf(id, 0), kNoVector);
  upper_.erase(id);
  state == State::kUnlinked ? unlinked_.Add(id) : unlinked_.Remove(id);
  if (state == State::kFree) free_.push_back(id);
}

// ---- sweeps

void VectorGraph::BeginSweepIfDue() {
  constexpr size_t kLinkedForDeleted = 9;
  if (sweep_ == Sweep::kUnlinksAll || deleted_ == 0) return;
  if (deleted_ >= linked_) {
    sweep_ = Sweep::kUnlinksAll;
    ++generation_;
  } else if (sweep_ == Sweep::kNone && deleted_ * kLinkedForDeleted >= linked_) {
    sweep_ = Sweep::kMarks;
  } else {
    return;
  }
  swept_until_ = 0;
  next_entry_ = kNoVector;
}

// Nothing is linked during a sweep, which so needs one pass for each of its steps.
void VectorGraph::Work(Budget& budget) {
  while (has_work() && !budget.is_spent()) {
    if (sweep_ == Sweep::kNone) {
      Link(unlinked_.First(), budget);
    } else if (swept_until_ < states_.size()) {
      SweepOne(swept_until_++, budget);
    } else {
      if (sweep_ == Sweep::kUnlinksAll) entry_ = kNoVector;
      if (sweep_ == Sweep::kMarks && states_[entry_] == State::kSwept) entry_ = next_entry_;
      sweep_ = sweep_ == Sweep::kMarks   ? Sweep::kMends
               : sweep_ == Sweep::kMends ? Sweep::kFrees
                                         : Sweep::kNone;
      swept_until_ = 0;
      BeginSweepIfDue();
    }
  }
}

void VectorGraph::SweepOne(VectorId id, Budget& budget) {
  budget.Spend(50);
  const State state = states_[id];
  if (state == State::kFree || state == State::kUnlinked) return;
  if (sweep_ == Sweep::kUnlinksAll) {
    Unlink(id, state == State::kLinked ? State::kUnlinked : State::kFree);
  } else if (sweep_ == Sweep::kMarks && state == State::kDeleted) {
    states_[id] = State::kSwept;
  } else if (sweep_ == Sweep::kMarks) {
    if (next_entry_ == kNoVector || LevelOf(id) > LevelOf(next_entry_)) next_entry_ = id;
  } else if (sweep_ == Sweep::kMends && state != State::kSwept) {
    Mend(id, budget);
  } else if (sweep_ == Sweep::kFrees && state == State::kSwept) {
    Unlink(id, State::kFree);
  }
}

void VectorGraph::Mend(VectorId id, Budget& budget) {
  const auto is_swept = [this](VectorId other) { return states_[other] == State::kSwept; };
  for (size_t level = 0; level <= LevelOf(id); ++level) {
    const std::span<const VectorId> links = LinksOf(id, level);
    budget.Spend(10 * links.size());
    if (std::ranges::none_of(links, is_swept)) continue;
    std::vector<VectorId> candidates;
    for (const VectorId other : links)
      is_swept(other) ? candidates.append_range(LinksOf(other, level))
                      : candidates.push_back(other);
    std::erase_if(candidates, [&](VectorId other) { return other == id || is_swept(other); });
    std::ranges::sort(candidates);
    candidates.erase(std::ranges::unique(candidates).begin(), candidates.end());
    LinkToBest(id, level, candidates, budget);
    // Those that lose their only way in get a new one.
    for (const VectorId other : LinksOf(id, level)) {
      const std::span<const VectorId> back = LinksOf(other, level);
      if (back.size() < RoomOf(other, level).size() && !std::ranges::contains(back, id))
        LinkBack(other, id, level, budget);
    }
  }
}

// ---- walks

// The time goes into fetching rows from memory. So it first finds all new neighbours, and then
// fetches ahead.
void GraphWalk::ForEachNewNeighbour(VectorId id, size_t level, const auto& each) {
  constexpr size_t kRowsAhead = 2;
  const VectorCodes& codes = graph_.codes_;
  const size_t first = visited_.size();
  for (const VectorId other : graph_.RoomOf(id, level)) {
    if (other == kNoVector) break;
    if (Visit(other)) codes.PrefetchBeginning(other);
  }
  for (size_t i = first, fetched = first; i < visited_.size(); ++i) {
    for (; fetched < std::min(i + kRowsAhead + 1, visited_.size()); ++fetched)
      codes.Prefetch(visited_[fetched]);
    each(visited_[i]);
  }
}

GraphWalk::GraphWalk(const VectorGraph& graph, const VectorProbe& probe, size_t width, size_t level)
    : graph_(graph), probe_(probe), width_(width), level_(level), start_(graph.entry_) {
  if (!graph.spare_bits_.empty()) {
    bits_ = std::move(graph.spare_bits_.back());
    graph.spare_bits_.pop_back();
  }
  storage::Check(graph.is_whole(), "a walk begins in a whole graph");
  if (start_ == kNoVector) return;
  constexpr size_t kUsualVisits = 512;
  visited_.reserve(kUsualVisits);
  frontier_.reserve(kUsualVisits / 4);
  results_.reserve(std::min(width + 1, kUsualVisits));
  bits_.resize(std::max(bits_.size(), graph.states_.size() / 64 + 1));
  Visit(start_);
  float least = graph.codes_.Estimate(probe, start_);
  for (size_t above = graph.LevelOf(start_); above > level;) {
    const VectorId before = start_;
    ForEachNewNeighbour(start_, above, [&](VectorId other) {
      const float estimate = graph.codes_.Estimate(probe, other);
      if (estimate < least) std::tie(least, start_) = std::pair(estimate, other);
    });
    if (start_ == before) --above;
  }
  ForgetVisits();
}

void GraphWalk::ForgetVisits() {
  for (const VectorId id : visited_) bits_[id / 64] = 0;
  visited_.clear();
}

GraphWalk::~GraphWalk() {
  constexpr size_t kMostSpare = 4;
  if (graph_.spare_bits_.size() == kMostSpare) return;
  ForgetVisits();
  graph_.spare_bits_.push_back(std::move(bits_));
}

// Returns false if the walk has been there.
bool GraphWalk::Visit(VectorId id) {
  const uint64_t bit = uint64_t{1} << (id % 64);
  if ((bits_[id / 64] & bit) != 0) return false;
  bits_[id / 64] |= bit;
  visited_.push_back(id);
  return true;
}

void GraphWalk::Consider(VectorId id, const Filter& filter) {
  const NearVector near{graph_.codes_.Estimate(probe_, id), id};
  if (results_.size() == width_ && !(near < results_.front())) return;
  frontier_.push_back(near);
  std::push_heap(frontier_.begin(), frontier_.end(), std::greater());
  if (level_ == 0) graph_.lowest_.Prefetch(id);
  const DocumentId document = graph_.codes_.DocumentOf(id);
  if (document == kNoDocument || (filter && !filter(document))) return;
  results_.push_back(near);
  std::push_heap(results_.begin(), results_.end());
  if (results_.size() <= width_) return;
  std::pop_heap(results_.begin(), results_.end());
  results_.pop_back();
}

bool GraphWalk::Step(const Filter& filter, Budget& budget) {
  bits_.resize(std::max(bits_.size(), graph_.states_.size() / 64 + 1));
  if (start_ != kNoVector && Visit(start_)) Consider(start_, filter);
  while (!frontier_.empty() &&
         (results_.size() < width_ || !(frontier_.front() > results_.front()))) {
    if (budget.is_spent()) return false;
    std::pop_heap(frontier_.begin(), frontier_.end(), std::greater());
    const VectorId nearest = frontier_.back().id;
    frontier_.pop_back();
    const size_t first = visited_.size();
    ForEachNewNeighbour(nearest, level_, [&](VectorId other) { Consider(other, filter); });
    budget.Spend(100 + (visited_.size() - first) * graph_.codes_.estimate_ns());
  }
  return true;
}

}  // namespace cartwheel::server
