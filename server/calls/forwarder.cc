#include "server/calls/forwarder.h"

#include <algorithm>
#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>

#include "cluster/members/work_notice.h"
#include "server/calls/duplicate_call_filter.h"
#include "server/peers/cluster_errors.h"
#include "server/table/command.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

// A large command gets extra time to reach its coordinator. The time assumes a speed of 50 MB/s.
constexpr size_t kForwardedBytesPerUs = 50;

bool CameTooLate(const cluster::ForwardReply& message, const ReplySummary& summary) {
  return summary.status == kTooLate.status && ErrorTextOf(message.reply) == kTooLate.text;
}

// The reply to a command that cannot be sent, or to a lost read. The Router may try again.
Reply UnsentReply() {
  return ErrorReply(kCoordinatorLost, Status::kRetry);
}

}  // namespace

Forwarder::Forwarder(cluster::Node& node, cluster::Replica& store,
                     const cluster::ClusterClock& clock, const ClusterOptions& cluster)
    : node_(node),
      store_(store),
      clock_(clock),
      cluster_(cluster),
      next_sequence_(DuplicateCallFilter::FirstSequence(cluster.boot_nonce)) {}

// ---- sending

void Forwarder::Forward(cluster::NodeId to, const Origin& origin, const Command& command, Args args,
                        const CallOptions& options, int64_t now_us,
                        const cluster::SeenOfKeys* seen) {
  storage::Check(to != node_.self() && to != cluster::kNoNode, "a call is forwarded to a peer");
  Tracked tracked{.call = MakeCall(to, origin, command, args, options),
                  .number = next_number_++,
                  .began_us = now_us};
  tracked.call.seen = seen;
  // The command gets extra time for its way. It needs half a round trip to arrive, and this node's
  // estimate of the coordinator's clock lags by another half. That time is counted twice, as a
  // margin.
  const auto way_us = static_cast<int64_t>(tracked.call.args.bytes() / kForwardedBytesPerUs) +
                      2 * node_.peers().latency().RoundTripTo(to);
  tracked.patient_until_us = now_us + patience_us() + way_us;
  if (options.levels.regions > 1)
    tracked.patient_until_us += 2 * node_.peers().latency().LongestRoundTrip();
  // The window follows `dyn-rpc-timeout` and `dyn-deadline`. So an operator who raises either
  // option can make the node wait longer for a silent coordinator.
  const bool reads = command.HasFlag(kReadOnly);
  tracked.needs_us = way_us + (reads ? cluster_.deadline_us
                                     : std::max(cluster_.rpc_timeout_us, cluster_.deadline_us / 4));
  if (options.stamp != cluster::Hlc{} && options.is_at_gateway && options.until_us == INT64_MAX)
    store_.merger().awaited_versions().Await(tracked.call.ref(), options.stamp);
  Begin(std::move(tracked), now_us);
}

void Forwarder::Begin(Tracked&& tracked, int64_t now_us) {
  tracked.parts = 0;
  if (!MustWait(tracked.call)) return Send(std::move(tracked), now_us);
  unsent_.push_back({.sequence = next_sequence_++, .progress_us = now_us});
  sent_.try_emplace(unsent_.back().sequence, std::move(tracked));
  next_part_us_ = now_us;
}

bool Forwarder::MustWait(const Call& call) {
  const auto is_before = [&](const Unsent& unsent) {
    const Call& other = sent_.at(unsent.sequence).call;
    return other.to == call.to && other.options.place.line == call.options.place.line;
  };
  if (call.options.place.line != 0 && std::ranges::any_of(unsent_, is_before)) return true;
  if (call.args.bytes() < cluster_.long_argument_bytes || !call.options.is_exact ||
      !node_.peers().version().AllSpeak(cluster::kExactProtocol))
    return false;
  call.args.List(message_.arguments);
  return long_arguments_.TotalBytes(message_.arguments) > 0;
}

// Each link gets one part at most.
void Forwarder::SendParts(int64_t now_us) {
  constexpr int64_t kLookAgainUs = 1'000;
  next_part_us_ = now_us + kLookAgainUs;
  boost::container::flat_set<cluster::NodeId> served;
  std::erase_if(unsent_, [&](Unsent& unsent) {
    const Call& call = sent_.at(unsent.sequence).call;
    if (served.contains(call.to)) return false;
    call.args.List(message_.arguments);
    const size_t bytes = long_arguments_.TotalBytes(message_.arguments);
    if (bytes > 0) served.insert(call.to);
    if (bytes > 0 && !SendNextPart(unsent, now_us))
      return End(unsent.sequence, UnsentReply()), true;
    if (unsent.sent_bytes < bytes) return false;
    Tracked tracked = std::move(sent_.at(unsent.sequence));
    sent_.erase(unsent.sequence);
    tracked.parts = bytes > 0 ? unsent.sequence : 0;
    tracked.patient_until_us += now_us - std::max(tracked.began_us, tracked.sent_us);
    Send(std::move(tracked), now_us);
    return true;
  });
}

// Sends nothing while the link has a part to send. Returns false if the peer takes no more.
// message_.arguments must hold the call's arguments.
bool Forwarder::SendNextPart(Unsent& unsent, int64_t now_us) {
  cluster::Peers& peers = node_.peers();
  const cluster::NodeId to = sent_.at(unsent.sequence).call.to;
  if (!peers.health().Answers(to)) return false;
  if (peers.outbox().Backlog(to) >= long_arguments_.part_bytes())
    return peers.Probe(to, unsent.progress_us, now_us), true;
  const cluster::ForwardPart part =
      long_arguments_.PartOf(unsent.sequence, message_.arguments, unsent.sent_bytes);
  unsent.sent_bytes += part.bytes.size();
  unsent.progress_us = next_part_us_ = now_us;
  return peers.SendAnyway(to, part);
}

std::optional<uint64_t> Forwarder::SendUntracked(cluster::NodeId to, const Command& command,
                                                 Args args, const CallOptions& options,
                                                 int64_t now_us) {
  const uint64_t sequence = next_sequence_++;
  const bool is_sent = Transmit(sequence, MakeCall(to, ReplyPlace{}, command, args, options),
                                OpenWindow(to, cluster_.deadline_us, now_us), /*parts=*/0);
  return is_sent ? std::optional(sequence) : std::nullopt;
}

Forwarder::Call Forwarder::MakeCall(cluster::NodeId to, const Origin& origin,
                                    const Command& command, Args args, const CallOptions& options) {
  Call call{.origin = origin,
            .to = to,
            .command = &command,
            .options = options,
            .args = KeptCommand(args, options.request)};
  KeyIndexesOf(command, args, key_indexes_);
  if (!key_indexes_.empty()) call.key_index = key_indexes_[0];
  call.has_one_key = key_indexes_.size() == 1;
  return call;
}

Forwarder::Window Forwarder::OpenWindow(cluster::NodeId to, int64_t length_us,
                                        int64_t now_us) const {
  const auto their_us = clock_.MonotonicOf(to, now_us);
  if (!their_us) return {.safe_us = now_us + std::max(length_us, patience_us())};
  // The margin after the window allows for clocks that drift apart. It also gives the copies of a
  // write that was made at the very end of the window time to arrive.
  const int64_t margin_us = cluster_.rpc_timeout_us / 5;
  return {.their_start_us = std::max<int64_t>(*their_us, 0),
          .length_us = length_us,
          .safe_us = now_us + length_us + margin_us};
}

// A relayed command gets what is left of its gateway's window. The length is 0 if nothing is left,
// or if the receiver cannot be told.
Forwarder::Window Forwarder::WindowOfRelay(const Call& call, int64_t now_us) const {
  return OpenWindow(call.to, std::max<int64_t>(call.options.until_us - now_us, 0), now_us);
}

// Whether an exact write that came too late should not go to the same node again.
bool Forwarder::HasOtherWay(const Call& call) const {
  const cluster::Routing& routing = node_.routing();
  return call.options.is_exact && call.key_index != 0 &&
         routing.TowardsHolderOf(call.ref()) != call.to &&
         routing.TowardsHolderOf(call.ref(), call.options.levels) != call.to;
}

void Forwarder::Send(Tracked&& tracked, int64_t now_us) {
  const bool is_relayed = tracked.call.options.until_us != INT64_MAX;
  const Window window = is_relayed ? WindowOfRelay(tracked.call, now_us)
                                   : OpenWindow(tracked.call.to, tracked.needs_us, now_us);
  if (is_relayed && window.length_us == 0)
    return lost_.push_back({std::move(tracked.call), UnsentReply()});
  const uint64_t sequence = next_sequence_++;
  tracked.window = window;
  tracked.sent_us = now_us;
  tracked.is_cut_off = false;
  // This node may have made an earlier write of the client in this turn, and the copy of that write
  // must reach the coordinator before this command. So the command may have to wait for Committed.
  // A command that cannot be sent waits too: Committed tries again, or ends the call.
  const bool may_leave = !node_.writes().has_unsent_copies() && behind_copies_.empty();
  const bool is_sent = may_leave && Transmit(sequence, tracked.call, window, tracked.parts);
  if (!is_sent) behind_copies_.push_back(sequence);
  sent_.try_emplace(sequence, std::move(tracked));
  in_order_.push_back(sequence);
}

bool Forwarder::Transmit(uint64_t sequence, const Call& call, const Window& window,
                         uint64_t parts) {
  const CallOptions& options = call.options;
  message_.sequence = sequence;
  message_.database = options.database;
  message_.resp = static_cast<uint8_t>(options.protocol);
  message_.levels = options.levels;
  call.args.List(message_.arguments);
  message_.sent_us = window.their_start_us;
  message_.within_us = window.length_us;
  message_.user = options.user;
  message_.stamp = options.stamp;
  const bool speaks_exact = node_.peers().version().AllSpeak(cluster::kExactProtocol);
  message_.is_exact = speaks_exact && options.is_exact;
  message_.is_relayed = speaks_exact && options.is_relayed;
  message_.place = message_.is_exact ? options.place : cluster::LinePlace{};
  message_.wants_version = message_.is_exact && options.wants_version;
  message_.no_touch = message_.is_exact && options.no_touch;
  message_.tracks_reads = message_.is_exact && options.tracks_reads;
  message_.relays = speaks_exact ? options.relays : 0;
  TellSession(call);
  parts == 0 ? void(message_.parts = 0) : long_arguments_.LeaveOut(parts, message_);
  if (!node_.peers().SendAnyway(call.to, message_)) return false;
  node_.peers().outbox().NoteQuestion(call.to);
  return true;
}

// Fills message_.session with what the client has seen of the call's keys. message_.arguments must
// already hold the call's arguments.
void Forwarder::TellSession(const Call& call) {
  if (!message_.session.empty()) message_.session = {};
  if (call.seen != nullptr) message_.session = *call.seen;
  cluster::SessionContext* const session = call.options.session;
  if (session == nullptr || session->size() == 0) return;
  const auto tell = [&](const cluster::KeyRef& ref) {
    if (const cluster::Seen* const seen = session->Find(ref))
      message_.session.Learn(ref, *seen, call.has_one_key);
  };
  if (call.has_one_key) return tell(call.ref());
  KeyIndexesOf(*call.command, message_.arguments, key_indexes_);
  for (const size_t index : key_indexes_) tell({call.options.database, message_.arguments[index]});
}

void Forwarder::Committed() {
  std::vector<uint64_t> unsent;
  for (const uint64_t sequence : behind_copies_) {
    const auto found = sent_.find(sequence);
    if (found == sent_.end()) continue;
    // A command is not sent if its link has broken meanwhile. The peer may have restarted, and the
    // command's window would then refer to the peer's old clock.
    const Tracked& tracked = found->second;
    if (tracked.is_cut_off || !Transmit(sequence, tracked.call, tracked.window, tracked.parts))
      unsent.push_back(sequence);
  }
  behind_copies_.clear();
  for (const uint64_t sequence : unsent) End(sequence, UnsentReply());
}

// ---- new windows

std::optional<ForRelay> Forwarder::On(cluster::NodeId from, const cluster::AskWindow& asked,
                                      int64_t now_us) {
  const auto found = sent_.find(asked.sequence);
  if (found == sent_.end() || found->second.call.to != from) return std::nullopt;
  Tracked& tracked = found->second;
  if (tracked.call.options.until_us == INT64_MAX) {
    // A coordinator that asks so late has long turns, and might find each such window closed.
    if (now_us > tracked.window.safe_us) {
      tracked.needs_us = std::max(
          tracked.needs_us, std::min(2 * (now_us - tracked.began_us), cluster::kLongestWorkUs));
    }
    Renew(asked.sequence, tracked, OpenWindow(from, tracked.needs_us, now_us), now_us);
    return std::nullopt;
  }
  const auto* const relay = std::get_if<ForRelay>(&tracked.call.origin);
  return relay == nullptr ? std::nullopt : std::optional(*relay);
}

void Forwarder::PassWindowOn(const ForRelay& relay, int64_t until_us, int64_t now_us) {
  for (auto& [sequence, tracked] : sent_) {
    const auto* const origin = std::get_if<ForRelay>(&tracked.call.origin);
    if (origin == nullptr || origin->call != relay.call) continue;
    tracked.call.options.until_us = until_us;
    return Renew(sequence, tracked, WindowOfRelay(tracked.call, now_us), now_us);
  }
}

// The question shows that the command advances, so the wait for its reply begins anew.
void Forwarder::Renew(uint64_t sequence, Tracked& tracked, const Window& window, int64_t now_us) {
  if (tracked.is_cut_off || window.length_us == 0) return;
  tracked.window.safe_us = std::max(tracked.window.safe_us, window.safe_us);
  tracked.patient_until_us = std::max(tracked.patient_until_us, now_us + patience_us());
  tracked.began_us = now_us;
  node_.peers().SendAnyway(tracked.call.to,
                           cluster::NewWindow{sequence, window.their_start_us, window.length_us});
}

// ---- replies

std::optional<Origin> Forwarder::OnReply(cluster::NodeId from, const cluster::ForwardReply& message,
                                         const ReplySummary& summary, int64_t now_us) {
  const auto found = sent_.find(message.sequence);
  if (found == sent_.end() || found->second.call.to != from) return std::nullopt;
  std::optional<Origin> origin;
  const CallOptions& options = found->second.call.options;
  const bool follows = options.place.before != 0;
  const bool reads = found->second.call.command->HasFlag(kReadOnly);
  const bool may_go_again = summary.status == Status::kRetry && options.until_us == INT64_MAX &&
                            (follows || now_us < PatientUntil(found->second));
  if (may_go_again && !follows && !(reads && options.is_exact) && CameTooLate(message, summary)) {
    Tracked late = std::move(found->second);
    sent_.erase(found);
    SendAgain(std::move(late), now_us);
  } else if (may_go_again && options.is_exact) {
    lost_.push_back({std::move(found->second.call), Reply{std::string(message.reply), summary}});
    sent_.erase(found);
  } else {
    Call& call = found->second.call;
    if (cluster::SessionContext* const session = call.options.session) {
      if (call.has_one_key && !message.seen.of_only_key.empty())
        session->Learn(call.ref(), message.seen.of_only_key);
      for (const auto& [database, key, seen] : message.seen.named)
        if (!IsPlanted(Mutation::kForwardsOneKeysSession)) session->Learn({database, key}, seen);
    }
    if (call.options.writes != nullptr) {
      for (const cluster::WriteRange& range : message.writes) call.options.writes->Note(range);
    }
    if (call.options.stamp != cluster::Hlc{})
      store_.merger().awaited_versions().Forget(call.ref(), call.options.stamp);
    origin = call.origin;
    sent_.erase(found);
  }
  DropAnswered();
  return origin;
}

void Forwarder::SendAgain(Tracked tracked, int64_t now_us) {
  storage::Check(tracked.call.options.place.before == 0,
                 "only the first call of a line goes again by itself");
  // The command may have come too late because this node's estimate of the coordinator's clock is
  // out of date. Nudge sends a Ping, whose answer renews the estimate.
  node_.peers().Nudge(tracked.call.to, now_us);
  const int64_t took_us = std::max(tracked.needs_us, now_us - tracked.sent_us);
  tracked.needs_us = std::max(tracked.needs_us, std::min(2 * took_us, cluster::kLongestWorkUs));
  const Call& call = tracked.call;
  // A pop for a client that is gone would take an item that nobody gets.
  const bool is_in_vain = call.options.writes == nullptr && call.command->HasFlag(kBlocking);
  if (!call.command->HasFlag(kReadOnly) &&
      (is_in_vain || HasOtherWay(call) || !node_.peers().health().Answers(call.to) ||
       IsSilent(call.to, now_us)))
    return lost_.push_back({std::move(tracked.call), ErrorReply(kTooLate)});
  Begin(std::move(tracked), now_us);
}

void Forwarder::DropAnswered() {
  while (!in_order_.empty() && !sent_.contains(in_order_.front())) in_order_.pop_front();
}

void Forwarder::Forget(const cluster::SessionContext& session) {
  for (auto& [sequence, tracked] : sent_) tracked.call.options.Forget(session);
}

bool Forwarder::HasCallBefore(uint64_t number) const {
  return std::ranges::any_of(sent_, [=](const auto& each) { return each.second.number < number; });
}

bool Forwarder::Awaits(cluster::NodeId coordinator) const {
  return std::ranges::any_of(
      sent_, [coordinator](const auto& each) { return each.second.call.to == coordinator; });
}

// ---- coordinators that do not answer

std::vector<uint64_t> Forwarder::SentTo(cluster::NodeId peer) const {
  std::vector<uint64_t> sequences;
  for (const uint64_t sequence : in_order_) {
    const auto found = sent_.find(sequence);
    if (found != sent_.end() && found->second.call.to == peer) sequences.push_back(sequence);
  }
  return sequences;
}

void Forwarder::PeerDown(cluster::NodeId peer) {
  probes_.erase(peer);
  for (const uint64_t sequence : SentTo(peer)) {
    Tracked& tracked = sent_.at(sequence);
    tracked.is_cut_off = true;
    if (tracked.call.command->HasFlag(kReadOnly)) Lose(sequence);
  }
  std::erase_if(unsent_, [&](const Unsent& unsent) {
    return sent_.at(unsent.sequence).call.to == peer && (End(unsent.sequence, UnsentReply()), true);
  });
}

void Forwarder::Lose(uint64_t sequence) {
  const bool reads = sent_.at(sequence).call.command->HasFlag(kReadOnly);
  End(sequence, reads ? UnsentReply() : ErrorReply(kWriteOfLostCoordinator));
}

void Forwarder::End(uint64_t sequence, Reply reply) {
  const auto found = sent_.find(sequence);
  storage::Check(found != sent_.end(), "a call ends once");
  lost_.push_back({std::move(found->second.call), std::move(reply)});
  sent_.erase(found);
  DropAnswered();
}

void Forwarder::Postpone(int64_t by_us) {
  for (auto& [sequence, tracked] : sent_) tracked.patient_until_us = PatientUntil(tracked) + by_us;
  for (auto& [peer, probe] : probes_) probe.answer_by_us += by_us;
}

int64_t Forwarder::NextDeadline() const {
  if (!behind_copies_.empty()) return 0;
  const int64_t part_us = unsent_.empty() ? INT64_MAX : next_part_us_;
  if (in_order_.empty()) return part_us;
  return std::min(
      part_us,
      std::max(sent_.at(in_order_.front()).sent_us + node_.peers().probe_step_us(), next_look_us_));
}

// Checks the calls that have waited for a probe step or longer. The check runs up to fifty
// times per rpc timeout. With thousands of calls it runs less often, because it would otherwise add
// to the load that makes the calls wait.
void Forwarder::OnTime(int64_t now_us) {
  if (!unsent_.empty() && now_us >= next_part_us_) SendParts(now_us);
  if (in_order_.empty() || now_us < next_look_us_) return;
  if (in_order_.size() > 2 * sent_.size())
    std::erase_if(in_order_, [this](uint64_t sequence) { return !sent_.contains(sequence); });
  constexpr int64_t kUsForEachCall = 10;
  const int64_t for_calls_us =
      std::min(kUsForEachCall * std::ssize(sent_), cluster_.rpc_timeout_us / 5);
  next_look_us_ = now_us + std::max({cluster_.rpc_timeout_us / 50, for_calls_us, int64_t{1000}});
  for (const uint64_t sequence : LookAtOverdue(now_us)) Lose(sequence);
}

// Returns the sequence numbers of the calls that are lost. For each coordinator, only the kOldest
// oldest calls check whether that coordinator is silent. Their result holds for its later calls
// too.
std::vector<uint64_t> Forwarder::LookAtOverdue(int64_t now_us) {
  constexpr size_t kOldest = 32;
  struct Verdict {
    size_t calls = 0;
    bool is_in_vain = false;
  };
  boost::container::flat_map<cluster::NodeId, Verdict> verdicts;
  std::vector<uint64_t> lost;
  for (const uint64_t sequence : in_order_) {
    const auto found = sent_.find(sequence);
    if (found == sent_.end()) continue;
    const Tracked& tracked = found->second;
    if (now_us < tracked.sent_us + node_.peers().probe_step_us()) break;
    const cluster::NodeId to = tracked.call.to;
    Verdict& verdict = verdicts[to];
    if (!tracked.is_cut_off && verdict.calls++ < kOldest) {
      node_.peers().Probe(to, tracked.sent_us, now_us);
      if (now_us < tracked.sent_us + cluster_.rpc_timeout_us / 2) continue;
      AskForSignOfLife(to, now_us);
      verdict.is_in_vain = !node_.peers().health().Answers(to) || IsSilent(to, now_us) ||
                           node_.standings().Misses(to, node_.self());
    }
    const bool is_in_vain = tracked.is_cut_off || verdict.is_in_vain ||
                            (now_us >= tracked.patient_until_us && now_us >= PatientUntil(tracked));
    if (is_in_vain &&
        (tracked.call.command->HasFlag(kReadOnly) || now_us >= tracked.window.safe_us))
      lost.push_back(sequence);
  }
  return lost;
}

// Pings the peer, unless the last Ping still has time for its answer. A peer that stays silent for
// half an rpc timeout after a Ping is reported to PeerHealth, so that commands go to other nodes.
void Forwarder::AskForSignOfLife(cluster::NodeId peer, int64_t now_us) {
  if (IsSilent(peer, now_us)) return node_.peers().health().Missed(peer);
  Probe& probe = probes_[peer];
  if (now_us < probe.answer_by_us) return;
  const int64_t patience_us =
      cluster_.rpc_timeout_us / 2 + 2 * node_.peers().latency().RoundTripTo(peer);
  probe = {.asked_us = now_us, .answer_by_us = now_us + patience_us};
  node_.peers().Nudge(peer, now_us);
}

bool Forwarder::IsSilent(cluster::NodeId peer, int64_t now_us) const {
  const auto probe = probes_.find(peer);
  return probe != probes_.end() && now_us >= probe->second.answer_by_us &&
         node_.peers().health().HeardAt(peer) < probe->second.asked_us;
}

// Returns when the wait for the call's reply ends. If the coordinator has reported that it is at
// work, the wait lasts patience_us() from that report: the coordinator's deadline, plus time for
// the reply to travel. Reports extend a wait to kLongestWorkUs at most.
int64_t Forwarder::PatientUntil(const Tracked& tracked) const {
  const auto worked_at_us = node_.peers().health().WorkedAt(tracked.call.to);
  if (!worked_at_us) return tracked.patient_until_us;
  return std::max(tracked.patient_until_us, std::min(*worked_at_us + patience_us(),
                                                     tracked.began_us + cluster::kLongestWorkUs));
}

}  // namespace cartwheel::server
