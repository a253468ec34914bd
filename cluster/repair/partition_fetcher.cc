#include "cluster/repair/partition_fetcher.h"

#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/shown_dots.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// A pass from a source in another region mostly waits for the network. So this many such passes
// count as one against Options::streams.
constexpr size_t kFarPassesInStream = 16;

// A pass costs its two nodes several turns and commits, however little it brings. A move of nearly
// empty partitions would so take all their CPU time without reaching `max_bytes_per_second`. Under
// such a limit, each pass of a move therefore takes at least this long.
constexpr int64_t kLeastUsOfPass = 2000;

// Returns the time that `bytes` take at this rate. A rate of 0 means no limit, and gives 0.
int64_t CostUs(uint64_t bytes, uint64_t bytes_per_second) {
  if (bytes_per_second == 0) return 0;
  return static_cast<int64_t>(bytes * kSecondUs / bytes_per_second);
}

}  // namespace

// ---- which partitions are fetched, and from which sources

void PartitionFetcher::RingChanged(int64_t now_us) {
  look_us_ = now_us;
  Wake(now_us);
}

// Brings `jobs_` in line with the ring: one job for each replica here that rebuilds. Returns
// whether it has changed the store. As a rule a pass goes on after a change of the owners if its
// source is still a source, since that node then keeps its records.
bool PartitionFetcher::FindJobs(int64_t now_us) {
  bool changed = false;
  coming_.clear();
  for (size_t i = 0; i < kPartitions; ++i) {
    const auto partition = static_cast<Partition>(i);
    if (ring_.IsPreparedFor(self_, partition)) coming_.push_back(partition);
    if (!ring_.Owns(self_, partition) || store_.IsComplete(partition)) {
      begun_.erase(partition);
      jobs_.erase(partition);
      continue;
    }
    if (!ring_.IsMoving(partition) && SourcesOf(partition).empty() &&
        ring_.FarHoldersOf(partition).empty()) {
      store_.vnodes().MarkComplete(partition);  // there is no other owner to fetch from
      changed = true;
      continue;
    }
    const uint64_t epoch = ring_.EpochOf(partition);
    const auto [job, is_new] = jobs_.try_emplace(partition);
    // A partition that moves here under a new epoch begins anew: this node may have missed writes
    // between the two epochs.
    const bool comes_anew =
        job->second.epoch != epoch && ring_.IsPreparedFor(self_, partition) && !is_new;
    if (comes_anew && job->second.pass) EndPass(partition, job->second);
    if (is_new || comes_anew) {
      job->second = Job();
      job->second.since_us = now_us;
      job->second.epoch = epoch;
      job->second.actor = store_.vnodes().ActorOf(partition);
    }
    // A job can be finished without a further pass, if the sources that it waited for have left the
    // owners or have been declared dead.
    if (!job->second.pass && !BeginsAgainAfterLoss(partition, job->second) &&
        HasEnough(partition, job->second)) {
      store_.merger().MarkRebuilt(partition);
      jobs_.erase(job);
      changed = true;
      continue;
    }
    if (std::exchange(job->second.epoch, epoch) == epoch || !job->second.pass) continue;
    const auto sources = SourcesOf(partition);
    if (std::ranges::find(sources, job->second.pass->source) == sources.end()) {
      EndPass(partition, job->second);
    } else {
      // The open request was made under the previous epoch, so its answer is ignored.
      asked_.erase(std::exchange(job->second.pass->id, {}));
    }
  }
  look_us_ = NextBeat(now_us, options_.look_every_us);
  return changed;
}

// Returns the other owners in this region. During a move these are the owners before the move, as
// they have all data. Owners that give the partition away come first, since each needs a pass.
std::vector<NodeId> PartitionFetcher::SourcesOf(Partition partition) const {
  std::vector<NodeId> sources;
  const auto holders = ring_.HoldersOf(partition);
  for (size_t i = 0; i < holders.size(); ++i) {
    const uint8_t quorums = ring_.QuorumsOf(partition, i);
    if ((quorums & kOfOwners) == 0 || holders[i] == self_) continue;
    const bool goes = ring_.IsMoving(partition) && quorums == kOfOwners;
    sources.insert(goes ? sources.begin() : sources.end(), holders[i]);
  }
  return sources;
}

// Returns the owners in other regions from which the job has yet to fetch the partition, without
// those that are gone. There are none during a move, or once the job has fetched from a complete
// replica. Until it has fetched from one owner in another region, the result includes those that
// are not healthy, so that the job waits for the first one that comes back.
std::vector<NodeId> PartitionFetcher::FarSourcesOf(Partition partition, const Job& job) const {
  if (!job.passed.empty() || ring_.IsMoving(partition)) return {};
  std::vector<NodeId> sources;
  bool has_passed_any = false;
  for (const NodeId node : ring_.FarHoldersOf(partition)) {
    has_passed_any |= job.doubted.contains(node);
    if (!job.doubted.contains(node) && !ring_.IsGone(node)) sources.push_back(node);
  }
  if (has_passed_any) std::erase_if(sources, [this](NodeId it) { return !peers_.IsHealthy(it); });
  return sources;
}

size_t PartitionFetcher::LoadOf(NodeId source) const {
  return peers_.latency().IsFar(source) ? 1 : kFarPassesInStream;
}

// Forgets the job's finished passes, and returns true, if this replica has taken a new actor since
// they began. The replica may then have lost records that those passes brought or left out.
bool PartitionFetcher::BeginsAgainAfterLoss(Partition partition, Job& job) {
  const ActorId actor = store_.vnodes().ActorOf(partition);
  if (std::exchange(job.actor, actor) == actor) return false;
  job.passed.clear();
  job.doubted.clear();
  return true;
}

bool PartitionFetcher::HasEnough(Partition partition, const Job& job) const {
  const std::vector<NodeId> sources = SourcesOf(partition);
  const auto has_passed = [&job](NodeId node) {
    return job.passed.contains(node) || job.doubted.contains(node);
  };
  // A member that is declared dead (IsGone) needs no pass, neither in this check nor in the loop
  // below. The rebuild does not wait for writes that only such members had.
  const bool is_all_there_is = std::ranges::all_of(
      sources, [&](NodeId node) { return has_passed(node) || ring_.IsGone(node); });
  if (is_all_there_is) return FarSourcesOf(partition, job).empty();
  for (const NodeId node : ring_.DeparturesOf(partition)) {
    if (node != self_ && !ring_.IsGone(node) && !has_passed(node)) return false;
  }
  const auto holders = ring_.HoldersOf(partition);
  size_t owners = 0;
  for (size_t i = 0; i < holders.size(); ++i) {
    owners += (ring_.QuorumsOf(partition, i) & kOfOwners) != 0 ? 1 : 0;
  }
  // An acknowledged write is at W owners, and the promise of a term is at a majority. The passes
  // must cover so many owners that they include one of each such group. A replica that is only
  // behind covers itself. Its sources then include one of the majority that has gone on without it.
  const size_t needed =
      owners - std::min<size_t>(options_.levels.Over(owners).w, MajorityOf(owners)) + 1;
  const auto passed =
      std::ranges::count_if(sources, [&job](NodeId node) { return job.passed.contains(node); });
  const size_t own = store_.vnodes().IsOnlyBehind(partition) ? 1 : 0;
  return passed > 0 && static_cast<size_t>(passed) + own >= needed;
}

// ---- time

bool PartitionFetcher::OnTime(int64_t now_us) {
  if (now_us < next_us_) return false;
  next_us_ = NextBeat(now_us, options_.look_every_us);
  const bool found = now_us >= look_us_ && FindJobs(now_us);
  const bool finished = FinishPasses();
  AskNext(now_us);
  return found || finished;
}

// Ends the passes whose last part is committed, unless they still need a comparison.
bool PartitionFetcher::FinishPasses() {
  bool changed = false;
  std::vector<Partition> completed;
  for (const Partition partition : std::vector<Partition>(begun_.begin(), begun_.end())) {
    Job& job = jobs_.at(partition);
    if (!job.pass->kept || MustCompare(partition, *job.pass)) continue;
    const FetchPass pass = std::move(*job.pass);
    EndPass(partition, job);
    if (BeginsAgainAfterLoss(partition, job)) continue;
    store_.vnodes().JoinReceived(partition, pass.word->received);
    store_.promises().Promise(partition, pass.word->promised);
    (pass.word->rebuilding ? job.doubted : job.passed).insert(pass.source);
    changed = true;
    if (!HasEnough(partition, job)) continue;
    store_.merger().MarkRebuilt(partition);
    completed.push_back(partition);
  }
  for (const Partition partition : completed) jobs_.erase(partition);
  return changed;
}

// Whether the pass needs a comparison, to find stale records that this replica had before. Every
// owner had received a deletion before it was forgotten. So if this replica has itself received
// every write that the source has, it has applied those deletions, and no record is stale. That
// does not hold if the partition has a horizon, since evictions then leave no dot.
bool PartitionFetcher::MustCompare(Partition partition, const FetchPass& pass) {
  if (pass.compared || !store_.records().HoldsEarlierRecords(partition)) return false;
  if (IsPlanted(Mutation::kKeepsRemoved)) return false;
  return horizons_.Has(partition) ||
         !store_.vnodes().Of(partition).received.Includes(pass.word->received);
}

std::vector<PartitionFetcher::ToCompare> PartitionFetcher::ToCompareWith() {
  std::vector<ToCompare> all;
  for (const Partition partition : begun_) {
    const FetchPass& pass = *jobs_.at(partition).pass;
    if (!pass.kept || !MustCompare(partition, pass)) continue;
    all.push_back({partition, pass.source, !pass.word->rebuilding});
  }
  return all;
}

void PartitionFetcher::Compared(Partition partition, NodeId source, int64_t now_us) {
  if (!begun_.contains(partition)) return;
  FetchPass& pass = *jobs_.at(partition).pass;
  if (pass.source != source || !pass.kept) return;
  pass.compared = true;
  Wake(now_us);
}

void PartitionFetcher::EndPass(Partition partition, Job& job) {
  asked_.erase(job.pass->id);
  job.pass.reset();
  begun_.erase(partition);
}

void PartitionFetcher::AskNext(int64_t now_us) {
  const size_t most_load = options_.streams * kFarPassesInStream;
  size_t load = 0;
  const std::vector<Partition> begun(begun_.begin(), begun_.end());
  for (const Partition partition : begun) {
    Job& job = jobs_.at(partition);
    if (job.pass->id == RequestId{}) continue;
    const int64_t since_us = peers_.health().OwesAnswerSince(job.pass->source, job.pass->asked_us);
    if (now_us - since_us < options_.timeout_us) {
      load += LoadOf(job.pass->source);
      Wake(since_us + options_.timeout_us);
    } else {
      Fail(partition, "the member " + Text(job.pass->source) + " does not answer", job, now_us);
    }
  }
  if (load >= most_load || jobs_.empty()) return;
  const bool must_wait = store_.engine().WritesMustWait();
  const int64_t allowed_us = must_wait ? now_us + options_.retry_us / 10 : WhenAllowed(now_us);
  if (allowed_us > now_us) return Wake(allowed_us);
  // With a limit on bytes, each request delays the next one, so the answers come one by one.
  // Answers that came together would be handled in one long turn, which clients have to wait for.
  const auto may_ask = [&] { return load < most_load && WhenAllowed(now_us) <= now_us; };
  // Passes that have begun go on before new ones begin, so that their partitions are soon complete.
  for (const Partition partition : begun) {
    Job& job = jobs_.at(partition);
    const bool waits = job.pass && job.pass->id == RequestId{} && !job.pass->last;
    if (waits && may_ask()) load += BeginDue(partition, job, now_us);
  }
  for (auto at = jobs_.begin(); at != jobs_.end() && may_ask(); ++at) {
    if (!at->second.pass) load += BeginDue(at->first, at->second, now_us);
  }
  if (WhenAllowed(now_us) > now_us) Wake(WhenAllowed(now_us));
}

// Asks for the job's next part, if that is due. Returns the load of the request (LoadOf), or 0 if
// no request was sent.
size_t PartitionFetcher::BeginDue(Partition partition, Job& job, int64_t now_us) {
  const int64_t patience_us = ring_.IsMoving(partition) ? 0 : options_.patience_us;
  const int64_t due_us = std::max(job.not_before_us, job.since_us + patience_us);
  if (now_us < due_us) {
    Wake(due_us);
    return 0;
  }
  if (!Begin(partition, job, now_us)) return 0;
  Wake(now_us + options_.timeout_us);
  return LoadOf(job.pass->source);
}

bool PartitionFetcher::Begin(Partition partition, Job& job, int64_t now_us) {
  if (job.pass) {
    if (peers_.outbox().HasRoom(job.pass->source) && Ask(partition, *job.pass, now_us)) return true;
    Fail(partition, "the member " + Text(job.pass->source) + " cannot be reached", job, now_us);
    return false;
  }
  NodeId away = kNoNode;
  std::vector<NodeId> sources = SourcesOf(partition);
  const auto is_done = [&](NodeId node) {
    return job.doubted.contains(node) || ring_.IsGone(node);
  };
  if (std::ranges::all_of(sources, is_done))
    std::ranges::copy(FarSourcesOf(partition, job), std::back_inserter(sources));
  for (const NodeId source : sources) {
    if (job.passed.contains(source) || job.doubted.contains(source)) continue;
    if (!peers_.outbox().HasRoom(source)) {
      away = source;
      continue;
    }
    job.pass.emplace();
    begun_.insert(partition);
    job.pass->source = source;
    job.pass->known = store_.vnodes().Of(partition).received;
    return Ask(partition, *job.pass, now_us);
  }
  if (away != kNoNode) {
    Fail(partition, "the member " + Text(away) + " cannot be reached", job, now_us);
  }
  return false;
}

bool PartitionFetcher::Ask(Partition partition, FetchPass& pass, int64_t now_us) {
  const RequestId id{kIdBit | next_id_++};
  const bool sent = peers_.Send(pass.source, Fetch{.id = id,
                                                   .partition = partition,
                                                   .epoch = ring_.EpochOf(partition),
                                                   .max_bytes = options_.part_bytes,
                                                   .after = pass.after,
                                                   .known = pass.known});
  if (!sent) return false;
  pass.id = id;
  pass.asked_us = now_us;
  asked_[id] = partition;
  Spend(options_.part_bytes, now_us);
  return true;
}

// Notes a failure, and pauses the job for `retry_us`. Its pass, if it has one, then goes on after
// the last committed part. If the source cannot be reached the pass ends, and a new one begins.
void PartitionFetcher::Fail(Partition partition, std::string why, Job& job, int64_t now_us) {
  job.not_before_us = now_us + options_.retry_us;
  Wake(job.not_before_us);
  if (ring_.IsMoving(partition)) {
    failing_ = std::move(why);
    if (job.failing_since_us == 0) job.failing_since_us = now_us;
  }
  if (!job.pass) return;
  asked_.erase(job.pass->id);
  job.pass->id = {};
  job.pass->after = job.pass->committed_after;
  if (!peers_.outbox().HasRoom(job.pass->source)) EndPass(partition, job);
}

void PartitionFetcher::PeerDown(NodeId peer, int64_t now_us) {
  for (const Partition partition : std::vector<Partition>(begun_.begin(), begun_.end())) {
    Job& job = jobs_.at(partition);
    if (job.pass->source != peer) continue;
    // A pass that waits only for the comparison with this peer is dropped, so that the job can
    // fetch from another source and compare with that one.
    if (job.pass->kept && MustCompare(partition, *job.pass)) EndPass(partition, job);
    if (!job.pass || job.pass->last) continue;
    asked_.erase(job.pass->id);
    job.pass->id = {};
    job.pass->after = job.pass->committed_after;
  }
  Wake(now_us);
}

// ---- a part

void PartitionFetcher::On(NodeId from, const Fetched& message, Time now) {
  const auto found = asked_.find(message.id);
  if (found == asked_.end()) return;
  const Partition partition = found->second;
  asked_.erase(found);
  const auto at = jobs_.find(partition);
  if (at == jobs_.end() || !at->second.pass) return;
  Job& job = at->second;
  FetchPass& pass = *job.pass;
  if (pass.source != from || pass.id != message.id) return;
  pass.id = {};
  Wake(now.monotonic_us);
  const std::string who = "the member " + Text(from);
  if (message.refusal != Refusal::kNone) {
    return Fail(partition, who + ": " + std::string(Describe(message.refusal)), job,
                now.monotonic_us);
  }
  if (!pass.word) pass.word = message.word;
  if (message.word.actor != pass.word->actor) {
    EndPass(partition, job);
    return Fail(partition, who + " has lost data", job, now.monotonic_us);
  }
  const Refusal refusal = Take(message, now);
  const bool may_be_old =
      message.word.rebuilding || horizons_.IsBehind(partition, message.word.received);
  if (may_be_old && !message.items.empty()) store_.records().NoteEarlierRecords(partition);
  if (refusal != Refusal::kNone) {
    return Fail(partition, "a record cannot be taken: " + std::string(Describe(refusal)), job,
                now.monotonic_us);
  }
  pass.after = message.next;
  pass.last = message.last;
  if (pass.last && ring_.IsMoving(partition))
    allowed_us_ = std::max(allowed_us_, pass.asked_us + kLeastUsOfPass);
  AskNext(now.monotonic_us);
}

Refusal PartitionFetcher::Take(const Fetched& message, Time now) {
  // Each record counts as at least this many bytes against `max_bytes_per_second`. That limit
  // protects clients, and even a small record delays them as long as this many bytes do, when the
  // source reads it and when this node stores it.
  constexpr uint64_t kLeastCharged = 2048;
  uint64_t charged = 0;
  for (const auto& [ref, container] : message.items) {
    const auto applied = store_.merger().MergeCopy(ref, container, DotsShownBy(container),
                                                   now.unix_ms, Cause::kMove);
    if (!applied) return applied.error();
    const uint64_t bytes = ref.key.size() + BytesOf(container);
    bytes_ += bytes;
    charged += std::max(bytes, kLeastCharged);
  }
  records_ += message.items.size();
  // Ask has counted `part_bytes` against the limit already, so only the difference is settled here.
  if (charged > options_.part_bytes) {
    Spend(charged - options_.part_bytes, now.monotonic_us);
  } else {
    allowed_us_ -= CostUs(options_.part_bytes - charged, options_.max_bytes_per_second);
  }
  return Refusal::kNone;
}

// ---- the limit on bytes: each request delays the next one by the time that its bytes take

int64_t PartitionFetcher::WhenAllowed(int64_t now_us) const {
  return options_.max_bytes_per_second == 0 ? now_us : allowed_us_;
}

void PartitionFetcher::Spend(uint64_t bytes, int64_t now_us) {
  if (options_.max_bytes_per_second == 0) return;
  allowed_us_ = std::max(allowed_us_, now_us) + CostUs(bytes, options_.max_bytes_per_second);
}

// ---- the end of a turn

void PartitionFetcher::Committed(bool committed, int64_t now_us) {
  for (const Partition partition : std::vector<Partition>(begun_.begin(), begun_.end())) {
    Job& job = jobs_.at(partition);
    FetchPass& pass = *job.pass;
    if (pass.kept) continue;
    if (!committed) {
      // The failed commit has undone the parts of this turn, and has also dropped its requests.
      pass.last = false;
      Fail(partition, "its disk is full, or fails", job, now_us);
      continue;
    }
    const bool took = pass.after != pass.committed_after || (pass.last && !pass.kept);
    if (!took) continue;
    pass.committed_after = pass.after;
    pass.kept = pass.last;
    job.failing_since_us = 0;
    Wake(now_us);
  }
}

std::vector<Partition> PartitionFetcher::Arrived() const {
  std::vector<Partition> arrived;
  for (const Partition partition : coming_) {
    if (ring_.IsPreparedFor(self_, partition) && store_.IsComplete(partition)) {
      arrived.push_back(partition);
    }
  }
  return arrived;
}

std::string PartitionFetcher::Trouble(int64_t now_us) const {
  const bool fails = std::ranges::any_of(jobs_, [&](const auto& job) {
    const int64_t since_us = job.second.failing_since_us;
    return since_us != 0 && now_us - since_us >= options_.trouble_after_us;
  });
  return fails ? failing_ : std::string();
}

}  // namespace cartwheel::cluster
