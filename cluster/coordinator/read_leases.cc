#include "cluster/coordinator/read_leases.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "storage/checksum.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void ReadLeases::SetEnabled(bool enabled) {
  if (std::exchange(enabled_, enabled) && !enabled)
    peers_.outbox().SendToAll(LeaseReply{.passes_over = true});
}

void ReadLeases::SetLevels(const Levels& levels) {
  const Levels before = std::exchange(options_.levels, levels);
  if (before.r == levels.r && before.w == levels.w) return;
  Forget();
  peers_.outbox().SendToAll(LeaseReply{.passes_over = true});
}

// ---- reads

bool ReadLeases::Allows(Partition partition, const Levels& levels, int64_t now_us) {
  if (levels.pr > 0 || levels.r > options_.levels.r) return false;
  if (levels.r == 1 || store_.is_alone()) return IsRead(partition);
  if (!enabled_ || !store_.Owns(partition)) return false;
  __builtin_prefetch(&everywhere_[partition]);  // the caller calls IsEverywhere soon afterwards
  const size_t team = ring_.teams().IndexOf(partition);
  Lease& lease = leases_[team];
  if (lease.wanted_until_us == 0) wanted_.push_back(team);
  lease.wanted_until_us = now_us + options_.wanted_for_us;
  if (IsPlanted(Mutation::kReadsClockEarly)) now_us = std::min(now_us, next_round_us_);
  return now_us < lease.alone_until_us && now_us >= not_before_us_ && store_.IsComplete(partition);
}

std::vector<Partition> ReadLeases::Unconfirmed() const {
  std::vector<Partition> partitions;
  if (rounds_.empty()) return partitions;
  for (const Question& question : rounds_.front().questions) {
    if (question.confirmations_missing > 0) partitions.push_back(question.partition);
  }
  return partitions;
}

bool ReadLeases::IsEverywhere(Partition partition, const Context& context) const {
  const Bases& bases = everywhere_[partition];
  return context.IsWithin([&bases](ActorId actor) {
    const auto base = std::ranges::find(bases, actor, &Dot::actor);
    return base == bases.end() ? 0 : base->number;
  });
}

// Whether this replica's answer would count as that of a complete owner in a quorum read.
// The partitions of a team share their owners and their lease, so one of them stands for all.
bool ReadLeases::AllowsAll(const Levels& levels, int64_t now_us) {
  const Vnodes& vnodes = store_.vnodes();
  return Allows(0, levels, now_us) &&
         std::ranges::none_of(
             std::views::iota(Partition{0}, Partition{kPartitions}),
             [&](Partition each) { return vnodes.IsRebuilding(each) || ring_.IsMoving(each); });
}

bool ReadLeases::IsRead(Partition partition) const {
  return store_.Owns(partition) && store_.IsComplete(partition) &&
         std::ranges::count(ring_.OwnersOf(partition), self_) > 0;
}

// ---- writes

bool ReadLeases::Awaits(NodeId owner, Partition partition, const Levels& levels) const {
  if (!enabled_ || peers_.health().IsPassedOver(owner) || IsPlanted(Mutation::kSkipsThirdOwner))
    return false;
  return std::cmp_greater(levels.w + options_.levels.r, ring_.OwnersOf(partition).size());
}

void ReadLeases::PassOver(NodeId owner) {
  if (!peers_.health().PassOver(owner)) return;
  ++passed_over_;
  peers_.SendAnyway(owner, LeaseReply{.passes_over = true});
}

// ---- questions and answers

void ReadLeases::OnTime(int64_t now_us) {
  if (now_us >= NextDeadline()) BeginRound(now_us);
}

void ReadLeases::BeginRound(int64_t now_us) {
  int64_t last_read_us = INT64_MIN;
  for (const size_t team : wanted_)
    last_read_us = std::max(last_read_us, leases_[team].wanted_until_us - options_.wanted_for_us);
  std::erase_if(wanted_, [&](size_t team) {
    int64_t& until_us = leases_[team].wanted_until_us;
    if (until_us <= now_us) until_us = 0;
    return until_us == 0;
  });
  // While no client reads, rounds are 2.5 times as far apart. A late answer may then leave a gap
  // between two leases, but no read is there to suffer from it.
  const bool is_idle = last_read_us + options_.holds_for_us < now_us;
  next_round_us_ = now_us + options_.ask_every_us * (is_idle ? 5 : 2) / 2;
  std::erase_if(rounds_, [&](const Round& round) {
    return round.asked_us + options_.holds_for_us <= now_us;
  });
  for (Round& round : rounds_) ConfirmArrived(round);
  if (!wanted_.empty()) Ask(now_us);
}

uint64_t ReadLeases::DigestOfReceived(Partition partition) {
  encoded_.clear();
  store_.vnodes().Of(partition).received.EncodeTo(encoded_);
  return storage::ChecksumOf(encoded_, 0);
}

void ReadLeases::Ask(int64_t now_us) {
  Round& round = rounds_.emplace_back(Round{++last_round_, now_us, {}, {}, {}});
  std::map<NodeId, LeaseRequest> messages;
  PartitionSet wanted;
  for (const size_t team : wanted_) {
    const PartitionSet& its = ring_.teams().all()[team].partitions;
    round.unconfirmed[team] = its.count();
    wanted |= its;
  }
  const std::vector<Partition> partitions = ListOf(wanted);
  round.questions.reserve(partitions.size());
  for (const Partition partition : partitions) {
    if (!IsRead(partition)) continue;
    const auto owners = ring_.OwnersOf(partition);
    const int others = static_cast<int>(ring_.HoldersOf(partition).size()) - 1;
    Question& question = round.questions.emplace_back(
        Question{partition, options_.levels.Over(owners.size()).r, others, {}, {}});
    store_.vnodes().Of(partition).received.AppendBases(question.common);
    Confirm(round, question, now_us);  // this owner itself is the first of the R confirmations
    const LeaseRequest::OfPartition asked{partition, ring_.EpochOf(partition),
                                          DigestOfReceived(partition)};
    for (const NodeId owner : owners) {
      if (owner != self_) messages[owner].partitions.push_back(asked);
    }
  }
  for (auto& [owner, message] : messages) {
    message.round = round.number;
    if (peers_.IsHealthy(owner) && peers_.SendAnyway(owner, message))
      round.awaited.push_back(owner);
  }
}

void ReadLeases::On(NodeId from, const LeaseRequest& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  if (peers_.health().IsPassedOver(from)) peers_.Nudge(from, now_us);
  const bool waits = enabled_ && !peers_.health().IsPassedOver(from) && peers_.IsHealthy(from) &&
                     !peers_.status().IsFull(from);
  LeaseReply answer{.round = message.round, .passes_over = !waits};
  answer.partitions.reserve(message.partitions.size());
  for (const auto& [partition, epoch, digest] : message.partitions) {
    if (epoch != ring_.EpochOf(partition) && !IsPlanted(Mutation::kConfirmsAnyEpoch)) continue;
    if (!store_.IsComplete(partition) && !IsPlanted(Mutation::kConfirmsRebuilding)) continue;
    answer.partitions.push_back({partition});
    if (digest != DigestOfReceived(partition))
      answer.partitions.back().received = store_.vnodes().Of(partition).received;
  }
  peers_.SendAnyway(from, answer);
}

void ReadLeases::On(NodeId from, const LeaseReply& message, Time now) {
  const int64_t now_us = now.monotonic_us;
  if (message.passes_over) not_before_us_ = now_us + options_.holds_for_us;
  const auto round = std::ranges::find(rounds_, message.round, &Round::number);
  if (round == rounds_.end() || std::erase(round->awaited, from) == 0) return;
  auto question = round->questions.begin();
  for (const auto& [partition, received] : message.partitions) {
    while (question != round->questions.end() && question->partition < partition) ++question;
    if (question == round->questions.end() || question->partition != partition) continue;
    if (received) {
      for (Dot& base : question->common)
        base.number = std::min(base.number, received->BaseOf(base.actor));
    }
    if (--question->answers_missing == 0) everywhere_[partition] = question->common;
    if (question->confirmations_missing <= 0) continue;
    if (!received || store_.vnodes().Of(partition).received.Includes(*received) ||
        IsPlanted(Mutation::kReadsWithoutNews)) {
      Confirm(*round, *question, IsPlanted(Mutation::kAgesFromAnswer) ? now_us : round->asked_us);
    } else {
      question->not_here.push_back(*received);
    }
  }
}

void ReadLeases::ConfirmArrived(Round& round) {
  for (Question& question : round.questions) {
    size_t arrived = std::erase_if(question.not_here, [&](const ReceivedDots& named) {
      return store_.vnodes().Of(question.partition).received.Includes(named);
    });
    for (; arrived > 0; --arrived) Confirm(round, question, round.asked_us);
  }
}

void ReadLeases::Confirm(Round& round, Question& question, int64_t asked_us) {
  const size_t team = ring_.teams().IndexOf(question.partition);
  if (--question.confirmations_missing != 0 || --round.unconfirmed.at(team) != 0) return;
  int64_t& until_us = leases_[team].alone_until_us;
  until_us = std::max(until_us, asked_us + options_.holds_for_us);
  if (IsPlanted(Mutation::kReadsAloneForEver)) until_us = INT64_MAX;
}

void ReadLeases::Forget() {
  rounds_.clear();
  for (Lease& lease : leases_) lease.alone_until_us = 0;
  for (Bases& bases : everywhere_) bases.clear();
}

// A new ring numbers the teams anew, so all state that is indexed by team is dropped.
void ReadLeases::RingChanged() {
  Forget();
  for (const size_t team : std::exchange(wanted_, {})) leases_[team] = {};
  next_round_us_ = 0;
}

}  // namespace cartwheel::cluster
