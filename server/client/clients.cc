#include "server/client/clients.h"

#include <algorithm>
#include <functional>

#include "server/text/log.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

// With more unsent reply bytes than kMostUnsent, a client's requests wait until it reads. That is
// enough for any sane pipeline, yet clients that never read cannot fill the memory. Once all
// clients together exceed kMostUnsentInTotal, the limit drops to kMostUnsentWhenTight.
constexpr size_t kMostUnsent = 64UL << 20;
constexpr size_t kMostUnsentInTotal = 512UL << 20;
constexpr size_t kMostUnsentWhenTight = 1UL << 20;
// How much input is buffered after a request that this node delays. The rest stays in the socket.
constexpr size_t kMostInputHeldBack = 1UL << 20;

// Returns the id of the reply that the session waits for, or kNoReply for other kinds of wait.
ReplyId ReplyOf(const ClientWait& wait) {
  return std::visit(
      [](const auto& each) {
        if constexpr (requires { each.reply; }) return each.reply;
        return kNoReply;
      },
      wait);
}

AwaitedKeys::Client PlaceInQueues(const Session& session) {
  return {.since = session.hold_ticket, .wait = session.id};
}

void Fill(Session& session, std::string bytes, Position position) {
  const ReplyId reply = ReplyOf(session.wait);
  reply == kNoReply ? session.replies.Append(bytes)
                    : session.replies.Fill(reply, std::move(bytes), position);
}

}  // namespace

// ---- connections

Session& Clients::Add(Endpoint endpoint, Now now) {
  const SessionId id = next_id_++;
  return *(sessions_[id] = std::make_unique<Session>(id, std::move(endpoint), now));
}

void Clients::Remove(Session& session) {
  if (!session.close_reason.empty())
    LogVerbose("client " + session.endpoint.address + " closed: " + session.close_reason);
  Release(session);
  Detach(session);
  std::erase(touched_, &session);
  sessions_.erase(session.id);
}

Session* Clients::Find(SessionId id) const {
  const auto found = sessions_.find(id);
  return found == sessions_.end() ? nullptr : found->second.get();
}

void Clients::Close(Session& session, std::string_view reason, bool after_reply) {
  if (session.close_reason.empty()) session.close_reason = reason;
  const auto* const calls = std::get_if<AwaitsCalls>(&session.wait);
  if (calls != nullptr && calls->blocking != kNoReply) abandoned_.push_back(session.id);
  // If the client is still to get its replies, an EXEC that has begun runs to its end.
  const bool finishes_exec = after_reply && session.exec.has_rest();
  const ReplyId unanswered = ReplyOf(session.wait);
  if (!finishes_exec) Release(session);
  Detach(session);
  if (unanswered != kNoReply) {
    session.replies.Fill(unanswered, "", {});
    SendPending(session);
  }
  const Ending ending = !after_reply                    ? Ending::kNow
                        : session.replies.has_pending() ? Ending::kAfterPendingReplies
                                                        : Ending::kAfterOutput;
  session.ending = std::max(session.ending, ending);
  Touch(session);
}

void Clients::Detach(Session& session) {
  monitors_.Remove(session);
  monitors_.ReleaseTransaction(session, /*may_have_run=*/true);
  tracking_.Disable(session);
  pub_sub_.UnsubscribeAll(session);
  watches_.UnwatchAll(session);
}

void Clients::ResetTransaction(Session& session) {
  watches_.UnwatchAll(session);
  Transaction& transaction = session.transaction;
  transaction.is_open = transaction.has_failed = false;
  transaction.selects.reset();
  transaction.queue.clear();
  transaction.queued_bytes = 0;
}

void Clients::Inspect(Now now) {
  total_unsent_ = 0;
  const int64_t timeout_us = config_.timeout * 1'000'000;
  for (auto& [id, session] : sessions_) {
    total_unsent_ += session->unsent_bytes();
    CheckOutputLimit(*session, now);
    const bool may_idle = session->subscribed() || session->monitoring || session->waiting() ||
                          session->ending == Ending::kNow || session->is_own;
    if (timeout_us > 0 && !may_idle && now.monotonic_us - session->last_active_us > timeout_us)
      Close(*session, "idle for longer than 'timeout'", false);
  }
}

void Clients::CheckOutputLimit(Session& session, Now now) {
  if (session.ending == Ending::kNow || session.is_own) return;
  // A replica of Redis is sent no more until it has read the last key, however large that is.
  if (session.settings.is_replica && !session.subscribed() && !session.monitoring) return;
  const size_t unsent = session.unsent_bytes();
  constexpr size_t kMostForStranger = 64UL << 10;
  if (unsent > kMostForStranger &&
      (session.is_of_sentinel || (session.is_stranger && session.must_authenticate())))
    return Close(session, "it sends many requests without a password", false);
  const OutputLimit& limit =
      config_.client_output_buffer_limit[static_cast<size_t>(session.client_class())];
  if (limit.soft == 0 || unsent <= limit.soft) {
    session.over_soft_limit_since_us = 0;
  } else if (session.over_soft_limit_since_us == 0) {
    session.over_soft_limit_since_us = now.monotonic_us;
  }
  const bool over_hard = limit.hard != 0 && unsent > limit.hard;
  const bool over_soft =
      session.over_soft_limit_since_us != 0 &&
      now.monotonic_us - session.over_soft_limit_since_us > limit.soft_seconds * 1'000'000;
  if (!over_hard && !over_soft) return;
  CloseForOutput(session, "it does not read its replies (" + std::to_string(unsent) +
                              " bytes wait, see client-output-buffer-limit)");
}

void Clients::CloseForOutput(Session& session, std::string_view reason) {
  if (session.ending == Ending::kNow) return;
  ++statistics_.client_output_buffer_limit_disconnections;
  LogWarning("client " + session.endpoint.address + " closed: " + std::string(reason));
  Close(session, "", false);
}

// ---- waits

void Clients::Hold(Session& session, ClientWait wait) {
  storage::Check(ReplyOf(session.wait) == kNoReply, "a session waits for one reply at a time");
  session.wait = std::move(wait);
  if (session.hold_ticket == 0) {
    session.hold_ticket = next_ticket_++;
    held_.emplace(session.hold_ticket, &session);
  }
  if (const auto* const blocked = std::get_if<Blocked>(&session.wait)) WakeAt(blocked->until_us);
}

void Clients::Release(Session& session) {
  LeaveQueues(session);
  held_.erase(std::exchange(session.hold_ticket, 0));
  session.wait = Running{};
}

void Clients::Block(Session& session, int64_t until_us, std::string at_timeout) {
  Hold(session, Blocked{session.ReserveReply().reply, until_us, std::move(at_timeout)});
}

void Clients::AwaitKeys(Session& session, const OperationRequest& request) {
  const std::span<const cluster::KeyRef> keys = WaitedFor(request);
  for (size_t i = 0; i < keys.size(); ++i) {
    awaited_keys_.Add(
        std::get<Blocked>(session.wait).keys.emplace_back(keys[i].database, keys[i].key),
        PlaceInQueues(session), {*AbsentIs(request.operation), AwaitedIn(request.operation, i)});
  }
}

void Clients::LeaveQueues(Session& session) {
  const auto* const blocked = std::get_if<Blocked>(&session.wait);
  if (blocked == nullptr) return;
  for (const StoredKey& key : blocked->keys) awaited_keys_.Forget(key, PlaceInQueues(session));
}

void Clients::Answer(Session& session, std::string bytes, Position::RestsOn rests_on, Now now) {
  Fill(session, std::move(bytes), PositionOf(rests_on));
  session.last_active_us = now.monotonic_us;
  if (session.input.empty()) {
    Release(session);
  } else {
    LeaveQueues(session);
    session.wait = Resumes{};
    WakeAt(now.monotonic_us);
  }
  Send(session);
  if (session.input_ended && !session.held_back()) Close(session, "", true);
}

bool Clients::Wake(Session& session, Now now) {
  if (auto* const blocked = std::get_if<Blocked>(&session.wait)) {
    if (now.monotonic_us < blocked->until_us) {
      WakeAt(blocked->until_us);
      return false;
    }
    Fill(session, std::move(blocked->at_timeout), {});
  } else if (!session.Is<Postponed, MustRead, Resumes>()) {
    return false;
  }
  session.last_active_us = now.monotonic_us;  // the wait does not count towards the idle timeout
  Release(session);
  return true;
}

std::vector<Session*> Clients::Held() const {
  std::vector<Session*> held;
  held.reserve(held_.size());
  for (const auto& [ticket, session] : held_) held.push_back(session);
  return held;
}

bool Clients::TakeWakeUp(Now now) {
  if (now.monotonic_us < next_wake_us_) return false;
  next_wake_us_ = INT64_MAX;
  return true;
}

size_t Clients::MostUnsent() const {
  return total_unsent_ > kMostUnsentInTotal ? kMostUnsentWhenTight : kMostUnsent;
}

// Returns whether to keep reading from the client's socket. Reading stops only during a delay that
// ends without the client's help. A client with too many unsent replies is still read: many write a
// whole pipeline before they read, so both sides would deadlock. A blocked client is still read,
// because a disconnect shows only after its last byte. The input of both kinds is buffered up to
// client-query-buffer-limit. The input of a closing session is dropped.
bool Clients::WantsInput(const Session& session, bool is_paused, Now now) const {
  if (session.closing() || !session.waiting()) return true;
  if (session.IsBlocked(is_paused, now) && !session.must_authenticate()) return true;
  return session.input.size() <
         std::min<size_t>(kMostInputHeldBack, config_.client_query_buffer_limit / 2);
}

void Clients::NoteSent(Session& session, size_t bytes, Now now) {
  statistics_.total_net_output_bytes += bytes;
  ++statistics_.total_writes_processed;
  if (session.socket.is_on_io_thread) ++statistics_.io_threaded_writes_processed;
  session.last_active_us = now.monotonic_us;
  // Resume only when half of the limit is free, so that many replies then leave in one write.
  if (session.Is<MustRead>() && session.unsent_bytes() <= MostUnsent() / 2)
    WakeAt(now.monotonic_us);
}

// ---- output

void Clients::SendPending(Session& session) {
  if (!session.replies.Advance(output_turn_)) behind_commit_.push_back(session.id);
  if (session.ending == Ending::kAfterPendingReplies && !session.replies.has_pending())
    session.ending = Ending::kAfterOutput;
}

size_t Clients::Publish(PubSub::Kind kind, std::string_view channel, std::string_view message) {
  const auto delivered = [this](Session& session) { Touch(session); };
  return kind == PubSub::Kind::kShard ? pub_sub_.PublishShard(channel, message, delivered)
                                      : pub_sub_.Publish(channel, message, delivered);
}

// ---- the end of a turn

void Clients::BeforeCommit() {
  for (const SessionId id : std::exchange(behind_commit_, {})) {
    if (Session* const session = Find(id)) Send(*session);
  }
}

void Clients::FailReplies(std::string_view error, bool of_read) {
  const Reply reply = ErrorReply(error);
  for (const auto& [id, session] : sessions_) {
    for (size_t left = session->replies.Fail(turn_, of_read, reply.bytes); left > 0; --left)
      statistics_.CountError(error);
  }
}

void Clients::AfterCommit() {
  ++turn_;
  watches_.ReadFeed();
  changed_keys_.ReadFeed();
  tracking_.ReadFeed();
}

bool Clients::EndTurn(Now now) {
  tracking_.EndTurn();
  output_turn_ = turn_;
  // Loop by index, because closing one session can append another to touched_.
  for (size_t i = 0; i < touched_.size(); ++i) {
    touched_[i]->replies.Committed();
    CheckOutputLimit(*touched_[i], now);
  }
  const auto take_own = [](Session* session) {
    return session->is_own && std::exchange(session->touched, false);
  };
  return std::erase_if(touched_, take_own) > 0;
}

void Clients::ClearTouched() {
  for (Session* session : touched_) session->touched = false;
  touched_.clear();
}

}  // namespace cartwheel::server
