#include "cluster/coordinator/lone_reads.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/checksum.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void LoneReads::SetEnabled(bool enabled) {
  if (std::exchange(enabled_, enabled) && !enabled) peers_.SendToAll(TellNews{.passes_over = true});
}

void LoneReads::SetLevels(const Levels& levels) {
  const Levels before = std::exchange(options_.levels, levels);
  if (before.r == levels.r && before.w == levels.w) return;
  Forget(PartitionSet().set());
  peers_.SendToAll(TellNews{.passes_over = true});
}

// ---- reads

bool LoneReads::Allows(Partition partition, const Levels& levels, int64_t now_us) {
  if (levels.pr > 0 || levels.r > options_.levels.r) return false;
  if (levels.r == 1 || store_.is_alone()) return IsRead(partition);
  if (!enabled_ || !store_.Owns(partition)) return false;
  __builtin_prefetch(&everywhere_[partition]);  // the caller looks at it after the record
  State& state = states_[partition];
  if (state.wanted_until_us == 0) wanted_.push_back(partition);
  state.wanted_until_us = now_us + options_.wanted_for_us;
  if (IsPlanted(Mutation::kReadsClockEarly)) now_us = std::min(now_us, next_round_us_);
  return now_us < state.alone_until_us && now_us >= not_before_us_ && store_.IsComplete(partition);
}

bool LoneReads::AllowsSoon(Partition partition, const Levels& levels, int64_t now_us) {
  const size_t wanted = wanted_.size();
  const bool allows = Allows(partition, levels, now_us);
  if (wanted_.size() > wanted) wanted_soon_.push_back(partition);
  return allows;
}

bool LoneReads::IsEverywhere(Partition partition, const Context& context) const {
  const Bases& bases = everywhere_[partition];
  return context.IsWithin([&bases](ActorId actor) {
    const auto base = std::ranges::find(bases, actor, &Dot::actor);
    return base == bases.end() ? 0 : base->number;
  });
}

// Whether this replica counts in a quorum read.
bool LoneReads::IsRead(Partition partition) const {
  return store_.Owns(partition) && store_.IsComplete(partition) &&
         std::ranges::count(ring_.OwnersOf(partition), self_) > 0;
}

// ---- writes

bool LoneReads::Awaits(NodeId owner, Partition partition, const Levels& levels) const {
  if (!enabled_ || peers_.IsPassedOver(owner) || IsPlanted(Mutation::kSkipsThirdOwner))
    return false;
  return std::cmp_greater(levels.w + options_.levels.r, ring_.OwnersOf(partition).size());
}

void LoneReads::PassOver(NodeId owner) {
  if (!peers_.PassOver(owner)) return;
  ++passed_over_;
  peers_.SendAnyway(owner, TellNews{.passes_over = true});
}

// ---- questions and answers

void LoneReads::OnTime(int64_t now_us) {
  if (now_us < NextDeadline()) return;
  now_us >= next_round_us_ ? BeginRound(now_us) : Ask(wanted_soon_, now_us);
  wanted_soon_.clear();
}

void LoneReads::BeginRound(int64_t now_us) {
  int64_t last_read_us = INT64_MIN;
  for (const Partition partition : wanted_)
    last_read_us =
        std::max(last_read_us, states_[partition].wanted_until_us - options_.wanted_for_us);
  const bool gives_all_up =
      last_read_us + 4 * options_.holds_for_us < now_us && wanted_.size() > options_.most_kept_idle;
  std::erase_if(wanted_, [&](Partition partition) {
    int64_t& until_us = states_[partition].wanted_until_us;
    if (until_us <= now_us || gives_all_up) until_us = 0;
    return until_us == 0;
  });
  // While no client reads, the leases need no reserve for answers that are late.
  const bool is_idle = last_read_us + options_.holds_for_us < now_us;
  next_round_us_ = now_us + options_.ask_every_us * (is_idle ? 5 : 2) / 2;
  std::erase_if(rounds_, [&](const Round& round) {
    return round.asked_us + options_.holds_for_us <= now_us;
  });
  for (Round& round : rounds_) ConfirmArrived(round);
  Ask(wanted_, now_us);
}

uint64_t LoneReads::DigestOfReceived(Partition partition) {
  encoded_.clear();
  store_.VnodeOf(partition).received.EncodeTo(encoded_);
  return storage::ChecksumOf(encoded_, 0);
}

void LoneReads::Ask(std::vector<Partition>& partitions, int64_t now_us) {
  Round& round = rounds_.emplace_back(Round{++last_round_, now_us, {}, {}});
  std::map<NodeId, AskNews> messages;
  if (!std::ranges::is_sorted(partitions)) std::ranges::sort(partitions);
  round.questions.reserve(partitions.size());
  for (const Partition partition : partitions) {
    if (!IsRead(partition)) continue;
    const auto owners = ring_.OwnersOf(partition);
    const int others = static_cast<int>(ring_.HoldersOf(partition).size()) - 1;
    Question& question = round.questions.emplace_back(
        Question{partition, options_.levels.Over(owners.size()).r, others, {}, {}});
    store_.VnodeOf(partition).received.AppendBases(question.common);
    Confirm(question, now_us);  // this owner is one of R
    const AskNews::OfPartition asked{partition, ring_.EpochOf(partition),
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

void LoneReads::On(NodeId from, const AskNews& message, int64_t now_us) {
  if (peers_.IsPassedOver(from)) peers_.Nudge(from, now_us);
  const bool waits =
      enabled_ && !peers_.IsPassedOver(from) && peers_.IsHealthy(from) && !peers_.IsFull(from);
  TellNews answer{.round = message.round, .passes_over = !waits};
  answer.partitions.reserve(message.partitions.size());
  for (const auto& [partition, epoch, digest] : message.partitions) {
    if (epoch != ring_.EpochOf(partition) && !IsPlanted(Mutation::kConfirmsAnyEpoch)) continue;
    if (!store_.IsComplete(partition) && !IsPlanted(Mutation::kConfirmsRebuilding)) continue;
    answer.partitions.push_back({partition});
    if (digest != DigestOfReceived(partition))
      answer.partitions.back().received = store_.VnodeOf(partition).received;
  }
  peers_.SendAnyway(from, answer);
}

void LoneReads::On(NodeId from, const TellNews& message, int64_t now_us) {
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
    if (!received || store_.VnodeOf(partition).received.Includes(*received) ||
        IsPlanted(Mutation::kReadsWithoutNews)) {
      Confirm(*question, IsPlanted(Mutation::kAgesFromAnswer) ? now_us : round->asked_us);
    } else {
      question->not_here.push_back(*received);
    }
  }
}

void LoneReads::ConfirmArrived(Round& round) {
  for (Question& question : round.questions) {
    size_t arrived = std::erase_if(question.not_here, [&](const ReceivedDots& named) {
      return store_.VnodeOf(question.partition).received.Includes(named);
    });
    for (; arrived > 0; --arrived) Confirm(question, round.asked_us);
  }
}

void LoneReads::Confirm(Question& question, int64_t asked_us) {
  if (--question.confirmations_missing != 0) return;
  int64_t& until_us = states_[question.partition].alone_until_us;
  until_us = std::max(until_us, asked_us + options_.holds_for_us);
  if (IsPlanted(Mutation::kReadsAloneForEver)) until_us = INT64_MAX;
}

void LoneReads::Forget(const PartitionSet& partitions) {
  for (Round& round : rounds_) {
    std::erase_if(round.questions,
                  [&](const Question& each) { return partitions[each.partition]; });
  }
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    if (!partitions[partition]) continue;
    states_[partition].alone_until_us = 0;
    everywhere_[partition].clear();
  }
}

}  // namespace cartwheel::cluster
