// An operation that one node passes to another, at both ends.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/data/step.h"
#include "server/ops/parsers.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/gateway.h"

namespace cartwheel::server {
namespace {

// When the command changes nothing any more. A message of the future shows that the clock here
// stood still, with the whole machine: nobody knows for how long the message has been waiting.
int64_t UntilOf(const cluster::Forward& message, Now now) {
  constexpr int64_t kDriftUs = 100'000;
  const bool stood_still = message.sent_us > now.monotonic_us + kDriftUs;
  return stood_still ? 0 : message.sent_us + message.within_us;
}

bool HasLongReply(const Command* command) {
  return command != nullptr && command->HasTrait(kLongReply);
}

}  // namespace

void Gateway::ForwardTo(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                        Args args, const Coordination::Terms& terms, Now now) {
  std::vector<size_t> keys;
  KeyIndexesOf(command, args, keys);
  const cluster::KeyRef ref{terms.database, args[keys[0]]};
  cluster::Forward message{.sequence = next_sequence_++,
                           .database = terms.database,
                           .resp = static_cast<uint8_t>(terms.protocol),
                           .levels = terms.levels};
  // The client hears of an error after that, and never before: LoseForwarded.
  if (const auto their_us = clock_.MonotonicOf(coordinator, now.monotonic_us)) {
    message.sent_us = std::max<int64_t>(*their_us, 0);
    message.within_us = options_.deadline_us;
  }
  const cluster::Seen* const seen =
      terms.session == nullptr || keys.size() != 1 ? nullptr : terms.session->Find(ref);
  if (seen != nullptr) message.session = *seen;
  message.arguments.assign(args.begin(), args.end());
  message.user = terms.user;
  if (!node_.peers().SendAnyway(coordinator, message)) {
    return Deliver(origin, ErrorReply(kCoordinatorLost, terms.protocol), false, now);
  }
  ++hops_.passed_on;
  if (const auto* const place = std::get_if<Place>(&origin);
      place != nullptr && HasLongReply(&command))
    return long_receiver_.Await(message.sequence, coordinator, *place, now.monotonic_us);
  Forwarded call{.origin = origin,
                 .to = coordinator,
                 .command = &command,
                 .terms = terms,
                 .sent_us = now.monotonic_us,
                 .key = std::string(ref.key),
                 .arguments = {}};
  if (keys.size() != 1) call.terms.session = nullptr;
  if ((command.flags & kReadOnly) != 0) call.arguments.assign(args.begin(), args.end());
  forwarded_.emplace(message.sequence, std::move(call));
  unanswered_.push_back(message.sequence);
}

void Gateway::OnForwardReply(cluster::NodeId from, const cluster::ForwardReply& message, Now now) {
  if (auto whole = long_receiver_.Take(message.sequence, from, message.reply, now.monotonic_us))
    return Deliver(whole->place, std::move(whole->bytes), false, now);
  const auto found = forwarded_.find(message.sequence);
  if (found == forwarded_.end() || found->second.to != from) return;
  const Forwarded call = std::move(found->second);
  forwarded_.erase(found);
  ForgetAnswered();
  if (call.terms.session != nullptr) {
    call.terms.session->Learn({call.terms.database, call.key}, message.seen);
  }
  if (call.terms.writes != nullptr) {
    for (const cluster::WriteRange& range : message.writes) call.terms.writes->Note(range);
  }
  Deliver(call.origin, std::string(message.reply), false, now);
}

void Gateway::LoseForwarded(uint64_t sequence, Now now) {
  const auto found = forwarded_.find(sequence);
  Forwarded call = std::move(found->second);
  forwarded_.erase(found);
  if (call.reads()) return SendElsewhere(std::move(call), now);
  Deliver(call.origin, ErrorReply(kWriteOfLostCoordinator, call.terms.protocol), false, now);
}

void Gateway::LoseLongReplies(Now now, cluster::NodeId down) {
  for (const Place place : long_receiver_.TakeLost(now.monotonic_us, down))
    Deliver(place, ErrorReply(kCoordinatorLost, resp::Protocol::kResp2), false, now);
}

void Gateway::ForgetAnswered() {
  for (std::deque<uint64_t>* each : {&unanswered_, &nudged_}) {
    while (!each->empty() && !forwarded_.contains(each->front())) each->pop_front();
  }
}

bool Gateway::OwesReplies(cluster::NodeId coordinator) const {
  return std::ranges::any_of(forwarded_,
                             [&](const auto& each) { return each.second.to == coordinator; });
}

void Gateway::Nudge(uint64_t sequence, Now now) {
  const auto found = forwarded_.find(sequence);
  if (found == forwarded_.end()) return;
  found->second.nudged_us = now.monotonic_us;
  node_.peers().Nudge(found->second.to, now.monotonic_us);
  nudged_.push_back(sequence);
}

void Gateway::OnSilence(uint64_t sequence, Now now) {
  const auto found = forwarded_.find(sequence);
  if (found == forwarded_.end()) return;
  // One that is alive, and waits for others itself, has said at least that.
  if (node_.peers().HeardAt(found->second.to) > found->second.nudged_us) return;
  node_.peers().Missed(found->second.to);
  if (found->second.reads()) LoseForwarded(sequence, now);
}

// A node that was lost or silent is not chosen again, so in the end this node is left.
void Gateway::SendElsewhere(Forwarded call, Now now) {
  const std::vector<std::string_view> args(call.arguments.begin(), call.arguments.end());
  const cluster::NodeId next = node_.CoordinatorOf({call.terms.database, call.key});
  BeginAt(next == call.to ? options_.self : next, call.origin, *call.command, args, call.terms,
          now);
}

void Gateway::OnForward(cluster::NodeId from, const cluster::Forward& message, Now now) {
  const auto protocol = message.resp == 3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2;

  RememberedReplies& remembered = remembered_[from];
  if (!remembered.Begin(message.sequence)) {
    if (const auto* const answer = remembered.Find(message.sequence)) {
      node_.peers().Send(from, cluster::ForwardReply{.sequence = message.sequence,
                                                     .reply = answer->reply,
                                                     .writes = answer->writes});
    }
    return;
  }
  const Args args(message.arguments.data(), message.arguments.size());
  const Command* const command = FindForwarded(args);
  const Origin origin = ForPeer{from, message.sequence, HasLongReply(command)};
  if (command == nullptr || !Validate(message.levels) ||
      message.database >= cluster::kMaxDatabases) {
    return Deliver(origin, ErrorReply(kNotForwardable, protocol), false, now);
  }
  Coordination::Terms terms{
      .database = message.database, .protocol = protocol, .levels = message.levels};
  terms.user = message.user;
  if (message.within_us != 0) terms.until_us = UntilOf(message, now);
  BeginAt(options_.self, origin, *command, args, terms, now, &message.session);
}

}  // namespace cartwheel::server
