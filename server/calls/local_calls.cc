#include "server/calls/local_calls.h"

#include <algorithm>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/calls/local_walk.h"
#include "server/execute/stored_items.h"

namespace cartwheel::server {
namespace {

cluster::Time TimeOf(Now now) {
  return {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us};
}

}  // namespace

bool LocalCalls::HoldIfNeeded(Session& session, const Command& command, Args args) {
  if (!replica_.pages().has_any() || !MustAwaitPages(session, command, args)) return false;
  clients_.Hold(session, Postponed{});
  return true;
}

bool LocalCalls::MustAwaitPages(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kRunsQueue)) {
    return std::ranges::any_of(session.transaction.queue, [&](const QueuedCommand& queued) {
      return MustAwaitPages(session, *queued.command, queued.views());
    });
  }
  cluster::PageWork& work = replica_.page_work();
  if (command.needs == cluster::Needs::kNothing && !work.is_busy()) return false;
  KeyIndexesOf(command, args, key_indexes_);
  return !std::ranges::all_of(key_indexes_, [&](size_t index) {
    return work.Prepare({session.database, args[index]}, command.needs);
  });
}

void LocalCalls::Run(Session& session, const Command& command, Args args, Now now) {
  resp::ReplyWriter reply = session.writer();
  const auto parsed =
      executor_.Parse(command, args, session.database, request_, session.settings.no_touch);
  if (!parsed) return reply.Error(parsed.error());
  const size_t begin = session.replies.Begin();
  const bool may_wait = !session.exec.is_running && !session.is_script();
  Outcome outcome = executor_.Run(
      request_, {}, {.now = TimeOf(now), .may_block = may_wait, .may_slice = may_wait}, reply);
  if (outcome.blocks) {
    Block(session, now);
  } else if (outcome.sliced != nullptr) {
    std::string_view& unread = outcome.sliced->source().unread;
    SharedRequest request = session.input.Share(unread);
    if (request == nullptr) unread = *(request = std::make_shared<std::string>(unread));
    sliced_.push_back({std::move(outcome.sliced), std::move(request), session.id,
                       session.replies.Take(begin), session.AsksForDisk(command)});
    clients_.Hold(session, AwaitsWork{session.ReserveReply().reply});
  }
}

void LocalCalls::Watch(Session& session, const Command& /*command*/, Args keys, Now now) {
  for (const std::string_view key : keys) {
    const auto value = replica_.Read({session.database, key}, now.unix_ms());
    clients_.watches().Watch(
        session, {.database = session.database,
                  .key = std::string(key),
                  .was_absent = value && !*value,
                  .expire_at = value && *value ? (*value)->expire_at : cluster::kNoExpiry});
  }
  session.writer().Ok();
}

// On a node without peers the reply to WAIT is always 0. It comes at once if `replicas` is 0 or the
// command is inside EXEC. Otherwise it comes at the timeout.
void LocalCalls::AwaitCopies(Session& session, size_t replicas, int64_t until_us, Now /*now*/) {
  if (replicas == 0 || session.exec.is_running) return session.writer().Integer(0);
  clients_.Block(session, until_us, IntegerReply(0).bytes);
}

void LocalCalls::AwaitDisks(Session& session, bool /*needs_one*/, size_t replicas, int64_t until_us,
                            Now /*now*/) {
  replica_.SyncNextCommit();
  executor_.NoteChange();
  Reply reply = IntegerPairReply(replica_.engine().persistence().has_log ? 1 : 0, 0);
  if (replicas == 0 || session.exec.is_running) return session.writer().Raw(reply.bytes);
  clients_.Block(session, until_us, std::move(reply.bytes));
}

void LocalCalls::DeleteExpiredFields(const cluster::FieldReaper::Expired& expired, Now now) {
  const std::vector<std::string_view> fields(expired.fields.begin(), expired.fields.end());
  OperationRequest request{{{expired.database, expired.key}}, DeleteExpiredFieldsOp{fields}};
  std::string unsent;
  resp::ReplyWriter reply(unsent, resp::Protocol::kResp2);
  executor_.Run(request, {}, {.now = TimeOf(now)}, reply);
}

// ---- blocked clients

// Blocks the session, whose command has found no item. The parsed command must be in request_.
void LocalCalls::Block(Session& session, Now now) {
  if (const auto* const read = std::get_if<XReadOp>(&request_.operation);
      read != nullptr && NeedsLastIds(*read)) {
    request_.operation = LastIdsOp{};
    std::string ids;
    resp::ReplyWriter reply(ids, session.protocol);
    executor_.Run(request_, {}, {.now = TimeOf(now)}, reply);
    PinLastIds(ids, request_.keys.size(), session.blocked_in);
    const std::vector<std::string_view> args(session.blocked_in.begin(), session.blocked_in.end());
    const auto parsed = executor_.Parse(*FindByArgs(args), args, session.database, request_,
                                        session.settings.no_touch);
    storage::Check(parsed.has_value(), "other ids do not change what a command means");
    return Block(session, now);
  }
  const int64_t timeout_ms = TimeoutOf(request_.operation);
  const int64_t until_us = timeout_ms == 0 ? INT64_MAX : now.monotonic_us + timeout_ms * 1000;
  clients_.Block(session, until_us, NullArrayReply(session.protocol).bytes);
  clients_.AwaitKeys(session, request_);
}

// Serving one client can change another key that clients wait for, as BLMOVE does. That key joins
// changed_keys(), so the same loop handles it too. None is served while a restore replaces keys.
void LocalCalls::ServeBlocked(Now now) {
  if (replica_.block_records().has_intents() && replica_.block_records().flushing().any()) return;
  while (const auto key = clients_.changed_keys().Take()) {
    const cluster::KeyRef ref{key->first, key->second};
    // Skips a key while a sliced write holds it. The last slice reports the key as changed again.
    if (replica_.page_work().IsHeld(ref)) continue;
    cluster::Loaded loaded;
    for (AwaitedKeys::Client client;;) {
      const auto items = LoadItems(replica_, ref, now.unix_ms(), loaded);
      Supply supply(items.get(), now.unix_ms());
      const auto next = clients_.awaited_keys().Next(*key, supply, client);
      clients_.awaited_keys().AwaitGrowth(ref, supply, now.monotonic_us);
      if (!next) break;
      client = *next;
      TryToServe(*clients_.Find(client.wait), ref, now);
    }
  }
}

// Runs the session's blocked command again, on the changed key `ref` only, and replies if the
// command finds an item.
void LocalCalls::TryToServe(Session& session, const cluster::KeyRef& ref, Now now) {
  const std::vector<std::string_view> args(session.blocked_in.begin(), session.blocked_in.end());
  const Command& command = *FindByArgs(args);
  if (!executor_.Parse(command, args, session.database, request_, session.settings.no_touch))
    return;
  ChooseKey(request_, ref);
  std::string bytes;
  resp::ReplyWriter reply(bytes, session.protocol);
  const int64_t began_us = telemetry_.Lap();
  if (executor_.Run(request_, {}, {.now = TimeOf(now), .may_block = true}, reply).blocks) return;
  telemetry_.LogIfSlow(session, command, args, now, telemetry_.Lap() - began_us);
  if (const std::string_view error = ErrorTextOf(bytes); !error.empty()) {
    telemetry_.statistics().CountError(error);
    ++telemetry_.statistics().commands[IndexOf(command)].failed_calls;
  }
  clients_.Answer(session, std::move(bytes), Position::RestsOn::kChanges, now);
  clients_.tracking().NoteServed(session, command);
}

// ---- sliced writes

void LocalCalls::WriteSlice(Now now) {
  WriteUnderWay next = std::move(sliced_.front());
  sliced_.pop_front();
  if (!next.write->MustWait()) {
    for (const auto& [key, change] : next.write->Next(now.unix_ms()))
      executor_.WriteAlone(next.write->ref(key), change, now.unix_ms());
  }
  if (next.write->source().unread.empty()) next.request.reset();
  next.write->is_over() ? EndSlices(std::move(next), now) : sliced_.push_back(std::move(next));
}

void LocalCalls::EndSlices(WriteUnderWay ended, Now now) {
  if (ended.asks_for_disk) replica_.SyncNextCommit();
  const std::optional<Reply>& failure = ended.write->failure();
  failure ? void(ended.reply = failure->bytes)
          : executor_.Announce(std::move(ended.write->notices()));
  ended.write.reset();  // releases the keys that it holds
  ServeBlocked(now);
  Session* const session = clients_.Find(ended.session);
  if (session != nullptr && session->Is<AwaitsWork>())
    clients_.Answer(*session, std::move(ended.reply), Position::RestsOn::kChanges, now);
}

// ---- whole databases

void LocalCalls::Walk(Session& session, const Command& command, KeyspaceRequest request, Now now) {
  const KeyspaceWalk walk(request, session.database, session.protocol,
                          cluster::NextRandom(random_state_));
  if (command.HasFlag(kWrite)) executor_.NoteChange();
  session.writer().Raw(WalkHere(walk, replica_, session.view, /*in_cluster=*/false, now)->bytes);
  NoteFlush(request.kind, session.database, now);
}

}  // namespace cartwheel::server
