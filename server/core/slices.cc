// Work on large collections between the commands of clients: a slice in each turn.
#include <algorithm>
#include <utility>

#include "server/core/server.h"
#include "server/core/step_runner.h"
#include "server/data/stored_items.h"
#include "server/peers/gateway.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

// Without peers. In a cluster the command waits at its coordinator.
bool Server::MustAwaitPages(const Session& session, const Command& command, Args args) {
  if (command.HasTrait(kRunsQueue)) {
    return std::ranges::any_of(session.queue, [&](const Session::QueuedCommand& queued) {
      const std::vector<std::string_view> words(queued.args.begin(), queued.args.end());
      return MustAwaitPages(session, *queued.command, words);
    });
  }
  const cluster::Needs needs = command.needs;
  if (needs == cluster::Needs::kNothing && !store_.page_work().is_busy()) return false;
  KeyIndexesOf(command, args, key_indexes_);
  return !std::ranges::all_of(key_indexes_, [&](size_t index) {
    return store_.page_work().Prepare({session.database, args[index]}, needs);
  });
}

void Server::BeginCopy(Session& session, CopyUnderWay copy, size_t reply_began) {
  if (!session.silent()) copy.reply = session.output.substr(reply_began);
  session.output.resize(reply_began);
  copies_.push_back(std::move(copy));
  session.waits_for_copy = true;
  ReplyLater(session, INT64_MAX, "");
}

void Server::EndCopy(CopyUnderWay ended, Now now) {
  if (ended.durable) store_.SyncNextCommit();
  const bool has_failed = ended.copy->has_failed();
  changed_keys_.Note(ended.copy->ref(1));
  ended.copy.reset();
  ServeWaiting(now);
  const auto found = sessions_.find(ended.session);
  if (found == sessions_.end() || !std::exchange(found->second->waits_for_copy, false)) return;
  Session& session = *found->second;
  Release(session);
  if (!ended.reply.empty()) {
    const size_t begin = session.output.size();
    has_failed ? session.writer().Error(kCopyFailed) : session.writer().Raw(ended.reply);
    session.data_replies.push_back({begin, session.output.size(), true});
  }
  session.last_active_us = now.monotonic_us;
  ResumeInput(session, now);
}

// Slices are writes too, so they wait for a disk that is slow or has failed.
int64_t Server::NextSlice() const {
  if (!store_.pages().has_any() || (copies_.empty() && !store_.page_work().has_work()))
    return INT64_MAX;
  return store_.engine().WritesMustWait() ? INT64_MAX : slices_from_us_;
}

void Server::WorkOnSlices(Now now) {
  store_.page_work().Work();
  if (!copies_.empty() && !steps_->paused()) {
    CopyUnderWay next = std::move(copies_.front());
    copies_.pop_front();
    if (!next.copy->MustWait()) {
      for (const auto& [key, change] : next.copy->Next(now.unix_ms())) {
        executor_.Make(next.copy->ref(key), change, nullptr,
                       {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us});
      }
    }
    next.copy->is_over() ? EndCopy(std::move(next), now) : copies_.push_back(std::move(next));
  }
  if (!store_.page_work().TakeProgress()) return;
  next_wake_us_ = std::min(next_wake_us_, now.monotonic_us);
  if (gateway_ != nullptr) gateway_->OnPagesReady();
}

// Directories and order indexes take their memory from the engine's cache: half of it, or more
// while they are in use.
void Server::ShareMemory(Now now) {
  storage::Settings settings = StorageSettings(options_.config);
  cluster::OpenCollections& open = store_.pages().open();
  const uint64_t all = settings.memory_bytes;
  open.Trim(all == 0 ? SIZE_MAX : all / 2, now.monotonic_us / 1000);
  settings.memory_bytes -= std::min(open.memory_bytes(), all - all / 4);
  store_.engine().Configure(settings);
}

}  // namespace cartwheel::server
