// SAVE, BGSAVE and SHUTDOWN SAVE. They bring the changes in the log to the data file, or write
// `rdb-file` if that is set.
#pragma once

#include <cstdint>

#include "server/client/clients.h"
#include "server/core/exporter.h"
#include "server/core/lifecycle.h"
#include "server/peers/member.h"
#include "storage/engine.h"

namespace cartwheel::server {

class Saves {
 public:
  // All references outlive it.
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

  // Returns when all that was committed by then was last saved.
  int64_t last_save_unix_ms() const;
  // Has the engine flush this turn's commit in the background.
  void StartFlush(Now now);
  // Has the engine flush at the end of the turn, since only what is committed can be flushed. All
  // clients wait meanwhile.
  void FlushAfterTurn(Session& session, AfterSave then);
  // `failure` is that of the turn's commit, or nullptr.
  void EndTurn(const storage::Error* failure, Now now);

 private:
  void Finish(Session& session, AfterSave then, const storage::Result<void>& saved, Now now);

  const Config& config_;
  storage::Engine& engine_;
  const Member& member_;
  Clients& clients_;
  Statistics& statistics_;
  Lifecycle& lifecycle_;
  Exporter& exporter_;
  int64_t started_unix_ms_;
  int64_t saved_unix_ms_;  // by a save that found nothing to flush, too
  bool is_awaited_ = false;
};

}  // namespace cartwheel::server
