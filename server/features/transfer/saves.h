// SAVE, BGSAVE and SHUTDOWN SAVE. They flush the logged changes to the data file, or write an RDB
// file if the option `rdb-file` is set.
#pragma once

#include <cstdint>

#include "server/client/clients.h"
#include "server/features/transfer/exporter.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "storage/engine.h"

namespace cartwheel::server {

class Saves final : public TurnPart {
 public:
  // All references must outlive this object.
  Saves(const Config& config, storage::Engine& engine, const Member& member, Clients& clients,
        Statistics& statistics, Lifecycle& lifecycle, Exporter& exporter, Now now)
      : config_(config),
        engine_(engine),
        member_(member),
        clients_(clients),
        statistics_(statistics),
        lifecycle_(lifecycle),
        exporter_(exporter),
        started_unix_ms_(now.unix_ms()),
        saved_unix_ms_(now.unix_ms()) {}

  // Returns the time of the last completed save or flush, for LASTSAVE.
  int64_t last_save_unix_ms() const;
  // Each write of a client of this node counts, whichever nodes own its key.
  uint64_t ChangesSinceSave() const;
  // BGSAVE: starts a background flush that includes this turn's commit.
  void StartFlush(Now now);
  // SAVE: makes the session wait for a flush at the end of the turn, since only committed changes
  // can be flushed. That flush blocks all clients.
  void FlushAfterTurn(Session& session, AfterSave then);
  // Runs the flush that sessions wait for, and answers them.
  void AfterCopies(const storage::Error* failure, Now now) override;
  void Inspect(Now now) override;

 private:
  void NoteSaved(Now now);
  void Finish(Session& session, AfterSave then, const storage::Result<void>& saved, Now now);

  const Config& config_;
  storage::Engine& engine_;
  const Member& member_;
  Clients& clients_;
  Statistics& statistics_;
  Lifecycle& lifecycle_;
  Exporter& exporter_;
  int64_t started_unix_ms_;
  int64_t saved_unix_ms_;  // the time of the last save, even one with nothing to flush
  uint64_t flushes_ = 0;   // those of the engine that this object has seen
  bool is_awaited_ = false;
};

}  // namespace cartwheel::server
