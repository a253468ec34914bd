#include "server/calls/client_call_dispatcher.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/calls/repeated_keys.h"
#include "server/calls/session_parts.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

// Whether the command runs at once, or on its own way, and so waits for the client's earlier calls.
bool FollowsAllCalls(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kRunsQueue)) {
    return std::ranges::any_of(session.transaction.queue, [](const QueuedCommand& queued) {
      return queued.command->HasTrait(kAfterEarlierCalls);
    });
  }
  if (command.HasTrait(kAfterEarlierCalls | kWatchesKeys) || MayBlock(command, args)) return true;
  if (command.parse != nullptr || IsBlock(command)) return false;
  return command.HasFlag(kWrite | kReadOnly) ||
         (session.order.has_waiting && command.HasTrait(kAffectsLater));
}

}  // namespace

bool ClientCallDispatcher::HoldIfNeeded(Session& session, const Command& command, Args args) {
  if (session.replies.awaited() == 0) return false;
  // While the reply queue has a barrier, the client's push messages wait behind that barrier. A
  // slow reply between these pushes would delay the later ones. So the command waits, unless it is
  // one that a subscriber may send.
  const bool is_barred = session.replies.has_barrier() && !command.HasTrait(kWhileSubscribed);
  if (!is_barred && !FollowsAllCalls(session, command, args)) return false;
  clients_.Hold(session, AwaitsCalls{kNoReply});
  return true;
}

void ClientCallDispatcher::Begin(Session& session, const Command& command, Args args,
                                 const Command* counted_as, Now now) {
  const std::optional<Args> stored = stored_.Of(command, args, session.database);
  if (!stored) return results_.push_back({Reserve(session, counted_as), ErrorReply(kKeysPaused)});
  args = *stored;
  const cluster::Time time = member_.node_driver().TimeOf(now);
  CallOptions options = OptionsOf(session);
  options.session = &session.seen;
  if (session.input.size() > PendingInput::kKeptBytes)
    options.request = session.input.Share(std::ranges::max(args, {}, &std::string_view::size));
  if (IsBlock(command) && !session.user->MayDoAll()) options.user = session.user->name();
  options.tracks_reads = IsBlock(command) && session.tracking.tracks_reads();
  const size_t begin = session.replies.Begin();
  if (command.HasFlag(kReadOnly) && pipelines_.MayReadHere(session, command, args) &&
      router_.ReadLocally(command, args, options, time, session.writer(), local_read_)) {
    if (!local_read_.shown.empty()) DelayReply(session, begin, counted_as, time);
    return;
  }
  const ReplyPlace place = Reserve(session, counted_as);
  if (MayBlock(command, args) && !session.exec.is_running) {
    waits_.Begin(place, command, args, options, member_.node().routing(), time);
    return clients_.Hold(session, AwaitsCalls{place.reply});
  }
  std::vector<std::string_view> each_key_once;
  if (command.gather == Gather::kElements) {
    session.replies.CallOf(place.reply)->places =
        WithoutRepeatedKeys(args, ArgsBehindKeys(command, args), each_key_once);
    if (!each_key_once.empty()) args = each_key_once;
  }
  if (!pipelines_.Begin(session, place, command, args, std::move(options), time) ||
      session.replies.awaited() >= PipelineOrder::kMostCalls)
    clients_.Hold(session, AwaitsCalls{kNoReply});
}

// Takes the reply of a local read that waits for an entry back out of the client's output.
void ClientCallDispatcher::DelayReply(Session& session, size_t begin, const Command* counted_as,
                                      cluster::Time now) {
  Reply reply{session.replies.Take(begin), local_read_.summary};
  reply.uncommitted = member_.HasUncommitted();
  const ReplyPlace place = pipelines_.AddDelayedRead(session, Reserve(session, counted_as),
                                                     local_read_.partition, reply.bytes.size());
  unreleased_.Delay({place, std::move(reply)}, local_read_.shown, now);
  if (session.replies.awaited() >= PipelineOrder::kMostCalls)
    clients_.Hold(session, AwaitsCalls{kNoReply});
}

}  // namespace cartwheel::server
