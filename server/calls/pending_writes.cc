#include "server/calls/pending_writes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/record/block_record.h"
#include "storage/check.h"

namespace cartwheel::server {

PendingWrites::Call& PendingWrites::Add(const CallOptions& options) {
  Call& call = calls_.Add();
  call.session = options.session;
  call.own_writes = options.writes;
  return call;
}

void PendingWrites::AddWrite(Call& call, cluster::RequestId id, const cluster::KeyRef& ref,
                             cluster::Partition partition, cluster::Effect& effect) {
  storage::Check(call.writes.empty() || call.writes.back().id < id,
                 "the writes of a call are sorted");
  call.id = id;
  ++call.waiting;
  Write& write = call.writes.emplace_back();
  write.id = id;
  write.database = ref.database;
  write.key.assign(ref.key.begin(), ref.key.end());
  write.seen = std::move(effect.seen);
  effect.seen.clear();
  for (const cluster::Dot dot : effect.dots) {
    if (write.dots.empty() || write.dots.back().actor != dot.actor)
      write.dots.push_back({partition, dot.actor, dot.number, dot.number});
    cluster::WriteRange& range = write.dots.back();
    range.first = std::min(range.first, dot.number);
    range.last = std::max(range.last, dot.number);
  }
}

PendingWrites::Call* PendingWrites::On(const cluster::WriteDone& done) {
  using Kind = cluster::WriteOutcome::Kind;
  Call* const call = calls_.From(done.id);
  if (call == nullptr) return nullptr;
  const auto write = std::ranges::lower_bound(call->writes, done.id, {}, &Write::id);
  if (write->id != done.id) return nullptr;
  storage::Check(call->waiting > 0, "a write has one outcome");
  // Notes the write's dots for a later WAIT. An uncertain write counts too, because this node has
  // stored it and its copies are on their way.
  for (const cluster::WriteRange& range : write->dots) {
    if (done.outcome.kind == Kind::kNotStored) break;
    if (call->own_writes != nullptr) call->own_writes->Note(range);
    if (std::holds_alternative<ForPeer>(call->result.origin)) call->result.writes.push_back(range);
  }
  // If every member has the write, no later read or write of the client can miss it. The session
  // then need not remember the write.
  const bool is_at_all_nodes = done.is_everywhere && ring_.members().size() == ring_.copies();
  const cluster::KeyRef ref{write->database, {write->key.data(), write->key.size()}};
  if (done.outcome.kind != Kind::kAcknowledged) {
    if (!call->failure) call->failure = done.outcome;
    if (call->session != nullptr) call->session->DropOpen(ref);
  } else if (!is_at_all_nodes || (call->session != nullptr && !ring_.is_home())) {
    NoteSeen(ref, write->seen, call->session, call->has_one_key, call->result);
  }
  if (--call->waiting > 0) return nullptr;
  if (!call->failure) {
    for (const Read& read : call->reads)
      NoteSeen({read.database, read.key}, read.seen, call->session, call->has_one_key,
               call->result);
  }
  calls_.End(*call);
  return call;
}

void PendingWrites::Forget(const cluster::SessionContext& session) {
  for (Call& call : calls_.all()) {
    if (call.session == &session) call.session = nullptr;
    if (call.own_writes == &session.writes()) call.own_writes = nullptr;
  }
}

void NoteSeen(const cluster::KeyRef& ref, const cluster::Seen& seen,
              cluster::SessionContext* session, bool has_one_key, CallResult& result) {
  if (seen.empty() || cluster::IsBlockRecord(ref.key)) return;
  if (session != nullptr) return session->Learn(ref, seen);
  if (!std::holds_alternative<ForPeer>(result.origin)) return;
  if (result.seen == nullptr) result.seen = std::make_unique<cluster::SeenOfKeys>();
  result.seen->Learn(ref, seen, has_one_key);
}

}  // namespace cartwheel::server
