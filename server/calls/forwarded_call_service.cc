#include "server/calls/forwarded_call_service.h"

#include <algorithm>
#include <utility>

#include "cluster/wire/message_codec.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

// Returns the time from which the command must change nothing. `sent_us` is the gateway's estimate
// of this node's clock. If it lies in the future, this machine and its clock have stood still, and
// the message may be of any age. The result is then 0, so the command is too late.
int64_t UntilOf(const auto& message, cluster::Time now) {
  constexpr int64_t kDriftUs = 100'000;
  const bool stood_still = message.sent_us > now.monotonic_us + kDriftUs;
  return stood_still ? 0 : message.sent_us + message.within_us;
}

void KeepFrame(const cluster::Forward& message, std::deque<std::string>& frames) {
  storage::Check(cluster::AppendFrame(message, frames.emplace_back()), "it came as a frame");
}

// The result has views into `frame`.
cluster::Forward ForwardIn(std::string_view frame) {
  auto message = cluster::DecodeMessage(*cluster::PeekFrame(frame));
  storage::Check(message.has_value(), "this node has encoded the frame");
  return std::get<cluster::Forward>(*std::move(message));
}

}  // namespace

void ForwardedCallService::On(cluster::NodeId from, const cluster::Forward& message,
                              cluster::Time now) {
  if (message.parts != 0) return OnWithParts(from, message, now);
  if (node_.peers().outbox().IsCongested(from) || behind_link_.contains(from))
    return KeepFrame(message, behind_link_[from]);
  Admit(from, message, now);
}

void ForwardedCallService::OnWithParts(cluster::NodeId from, cluster::Forward message,
                                       cluster::Time now) {
  request_ = arrived_.PutBack(from, message);
  request_ == nullptr ? Begin(from, message, {ForwardedLines::Start::kRefused}, now)
                      : On(from, message, now);
  request_.reset();
}

void ForwardedCallService::Admit(cluster::NodeId from, const cluster::Forward& message,
                                 cluster::Time now) {
  if (message.follows) return KeepFrame(message, behind_writes_[from]);
  if (message.place.line == 0) return Begin(from, message, {}, now);
  if (begun_[from].Has(message.sequence)) return;
  const ForwardedLines::Turn turn = lines_.Add(from, message, now.monotonic_us);
  if (turn.start != ForwardedLines::Start::kWaits) Begin(from, message, turn, now);
}

// `take` returns false if the first command of a gateway still has to wait.
template <typename Take>
bool ForwardedCallService::TakeFrames(Frames& frames, const Take& take) {
  bool has_taken = false;
  for (auto at = frames.begin(); at != frames.end();) {
    auto& [from, waiting] = *at;
    for (; !waiting.empty() && take(from, ForwardIn(waiting.front())); has_taken = true)
      waiting.pop_front();
    at = waiting.empty() ? frames.erase(at) : std::next(at);
  }
  return has_taken;
}

bool ForwardedCallService::Resume(cluster::Time now) {
  constexpr int64_t kLookEveryUs = 1'000;
  bool has_begun = false;
  for (; lines_.has_due(); has_begun = true) {
    if (const auto due = lines_.TakeDue())
      Begin(due->gateway, ForwardIn(due->frame), due->turn, now);
  }
  if (behind_link_.empty() && behind_writes_.empty()) return has_begun;
  look_us_ = now.monotonic_us + kLookEveryUs;
  has_begun |= TakeFrames(behind_link_, [&](cluster::NodeId from, const cluster::Forward& message) {
    if (node_.peers().outbox().IsCongested(from)) return false;
    Admit(from, message, now);
    return true;
  });
  // Release 0.4 sends a refused script again by itself.
  has_begun |=
      TakeFrames(behind_writes_, [&](cluster::NodeId from, const cluster::Forward& message) {
        const Command* const command = FindForwarded(message.arguments);
        const bool is_script = command != nullptr && IsBlock(*command);
        if (!is_script && coordinator_.HasWriteBefore(from, message.sequence)) return false;
        using Start = ForwardedLines::Start;
        Begin(from, message, {is_script ? Start::kRefused : Start::kNow}, now);
        return true;
      });
  return has_begun;
}

void ForwardedCallService::PeerDown(cluster::NodeId peer) {
  long_sender_.PeerDown(peer);
  arrived_.PeerDown(peer);
  lines_.PeerDown(peer);
  behind_link_.erase(peer);
  behind_writes_.erase(peer);
}

int64_t ForwardedCallService::NextDeadline() const {
  if (lines_.has_due()) return 0;
  return std::min(long_sender_.NextDeadline(), behind_link_.empty() ? INT64_MAX : look_us_);
}

void ForwardedCallService::Begin(cluster::NodeId from, const cluster::Forward& message,
                                 ForwardedLines::Turn turn, cluster::Time now) {
  storage::Check(turn.start != ForwardedLines::Start::kWaits, "a call that waits does not begin");
  const Args args(message.arguments.data(), message.arguments.size());
  const Command* const command = FindForwarded(args);
  ForPeer peer{from, message.sequence, now.monotonic_us, 0,
               command != nullptr && command->HasTrait(kLongReply)};
  if (turn.start == ForwardedLines::Start::kRefused) {
    if (begun_[from].Begin(message.sequence)) results_.push_back({peer, ErrorReply(kOvertakes)});
    return;
  }
  if (command == nullptr || !Validate(message.levels) || message.database >= cluster::kMaxDatabases)
    return results_.push_back({peer, ErrorReply(kNotForwardable)});
  peer.line = message.place.line;
  CallOptions options{
      .database = message.database,
      .protocol = message.resp == 3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2,
      .levels = message.levels};
  options.user = message.user;
  options.follows_in = turn.term;
  options.wants_version = message.wants_version;
  options.no_touch = message.no_touch;
  options.tracks_reads = message.tracks_reads;
  options.stamp = message.stamp;
  options.is_exact = message.is_exact;
  options.is_relayed = message.is_relayed;
  options.relays = message.relays;
  options.is_at_gateway = false;
  options.request = request_;
  if (message.within_us != 0) options.until_us = UntilOf(message, now);
  std::optional<Run> run = AnswerAtOnce(peer, *command, message, options, now);
  if (!run && !begun_[from].Begin(message.sequence)) return;
  if (!run)
    run = router_.BeginAt(cluster_.self, peer, *command, args, options, now, &message.session);
  if (peer.line != 0) run ? lines_.NoteRun(peer, *run) : lines_.NoteWaits(peer);
}

// A local read needs no call. Nor does it count as begun, since it may as well run twice.
std::optional<Run> ForwardedCallService::AnswerAtOnce(const Origin& origin, const Command& command,
                                                      const cluster::Forward& message,
                                                      const CallOptions& options,
                                                      cluster::Time now) {
  constexpr size_t kMostKeptBytes = 64UL << 10;
  if (!command.HasFlag(kReadOnly) || command.HasTrait(kLongReply) || cluster_.cluster_id == 0)
    return std::nullopt;
  read_.origin = origin;
  if (read_.seen != nullptr) {
    read_.seen->of_only_key = {};
    read_.seen->named.clear();
  }
  ShownEntries shown;
  if (!coordinator_.ReadForPeer(command, message.arguments, options, message.session, now, read_,
                                shown))
    return std::nullopt;
  const Run run{.reply_bytes = read_.reply.bytes.size()};
  shown.empty() ? Send(read_)
                : coordinator_.unreleased_reads().Delay(std::exchange(read_, {}), shown, now);
  read_.reply.bytes.clear();
  if (read_.reply.bytes.capacity() > kMostKeptBytes) read_.reply.bytes.shrink_to_fit();
  return run;
}

void ForwardedCallService::On(cluster::NodeId from, const cluster::AskWindow& asked,
                              cluster::Time now) {
  if (const auto relay = router_.forwarder().On(from, asked, now.monotonic_us))
    coordinator_.AskForWindow(*relay);
}

void ForwardedCallService::On(cluster::NodeId from, const cluster::NewWindow& window,
                              cluster::Time now) {
  const int64_t until_us = UntilOf(window, now);
  if (const auto relay = coordinator_.RenewWindow(from, window.sequence, until_us, now))
    router_.forwarder().PassWindowOn(*relay, until_us, now.monotonic_us);
}

void ForwardedCallService::OnPing(cluster::NodeId gateway, cluster::Time now) {
  if (behind_link_.contains(gateway) ||
      coordinator_.HasCallOf(gateway, now.monotonic_us - cluster_.rpc_timeout_us))
    node_.gossip().TellOfWork(gateway, 0, now.monotonic_us);
}

void ForwardedCallService::Answer(CallResult& result) {
  const auto& peer = std::get<ForPeer>(result.origin);
  Reply& reply = result.reply;
  if (peer.line != 0) lines_.End(peer, reply);
  if (peer.takes_long_reply && reply.bytes.size() >= kLongReplyPart)
    return long_sender_.Add(peer.gateway, peer.sequence, std::move(reply.bytes), reply.uncommitted);
  if (result.writes.size() > 1) {  // a ForwardReply must list each actor only once, and in order
    cluster::OwnWrites writes;
    for (const cluster::WriteRange& range : result.writes) writes.Note(range);
    const auto ranges = writes.Ranges();
    result.writes.assign(ranges.begin(), ranges.end());
  }
  Send(result);
}

void ForwardedCallService::Send(CallResult& result) {
  const auto& peer = std::get<ForPeer>(result.origin);
  const Reply& reply = result.reply;
  message_.sequence = peer.sequence;
  message_.reply = reply.bytes;
  message_.writes.assign(result.writes.begin(), result.writes.end());
  if (result.seen != nullptr) {
    message_.seen = *result.seen;
  } else if (!message_.seen.empty()) {
    message_.seen = {};
  }
  message_.summary = reply.summary;
  reply.uncommitted ? node_.peers().Send(peer.gateway, message_)
                    : node_.peers().SendAnyway(peer.gateway, message_);
}

}  // namespace cartwheel::server
