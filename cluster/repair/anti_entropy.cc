#include "cluster/repair/anti_entropy.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/base/time.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"

namespace cartwheel::cluster {
namespace {

std::vector<uint32_t> Differing(std::span<const uint64_t> own, std::span<const uint64_t> theirs) {
  std::vector<uint32_t> numbers;
  for (uint32_t i = 0; i < own.size(); ++i) {
    if (own[i] != theirs[i]) numbers.push_back(i);
  }
  return numbers;
}

// Ids of keys that only one of them has, or both, with something else.
std::vector<uint64_t> Differing(std::vector<KeyDigest> own, std::vector<KeyDigest> theirs) {
  std::ranges::sort(own);
  std::ranges::sort(theirs);
  std::vector<KeyDigest> different;
  std::ranges::set_symmetric_difference(own, theirs, std::back_inserter(different));
  std::vector<uint64_t> ids;
  ids.reserve(different.size());
  for (const KeyDigest& key : different) {
    if (ids.empty() || ids.back() != key.id) ids.push_back(key.id);
  }
  return ids;
}

std::vector<LeafNumber> Common(const std::vector<LeafNumber>& a, const std::vector<LeafNumber>& b) {
  std::vector<LeafNumber> both;
  std::ranges::set_intersection(a, b, std::back_inserter(both));
  return both;
}

std::vector<uint64_t> BranchesUnlessSame(const MerkleTree& tree, uint32_t leaves, uint64_t root) {
  return tree.Root() == root ? std::vector<uint64_t>() : tree.Folded(leaves).Branches();
}

std::vector<uint64_t> LeavesOf(const MerkleTree& tree, const std::vector<uint32_t>& branches) {
  std::vector<uint64_t> digests;
  digests.reserve(branches.size() * kLeavesPerBranch);
  for (const uint32_t branch : branches) {
    const auto leaves = tree.LeavesOf(branch);
    digests.insert(digests.end(), leaves.begin(), leaves.end());
  }
  return digests;
}

}  // namespace

// ---- who begins

void AntiEntropy::BeginAt(const Pair& pair, const Source* source, int64_t now_us) {
  const auto& [partition, peer] = pair;
  singly_.erase(pair);
  const MerkleTree& tree = *store_.reader().TreeOf(partition);
  const bool of_refill = source != nullptr;
  Comparison comparison{.id = RequestId{next_id_++ | (of_refill ? kOfRefillBit : 0)},
                        .pair = pair,
                        .epoch = ring_.EpochOf(partition),
                        .actor = store_.ActorOf(partition),
                        .of_refill = of_refill,
                        .peer_rebuilds = of_refill && source->rebuilds,
                        .peer_is_behind = collector_.IsBehindHorizon(partition, peer),
                        .word = of_refill ? std::nullopt : NewsOf(pair),
                        .leaves = tree.leaves()};
  under_way_.push_back(std::move(comparison));
  KeepDeletionsOf(partition);
  Comparison& begun = under_way_.back();
  Ask(begun, Step::kRoot,
      AskTree{.id = begun.id,
              .partition = partition,
              .epoch = begun.epoch,
              .actor = begun.actor,
              .leaves = begun.leaves,
              .root = tree.Root()},
      now_us);
}

AntiEntropy::Comparison* AntiEntropy::Find(NodeId from, RequestId id) {
  const auto found = std::ranges::find(under_way_, id, &Comparison::id);
  return found == under_way_.end() || found->pair.second != from ? nullptr : &*found;
}

// What cannot be sent is not answered either.
template <typename M>
void AntiEntropy::Ask(Comparison& comparison, Step step, const M& message, int64_t now_us) {
  comparison.step = step;
  comparison.deadline_us = now_us + options_.timeout_us;
  peers_.Send(comparison.pair.second, message);
  Wake(comparison.deadline_us);
}

void AntiEntropy::On(NodeId from, const TreeReply& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  Spend(message.digests.size() * sizeof(uint64_t), now_us);
  Comparison* const comparison = Find(from, message.id);
  if (comparison == nullptr) return;
  const MerkleTree* const tree = store_.reader().TreeOf(comparison->pair.first);
  const bool goes_on = message.refusal == Refusal::kNone && tree != nullptr &&
                       message.leaves <= tree->leaves() && message.leaves <= comparison->leaves;
  if (!goes_on) {
    const bool busy = message.refusal == Refusal::kBusy;
    return Finish(*comparison, busy ? End::kNotYet : End::kFailed, now_us);
  }
  if (comparison->step == Step::kRoot) comparison->peer_actor = message.actor;
  if (comparison->step == Step::kRoot) {
    OnBranches(*comparison, message, now_us);
  } else if (comparison->step == Step::kLeaves || comparison->step == Step::kLeavesAgain) {
    OnLeaves(*comparison, message, now_us);
  }
}

void AntiEntropy::OnBranches(Comparison& comparison, const TreeReply& message, int64_t now_us) {
  if (message.digests.empty()) return Finish(comparison, End::kEqual, now_us);
  // The other owner has found the roots different, and keeps its deletions until it hears the end.
  comparison.step = Step::kLeaves;
  comparison.leaves = message.leaves;
  const auto own = store_.reader().TreeOf(comparison.pair.first)->Folded(message.leaves).Branches();
  if (own.size() != message.digests.size()) return Finish(comparison, End::kFailed, now_us);
  comparison.branches = Differing(own, message.digests);
  if (comparison.branches.empty()) return Finish(comparison, End::kEqual, now_us);
  AskForBranches(comparison, now_us);
}

void AntiEntropy::AskForBranches(Comparison& comparison, int64_t now_us) {
  const Step step = comparison.step == Step::kConfirm ? Step::kLeavesAgain : Step::kLeaves;
  Ask(comparison, step,
      AskTree{.id = comparison.id,
              .partition = comparison.pair.first,
              .epoch = comparison.epoch,
              .actor = comparison.actor,
              .leaves = comparison.leaves,
              .root = 0,
              .branches = comparison.branches},
      now_us);
}

void AntiEntropy::OnLeaves(Comparison& comparison, const TreeReply& message, int64_t now_us) {
  const MerkleTree own = store_.reader().TreeOf(comparison.pair.first)->Folded(comparison.leaves);
  std::vector<LeafNumber> differing;
  std::span<const uint64_t> theirs = message.digests;
  for (const uint32_t branch : comparison.branches) {
    const auto leaves = own.LeavesOf(branch);
    if (theirs.size() < leaves.size()) return Finish(comparison, End::kFailed, now_us);
    for (const uint32_t i : Differing(leaves, theirs.first(leaves.size()))) {
      differing.push_back(branch * kLeavesPerBranch + i);
    }
    theirs = theirs.subspan(leaves.size());
  }
  const bool again = comparison.step == Step::kLeavesAgain;
  comparison.differing = again ? Common(comparison.differing, differing) : differing;
  if (comparison.differing.empty()) return Finish(comparison, End::kEqual, now_us);
  // What is on its way does no harm to one that rebuilds.
  if (again || comparison.of_refill || urgent_.contains(comparison.pair))
    return AskForKeys(comparison, now_us);
  comparison.step = Step::kConfirm;
  comparison.deadline_us = now_us + options_.confirm_after_us;
  Wake(comparison.deadline_us);
}

void AntiEntropy::AskForKeys(Comparison& comparison, int64_t now_us) {
  const size_t left = comparison.differing.size() - comparison.next_leaf;
  if (left == 0) return Finish(comparison, End::kMadeEqual, now_us);
  if (now_us < allowed_us_) return Pause(comparison);
  const auto first = comparison.differing.begin() + static_cast<ptrdiff_t>(comparison.next_leaf);
  const size_t count = std::min(left, options_.leaves_at_once);
  comparison.chunk.assign(first, first + static_cast<ptrdiff_t>(count));
  comparison.next_leaf += count;
  Ask(comparison, Step::kKeys,
      AskKeys{.id = comparison.id,
              .partition = comparison.pair.first,
              .epoch = comparison.epoch,
              .leaves = comparison.leaves,
              .equal = false,
              .numbers = comparison.chunk},
      now_us);
}

void AntiEntropy::On(NodeId from, const KeysReply& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  Spend(message.keys.size() * kListedBytes, now_us);
  Comparison* const comparison = Find(from, message.id);
  if (comparison == nullptr || comparison->step != Step::kKeys) return;
  const Partition partition = comparison->pair.first;
  auto own = store_.reader().ListLeaves(partition, comparison->leaves, comparison->chunk);
  if (!own || message.refusal != Refusal::kNone) return Finish(*comparison, End::kFailed, now_us);
  comparison->keys = Differing(*std::move(own), message.keys);
  comparison->next_key = 0;
  SwapNext(*comparison, now_us);
}

void AntiEntropy::Pause(Comparison& comparison) {
  comparison.step = Step::kPaused;
  comparison.deadline_us = allowed_us_;
  Wake(allowed_us_);
}

void AntiEntropy::SwapNext(Comparison& comparison, int64_t now_us) {
  const size_t left = comparison.keys.size() - comparison.next_key;
  if (left == 0) return AskForKeys(comparison, now_us);
  if (now_us < allowed_us_) return Pause(comparison);
  const auto first = comparison.keys.begin() + static_cast<ptrdiff_t>(comparison.next_key);
  const size_t count = std::min(left, options_.keys_at_once);
  Swap swap{.id = comparison.id,
            .partition = comparison.pair.first,
            .epoch = comparison.epoch,
            .wanted = {first, first + static_cast<ptrdiff_t>(count)}};
  comparison.next_key += count;
  comparison.wanted = swap.wanted;
  const auto part = store_.reader().ReadKeys(swap.partition, swap.wanted, kMostSwappedBytes);
  Spend(part.records.size(), now_us);
  Ask(comparison, Step::kSwap, SwapEncoded{swap, part.count, part.records}, now_us);
}

void AntiEntropy::On(NodeId from, const Swapped& message, Time now) {
  Comparison* const comparison = Find(from, message.id);
  if (comparison == nullptr || comparison->step != Step::kSwap) return;
  const Partition partition = comparison->pair.first;
  const bool may_join = message.refusal == Refusal::kNone &&
                        store_.IsComplete(partition) != comparison->of_refill &&
                        store_.ActorOf(partition) == comparison->actor;
  if (!may_join) return Finish(*comparison, End::kFailed, now.monotonic_us);
  const bool of_refill = comparison->of_refill;
  std::optional<Replica::Gone> gone;
  if (of_refill) gone = Replica::Gone::kIsRestored;
  if (comparison->peer_rebuilds || comparison->peer_is_behind) gone = Replica::Gone::kWasRemoved;
  const Joined joined = Join(from, gone, message.items, now.unix_ms);
  if (joined.refusal != Refusal::kNone) {
    return Finish(*comparison, End::kFailed, now.monotonic_us);
  }
  // The other learns of a removal only from the tombstone that it has left here.
  const bool was_again = std::exchange(comparison->swaps_again, false);
  if (joined.has_removed && !was_again) {
    comparison->swaps_again = true;
    comparison->next_key -= comparison->wanted.size();
  } else {
    comparison->equal = comparison->equal && joined.equal && !joined.has_removed &&
                        AllCame(*comparison, message.items);
  }
  SwapNext(*comparison, now.monotonic_us);
}

// What was too much for one message, or went meanwhile, has not come.
bool AntiEntropy::AllCame(const Comparison& comparison, const std::vector<Fetched::Item>& items) {
  std::vector<uint64_t> ids;
  std::string store_key;
  for (const auto& [ref, container] : items) {
    EncodeStoreKey(ref, store_key);
    if (container.paging && !container.paging->pages.empty()) {
      EncodePageKey(std::string(store_key), container.paging->pages[0].range, store_key);
    }
    ids.push_back(KeyIdOf(store_key));
  }
  std::ranges::sort(ids);
  return std::ranges::includes(ids, comparison.wanted);
}

// `ended` may be one of under_way_, which it is then no longer.
void AntiEntropy::Finish(const Comparison& ended, End end, int64_t now_us) {
  Comparison comparison = ended;
  const Pair pair = comparison.pair;
  std::erase_if(under_way_, [&](const Comparison& other) { return other.id == comparison.id; });
  KeepDeletionsOf(pair.first);
  urgent_.erase(pair);
  const bool agrees = end == End::kEqual || end == End::kMadeEqual;
  const bool equal = agrees && comparison.equal;
  if (comparison.of_refill) {
    const auto source = sources_.find(pair);
    constexpr int64_t kSooner = 10;  // than where nobody waits for it
    const int64_t again_us = end == End::kFailed ? options_.retry_us : options_.busy_us;
    if (source != sources_.end()) source->second.due_us = now_us + again_us / kSooner;
  }
  if (equal) {
    const bool is_same = comparison.word && comparison.word->actor == comparison.peer_actor;
    ended_.push_back(
        {pair, comparison.of_refill, is_same ? std::move(comparison.word) : std::nullopt});
  }
  totals_.failed += end == End::kFailed ? 1 : 0;
  totals_.differed += end == End::kMadeEqual ? 1 : 0;
  const auto due = comparison.of_refill ? due_us_.end() : due_us_.find(pair);
  if (due == due_us_.end()) {
    totals_.compared += agrees ? 1 : 0;
  } else if (agrees) {
    NoteAgreed(pair, now_us);
  } else {
    due->second = now_us + (end == End::kNotYet ? options_.busy_us : options_.retry_us);
  }
  look_us_ = std::min(look_us_, now_us + options_.step_every_us);
  Wake(look_us_);
  // The other knows that the roots are the same.
  if (end == End::kEqual && comparison.step == Step::kRoot) return;
  peers_.Send(pair.second, AskKeys{.id = comparison.id,
                                   .partition = pair.first,
                                   .epoch = comparison.epoch,
                                   .leaves = comparison.leaves,
                                   .equal = equal && !comparison.of_refill,
                                   .numbers = {}});
}

// ---- when two owners compare

void AntiEntropy::RingChanged(const PartitionSet& changed, int64_t now_us) {
  for (size_t i = 0; i < kPartitions; ++i) {
    if (changed[i] || !knows_ring_) TakeOwners(static_cast<Partition>(i), now_us);
  }
  knows_ring_ = true;
  // Of what has changed they speak under another epoch from here on.
  const auto is_old = [this](Partition partition, uint64_t epoch) {
    return !ring_.Owns(self_, partition) || epoch != ring_.EpochOf(partition);
  };
  for (const Comparison& comparison : std::vector<Comparison>(under_way_)) {
    if (!is_old(comparison.pair.first, comparison.epoch)) continue;
    Finish(comparison, End::kFailed, now_us);
  }
  for (const auto& [pair, opened] : std::map(opened_)) {
    if (is_old(pair.first, opened.epoch)) Close(pair);
  }
  look_us_ = now_us;
  Wake(now_us);
}

// When a pair was due, or was found the same, stays as it is, as long as both are owners.
void AntiEntropy::TakeOwners(Partition partition, int64_t now_us) {
  const bool owns = ring_.Owns(self_, partition);
  if (!owns) {
    store_.reader().DropTree(partition);
    to_build_.erase(partition);
  }
  const auto owners = ring_.OwnersEverywhereOf(partition);
  for (auto at = due_us_.lower_bound({partition, kNoNode});
       at != due_us_.end() && at->first.first == partition;) {
    const Pair pair = at->first;
    if (owns && std::ranges::find(owners, pair.second) != owners.end()) {
      ++at;
      continue;
    }
    at = due_us_.erase(at);
    agreed_us_.erase(pair);
    asked_for_.erase(pair);
    singly_.erase(pair);
    urgent_.erase(pair);
  }
  if (!owns) return;
  const int64_t due_us = FirstDue(partition, now_us);
  for (const NodeId node : owners) {
    if (node != self_) due_us_.try_emplace({partition, node}, due_us);
  }
}

// Spread over the time between two comparisons.
int64_t AntiEntropy::FirstDue(Partition partition, int64_t now_us) const {
  if (options_.every_us == 0) return INT64_MAX;
  const int64_t first_us = std::min(options_.first_after_us, options_.every_us);
  return now_us + first_us + options_.every_us / kPartitions * partition;
}

void AntiEntropy::SetEvery(int64_t every_us, int64_t now_us) {
  if (options_.every_us == every_us) return;
  options_.every_us = every_us;
  for (auto& [pair, due_us] : due_us_) {
    if (!asked_for_.contains(pair)) due_us = FirstDue(pair.first, now_us);
  }
  look_us_ = now_us;
  Wake(now_us);
}

void AntiEntropy::SetScrubEvery(int64_t every_us, int64_t now_us) {
  if (options_.scrub_every_us == every_us && scrub_us_ != INT64_MAX) return;
  options_.scrub_every_us = every_us;
  scrub_us_ = every_us == 0 ? INT64_MAX : now_us + every_us / kPartitions;
  Wake(scrub_us_);
}

void AntiEntropy::PeerDown(NodeId peer, int64_t now_us) {
  std::vector<Comparison> lost;
  std::erase_if(under_way_, [&](Comparison& comparison) {
    if (comparison.pair.second != peer) return false;
    lost.push_back(std::move(comparison));
    return true;
  });
  for (const Comparison& comparison : lost) Finish(comparison, End::kFailed, now_us);
  for (const auto& [pair, opened] : std::map(opened_)) {
    if (pair.second == peer) Close(pair);
  }
  std::erase_if(questions_, [peer](const auto& each) { return each.second.peer == peer; });
  std::erase_if(asked_same_, [peer](const Pair& pair) { return pair.second == peer; });
}

void AntiEntropy::CompareNow(std::optional<Partition> partition, int64_t now_us) {
  for (auto& [pair, due_us] : due_us_) {
    if (partition && pair.first != *partition) continue;
    asked_for_.insert(pair);
    due_us = now_us;
  }
  look_us_ = now_us;
  Wake(now_us);
}

void AntiEntropy::CompareWith(NodeId peer, int64_t now_us) {
  for (const auto& [pair, due_us] : due_us_) {
    if (pair.second == peer) CompareAt(pair, now_us);
  }
}

void AntiEntropy::CatchUp(Partition partition, NodeId peer, const OwnerWord& word, int64_t now_us) {
  if (!ring_.Owns(self_, partition) || !ring_.Keeps(peer, partition) || peer == self_) return;
  const Pair pair{partition, peer};
  if (!urgent_.try_emplace(pair, word).second) return;
  due_us_.try_emplace(pair, now_us);
  CompareAt(pair, now_us);
}

void AntiEntropy::SetSources(std::span<const PartitionFetcher::ToCompare> sources, int64_t now_us) {
  if (sources.empty() && sources_.empty()) return;
  std::map<Pair, Source> wanted;
  for (const auto& [partition, source, is_complete] : sources) {
    const Pair pair{partition, source};
    const auto before = sources_.find(pair);
    const int64_t due_us = before == sources_.end() ? now_us : before->second.due_us;
    if (before == sources_.end()) look_us_ = now_us;
    wanted[pair] = {.rebuilds = !is_complete, .due_us = due_us};
  }
  sources_ = std::move(wanted);
  Wake(look_us_);
}

// Something is gone here, or the copy was late: cheap to find out.
void AntiEntropy::CompareDoubted(int64_t now_us) {
  for (const Partition partition : store_.TakeDoubted()) {
    if (options_.every_us == 0) continue;
    for (auto at = due_us_.lower_bound({partition, kNoNode}); at != due_us_.end(); ++at) {
      if (at->first.first != partition) break;
      const auto agreed = agreed_us_.find(at->first);
      const bool never = agreed == agreed_us_.end();
      const int64_t soon_us = never ? now_us : agreed->second + options_.doubted_us;
      CompareAt(at->first, std::max(now_us, soon_us));
    }
  }
}

// A write that another owner said it has, and that is not here after all this time, is on its way
// no more: who had it to send was killed, or lost it.
void AntiEntropy::CompareWhereGapsAre(int64_t now_us) {
  if (options_.every_us == 0) return;
  if (now_us >= look_for_gaps_us_) {
    look_for_gaps_us_ = now_us + options_.gap_after_us;
    std::map<Pair, OwnerWord> lacking;
    for (const auto& [pair, due_us] : due_us_) {
      std::optional<OwnerWord> news = NewsOf(pair);
      if (!news || !store_.IsComplete(pair.first)) continue;
      const auto before = lacking_.find(pair);
      const bool is_gap = before != lacking_.end() && before->second.actor == news->actor &&
                          !store_.VnodeOf(pair.first).received.Includes(before->second.received);
      is_gap ? CompareAt(pair, now_us) : void(lacking[pair] = *std::move(news));
    }
    lacking_ = std::move(lacking);
  }
  Wake(look_for_gaps_us_);
}

void AntiEntropy::CompareAt(const Pair& pair, int64_t at_us) {
  int64_t& due_us = due_us_.at(pair);
  due_us = std::min(due_us, at_us);
  asked_for_.insert(pair);
  look_us_ = std::min(look_us_, due_us);
  Wake(look_us_);
}

// Before the commit of what was joined last, nothing else may count as received.
void AntiEntropy::Committed(bool committed, int64_t now_us) {
  if (committed) {
    kept_.insert(kept_.end(), ended_.begin(), ended_.end());
    ended_.clear();
    if (!kept_.empty()) Wake(now_us);
    return;
  }
  // What was joined, and said, in this turn has been taken back.
  for (const Ended& ended : std::exchange(ended_, {})) {
    const auto due = due_us_.find(ended.pair);
    if (due != due_us_.end()) due->second = now_us + options_.retry_us;
    agreed_us_.erase(ended.pair);
  }
  for (const Comparison& comparison : std::vector<Comparison>(under_way_)) {
    Finish(comparison, End::kFailed, now_us);
  }
  for (const auto& [pair, opened] : std::map(opened_)) Close(pair);
  questions_.clear();
  asked_same_.clear();
}

bool AntiEntropy::JoinEnded() {
  bool changed = false;
  for (const Ended& ended : std::exchange(kept_, {})) {
    if (ended.of_refill) compared_.push_back(ended.pair);
    if (!ended.word || !store_.IsComplete(ended.pair.first)) continue;
    store_.JoinReceived(ended.pair.first, ended.word->received);
    changed = true;
  }
  return changed;
}

bool AntiEntropy::OnTime(Time now) {
  const int64_t now_us = now.monotonic_us;
  CompareDoubted(now_us);
  if (now_us < next_us_) return false;
  next_us_ = INT64_MAX;
  if (!knows_ring_) RingChanged(PartitionSet().set(), now_us);
  if (scrub_us_ == INT64_MAX) SetScrubEvery(options_.scrub_every_us, now_us);
  const bool changed = JoinEnded();
  CompareWhereGapsAre(now_us);
  GoOn(now_us);
  DropLateQuestions(now_us);
  for (const auto& [pair, opened] : std::map(opened_)) {
    if (now_us >= opened.until_us) Close(pair);
  }
  Scrub(now_us);
  BuildTrees();
  BeginWithSources(now_us);
  BeginDue(now_us);
  for (const Comparison& comparison : under_way_) Wake(comparison.deadline_us);
  for (const auto& [pair, opened] : opened_) Wake(opened.until_us);
  for (const auto& [id, question] : questions_) Wake(question.deadline_us);
  if (!to_build_.empty()) Wake(now_us + options_.build_every_us);
  Wake(look_us_);
  Wake(scrub_us_);
  return changed;
}

// Those that have waited, and the end of those that are not answered.
void AntiEntropy::GoOn(int64_t now_us) {
  std::vector<std::pair<NodeId, RequestId>> due;  // gathered first: going on may end one
  for (Comparison& comparison : under_way_) {
    if (!comparison.waits()) {
      const int64_t asked_us = comparison.deadline_us - options_.timeout_us;
      comparison.deadline_us += peers_.OwesAnswerSince(comparison.pair.second, asked_us) - asked_us;
    }
    if (now_us >= comparison.deadline_us) due.emplace_back(comparison.pair.second, comparison.id);
  }
  for (const auto& [peer, id] : due) {
    Comparison& comparison = *Find(peer, id);
    if (!comparison.waits()) {
      Finish(comparison, End::kFailed, now_us);
    } else if (comparison.step == Step::kConfirm) {
      AskForBranches(comparison, now_us);
    } else {
      SwapNext(comparison, now_us);
    }
  }
}

void AntiEntropy::BuildTrees() {
  size_t records = options_.builds_records;
  for (size_t i = 0; i < options_.builds_partitions && !to_build_.empty() && records > 0; ++i) {
    const Partition partition = *to_build_.begin();
    const bool owns = ring_.Owns(self_, partition);
    if (owns && !store_.reader().BuildTree(partition, records)) continue;
    to_build_.erase(partition);
    totals_.scrubbed += scrubbed_.erase(partition);
  }
}

// The next partition whose tree is there, unless it is just being compared: then the one behind it.
void AntiEntropy::Scrub(int64_t now_us) {
  if (now_us < scrub_us_) return;
  scrub_us_ = now_us + options_.scrub_every_us / kPartitions;
  for (size_t i = 0; i < kPartitions; ++i) {
    const Partition partition = next_scrubbed_;
    next_scrubbed_ = static_cast<Partition>((partition + 1) % kPartitions);
    const bool is_busy = !IsFree({partition, kNoNode}) || IsOpenToAny(partition);
    if (store_.reader().TreeOf(partition) == nullptr || is_busy) continue;
    store_.reader().DropTree(partition);
    to_build_.insert(partition);
    scrubbed_.insert(partition);
    return;
  }
}

// Those whose trees are not there are begun meanwhile. With what is due goes what soon will be.
void AntiEntropy::BeginDue(int64_t now_us) {
  if (now_us < look_us_) return;
  const size_t most_to_build = options_.builds_partitions;
  look_us_ = now_us + kSecondUs;
  if (now_us < allowed_us_) {
    look_us_ = allowed_us_;
    return;
  }
  std::map<NodeId, SameRoots> gathered;
  auto at = due_us_.upper_bound(last_begun_);
  for (size_t left = due_us_.size(); left > 0 && HasRoom(); --left) {
    if (at == due_us_.end()) at = due_us_.begin();
    const auto& [pair, due_us] = *at++;
    const bool goes_along = gathered.contains(pair.second);
    const int64_t until_us = now_us + (goes_along ? options_.every_us / options_.ahead_part : 0);
    if (due_us > until_us || !MayBegin(pair)) continue;
    look_us_ = now_us + options_.step_every_us;
    if (!HasTree(pair.first, now_us)) {
      if (to_build_.size() >= most_to_build) break;
      continue;
    }
    if (singly_.contains(pair) || NewsOf(pair)) {
      if (due_us > now_us) continue;
      last_begun_ = pair;
      BeginAt(pair, nullptr, now_us);
      continue;
    }
    auto& roots = gathered[pair.second].roots;
    if (roots.size() >= options_.roots_at_once) continue;
    last_begun_ = pair;
    const auto& [partition, peer] = pair;
    roots.push_back({.partition = partition,
                     .epoch = ring_.EpochOf(partition),
                     .root = store_.reader().TreeOf(partition)->Root()});
  }
  AskForSame(gathered, now_us);
}

// Clients that read wait for them, in a way: until then the replica counts to no R.
void AntiEntropy::BeginWithSources(int64_t now_us) {
  for (auto& [pair, source] : sources_) {
    if (!HasRoom()) return;
    Wake(std::max(source.due_us, now_us + options_.step_every_us));
    if (now_us < source.due_us || !IsFree(pair) || !peers_.HasRoom(pair.second)) continue;
    if (!ring_.Owns(self_, pair.first) || store_.IsComplete(pair.first)) continue;
    if (HasTree(pair.first, now_us)) BeginAt(pair, &source, now_us);
  }
}

// One that is not there is begun.
bool AntiEntropy::HasTree(Partition partition, int64_t now_us) {
  if (store_.reader().TreeOf(partition) != nullptr) return true;
  to_build_.insert(partition);
  Wake(now_us + options_.build_every_us);
  return false;
}

// Who only lets time pass needs nothing meanwhile.
bool AntiEntropy::HasRoom() const {
  const auto busy = std::ranges::count_if(
      under_way_, [](const Comparison& comparison) { return !comparison.waits(); });
  return static_cast<size_t>(busy) + questions_.size() < options_.at_once &&
         under_way_.size() < options_.most;
}

bool AntiEntropy::IsFree(const Pair& pair) const {
  return std::ranges::none_of(
      under_way_, [&](const Comparison& other) { return other.pair.first == pair.first; });
}

bool AntiEntropy::MayBegin(const Pair& pair) const {
  const auto& [partition, peer] = pair;
  const bool is_mine = self_ < peer || asked_for_.contains(pair);
  const bool is_arriving = urgent_.contains(pair)
                               ? ring_.IsMoving(partition) && !ring_.IsSwitched(partition)
                               : ring_.IsMovingAnywhere(partition);
  return is_mine && IsFree(pair) && !asked_same_.contains(pair) && !is_arriving &&
         store_.IsComplete(partition) && peers_.HasRoom(peer);
}

// Told before the comparison begins, so that what it had done by then is seen in it.
std::optional<OwnerWord> AntiEntropy::NewsOf(const Pair& pair) {
  const auto urgent = urgent_.find(pair);
  const OwnerWord* const word =
      urgent != urgent_.end() ? &urgent->second : collector_.LastWordOf(pair.first, pair.second);
  if (word == nullptr || word->rebuilding) return std::nullopt;
  if (store_.VnodeOf(pair.first).received.Includes(word->received)) return std::nullopt;
  return *word;
}

std::optional<int64_t> AntiEntropy::OldestAgreement(int64_t now_us) const {
  if (!knows_ring_) return std::nullopt;
  int64_t oldest_us = now_us;
  for (const auto& [pair, due_us] : due_us_) {
    if (self_ > pair.second) continue;
    const auto agreed = agreed_us_.find(pair);
    if (agreed == agreed_us_.end()) return std::nullopt;
    oldest_us = std::min(oldest_us, agreed->second);
  }
  return now_us - oldest_us;
}

// ---- comparing roots

// ---- who asks

void AntiEntropy::AskForSame(std::map<NodeId, SameRoots>& gathered, int64_t now_us) {
  for (auto& [peer, message] : gathered) {
    message.id = RequestId{next_id_++};
    for (const auto& root : message.roots) asked_same_.insert({root.partition, peer});
    peers_.Send(peer, message);
    const int64_t deadline_us = now_us + options_.timeout_us;
    questions_[message.id] = {peer, std::move(message.roots), deadline_us};
    Wake(deadline_us);
  }
}

void AntiEntropy::On(NodeId from, const OtherRoots& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  const auto found = questions_.find(message.id);
  if (found == questions_.end() || found->second.peer != from) return;
  const Question question = std::move(found->second);
  questions_.erase(found);
  const auto is_in = [](const std::vector<Partition>& list, Partition partition) {
    return std::ranges::find(list, partition) != list.end();
  };
  for (const auto& [partition, epoch, root] : question.roots) {
    const Pair pair{partition, from};
    asked_same_.erase(pair);
    if (is_in(message.not_yet, partition)) {
      const auto due = due_us_.find(pair);
      if (due != due_us_.end()) due->second = std::max(due->second, now_us + options_.busy_us);
    } else if (is_in(message.partitions, partition)) {
      CompareSingly(pair, now_us);
    } else if (due_us_.contains(pair) && epoch == ring_.EpochOf(partition) &&
               store_.IsComplete(partition)) {
      ended_.push_back({.pair = pair});
      NoteAgreed(pair, now_us);
    }
  }
  look_us_ = now_us;
  Wake(now_us);
}

void AntiEntropy::CompareSingly(const Pair& pair, int64_t now_us) {
  const auto due = due_us_.find(pair);
  if (due == due_us_.end()) return;
  due->second = std::min(due->second, now_us);
  singly_.insert(pair);
}

// Who does not answer may be of a version that knows no such question.
void AntiEntropy::DropLateQuestions(int64_t now_us) {
  std::erase_if(questions_, [&](const auto& each) {
    const Question& question = each.second;
    if (now_us < question.deadline_us) return false;
    for (const auto& root : question.roots) {
      asked_same_.erase({root.partition, question.peer});
      CompareSingly({root.partition, question.peer}, now_us);
    }
    look_us_ = now_us;
    return true;
  });
}

void AntiEntropy::NoteAgreed(const Pair& pair, int64_t now_us) {
  ++totals_.compared;
  due_us_.at(pair) = options_.every_us == 0 ? INT64_MAX : now_us + options_.every_us;
  agreed_us_[pair] = now_us;
  asked_for_.erase(pair);
  urgent_.erase(pair);
}

// ---- who answers

void AntiEntropy::On(NodeId from, const SameRoots& message, Time now) {
  OtherRoots reply{.id = message.id};
  for (const auto& root : message.roots) JudgeRoot(from, root, reply, now.monotonic_us);
  peers_.Send(from, reply);
}

// What the asker has received and this node has not is a matter of a comparison of its own.
void AntiEntropy::JudgeRoot(NodeId from, const RootsReply::OfPartition& root, OtherRoots& reply,
                            int64_t now_us) {
  const auto& [partition, epoch, digest] = root;
  const MerkleTree* const tree = store_.reader().TreeOf(partition);
  const bool refuses = MayAnswer(from, partition, epoch, RequestId{}) != Refusal::kNone;
  if (!refuses && tree == nullptr) {
    reply.not_yet.push_back(partition);
    to_build_.insert(partition);
    Wake(now_us);
    return;
  }
  if (refuses || tree->Root() != digest || NewsOf({partition, from})) {
    reply.partitions.push_back(partition);
  }
}

// ---- of all partitions, for whoever looks at the whole cluster

std::vector<RootsReply::OfPartition> AntiEntropy::Roots(int64_t now_us) {
  std::vector<RootsReply::OfPartition> roots;
  for (size_t i = 0; i < kPartitions; ++i) {
    const auto partition = static_cast<Partition>(i);
    if (!ring_.Owns(self_, partition) || !store_.IsComplete(partition)) continue;
    const MerkleTree* const tree = store_.reader().TreeOf(partition);
    if (tree == nullptr) {
      to_build_.insert(partition);
      continue;
    }
    roots.push_back(
        {.partition = partition, .epoch = ring_.EpochOf(partition), .root = tree->Root()});
  }
  if (!to_build_.empty()) Wake(now_us);
  return roots;
}

AntiEntropy::Told AntiEntropy::Tell(const AskDigests& message, int64_t now_us) {
  const Partition partition = message.partition;
  if (!ring_.Owns(self_, partition) || message.epoch != ring_.EpochOf(partition)) {
    return {.refusal = Refusal::kStale};
  }
  if (!store_.IsComplete(partition)) return {.refusal = Refusal::kRebuilding};
  const MerkleTree* const tree = store_.reader().TreeOf(partition);
  if (tree == nullptr) {
    to_build_.insert(partition);
    Wake(now_us);
    return {.refusal = Refusal::kBusy};
  }
  Told told;
  if (message.numbers.empty()) {
    const MerkleTree folded = tree->Folded(std::min(message.leaves, tree->leaves()));
    for (LeafNumber i = 0; i < folded.leaves(); ++i) told.leaves.push_back(folded.leaf(i));
    return told;
  }
  const bool fits = message.leaves <= tree->leaves() && message.numbers.back() < message.leaves;
  auto keys =
      fits ? store_.reader().NameLeaves(partition, message.leaves, message.numbers) : std::nullopt;
  if (!keys) return {.refusal = Refusal::kBusy};
  told.keys = *std::move(keys);
  return told;
}

// ---- who answers

Refusal AntiEntropy::MayAnswer(NodeId from, Partition partition, uint64_t epoch,
                               RequestId id) const {
  if (epoch != ring_.EpochOf(partition)) return Refusal::kStale;
  if (!ring_.Owns(self_, partition) || !ring_.Keeps(from, partition)) return Refusal::kWrongActor;
  if (IsOfRefill(id)) return Refusal::kNone;
  if (ring_.IsMoving(partition) && !ring_.IsSwitched(partition)) return Refusal::kStale;
  return store_.IsComplete(partition) ? Refusal::kNone : Refusal::kRebuilding;
}

bool AntiEntropy::IsOpen(NodeId from, Partition partition, RequestId id) const {
  const auto opened = opened_.find({partition, from});
  return opened != opened_.end() && opened->second.id == id;
}

void AntiEntropy::On(NodeId from, const AskTree& message, Time now) {
  TreeReply reply{.id = message.id,
                  .refusal = MayAnswer(from, message.partition, message.epoch, message.id)};
  const MerkleTree* const tree = store_.reader().TreeOf(message.partition);
  const bool begins = message.branches.empty();
  if (reply.refusal == Refusal::kNone) {
    if (tree == nullptr) {
      to_build_.insert(message.partition);
      Wake(now.monotonic_us);
      reply.refusal = Refusal::kBusy;
    } else if (!begins && !IsOpen(from, message.partition, message.id)) {
      reply.refusal = Refusal::kBusy;
    }
  }
  const bool same = reply.refusal == Refusal::kNone && begins && tree->Root() == message.root;
  if (same) Same(from, message);
  if (reply.refusal == Refusal::kNone && begins && !same) {
    const int64_t until_us = now.monotonic_us + options_.open_for_us;
    const Pair pair{message.partition, from};
    opened_[pair] = {.id = message.id,
                     .until_us = until_us,
                     .epoch = message.epoch,
                     .peer_actor = message.actor,
                     .peer_is_behind = collector_.IsBehindHorizon(message.partition, from),
                     .equal = true,
                     .word = IsOfRefill(message.id) ? std::nullopt : NewsOf(pair)};
    KeepDeletionsOf(message.partition);
    Wake(until_us);
  }
  if (reply.refusal == Refusal::kNone) {
    reply.actor = store_.ActorOf(message.partition);
    reply.leaves = std::min(message.leaves, tree->leaves());
    reply.digests = begins ? BranchesUnlessSame(*tree, reply.leaves, message.root)
                           : LeavesOf(tree->Folded(reply.leaves), message.branches);
  }
  Spend(reply.digests.size() * sizeof(uint64_t), now.monotonic_us);
  peers_.Send(from, reply);
}

// It is over before it has begun.
void AntiEntropy::Same(NodeId from, const AskTree& message) {
  if (IsOfRefill(message.id)) return;
  const auto word = NewsOf({message.partition, from});
  if (word && word->actor == message.actor) {
    store_.JoinReceived(message.partition, word->received);
  }
}

void AntiEntropy::On(NodeId from, const AskKeys& message, Time now) {
  const Pair pair{message.partition, from};
  const bool is_open = IsOpen(from, message.partition, message.id);
  if (message.numbers.empty()) {
    if (!is_open) return;
    const Opened opened = opened_[pair];
    Close(pair);
    const bool joins =
        message.equal && opened.equal && opened.word && opened.word->actor == opened.peer_actor &&
        MayAnswer(from, message.partition, message.epoch, message.id) == Refusal::kNone;
    if (joins) store_.JoinReceived(message.partition, opened.word->received);
    return;
  }
  KeysReply reply{.id = message.id,
                  .refusal = MayAnswer(from, message.partition, message.epoch, message.id)};
  const MerkleTree* const tree = store_.reader().TreeOf(message.partition);
  const bool fits = tree != nullptr && message.leaves <= tree->leaves() &&
                    message.numbers.back() < message.leaves;
  if (reply.refusal == Refusal::kNone && (!is_open || !fits)) reply.refusal = Refusal::kBusy;
  if (reply.refusal == Refusal::kNone) {
    auto keys = store_.reader().ListLeaves(message.partition, message.leaves, message.numbers);
    if (keys) {
      reply.keys = *std::move(keys);
    } else {
      reply.refusal = Refusal::kBusy;
    }
  }
  Spend(reply.keys.size() * kListedBytes, now.monotonic_us);
  peers_.Send(from, reply);
}

void AntiEntropy::On(NodeId from, const Swap& message, Time now) {
  Swapped reply{.id = message.id,
                .refusal = MayAnswer(from, message.partition, message.epoch, message.id)};
  const bool is_open = IsOpen(from, message.partition, message.id);
  const bool is_of_it = std::ranges::all_of(message.items, [&](const Fetched::Item& item) {
    return PartitionOfKey(item.ref.key) == message.partition;
  });
  if (reply.refusal == Refusal::kNone && !(is_open && is_of_it)) {
    reply.refusal = Refusal::kBusy;
  }
  if (reply.refusal == Refusal::kNone) {
    Opened& opened = opened_[{message.partition, from}];
    const auto gone = IsOfRefill(message.id) || opened.peer_is_behind
                          ? std::optional(Replica::Gone::kWasRemoved)
                          : std::nullopt;
    const Joined joined = Join(from, gone, message.items, now.unix_ms);
    reply.refusal = joined.refusal;
    opened.equal = opened.equal && joined.equal && joined.refusal == Refusal::kNone;
  }
  PartitionReader::Part part;
  if (reply.refusal == Refusal::kNone) {
    part = store_.reader().ReadKeys(message.partition, message.wanted, kMostSwappedBytes);
  }
  Spend(part.records.size(), now.monotonic_us);
  peers_.Send(from, SwappedEncoded{reply, part.count, part.records});
}

// ---- both

Replica::Gone AntiEntropy::WhatIsGone(const Container& theirs) const {
  const EvictionPolicy policy = options_.eviction_policy;
  const bool may_go = policy != EvictionPolicy::kNoEviction &&
                      (!TakesOnlyWhatExpires(policy) || GoneAt(theirs) != kNoExpiry);
  return may_go ? Replica::Gone::kWasRemoved : Replica::Gone::kIsRestored;
}

// `gone`: of all; without it, what the policy says of each.
AntiEntropy::Joined AntiEntropy::Join(NodeId from, std::optional<Replica::Gone> gone,
                                      const std::vector<Fetched::Item>& items, int64_t now_ms) {
  Joined all;
  for (const auto& [ref, container] : items) {
    const auto joined = store_.Reconcile(ref, container, DotsShownBy(container),
                                         gone.value_or(WhatIsGone(container)), now_ms, from);
    if (!joined) return {.refusal = joined.error(), .equal = false};
    all.equal = all.equal && joined->equal;
    all.has_removed |= joined->removed;
    totals_.changed += joined->changed ? 1 : 0;
    totals_.restored += joined->restored ? 1 : 0;
  }
  return all;
}

void AntiEntropy::KeepDeletionsOf(Partition partition) {
  const bool begun = std::ranges::any_of(
      under_way_, [&](const Comparison& comparison) { return comparison.pair.first == partition; });
  store_.KeepDeletions(partition, begun || IsOpenToAny(partition));
}

bool AntiEntropy::IsOpenToAny(Partition partition) const {
  const auto first = opened_.lower_bound({partition, kNoNode});
  return first != opened_.end() && first->first.first == partition;
}

void AntiEntropy::Close(const Pair& pair) {
  opened_.erase(pair);
  KeepDeletionsOf(pair.first);
}

void AntiEntropy::Spend(uint64_t bytes, int64_t now_us) {
  totals_.bytes += bytes;
  if (options_.max_bytes_per_second == 0) return;
  const auto takes_us = static_cast<int64_t>(bytes * kSecondUs / options_.max_bytes_per_second);
  allowed_us_ = std::max(allowed_us_, now_us) + takes_us;
}

}  // namespace cartwheel::cluster
