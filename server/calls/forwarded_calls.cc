#include "server/calls/forwarded_calls.h"

#include <utility>

#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

// Returns the time from which the command must change nothing. `sent_us` is the gateway's estimate
// of this node's clock. If it lies in the future, this machine and its clock have stood still, and
// the message may be of any age. The result is then 0, so the command is too late.
int64_t UntilOf(const cluster::Forward& message, cluster::Time now) {
  constexpr int64_t kDriftUs = 100'000;
  const bool stood_still = message.sent_us > now.monotonic_us + kDriftUs;
  return stood_still ? 0 : message.sent_us + message.within_us;
}

}  // namespace

void ForwardedCalls::On(cluster::NodeId from, const cluster::Forward& message, cluster::Time now) {
  const Args args(message.arguments.data(), message.arguments.size());
  const Command* const command = FindForwarded(args);
  const Origin origin = ForPeer{from, message.sequence, now.monotonic_us,
                                command != nullptr && command->HasTrait(kLongReply)};
  if (command == nullptr || !Validate(message.levels) || message.database >= cluster::kMaxDatabases)
    return results_.push_back({origin, ErrorReply(kNotForwardable)});
  CallOptions options{
      .database = message.database,
      .protocol = message.resp == 3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2,
      .levels = message.levels};
  options.user = message.user;
  options.follows = message.follows;
  options.stamp = message.stamp;
  options.is_exact = message.is_exact;
  options.is_alone_in_line = message.is_alone_in_line;
  options.relays = message.relays;
  options.is_at_gateway = false;
  if (message.within_us != 0) options.until_us = UntilOf(message, now);
  if (!AnswerAtOnce(origin, *command, message, options, now) && IsNew(from, message.sequence))
    router_.BeginAt(cluster_.self, origin, *command, args, options, now, &message.session);
}

// A local read needs no call. Nor is its reply remembered, since it may as well run twice.
bool ForwardedCalls::AnswerAtOnce(const Origin& origin, const Command& command,
                                  const cluster::Forward& message, const CallOptions& options,
                                  cluster::Time now) {
  constexpr size_t kMostKeptBytes = 64UL << 10;
  if (!command.HasFlag(kReadOnly) || command.HasTrait(kLongReply) || cluster_.cluster_id == 0)
    return false;
  read_.origin = origin;
  if (read_.seen != nullptr) {
    read_.seen->of_only_key = {};
    read_.seen->named.clear();
  }
  ShownEntries shown;
  if (!coordinator_.ReadForPeer(command, message.arguments, options, message.session, now, read_,
                                shown))
    return false;
  shown.empty() ? Send(read_)
                : coordinator_.unreleased_reads().Delay(std::exchange(read_, {}), shown, now);
  read_.reply.bytes.clear();
  if (read_.reply.bytes.capacity() > kMostKeptBytes) read_.reply.bytes.shrink_to_fit();
  return true;
}

// If the command has run before, this function sends its reply again.
bool ForwardedCalls::IsNew(cluster::NodeId from, uint64_t sequence) {
  RememberedReplies& remembered = remembered_[from];
  if (remembered.Begin(sequence)) return true;
  if (const auto* const answer = remembered.Find(sequence))
    node_.peers().Send(from, MessageOf(sequence, answer->reply, answer->writes, /*seen=*/nullptr));
  return false;
}

void ForwardedCalls::OnPing(cluster::NodeId gateway, cluster::Time now) {
  if (coordinator_.HasCallOf(gateway, now.monotonic_us - cluster_.rpc_timeout_us))
    node_.gossip().TellOfWork(gateway, 0, now.monotonic_us);
}

void ForwardedCalls::Answer(CallResult& result) {
  const auto& peer = std::get<ForPeer>(result.origin);
  Reply& reply = result.reply;
  if (peer.takes_long_reply && reply.bytes.size() >= kLongReplyPart)
    return long_sender_.Add(peer.gateway, peer.sequence, std::move(reply.bytes), reply.uncommitted);
  if (result.writes.size() > 1) {  // a ForwardReply must list each actor only once, and in order
    cluster::OwnWrites writes;
    for (const cluster::WriteRange& range : result.writes) writes.Note(range);
    const auto ranges = writes.Ranges();
    result.writes.assign(ranges.begin(), ranges.end());
  }
  Send(result);
  remembered_[peer.gateway].Finish(peer.sequence, std::move(reply), std::move(result.writes));
}

void ForwardedCalls::Send(CallResult& result) {
  const auto& peer = std::get<ForPeer>(result.origin);
  const Reply& reply = result.reply;
  const cluster::ForwardReply& message =
      MessageOf(peer.sequence, reply, result.writes, result.seen.get());
  reply.uncommitted ? node_.peers().Send(peer.gateway, message)
                    : node_.peers().SendAnyway(peer.gateway, message);
}

const cluster::ForwardReply& ForwardedCalls::MessageOf(uint64_t sequence, const Reply& reply,
                                                       const WriteRanges& writes,
                                                       const cluster::SeenOfKeys* seen) {
  message_.sequence = sequence;
  message_.reply = reply.bytes;
  message_.writes.assign(writes.begin(), writes.end());
  if (seen != nullptr) {
    message_.seen = *seen;
  } else if (!message_.seen.empty()) {
    message_.seen = {};
  }
  message_.summary = reply.summary;
  return message_;
}

}  // namespace cartwheel::server
