#include "cluster/decision/teams.h"

#include <algorithm>
#include <utility>

#include "cluster/decision/own_team.h"
#include "storage/check.h"

namespace cartwheel::cluster {

Teams::Teams(const Parts& parts, const TeamOptions& options)
    : options_(options),
      standings_(parts.standings),
      wire_(parts.peers),
      context_{parts.self,      parts.store,      parts.ring, parts.peers,     parts.copies,
               parts.standings, parts.choice,     parts.ways, parts.collector, parts.anti_entropy,
               parts.delivery,  parts.quiet,      arrivals_,  wire_,           news_,
               leases_,         parts.statistics, options_},
      losses_(parts.store.vnodes().losses()) {
  const std::map<TeamId, Duties> duties = DutiesByTeam();
  for (const TeamId& id : TeamStore::List(context_.store.engine())) {
    if (duties.contains(id) || !std::ranges::binary_search(id, context_.self)) continue;
    const auto stored = TeamStore(context_.store.engine(), id).Load();
    if (stored->log.log.entries.empty()) continue;
    auto team = std::make_unique<OwnTeam>(context_, Duties{{id, id, {}}, {}, {}}, false);
    dissolved_[id] = {std::move(team), true};
  }
  RingChanged(/*in_cluster=*/true, {});
  context_.store.merger().SetWatcher(this);
}

Teams::~Teams() {
  context_.store.merger().SetWatcher(nullptr);
}

// ---- which teams there are

std::map<TeamId, Duties> Teams::DutiesByTeam() const {
  const Ring& ring = context_.ring;
  std::map<TeamId, Duties> all;
  if (context_.store.is_alone()) return all;
  const auto duties_of = [&](const TeamId& id) -> Duties* {
    if (!std::ranges::binary_search(id, context_.self)) return nullptr;
    const auto [at, is_new] = all.try_emplace(id);
    if (!is_new) return &at->second;
    const Team* const listed = ring.teams().Find(id);
    at->second.team = {id, listed == nullptr ? id : listed->ranked, {}};
    for (const NodeId owner : id) {
      if (ring.IsGone(owner) && owner != context_.self) at->second.gone.push_back(owner);
    }
    return &at->second;
  };
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!context_.store.Owns(partition)) continue;
    if (ring.IsMoving(partition)) duties_of(ring.TeamIn(partition, kOfOwnersAfter));
    Duties* const duties = duties_of(ring.TeamIn(partition, kOfOwners));
    if (duties == nullptr) continue;
    duties->team.partitions.set(partition);
    duties->serving[partition] = !ring.IsSwitched(partition);
    duties->leaving[partition] = !HeirsOf(ring, partition).empty();
    duties->epoch = std::max(duties->epoch, ring.EpochOf(partition));
  }
  return all;
}

// Whether this node may have lost the log of a team, if it finds none on its disk. An owner stores
// that log as soon as a move to the team begins. So if a team has partitions and no log here, this
// node has lost data, or its directory is of a release without logs. Its replica shows which.
bool Teams::MayHaveLostLog(const Duties& duties) const {
  return !IsPlanted(Mutation::kVotesAfterLoss) &&
         std::ranges::any_of(ListOf(duties.team.partitions), [this](Partition partition) {
           return losses_ > 0 || !context_.store.IsComplete(partition);
         });
}

void Teams::BeforeOwnership(const Ownership& ownership) {
  const auto is_lost = [&](Partition partition) {
    return !ownership.Owns(partition) || ownership.arriving.contains(partition);
  };
  for (const auto& [id, team] : teams_) {
    if (team->replica().has_open_keys() &&
        std::ranges::any_of(ListOf(team->duties().serving), is_lost))
      team->Resign();
  }
}

void Teams::RingChanged(bool in_cluster, Time now) {
  std::map<TeamId, Duties> duties = in_cluster ? DutiesByTeam() : std::map<TeamId, Duties>();
  const auto may_come_again = [&](const TeamId& id) {
    return in_cluster && !context_.store.is_alone() &&
           std::ranges::all_of(id, [this](NodeId owner) {
             return owner == context_.self || context_.peers.IsMember(owner);
           });
  };
  touched_.clear();
  open_.clear();

  for (auto at = teams_.begin(); at != teams_.end();) {
    if (duties.contains(at->first)) {
      ++at;
      continue;
    }
    at->second->Resign();
    at->second->EndWrites();
    release_order_.Forget(*at->second);
    dissolved_[at->first] = {std::move(at->second), may_come_again(at->first)};
    at = teams_.erase(at);
  }
  const auto before = std::exchange(of_partition_, {});
  for (auto& [id, its] : duties) {
    std::unique_ptr<OwnTeam>& team = teams_[id];
    if (const auto ended = dissolved_.extract(id)) ended.mapped().first->replica().Dissolve(true);
    const bool has_lost_data = team == nullptr && MayHaveLostLog(its);
    team == nullptr
        ? void(team = std::make_unique<OwnTeam>(context_, std::move(its), has_lost_data))
        : team->SetDuties(std::move(its), now);
    for (const Partition partition : ListOf(team->duties().team.partitions))
      of_partition_[partition] = team.get();
    Touch(*team);
  }
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (before[partition] == of_partition_[partition]) continue;
    ++team_changes_[partition];
    leases_.last_entry[partition] = 0;
  }
  // Erases the stored logs of teams that cannot come again. This node may be in another cluster
  // now, whose epochs begin anew, so the epochs in an old log would be wrong there.
  for (const TeamId& id : TeamStore::List(context_.store.engine())) {
    const bool is_known = teams_.contains(id) || dissolved_.contains(id);
    if (now.monotonic_us != 0 && !is_known && !may_come_again(id))
      TeamStore(context_.store.engine(), id).Erase();
  }
  arrivals_.RingChanged();
  has_changed_store_ |= !dissolved_.empty();
  LookAtAll();
}

// ---- commands under a term

OwnTeam& Teams::At(Partition partition) {
  storage::Check(of_partition_[partition] != nullptr, "a node decides only in its own teams");
  return *of_partition_[partition];
}

Term Teams::Enter(Partition partition) {
  OwnTeam* const team = of_partition_[partition];
  return team != nullptr && team->Enter(partition) ? team->term() : kNoTerm;
}

void Teams::AwaitTerm(Partition partition, Time now) {
  OwnTeam* const team = of_partition_[partition];
  if (team != nullptr && team->AwaitTerm(partition, now.monotonic_us)) Advance(*team, now);
}

void Teams::Leave(Partition partition, Term term) {
  OwnTeam* const team = of_partition_[partition];
  if (team != nullptr && team->term() == term) team->Leave();
}

bool Teams::Holds(Partition partition, Term term) const {
  const OwnTeam* const team = of_partition_[partition];
  return team != nullptr && team->term() == term && team->MayDecide(partition) &&
         context_.store.vnodes().losses() == losses_;
}

Term Teams::HeldTerm(Partition partition) const {
  const OwnTeam* const team = of_partition_[partition];
  return team != nullptr && team->MayDecide(partition) ? team->term() : kNoTerm;
}

bool Teams::IsCurrent(Partition partition, const Levels& levels) {
  OwnTeam* const team = of_partition_[partition];
  const size_t owners = std::min<size_t>(levels.r, context_.ring.OwnersOf(partition).size());
  return team != nullptr && levels.pr == 0 && team->duties().serving[partition] &&
         team->IsCurrent(partition, owners);
}

bool Teams::IsOpenElsewhere(const KeyRef& ref, Partition partition) const {
  const OwnTeam* const team = of_partition_[partition];
  return context_.store.open_keys().Has(ref) &&
         (team == nullptr || !team->replica().HasOpened(ref));
}

bool Teams::IsStalled(int64_t now_us) const {
  return std::ranges::any_of(open_,
                             [now_us](const OwnTeam* team) { return team->IsStalled(now_us); });
}

void Teams::Share(Partition partition, const KeyRef& ref, Time now) {
  OwnTeam& team = At(partition);
  if (team.IsShared(partition) || team.replica().HasOpened(ref)) return;
  team.AddRecord(partition, ref, now);
  Touch(team);
}

OpenKeys::Capture Teams::Capture(Partition partition) {
  return At(partition).replica().Capture();
}

bool Teams::TakesDeltas(Partition partition) {
  return At(partition).replica().log().is_chosen_at_arrival();
}

void Teams::Add(Partition partition, const LoggedChange& change, Time now) {
  OwnTeam& team = At(partition);
  team.Add(partition, change, now);
  Touch(team);
}

bool Teams::CarriesToAll(Partition partition) {
  return At(partition).CarriesToAll();
}

bool Teams::HasWriteBefore(RequestId id) const {
  return std::ranges::any_of(teams_,
                             [id](const auto& each) { return each.second->HasWriteBefore(id); });
}

bool Teams::Carries(Partition partition, NodeId node) const {
  return of_partition_[partition] != nullptr && of_partition_[partition]->Carries(node);
}

void Teams::NoteWrite(Partition partition, NodeId by) {
  OwnTeam* const team = of_partition_[partition];
  if (team != nullptr && team->NoteWrite(partition, by)) Touch(*team);
}

void Teams::NoteOwnWrite(Partition partition, const KeyRef& ref, const Effect& effect) {
  NoteWrite(partition, context_.self);
  OwnTeam* const team = of_partition_[partition];
  if (team == nullptr || !team->MustLog(partition)) return;
  team->NoteCopy(partition, team->replica().AddRecord(ref, effect.dots, effect.pages), now_us_);
  ++logged_merges_;
  Touch(*team);
}

void Teams::On(const Merged& merged) {
  const Partition partition = PartitionOfKey(merged.ref.key);
  OwnTeam* const team = of_partition_[partition];
  if (team == nullptr || !team->MustLog(partition)) return;
  team->NoteCopy(partition, team->replica().AddMerge(merged), now_us_);
  ++logged_merges_;
  Touch(*team);
}

// ---- local reads

bool Teams::MayRead(Partition partition, int64_t now_us) {
  OwnTeam* const team = of_partition_[partition];
  if (team == nullptr || !team->duties().serving[partition]) return false;
  const bool may_read = team->MayRead(partition, now_us);
  next_us_ = std::min(next_us_, team->next_us());
  return may_read && context_.store.vnodes().losses() == losses_;
}

bool Teams::IsKnownToRead(Partition partition, int64_t now_us) const {
  const OwnTeam* const team = of_partition_[partition];
  return team != nullptr && team->duties().serving[partition] &&
         team->IsKnownToRead(partition, now_us) && context_.store.vnodes().losses() == losses_;
}

bool Teams::IsLeaseComing(Partition partition, int64_t now_us) const {
  const OwnTeam* const team = of_partition_[partition];
  return team != nullptr && team->term() == kNoTerm && team->lease().IsComing(now_us);
}

PartitionSet Teams::Readable(const PartitionSet& wanted, int64_t since_us, int64_t now_us) {
  PartitionSet readable;
  for (const auto& [id, team] : teams_) {
    const PartitionSet of_team = wanted & team->duties().serving;
    if (of_team.none()) continue;
    readable |= team->Readable(of_team, since_us, now_us);
    next_us_ = std::min(next_us_, team->next_us());
  }
  return context_.store.vnodes().losses() == losses_ ? readable : PartitionSet();
}

std::vector<ShownEntry> Teams::UnreleasedIn(const PartitionSet& partitions) const {
  std::vector<ShownEntry> entries;
  for (Partition each = 0; each < kPartitions; ++each) {
    const std::optional<ShownEntry> entry = partitions[each] ? UnreleasedIn(each) : std::nullopt;
    if (!entry) continue;
    const auto known = std::ranges::find_if(entries, [&](const ShownEntry& other) {
      return of_partition_[other.partition] == of_partition_[each];
    });
    if (known == entries.end()) {
      entries.push_back(*entry);
    } else if (entry->index > known->index) {
      *known = *entry;
    }
  }
  return entries;
}

std::optional<ShownEntry> Teams::UnreleasedIn(Partition partition) const {
  const OwnTeam* const team = of_partition_[partition];
  const LogIndex index = leases_.last_entry[partition];
  if (team == nullptr || index <= team->released()) return std::nullopt;
  return ShownEntry{partition, index, team_changes_[partition]};
}

// A partition leaves its team only after the release of a seal.
bool Teams::AwaitRelease(const ShownEntry& entry, int64_t now_us) {
  if (entry.team != team_changes_[entry.partition]) return true;
  OwnTeam& team = At(entry.partition);
  if (entry.index <= team.released()) return true;
  team.AwaitRelease(entry.index, now_us);
  return false;
}

// ---- what other parts of the node have to know

PartitionSet Teams::WithUnappliedWrites() const {
  PartitionSet partitions;
  for (const auto& [id, team] : teams_) team->replica().AddUnapplied(partitions);
  return partitions;
}

std::vector<KeyRef> Teams::UnappliedKeys() const {
  std::vector<KeyRef> keys;
  for (const auto& [id, team] : teams_) team->replica().AddUnapplied(keys);
  return keys;
}

// ---- inputs

void Teams::Touch(OwnTeam& team) {
  if (std::ranges::find(touched_, &team) == touched_.end()) touched_.push_back(&team);
}

void Teams::Advance(OwnTeam& team, Time now) {
  team.Advance(now);
  next_us_ = std::min(next_us_, team.next_us());
  Touch(team);
}

void Teams::NoteTime(Time now) {
  now_us_ = now.monotonic_us;
  if (leases_.started_us == 0) leases_.started_us = now_us_;
}

uint64_t Teams::PeerChanges() const {
  return context_.peers.health().changes() + context_.peers.status().changes();
}

void Teams::FollowLosses(Time now) {
  NoteTime(now);
  const auto losses = context_.store.vnodes().losses();
  if (std::exchange(losses_, losses) == losses) return;
  for (const auto& [id, team] : teams_) {
    team->StartAnew(now);
    Touch(*team);
  }
}

uint64_t Teams::On(NodeId from, const TeamTalk& part, Time now) {
  std::optional<TeamMessage> message = wire_.Take(from, part);
  if (!message) {
    context_.statistics.unknown_messages += part.is_last ? 1 : 0;
    return 0;
  }
  const uint64_t epoch = message->epoch;
  FollowLosses(now);
  if (const auto* const hand_over = std::get_if<HandOver>(&message->word)) {
    arrivals_.On(from, *hand_over, now.monotonic_us);
  } else if (auto* const passed = std::get_if<PassHandOver>(&message->word)) {
    if (context_.peers.health().Answers(passed->heir))
      wire_.Send(passed->heir, message->team, context_.ring.epoch(),
                 HandOver{std::move(passed->words)});
  } else if (const auto team = teams_.find(message->team); team != teams_.end()) {
    team->second->On(from, *std::move(message), now);
    Advance(*team->second, now);
  }
  return epoch;
}

void Teams::PeerDown(NodeId peer, Time now) {
  wire_.PeerDown(peer);
  for (const auto& [id, team] : teams_) {
    if (!std::ranges::binary_search(id, peer)) continue;
    team->PeerDown(peer);
    Advance(*team, now);
  }
}

void Teams::AskAgain(NodeId node) {
  for (const auto& [id, team] : teams_) team->AskAgain(node);
  LookAtAll();
}

void Teams::Postpone(int64_t by_us) {
  for (const auto& [id, team] : teams_) team->Postpone(by_us);
}

void Teams::OnTime(Time now) {
  constexpr int64_t kLookEveryUs = 250'000;
  const int64_t now_us = now.monotonic_us;
  if (now_us < NextDeadline()) return;
  has_changed_store_ |= arrivals_.OnTime(now_us);
  FollowLosses(now);
  const bool has_other_links = std::exchange(peer_changes_, PeerChanges()) != PeerChanges();
  const bool looks_at_all = has_other_links || now_us >= look_us_;
  if (looks_at_all) look_us_ = NextBeat(now_us, kLookEveryUs);
  next_us_ = INT64_MAX;
  for (const auto& [id, team] : teams_) {
    if (looks_at_all || now_us >= team->next_us()) Advance(*team, now);
    next_us_ = std::min(next_us_, team->next_us());
  }
}

int64_t Teams::NextDeadline() const {
  if (peer_changes_ != PeerChanges()) return 0;
  return std::min({next_us_, look_us_, arrivals_.NextDeadline()});
}

// ---- the end of a turn

void Teams::BeforeCommit(Time now) {
  FollowLosses(now);
  for (OwnTeam* const team : open_) Touch(*team);
  for (const auto& [id, ended] : dissolved_) ended.first->replica().Dissolve(ended.second);
  if (!release_order_.empty()) release_order_.ForEachTeam([this](OwnTeam& team) { Touch(team); });
  for (OwnTeam* const team : touched_) {
    if (team->term() != kNoTerm) team->Advance(now);
  }
  release_order_.EndTies(now);
  bool may_have_other_votes = false;
  for (OwnTeam* const team : touched_) {
    team->Stage(release_order_.LastFreeOf(*team), now);
    next_us_ = std::min(next_us_, team->next_us());
    may_have_other_votes |= team->replica().log().state().has_lost_data;
  }
  if (may_have_other_votes || without_vote_.any()) TellVotes();
}

void Teams::TellVotes() {
  PartitionSet without_vote;
  for (const auto& [id, team] : teams_) {
    if (team->replica().log().state().has_lost_data) without_vote |= team->duties().team.partitions;
  }
  if (std::exchange(without_vote_, without_vote) != without_vote)
    standings_.SetWithoutVote(without_vote);
}

void Teams::Committed(bool committed, Time now) {
  open_.clear();
  for (OwnTeam* const team : touched_) {
    team->Committed(committed, now);
    next_us_ = std::min(next_us_, team->next_us());
    if (team->replica().has_open_keys()) open_.push_back(team);
  }
  touched_.clear();
  if (committed) dissolved_.clear();
  for (const auto& [id, ended] : dissolved_) ended.first->Committed(false, now);
  has_changed_store_ = false;
  wire_.Trim();
}

}  // namespace cartwheel::cluster
