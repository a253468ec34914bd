#include "server/features/transfer/saves.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/text/log.h"

namespace cartwheel::server {

int64_t Saves::last_save_unix_ms() const {
  if (!config_.rdb_file.empty()) return std::max(started_unix_ms_, exporter_.saved_unix_ms());
  return std::max(saved_unix_ms_, engine_.persistence().last_flush_unix_ms);
}

uint64_t Saves::ChangesSinceSave() const {
  const storage::Persistence state = engine_.persistence();
  return state.data_changes_since_flush +
         (state.flushes == flushes_ ? statistics_.changes_elsewhere : 0);
}

void Saves::Inspect(Now /*now*/) {
  const uint64_t flushes = engine_.persistence().flushes;
  if (std::exchange(flushes_, flushes) != flushes) statistics_.changes_elsewhere = 0;
}

void Saves::NoteSaved(Now now) {
  saved_unix_ms_ = now.unix_ms();
  flushes_ = engine_.persistence().flushes;
  statistics_.changes_elsewhere = 0;
}

// With nothing to flush, LASTSAVE still advances at once, because backup scripts wait for that.
void Saves::StartFlush(Now now) {
  const storage::Persistence state = engine_.persistence();
  const bool has_changes =
      state.dirty_keys > 0 || state.changes_since_flush > 0 || member_.HasUncommitted();
  if (config_.memory_only() || !has_changes) {
    NoteSaved(now);
  } else {
    engine_.StartFlush();
  }
}

void Saves::FlushAfterTurn(Session& session, AfterSave then) {
  is_awaited_ = true;
  clients_.Hold(session, AwaitsSave{session.ReserveReply().reply, then});
}

void Saves::AfterCopies(const storage::Error* failure, Now now) {
  if (!std::exchange(is_awaited_, false)) return;
  const storage::Result<void> saved =
      failure == nullptr ? engine_.Flush() : std::unexpected(*failure);
  if (saved) {
    NoteSaved(now);
  } else {
    LogWarning("SAVE failed: " + saved.error().message);
  }
  for (Session* const session : clients_.Held()) {
    if (const auto* const wait = std::get_if<AwaitsSave>(&session->wait))
      Finish(*session, wait->then, saved, now);
  }
}

// Answers a client's SAVE or SHUTDOWN SAVE. If the server does shut down, there is no reply: the
// client sees the connection close.
void Saves::Finish(Session& session, AfterSave then, const storage::Result<void>& saved, Now now) {
  Reply reply = OkReply();
  if (then == AfterSave::kShutDownAnyway || (then == AfterSave::kShutDown && saved)) {
    lifecycle_.RequestShutdown("SHUTDOWN from " + session.endpoint.address);
    reply = {};
  } else if (!saved) {
    const std::string error =
        then == AfterSave::kShutDown
            ? "ERR Errors trying to SHUTDOWN. Check logs."
            : "MISCONF the data directory failed and nothing was saved: " + saved.error().message;
    statistics_.CountError(error);
    reply = ErrorReply(error);
  }
  clients_.Answer(session, std::move(reply.bytes), Position::RestsOn::kNothing, now);
}

}  // namespace cartwheel::server
