// Says which requests have to wait for the server as a whole: for the end of CLIENT PAUSE or DEBUG
// SLEEP, for a disk that is behind, for the peers of a node that has just started, or for the
// switch of a restore on a node without peers.
#pragma once

#include <cstdint>

#include "server/client/clients.h"
#include "server/invoke/access_control.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "storage/engine.h"

namespace cartwheel::server {

class Pauses final : public TurnPart {
 public:
  enum class Mode : uint8_t { kNone, kWrite, kAll };

  // All arguments must outlive this object.
  Pauses(const storage::Engine& engine, const Member& member, const AccessControl& access,
         const Lifecycle& lifecycle, Clients& clients)
      : engine_(engine),
        member_(member),
        access_(access),
        lifecycle_(lifecycle),
        clients_(clients) {}

  // `only_reads`: its scripts have declared that they write nothing.
  bool Postpones(const Session& session, const Command& command, bool only_reads = false) const;

  // CLIENT PAUSE. It never shortens or weakens a pause that is already in force.
  void Pause(Mode mode, int64_t until_us);
  void Unpause(Now now);
  bool is_paused() const { return mode_ != Mode::kNone || is_switching_; }
  // While a restore replaces keys, no command on keys runs.
  void SetSwitching(bool is_switching);

  // DEBUG SLEEP: no request of any client runs before `until_us`.
  void Stall(int64_t until_us);
  bool is_stalled() const { return stalled_until_us_ != 0; }
  int64_t stalled_until_us() const { return stalled_until_us_; }

  void Tick(Now now) override;
  int64_t NextDeadline() const override;

 private:
  const storage::Engine& engine_;
  const Member& member_;
  const AccessControl& access_;
  const Lifecycle& lifecycle_;
  Clients& clients_;
  Mode mode_ = Mode::kNone;
  bool is_switching_ = false;
  int64_t paused_until_us_ = 0;
  int64_t stalled_until_us_ = 0;
};

}  // namespace cartwheel::server
