#include "tests/sim/played_release_03.h"

#include <algorithm>

#include "cluster/team/entry.h"
#include "cluster/wire/frame.h"
#include "cluster/wire/message_codec.h"
#include "storage/check.h"

namespace cartwheel::sim {

using cluster::LogRefusal;
using cluster::Refusal;

// ---- what the node says

void PlayedRelease03::Say(cluster::NodeId to, std::string_view frames) {
  Peer& peer = upgraded_.at(to);
  while (const auto frame = cluster::PeekFrame(frames)) {
    const std::string_view bytes = frames.substr(0, cluster::kFrameHead + frame->payload.size());
    frames.remove_prefix(bytes.size());
    const cluster::Message message = cluster::DecodeMessage(*frame).value();
    if (const auto* const talk = std::get_if<cluster::TeamTalk>(&message)) {
      Translate(peer, cluster::DecodeTeamMessage(talk->bytes).value());
    } else if (!std::holds_alternative<cluster::Standing>(message) &&
               !std::holds_alternative<cluster::TellHorizons>(message)) {
      peer.output += bytes;
    }
  }
}

// It gets no holdings, so it reads a majority before each decision, as release 0.3 does without a
// lease.
void PlayedRelease03::Translate(Peer& peer, const cluster::TeamMessage& message) {
  const cluster::Team* const team = ring_.teams().Find(message.team);
  if (team == nullptr) return;
  Follower& follower = peer.teams[message.team];
  if (const auto* const sounding = std::get_if<cluster::Sounding>(&message.word)) {
    follower.round = sounding->round;
    AskPromise(peer, cluster::ListOf(team->partitions).front(), cluster::kNoTerm);
  } else if (const auto* const prepare = std::get_if<cluster::LogPrepare>(&message.word)) {
    follower.asked = prepare->term;
    follower.promises = 0;
    for (const cluster::Partition partition : cluster::ListOf(team->partitions))
      AskPromise(peer, partition, prepare->term);
  } else if (const auto* const append = std::get_if<cluster::LogAppend>(&message.word)) {
    follower.appends.push_back({append->term,
                                append->start,
                                append->after,
                                {append->entries.begin(), append->entries.end()}});
    SendNext(peer, message.team, follower);
  }
}

void PlayedRelease03::AskPromise(Peer& peer, cluster::Partition partition,
                                 cluster::Term term) const {
  AppendFrame(cluster::AskPromise{partition, ring_.EpochOf(partition), term}, peer.output);
}

// A read with the term stands for entries that change nothing.
void PlayedRelease03::SendNext(Peer& peer, const cluster::TeamId& team, Follower& follower) {
  while (follower.awaited.empty() && !follower.appends.empty()) {
    const Append& next = follower.appends.front();
    if (next.term != follower.ack.term || next.after > follower.ack.stored) {
      if (next.after != next.start) {
        Answer(peer, team, LogRefusal{next.term, LogRefusal::Reason::kGap, next.term, next.after});
        follower.appends.pop_front();
        continue;
      }
      follower.ack = {next.term, next.start, next.start, next.start};
    }
    if (const std::string copies = CopiesOf(next, follower); !copies.empty()) {
      AppendFrame(cluster::Together{copies}, peer.output);
      return;
    }
    const std::string key = KeyOf(team);
    AppendFrame(cluster::Read{.id = Await(follower),
                              .ref = {0, key},
                              .epoch = ring_.EpochOf(cluster::PartitionOfKey(key)),
                              .term = next.term},
                peer.output);
  }
}

std::string PlayedRelease03::CopiesOf(const Append& append, Follower& follower) {
  std::vector<cluster::LoggedWrite> writes;
  for (size_t i = follower.ack.stored - append.after; i < append.entries.size(); ++i)
    storage::Check(ParseEntry(append.entries[i], writes), "a coordinator's entries are sound");
  std::string copies;
  for (const cluster::LoggedWrite& write : writes) {
    const cluster::Replicate head{
        .id = Await(follower),
        .ref = write.ref,
        .epoch = ring_.EpochOf(cluster::PartitionOfKey(write.ref.key)),
        .dots = write.dots,
        .term = append.term,
        .is_in_place = write.form == cluster::LoggedWrite::Form::kDeltaInPlace};
    AppendFrame(cluster::ReplicateEncoded{head, write.body}, copies);
  }
  return copies;
}

std::string PlayedRelease03::KeyOf(const cluster::TeamId& team) const {
  for (uint64_t number = 0;; ++number) {
    std::string key = std::to_string(number);
    if (ring_.teams().Of(cluster::PartitionOfKey(key)).owners == team) return key;
  }
}

cluster::RequestId PlayedRelease03::Await(Follower& follower) {
  return *follower.awaited.insert(cluster::RequestId{++last_id_}).first;
}

// ---- what it hears

void PlayedRelease03::Hear(cluster::NodeId from, const cluster::Message& message) {
  const auto peer = upgraded_.find(from);
  if (peer == upgraded_.end()) return;
  const auto* const forward = std::get_if<cluster::Forward>(&message);
  storage::Check(!std::holds_alternative<cluster::TeamTalk>(message) &&
                     !std::holds_alternative<cluster::Standing>(message) &&
                     !std::holds_alternative<cluster::TellHorizons>(message) &&
                     (forward == nullptr ||
                      (forward->stamp == cluster::Hlc{} && forward->session.named.empty())),
                 "release 0.3 gets only messages that it understands");
  if (const auto* const together = std::get_if<cluster::Together>(&message)) {
    for (const cluster::Frame& part : cluster::FramesOf(*together))
      Hear(from, cluster::DecodeMessage(part).value());
  } else if (const auto* const promise = std::get_if<cluster::TellPromise>(&message)) {
    On(peer->second, *promise);
  } else if (const auto* const stored = std::get_if<cluster::Stored>(&message)) {
    for (const uint64_t id : stored->ids)
      OnReply(peer->second, cluster::RequestId{id}, Refusal::kNone);
  } else if (const auto* const copied = std::get_if<cluster::ReplicateReply>(&message)) {
    OnReply(peer->second, copied->id, copied->refusal);
  } else if (const auto* const read = std::get_if<cluster::ReadReply>(&message)) {
    OnReply(peer->second, read->id, read->refusal);
  }
}

// The promised log is empty and of the new term, so it wins over the entries that were not chosen.
void PlayedRelease03::On(Peer& peer, const cluster::TellPromise& promise) const {
  const cluster::Team& team = ring_.teams().Of(promise.partition);
  Follower& follower = peer.teams[team.owners];
  if (promise.asked == cluster::kNoTerm) {
    if (promise.refusal == Refusal::kNone)
      Answer(peer, team.owners, cluster::Sounded{follower.round, promise.promised});
  } else if (promise.asked == follower.asked && promise.refusal == Refusal::kNone &&
             ++follower.promises == team.partitions.count()) {
    Answer(peer, team.owners,
           cluster::LogPromise{.term = promise.asked, .log_term = promise.asked});
  }
}

void PlayedRelease03::OnReply(Peer& peer, cluster::RequestId id, Refusal refusal) {
  const auto found = std::ranges::find_if(
      peer.teams, [id](const auto& each) { return each.second.awaited.contains(id); });
  if (found == peer.teams.end()) return;
  auto& [team, follower] = *found;
  follower.awaited.erase(id);
  if (refusal != Refusal::kNone) follower.refusal = refusal;
  if (!follower.awaited.empty()) return;
  const Append& sent = follower.appends.front();
  refusal = std::exchange(follower.refusal, Refusal::kNone);
  if (refusal == Refusal::kNone) {
    follower.ack.stored = follower.ack.applied =
        std::max(follower.ack.stored, sent.after + sent.entries.size());
    Answer(peer, team, follower.ack);
  } else if (refusal == Refusal::kLaterTerm) {
    Answer(peer, team, LogRefusal{sent.term, LogRefusal::Reason::kLaterTerm, sent.term + 1});
    peer.later_terms.push_back(std::move(peer.answers.back()));
    peer.answers.pop_back();
  } else {
    Answer(peer, team, LogRefusal{sent.term, LogRefusal::Reason::kGap, sent.term, sent.after});
  }
  follower.appends.pop_front();
  SendNext(peer, team, follower);
}

void PlayedRelease03::Answer(Peer& peer, const cluster::TeamId& team,
                             const cluster::TeamWord& word) const {
  std::string bytes;
  AppendTeamMessage(team, ring_.epoch(), word, bytes);
  AppendFrame(cluster::TeamTalk{.bytes = bytes}, peer.answers.emplace_back());
}

// ---- the end of a turn

PlayedRelease03::FramesByPeer PlayedRelease03::TakeOutput() {
  FramesByPeer all;
  for (auto& [node, peer] : upgraded_) {
    if (!peer.output.empty()) all.emplace_back(node, std::exchange(peer.output, {}));
  }
  return all;
}

PlayedRelease03::FramesByPeer PlayedRelease03::TakeAnswers() {
  FramesByPeer all;
  for (auto& [node, peer] : upgraded_) {
    for (std::string& frame : std::exchange(peer.answers, {}))
      all.emplace_back(node, std::move(frame));
  }
  // At a later term the node takes its open entries back, which release 0.3 cannot do. Another peer
  // may have stored such an entry for good, so its answer comes first.
  const auto owes_answer = [](const auto& peer) {
    return std::ranges::any_of(peer.second.teams,
                               [](const auto& team) { return !team.second.awaited.empty(); });
  };
  if (std::ranges::any_of(upgraded_, owes_answer)) return all;
  for (auto& [node, peer] : upgraded_) {
    for (std::string& frame : std::exchange(peer.later_terms, {}))
      all.emplace_back(node, std::move(frame));
  }
  return all;
}

}  // namespace cartwheel::sim
