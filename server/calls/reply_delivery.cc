#include "server/calls/reply_delivery.h"

#include <utility>

#include "resp/reply_values.h"
#include "server/calls/repeated_keys.h"
#include "server/calls/watch_calls.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

// Takes the reply to a transaction's block, behind which commands about the node wait. They run
// only if the block has, and the client then gets all replies together.
void TakeReplyOfBlock(RunningExec& exec, Reply& reply) {
  if (reply.summary.status != Status::kDone) {
    exec.queue.clear();
    exec.block = kNoReply;
    return;
  }
  storage::Check(exec.in_block.size() < exec.queue.size(), "commands wait behind the block");
  resp::ReplyValues elements(std::string_view(reply.bytes).substr(reply.bytes.find('\n') + 1));
  for (const size_t index : exec.in_block) exec.queue[index].reply = elements.TakeNested();
  reply.bytes.clear();
}

}  // namespace

void ReplyDelivery::Give(Session& session, ReplyId id, Reply&& reply, Now now) {
  ReplyQueue& replies = session.replies;
  PendingCall* const call = replies.CallOf(id);
  if (call == nullptr) return;
  const auto* const wait = std::get_if<AwaitsCalls>(&session.wait);
  const bool has_blocked = wait != nullptr && wait->blocking == id;
  // The time for which the command was blocked does not count as its duration.
  if (has_blocked) call->began_us = telemetry_.lap_us();
  const auto rests_on =
      reply.uncommitted ? Position::RestsOn::kChanges : Position::RestsOn::kStoredData;
  // A stand-in has coordinated it.
  if (reply.summary.status == Status::kSpans) reply = ErrorReply(kLargeNeedsMajorities);
  if (!call->places.empty() && !reply.summary.is_error())
    reply = WithRepeatedValues(reply.bytes, call->places, session.protocol);
  if (replies.IsElement(id) && !session.exec.reply_size.Admit(reply.bytes.size())) {
    reply.bytes.clear();
    clients_.CloseForOutput(session, ExecReplySize::kWhyClosed);
  }
  if (reply.summary.is_error()) telemetry_.statistics().CountError(ErrorTextOf(reply.bytes));
  telemetry_.NoteReply(session, *call, now, reply.summary.is_error());
  if (call->selects && reply.summary.status == Status::kDone) session.database = *call->selects;
  if (call->holds_lines) {
    const Status status = reply.summary.status;
    clients_.monitors().ReleaseTransaction(session,
                                           status == Status::kDone || status == Status::kUncertain);
  }
  if (call->command != nullptr && call->command->HasTrait(kWatchesKeys))
    WatchCalls::TakeStates(session.transaction, reply);
  if (id == session.exec.block) TakeReplyOfBlock(session.exec, reply);
  // `call->command` is nullptr for WAIT, which never finds an item.
  const bool found_item = call->command != nullptr && reply.summary.status == Status::kDone;
  const Command* const served = has_blocked && found_item ? call->command : nullptr;
  replies.Fill(id, std::move(reply.bytes), clients_.PositionOf(rests_on));
  clients_.Send(session);
  if (has_blocked) EndBlocking(session, found_item);
  if (served != nullptr) clients_.tracking().NoteServed(session, *served);
  if (replies.awaited() > 0) return;
  if (session.Is<AwaitsCalls>()) {
    clients_.Hold(session, Resumes{});
    clients_.WakeAt(now.monotonic_us);
  } else if (session.input_ended && !session.held_back()) {
    clients_.Close(session, "", true);
  }
}

// Called when a blocking command has its reply. If the command found no item and the client's input
// has ended, closes the session and drops the requests after the command, as Redis does.
void ReplyDelivery::EndBlocking(Session& session, bool found_item) {
  clients_.Hold(session, AwaitsCalls{kNoReply});
  if (session.input_ended && !found_item)
    clients_.Close(session, "disconnected while its request waited", true);
}

}  // namespace cartwheel::server
