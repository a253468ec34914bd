#include "cluster/decision/own_team.h"

#include <algorithm>
#include <utility>

#include "cluster/decision/hand_over.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

OwnTeam::OwnTeam(const TeamContext& context, Duties duties, bool has_lost_data)
    : context_(context),
      duties_(std::move(duties)),
      id_(duties_.team.owners),
      replica_(context, id_, has_lost_data) {
  Load();
  replica_.TakeBack();
}

void OwnTeam::Load() {
  storage::Check(!office_, "a coordinator has resigned before its log is loaded");
  replica_.Load(duties_.gone);
  replica_.log().SetEpoch(context_.ring.epoch());
  committed_end_ = replica_.log().state().log.end();
  others_.clear();
  for (const NodeId owner : id_) {
    if (owner != context_.self && !std::ranges::binary_search(duties_.gone, owner))
      others_.push_back(owner);
  }
  linked_.clear();
  lease_.Forget();
  lease_questions_.clear();
  peer_changes_ = UINT64_MAX;
}

// When an owner is declared dead, the team starts anew without it. A holder first finishes its
// writes, which would otherwise be uncertain. It starts anew in Committed, once its term has ended.
void OwnTeam::SetDuties(Duties duties, Time now) {
  const bool has_other_majority = duties.gone != duties_.gone;
  const bool ends_term_first = office_ && duties.gone.size() > duties_.gone.size();
  const bool has_new_epoch = duties.epoch != duties_.epoch;
  duties_ = std::move(duties);
  if (ends_term_first) {
    office_->needs_new_term = true;
  } else if (has_other_majority) {
    StartAnew(now);
  }
  replica_.log().SetEpoch(context_.ring.epoch());
  if (has_new_epoch) election_.Hasten();
}

void OwnTeam::StartAnew(Time now) {
  Resign();
  election_.GiveUp(now.monotonic_us);
  replica_.EndEntry(now);
  replica_.Stage();
  Load();
}

// ---- decisions

bool OwnTeam::IsOutdated() const {
  return office_->needs_new_term || !replica_.log().MayDecideSince(duties_.epoch);
}

bool OwnTeam::MayDecide(Partition partition) const {
  return office_ && duties_.serving[partition] && replica_.is_established() &&
         replica_.log().MayDecideSince(duties_.epoch) && context_.store.IsComplete(partition) &&
         context_.store.promises().promised(partition) <= office_->term;
}

bool OwnTeam::Enter(Partition partition) {
  if (!office_) return false;
  const bool has_numbers = context_.store.promises().HasNumbersLeft(partition, office_->term);
  office_->needs_new_term |= !has_numbers && duties_.serving[partition];
  if (IsOutdated() || !MayDecide(partition) || (!successors_.empty() && office_->has_had_turn) ||
      !HearsMajority())
    return false;
  ++office_->deciding;
  return true;
}

// An entry for doubted followers would probably be taken back, and its writes be uncertain.
bool OwnTeam::HearsMajority() const {
  const PeerHealth& health = context_.peers.health();
  if (!health.has_doubts()) return true;
  const auto heard =
      std::ranges::count_if(linked_, [&](NodeId node) { return !health.IsDoubted(node); });
  return std::cmp_greater_equal(heard + 1, replica_.log().majority());
}

bool OwnTeam::AwaitTerm(Partition partition, int64_t now_us) {
  if (!duties_.serving[partition] ||
      !(context_.store.IsComplete(partition) || context_.collector.CompleteIfAllIsHere(partition)))
    return false;
  // A command on several partitions enters only its first one.
  if (office_ && !context_.store.promises().HasNumbersLeft(partition, office_->term))
    office_->needs_new_term = true;
  return std::exchange(awaited_until_us_, now_us + 2 * context_.options.retry_us) <= now_us;
}

void OwnTeam::Leave() {
  if (office_ && office_->deciding > 0) --office_->deciding;
}

bool OwnTeam::IsCurrent(Partition partition, size_t owners) {
  return office_ && replica_.is_established() && replica_.log().MayDecideSince(duties_.epoch) &&
         catch_up_.IsCurrent(partition, std::max(owners, replica_.log().majority()));
}

void OwnTeam::Add(Partition partition, const LoggedChange& change, Time now) {
  storage::Check(office_.has_value(), "only a coordinator adds entries");
  const LogIndex index = replica_.Add(change.ref, change.effect, change.effect.delta);
  if (!change.effect.dots.empty()) context_.leases.last_entry[partition] = index;
  carried_.Add(index, change.write, change.has_quorum, now.monotonic_us);
}

void OwnTeam::AddRecord(Partition partition, const KeyRef& ref, Time now) {
  NoteCopy(partition, replica_.AddRecord(ref, {}, {}), now.monotonic_us);
}

bool OwnTeam::Carries(NodeId node) const {
  return office_ && std::ranges::binary_search(linked_, node) && context_.peers.IsWell(node) &&
         !replica_.log().IsExcluded(node);
}

bool OwnTeam::CarriesToAll() {
  if (!carries_to_all_) {
    carries_to_all_ = std::ranges::all_of(
        id_, [this](NodeId owner) { return owner == context_.self || Carries(owner); });
  }
  return *carries_to_all_;
}

bool OwnTeam::IsStalled(int64_t now_us) const {
  if (!replica_.has_open_keys()) return false;
  return !office_ || (office_->waits_since_us != 0 &&
                      now_us >= office_->waits_since_us + context_.options.timeout_us);
}

// ---- what the replica gets beside the log

bool OwnTeam::NoteWrite(Partition partition, NodeId by) {
  if (!watcher_ || watcher_->node == by || IsPlanted(Mutation::kKeepsForeignWritesSecret))
    return false;
  watcher_->news.set(partition);
  return true;
}

// A replica that rebuilds would log all that it fetches.
bool OwnTeam::MustLog(Partition partition) {
  if (IsPlanted(Mutation::kMergesBesideLog)) return false;
  lease_.Unsettle(partition);
  if (!office_ || !office_->is_exact || others_.empty()) return false;
  if (replica_.log().coordinates() && duties_.serving[partition] &&
      context_.store.IsComplete(partition))
    return true;
  catch_up_.Unshare(partition);
  return false;
}

void OwnTeam::NoteCopy(Partition partition, LogIndex index, int64_t now_us) {
  context_.leases.last_entry[partition] = index;
  carried_.AddCopy(index, now_us);
}

// ---- reads

// Whether this node is the holder, and its replica has what an exact read of the partition shows.
bool OwnTeam::IsReadable(Partition partition) {
  return IsReadableIfCurrent(partition) &&
         catch_up_.IsCurrent(partition, replica_.log().majority());
}

bool OwnTeam::IsReadableIfCurrent(Partition partition) const {
  return MayDecide(partition) && replica_.has_ended_leases() && IsShared(partition);
}

bool OwnTeam::MayRead(Partition partition, int64_t now_us) {
  if (!others_.empty() && lease_.Want(now_us)) WakeAt(now_us);
  return HasLease(partition, now_us) &&
         (!office_ || catch_up_.IsCurrent(partition, replica_.log().majority()));
}

bool OwnTeam::IsKnownToRead(Partition partition, int64_t now_us) const {
  return HasLease(partition, now_us) &&
         (!office_ || catch_up_.IsKnownCurrent(partition, replica_.log().majority()));
}

// The holder also has to be current in the partition. For a follower, a seal of an epoch that this
// node has not adopted may have handed the partition over.
bool OwnTeam::HasLease(Partition partition, int64_t now_us) const {
  if (others_.empty()) return IsReadableIfCurrent(partition);
  if (!lease_.Lasts(now_us)) return false;
  if (office_) return office_->is_exact && IsReadableIfCurrent(partition);
  return lease_.IsSettled(partition) && context_.store.IsComplete(partition) &&
         (replica_.log().state().sealed_epoch <= context_.ring.epoch() ||
          IsPlanted(Mutation::kConfirmsAnyEpoch));
}

PartitionSet OwnTeam::Readable(PartitionSet wanted, int64_t since_us, int64_t now_us) {
  if (!others_.empty() && !context_.leases.is_enabled && !lease_.IsConfirmedSince(since_us)) {
    const bool is_new = lease_.Want(now_us);
    if (lease_.AskAgain(since_us) || is_new) WakeAt(now_us);
    return {};
  }
  for (Partition each = 0; each < kPartitions; ++each) {
    if (wanted[each] && !MayRead(each, now_us)) wanted.reset(each);
  }
  return wanted;
}

void OwnTeam::AwaitRelease(LogIndex index, int64_t now_us) {
  if (office_ || holder_ == kNoNode || !context_.is_exact()) return;
  const bool is_overdue = now_us >= asked_release_us_ + context_.peers.probe_step_us();
  if (index <= asked_release_ && !is_overdue) return;
  if (asked_release_ > released()) context_.peers.Probe(holder_, asked_release_us_, now_us);
  asked_release_ = std::max(asked_release_, index);
  asked_release_us_ = now_us;
  context_.Send(holder_, id_, AskRelease{index});
}

// An owner that has lost data may have forgotten the promise of a later term.
void OwnTeam::AnswerLease(NodeId from, const AskLease& question, int64_t now_us) {
  const TeamLog& log = replica_.log();
  LeaseGrant grant{.round = question.round, .is_of_holder = office_.has_value()};
  grant.is_granted = question.term == log.state().promised &&
                     (!log.state().has_lost_data || IsPlanted(Mutation::kConfirmsRebuilding));
  if (grant.is_granted && office_) {
    grant.is_granted = office_->is_exact && context_.leases.is_enabled &&
                       replica_.has_ended_leases() && releases_->Admit(from, log, now_us);
    grant.end = log.state().log.end();
  }
  if (grant.is_granted) grants_.Grant(from, question.round, now_us);
  for (const Partition partition : question.unsettled) {
    if (!grant.is_granted || !IsReadable(partition)) continue;
    grant.words.partitions.push_back({partition, context_.ring.EpochOf(partition),
                                      context_.store.incarnations().WordOn(partition)});
  }
  context_.Send(from, id_, std::move(grant));
}

void OwnTeam::TellReleases(Office& office) {
  std::erase_if(office.awaited_releases, [this](const auto& each) {
    if (each.second > released()) return false;
    context_.Send(each.first, id_, ReleasedUpTo{released()});
    return true;
  });
}

// ---- inputs

void OwnTeam::On(NodeId from, TeamMessage message, Time now) {
  FollowLinks();
  if (!std::ranges::binary_search(linked_, from)) return;
  const Term promised = replica_.log().state().promised;
  std::visit(
      [&]<typename Word>(Word& word) {
        if constexpr (std::is_same_v<Word, Sounding>) {
          successors_[from] = word.round;
        } else if constexpr (std::is_same_v<Word, Sounded>) {
          election_.On(from, word);
        } else if constexpr (std::is_same_v<Word, AskHoldings>) {
          if (word.term >= promised) watcher_ = {from, word.term};
        } else if constexpr (std::is_same_v<Word, Holdings>) {
          if (word.term != term()) return;
          catch_up_.On(from, word, now.monotonic_us);
          office_->fetch_us =
              std::min(office_->fetch_us, now.monotonic_us + context_.options.retry_us);
        } else if constexpr (std::is_same_v<Word, AskLease>) {
          lease_questions_.emplace_back(from, std::move(word));
        } else if constexpr (std::is_same_v<Word, LeaseGrant>) {
          const PartitionSet ahead = lease_.On(from, std::move(word));
          if (watcher_) watcher_->news |= ahead;
        } else if constexpr (std::is_same_v<Word, RevokeLease>) {
          const uint64_t round = lease_.End(now.monotonic_us);
          if (promised != kNoTerm) context_.Send(from, id_, LeaseEnded{promised, round});
        } else if constexpr (std::is_same_v<Word, LeaseEnded>) {
          grants_.On(from, word, promised);
        } else if constexpr (std::is_same_v<Word, AskRelease>) {
          if (office_) office_->awaited_releases.try_emplace(from, word.index);
        } else if constexpr (std::is_same_v<Word, ReleasedUpTo>) {
          if (word.index <= replica_.end()) asked_release_ = 0;
          told_released_ = std::max(told_released_, std::min(word.index, replica_.end()));
        } else if constexpr (!kIsAmong<Word, HandOver, PassHandOver>) {
          OnLogMessage(from, std::move(word), now);
        }
      },
      message.word);
}

void OwnTeam::OnLogMessage(NodeId from, LogMessage message, Time now) {
  const TeamLog& log = replica_.log();
  if (const auto* const ack = std::get_if<LogAck>(&message)) {
    if (ack->term == term()) {
      carried_.On(from, *ack);
      grants_.NoteFollows(from);
    }
  } else if (std::holds_alternative<LogPrepare>(message) || log.state().has_lost_data) {
    OwnAnswer(0);
  }
  if (const auto* const promise = std::get_if<LogPromise>(&message);
      promise != nullptr && promise->term == log.state().promised && log.is_candidate())
    grants_.Inherit(promise->leases, others_, now.monotonic_us);
  if (const auto* const append = std::get_if<LogAppend>(&message);
      append != nullptr && append->term >= log.state().promised)
    holder_ = from;
  replica_.On(from, std::move(message), now);
}

// Updates linked_, and tells the log of each change. A peer that has a link but does not answer
// counts as down too. Such a peer is sent no plain writes, so it would lack the records on which
// the deltas in the log build.
void OwnTeam::FollowLinks() {
  const Peers& peers = context_.peers;
  if (std::exchange(peer_changes_, peers.health().changes()) == peers.health().changes()) return;
  for (const NodeId other : others_) {
    const bool follows = peers.health().Answers(other);
    const auto at = std::ranges::lower_bound(linked_, other);
    if (follows == (at != linked_.end() && *at == other)) continue;
    if (!follows) {
      PeerDown(other);
      continue;
    }
    linked_.insert(at, other);
    replica_.log().PeerUp(other);
    election_.Hasten();
    if (!office_) continue;
    carried_.PeerUp(other);
    office_->ask_us = 0;
  }
}

void OwnTeam::PeerDown(NodeId peer) {
  if (!context_.peers.health().IsLinked(peer) && watcher_ && watcher_->node == peer)
    watcher_.reset();
  if (!context_.peers.health().IsLinked(peer)) grants_.PeerDown(peer);
  const auto at = std::ranges::find(linked_, peer);
  if (at == linked_.end()) return;
  linked_.erase(at);
  replica_.log().PeerDown(peer);
  election_.PeerDown(peer);
  election_.Hasten();
  catch_up_.Forget(peer);
  carried_.PeerDown(peer);
  successors_.erase(peer);
  std::erase_if(lease_questions_, [peer](const auto& each) { return each.first == peer; });
}

void OwnTeam::AskAgain(NodeId node) {
  if (office_ && std::ranges::binary_search(linked_, node))
    context_.Send(node, id_, AskHoldings{office_->term});
}

void OwnTeam::Postpone(int64_t by_us) {
  election_.Postpone(by_us);
  if (office_ && office_->waits_since_us != 0) office_->waits_since_us += by_us;
  if (releases_) releases_->Postpone(by_us);
}

void OwnTeam::Resign() {
  replica_.Resign();
  EndOffice(UINT64_MAX);
}

// After a failed commit the disk does not know what the majority has applied.
void OwnTeam::EndOffice(LogIndex stored) {
  if (!office_) return;
  const LogIndex lasting = std::min(releases_->by_majority(), office_->last_free);
  carried_.End(stored == UINT64_MAX ? lasting : 0, releases_->leases_end_us(), stored, Owing());
  WakeAt(0);
  office_.reset();
  releases_.reset();
  catch_up_.ForgetAll();
  lease_.Forget();
}

// ---- what follows from the inputs

void OwnTeam::Advance(Time now) {
  now_ = now;
  next_us_ = INT64_MAX;
  carries_to_all_.reset();
  FollowLinks();
  FollowRole(now);
  if (office_) Coordinate(*office_, now);
  if (!office_) {
    Follow(now);
    FollowRole(now);
    if (office_) WakeAt(now.monotonic_us);
  }
  WakeAt(carried_.OnTime(now.monotonic_us));
  WakeAt(lease_.Advance({replica_.log(), linked_, duties_.serving}, now.monotonic_us));
}

void OwnTeam::FollowRole(Time now) {
  if (!replica_.ApplyChosen(now)) WakeAt(now.monotonic_us + context_.options.retry_us);
  const TeamLog& log = replica_.log();
  if (office_ && (!log.coordinates() || log.term() != office_->term)) EndOffice(UINT64_MAX);
  if (!office_ && log.coordinates()) BeginOffice(now);
}

void OwnTeam::BeginOffice(Time now) {
  TeamLog& log = replica_.log();
  office_ = Office{.term = log.term(), .is_exact = context_.is_exact() || others_.empty()};
  releases_.emplace(context_, id_, others_, grants_);
  log.Release(log.state().log.start);
  watcher_.reset();
  told_released_ = 0;
  for (const Partition partition : ListOf(duties_.team.partitions))
    context_.leases.last_entry[partition] = log.state().log.end();
  catch_up_.Begin(office_->is_exact ? duties_.serving : PartitionSet(), log.majority());
  for (const NodeId follower : linked_) carried_.PeerUp(follower);
  election_.Advance({log, others_, {}}, now);
  ++context_.statistics.take_overs;
}

// ---- a coordinator

void OwnTeam::Coordinate(Office& office, Time now) {
  const int64_t now_us = now.monotonic_us;
  const LogIndex by_majority = replica_.log().AppliedByMajority();
  const bool has_gone_on = std::exchange(office.by_majority, by_majority) != by_majority;
  if (has_gone_on || office.waits_since_us == 0) office.waits_since_us = now_us;
  if (by_majority == replica_.end()) office.waits_since_us = 0;
  office.needs_new_term |= !office.is_exact && context_.is_exact();
  if (MustResign(office, now_us)) {
    if (IsOutdated()) election_.Hasten();
    releases_->Advance(replica_.log(), now_us);
    return Resign();
  }
  KeepFollowersInStep(office, now_us);
  AskAboutUnshared(office, now_us);
  if (duties_.leaving.any() && !IsOutdated() && replica_.log().IsSealed(duties_.epoch))
    HandOverLeaving(office, now_us);
}

bool OwnTeam::MustResign(Office& office, int64_t now_us) {
  const TeamLog& log = replica_.log();
  if (office.waits_since_us != 0) {
    const int64_t due_us = office.waits_since_us + context_.options.deadline_us;
    if (now_us >= due_us || linked_.size() + 1 < log.majority()) return true;
    WakeAt(std::min(due_us, now_us + context_.peers.probe_step_us()));
    for (const NodeId follower : linked_)
      context_.peers.Probe(follower, office.waits_since_us, now_us);
  }
  if (successors_.empty() && !IsOutdated()) {
    office.leaves_by_us = 0;
    return false;
  }
  if (office.leaves_by_us == 0) office.leaves_by_us = now_us + context_.options.patience_us();
  WakeAt(now_us + context_.options.retry_us / 10);
  // An entry that is not released by then has to outwait the leases.
  const bool is_idle =
      office.deciding == 0 && (office.has_had_turn || IsOutdated()) && released() == replica_.end();
  return office.waits_since_us == 0 && (is_idle || now_us >= office.leaves_by_us);
}

void OwnTeam::KeepFollowersInStep(Office& office, int64_t now_us) {
  TeamLog& log = replica_.log();
  const int64_t heartbeat_us = context_.options.heartbeat_us;
  const bool has_entries = log.state().log.start < replica_.end();
  if (office.heartbeat_us != 0 && now_us >= office.heartbeat_us) {
    log.Heartbeat();
    office.heartbeat_us = 0;
  }
  if (office.heartbeat_us == 0 && has_entries) office.heartbeat_us = now_us + heartbeat_us;
  if (office.heartbeat_us != 0) WakeAt(office.heartbeat_us);

  if (now_us >= office.ask_us) {
    office.ask_us = now_us + context_.options.timeout_us;
    for (const NodeId follower : linked_) {
      if (!catch_up_.HasHeard(follower)) AskAgain(follower);
    }
    // An owner that has lost data follows only a term that all owners have promised. So a new term
    // is needed once such an owner is complete again and all owners are linked.
    const auto is_complete = [this](NodeId node) {
      return context_.copies.IsCompleteIn(node, duties_.team.partitions);
    };
    office.needs_new_term |= linked_ == others_ && std::ranges::any_of(log.Excluded(), is_complete);
  }
  if (now_us >= office.fetch_us)
    office.fetch_us =
        catch_up_.FetchMissing(duties_.leaving, now_us) ? now_us + heartbeat_us : INT64_MAX;
  WakeAt(office.fetch_us);
}

// Copies and hints that are on their way usually share a partition, and cost less than a
// comparison.
void OwnTeam::AskAboutUnshared(Office& office, int64_t now_us) {
  if (!catch_up_.has_unshared()) {
    office.share_us = office.share_pause_us = 0;
    return;
  }
  const TeamOptions& options = context_.options;
  if (now_us < office.share_us) return WakeAt(office.share_us);
  office.share_pause_us =
      std::clamp(2 * office.share_pause_us, options.retry_us, options.deadline_us);
  const bool has_asked = std::exchange(office.share_us, now_us + office.share_pause_us) != 0;
  WakeAt(office.share_us);
  const std::vector<Partition> unshared = catch_up_.AskAboutUnshared();
  if (!has_asked || unshared.empty()) return;
  for (const NodeId follower : linked_) AskAgain(follower);
  RepairSchedule& schedule = context_.anti_entropy.schedule();
  const auto is_behind = [this](NodeId node) { return context_.standings.IsBehind(node); };
  if (office.share_pause_us < options.deadline_us || !schedule.is_on() ||
      std::ranges::any_of(linked_, is_behind))
    return;
  for (const Partition partition : unshared) schedule.CompareNow(partition, now_us);
}

// Sends HandOver to the next owners of the leaving partitions, and repeats it with growing pauses
// until the ring changes. Each message names only the partitions in which this node is current. A
// repeated one also goes through a third member.
void OwnTeam::HandOverLeaving(Office& office, int64_t now_us) {
  if (now_us < office.hand_over_us) return WakeAt(office.hand_over_us);
  const TeamOptions& options = context_.options;
  const bool may_be_open = (duties_.leaving & duties_.serving).any() && replica_.has_open_keys();
  if (may_be_open && !context_.quiet.Allows()) return WakeAt(now_us + options.retry_us);
  const bool is_repeated = office.hand_over_pause_us != 0;
  office.hand_over_pause_us =
      std::clamp(2 * office.hand_over_pause_us, options.retry_us, options.deadline_us / 2);
  WakeAt(office.hand_over_us = now_us + office.hand_over_pause_us);
  std::map<NodeId, HandOver> messages;
  for (const Partition partition : ListOf(duties_.leaving)) {
    if (!catch_up_.IsCurrent(partition, replica_.log().majority())) continue;
    OwnerWord word = context_.store.incarnations().WordOn(partition);
    if (!IsPlanted(Mutation::kHandsOverNoTerm))
      word.promised = std::max(word.promised, office.term);
    for (const NodeId heir : HeirsOf(context_.ring, partition))
      messages[heir].words.partitions.push_back(
          {partition, context_.ring.EpochOf(partition), word});
  }
  for (auto& [heir, message] : messages) {
    if (is_repeated && heir != context_.self && context_.is_exact()) {
      if (const NodeId third = ThirdFor(context_, heir, message); third != kNoNode)
        context_.Send(third, id_, PassHandOver{heir, message.words});
    }
    heir == context_.self ? context_.arrivals.On(heir, message, now_us)
                          : context_.Send(heir, id_, std::move(message));
  }
}

// ---- an owner that does not coordinate

void OwnTeam::Follow(Time now) {
  const int64_t now_us = now.monotonic_us;
  if (replica_.has_open_keys()) {
    if (now_us < take_back_us_) return WakeAt(take_back_us_);
    replica_.TakeBack();
  }
  // If the chosen owner has the term by now, this node's sounding would depose it and end its
  // script. A call that waits here may have been kept from asking again by a long turn.
  if (election_.is_under_way() && !replica_.log().is_candidate() &&
      now_us >= awaited_until_us_ + context_.options.patience_us() && holder_ != kNoNode &&
      holder_ == context_.choice.Of(duties_.team))
    election_.GiveUp(now_us);
  const auto advance = [&] {
    if (election_.is_under_way()) election_.Advance({replica_.log(), others_, OwnAnswer(0)}, now);
  };
  advance();
  if (replica_.log().coordinates()) return;
  std::erase_if(successors_, [this](const auto& each) {
    if (!election_.GiveWayTo(each.first)) return false;
    context_.Send(each.first, id_, OwnAnswer(each.second));
    return true;
  });
  const bool reaches_majority = linked_.size() + 1 >= replica_.log().majority();
  const bool is_awaited = now_us < awaited_until_us_;
  const bool wants_term =
      !election_.is_under_way() && reaches_majority && (is_awaited || IsChosenToCoordinate());
  if (wants_term && election_.MayBegin(is_awaited, now_us)) {
    election_.Begin(now_us);
    advance();
  }
  if (wants_term || election_.is_under_way()) WakeAt(now_us + context_.options.retry_us);
}

// Whether this node should take over although no decision waits here.
bool OwnTeam::IsChosenToCoordinate() const {
  return duties_.team.partitions.any() && context_.choice.Of(duties_.team) == context_.self &&
         !context_.ways.Defers(duties_.team);
}

// Returns this node's answer to a Sounding. First it tells the log the highest term promised for
// the team's partitions, and whether all of them are complete after a loss of data. It ends their
// rebuild at once where nothing is missing: the members of a new cluster begin by rebuilding, and
// clients should not have to wait for that.
Sounded OwnTeam::OwnAnswer(uint64_t round) {
  TeamLog& log = replica_.log();
  Replica& store = context_.store;
  Term highest = kNoTerm;
  bool is_complete = log.state().has_lost_data;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!duties_.team.partitions[partition]) continue;
    is_complete = is_complete && (store.IsComplete(partition) ||
                                  context_.collector.CompleteIfAllIsHere(partition));
    highest = std::max(highest, store.promises().promised(partition));
  }
  if (is_complete) log.NoteComplete();
  if (highest > log.state().promised) log.Inherit(highest);
  using Vote = Sounded::Vote;
  return {round, log.highest_term(),
          !log.state().has_lost_data ? Vote::kCounts
          : is_complete              ? Vote::kNeedsAll
                                     : Vote::kRebuilds};
}

void OwnTeam::TellHoldings() {
  if (!watcher_ || (!watcher_->wants_all && watcher_->news.none())) return;
  if (watcher_->term < replica_.log().state().promised) return watcher_.reset();
  Holdings holdings{.term = watcher_->term, .is_of_all = std::exchange(watcher_->wants_all, false)};
  const PartitionSet news = std::exchange(watcher_->news, {});
  for (const Partition partition : ListOf(holdings.is_of_all ? duties_.team.partitions : news)) {
    if (!context_.store.Owns(partition)) continue;
    OwnerWord word = context_.store.incarnations().WordOn(partition);
    word.rebuilding = word.rebuilding && !context_.store.vnodes().IsOnlyBehind(partition);
    holdings.words.partitions.push_back(
        {partition, context_.ring.EpochOf(partition), std::move(word)});
  }
  context_.Send(watcher_->node, id_, std::move(holdings));
}

// ---- the end of a turn

bool OwnTeam::IsReleasableOrOver(Term of_term, LogIndex index, Time now) {
  if (of_term != term()) return !carried_.has_ending();
  replica_.EndEntry(now);
  return index <= releases_->Advance(replica_.log(), now.monotonic_us);
}

bool OwnTeam::Stage(LogIndex last_free, Time now) {
  now_ = now;
  replica_.EndEntry(now);
  if (office_) {
    TeamLog& log = replica_.log();
    office_->has_had_turn |= replica_.is_established();
    office_->last_free = last_free;
    const LogIndex released = std::max(
        std::min(releases_->Advance(log, now.monotonic_us), last_free), log.state().log.start);
    WakeAt(releases_->next_us());
    log.Release(released);
    carried_.Release(released, log.state().log);
    carried_.Report(now.monotonic_us - context_.options.deadline_us, Owing());
    if (duties_.leaving.any() && released > log.state().log.start) WakeAt(now.monotonic_us);
    if (carried_.has_entries()) WakeAt(now.monotonic_us + context_.options.timeout_us);
  }
  return replica_.Stage();
}

// After a good commit, the Holdings are sent before the log's messages. So the coordinator has them
// by the time it learns that it may decide. After a failed commit, the log is loaded again and its
// open entries are taken back. If commits keep failing, that is tried after a pause, and not in
// every turn.
void OwnTeam::Committed(bool committed, Time now) {
  carries_to_all_.reset();
  if (committed) {
    failed_commits_ = 0;
    committed_end_ = replica_.log().state().log.end();
    TellHoldings();
    replica_.SendMessages([&] { return grants_.Name(others_, now.monotonic_us); });
    for (const auto& [from, question] : lease_questions_)
      AnswerLease(from, question, now.monotonic_us);
    lease_questions_.clear();
    if (office_) return TellReleases(*office_);
    const bool counts_gone_owner = 1 + others_.size() + duties_.gone.size() > id_.size();
    if (counts_gone_owner) {
      StartAnew(now);
      WakeAt(now.monotonic_us);
    }
    return;
  }
  EndOffice(committed_end_);
  election_.GiveUp(now.monotonic_us);
  Load();
  take_back_us_ = now.monotonic_us + (failed_commits_++ == 0 ? 0 : context_.options.deadline_us);
  WakeAt(take_back_us_);
}

}  // namespace cartwheel::cluster
