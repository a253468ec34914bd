#include "cluster/coordinator/background_repair.h"

#include <algorithm>

namespace cartwheel::cluster {

BackgroundRepair::BackgroundRepair(const NodeContext& context, const Options& options)
    : store_(context.store),
      peers_(context.peers),
      status_(context.status),
      turn_(context.turn),
      statistics_(context.statistics),
      copies_(context.self),
      absences_(store_, context.ring, peers_, copies_, context.self, options.absences),
      horizons_(store_, context.ring, peers_, context.self),
      delivery_(store_, context.ring, peers_, options.hints),
      collector_(store_, context.ring, peers_, absences_, horizons_, context.self,
                 options.collector),
      fetcher_(store_, context.ring, peers_, horizons_, context.self, options.fetcher),
      cleanup_(store_, context.ring, peers_, context.self, options.cleanup),
      retirement_(store_, context.ring, collector_, cleanup_, peers_, context.self,
                  options.retirement),
      anti_entropy_(store_, context.ring, collector_, peers_, context.self, options.anti_entropy),
      eviction_(store_, context.ring, collector_, absences_, horizons_, peers_, context.self,
                options.eviction) {}

void BackgroundRepair::PeerUp(NodeId peer, Time now) {
  horizons_.TellAll(peer);
  TakeBackReturned(now);
  eviction_.PeerUp(peer, now.monotonic_us);
  // While the link was down, this node and the peer may each have evicted keys that the other still
  // has. A comparison finds these keys.
  if (eviction_.totals().chosen > 0) anti_entropy_.schedule().CompareWith(peer, now.monotonic_us);
  copies_.PeerUp(peer);
  TellRebuilding(now);
  if (const auto news = copies_.ForNewLink()) peers_.Send(peer, *news);
  collector_.PeerUp(peer);
  fetcher_.Wake(now.monotonic_us);
  delivery_.Wake(now.monotonic_us);
}

// Ends the given-up state of members that answer again. First FloorOf raises the horizons, so that
// they cover the writes whose hints were dropped, except the latest ones. A comparison then brings
// the member those latest writes, or all that it has missed if it does not rebuild.
void BackgroundRepair::TakeBackReturned(Time now) {
  for (const NodeId member : absences_.Returned()) {
    for (Partition partition = 0; partition < kPartitions; ++partition)
      collector_.FloorOf(partition);
    absences_.TakeBack(member);
    anti_entropy_.schedule().CompareWith(member, now.monotonic_us);
  }
}

void BackgroundRepair::PeerDown(NodeId peer, Time now) {
  delivery_.PeerDown(peer);
  fetcher_.PeerDown(peer, now.monotonic_us);
  anti_entropy_.PeerDown(peer, now.monotonic_us);
  retirement_.PeerDown(peer);
}

void BackgroundRepair::RingChanged(const PartitionSet& changed, Time now) {
  collector_.RingChanged(changed);
  fetcher_.RingChanged(now.monotonic_us);
  cleanup_.SetInCluster(status_.in_cluster);
  cleanup_.RingChanged(now.monotonic_us);
  anti_entropy_.RingChanged(changed, now.monotonic_us);
  eviction_.RingChanged(changed);
  retirement_.RingChanged(changed);
  delivery_.Wake(now.monotonic_us);
  TellRebuilding(now);
}

void BackgroundRepair::OnTime(Time now) {
  TakeBackReturned(now);
  if (absences_.OnTime(now)) {
    turn_.NoteUncommitted();
    delivery_.Wake(now.monotonic_us);
  }
  if (now.monotonic_us >= delivery_.NextDeadline()) {
    turn_.NoteUncommitted();
    delivery_.OnTime(now.monotonic_us);
  }
  const TombstoneCollector::Step step = collector_.OnTime(now.monotonic_us);
  statistics_.deletions_forgotten += step.forgotten;
  turn_.NoteUncommitted(step.forgotten + step.completed > 0);
  turn_.NoteUncommitted(fetcher_.OnTime(now.monotonic_us));
  anti_entropy_.comparisons().SetSources(fetcher_.ToCompareWith(), now.monotonic_us);
  turn_.NoteUncommitted(anti_entropy_.OnTime(now));
  for (const auto& [partition, source] : anti_entropy_.comparisons().TakeCompared())
    fetcher_.Compared(partition, source, now.monotonic_us);
  if (eviction_.OnTime(now)) {
    turn_.NoteUncommitted();
    delivery_.Wake(now.monotonic_us);
  }
  turn_.NoteUncommitted(retirement_.OnTime(now.monotonic_us));
  if (copies_.IsDue(now.monotonic_us)) TellRebuilding(now);
  if (cleanup_.OnTime(now)) {
    turn_.NoteUncommitted();
    delivery_.Wake(now.monotonic_us);
  }
}

int64_t BackgroundRepair::NextDeadline() const {
  return std::min({absences_.NextDeadline(), delivery_.NextDeadline(), collector_.NextDeadline(),
                   fetcher_.NextDeadline(), cleanup_.NextDeadline(), anti_entropy_.NextDeadline(),
                   eviction_.NextDeadline(), retirement_.NextDeadline()});
}

void BackgroundRepair::Committed(bool committed, Time now) {
  committed ? horizons_.Committed() : collector_.Unsend();
  fetcher_.Committed(committed, now.monotonic_us);
  anti_entropy_.Committed(committed, now.monotonic_us);
}

void BackgroundRepair::On(NodeId from, const ReplicateReply& message, Time now) {
  turn_.NoteUncommitted();
  if (delivery_.Answered(from, message, now.monotonic_us) && message.refusal == Refusal::kNone)
    ++statistics_.hints_delivered;
}

void BackgroundRepair::On(NodeId from, const Fetched& message, Time now) {
  if (HandoffCleanup::IsCleanup(message.id)) return cleanup_.On(from, message, now.monotonic_us);
  if (!PartitionFetcher::IsFetch(message.id)) return;
  turn_.NoteUncommitted();
  fetcher_.On(from, message, now);
}

std::vector<Partition> BackgroundRepair::Rebuilding() const {
  std::vector<Partition> rebuilding;
  for (Partition i = 0; i < kPartitions; ++i) {
    if (!store_.IsComplete(i)) rebuilding.push_back(i);
  }
  return rebuilding;
}

void BackgroundRepair::TellRebuilding(Time now) {
  if (const auto news = copies_.SetOwn(Rebuilding(), now.monotonic_us))
    peers_.outbox().SendToAll(*news);
}

}  // namespace cartwheel::cluster
