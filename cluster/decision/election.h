// Decides when this owner asks the other owners for the next term of its team's log.
//
// The owner first *sounds* the others: it announces its take-over and waits for their answers.
// Safety does not need this step, but it helps clients. The present coordinator answers only when
// its decisions are over, so none of them becomes uncertain. And an owner that cannot win asks for
// no term, so it deposes no coordinator. If two owners sound at once, the one with the smaller id
// goes first (Ricart and Agrawala, 1981).
#pragma once

#include <cstdint>
#include <map>

#include "cluster/base/time.h"
#include "cluster/decision/team_context.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class Election {
 public:
  // The state of this owner that a take-over works with.
  struct Candidate {
    TeamLog& log;
    const TeamId& others;  // the other owners, without those that are gone (declared dead)
    Sounded own;           // the answer that this owner would give to a Sounding
  };

  // `context` and `team` must outlive this object.
  Election(const TeamContext& context, const TeamId& team) : context_(context), team_(team) {}

  bool is_under_way() const { return stage_ != Stage::kIdle; }
  // Whether an attempt to take over may begin now. `is_awaited` says that a decision waits for the
  // term. If none waits, the pause between two attempts grows with each attempt.
  bool MayBegin(bool is_awaited, int64_t now_us) const;
  void Begin(int64_t now_us);
  void Advance(const Candidate& candidate, Time now);
  void GiveUp(int64_t now_us);
  // Drops the growing pause before the next attempt. Call this when the owners or their links have
  // changed, since an attempt may succeed now.
  void Hasten() { pause_us_ = unawaited_from_us_ = 0; }
  void Postpone(int64_t by_us) { since_us_ += by_us; }

  // Returns whether this owner lets `other` take over first. If so, it forgets the answer that
  // `other` has given to this owner's own Sounding.
  bool GiveWayTo(NodeId other);
  void On(NodeId from, const Sounded& message);
  void PeerDown(NodeId peer) { answers_.erase(peer); }

 private:
  enum class Stage : uint8_t { kIdle, kSounds, kAsks };

  void Sound(const Candidate& candidate, Time now);
  bool MayWin(const Candidate& candidate) const;
  bool IsAwaited(NodeId other, const TeamId& others, int64_t now_us) const;

  const TeamContext& context_;
  const TeamId& team_;
  Stage stage_ = Stage::kIdle;
  int64_t since_us_ = 0;  // when the present stage began
  int64_t ask_us_ = 0;    // when the Sounding is sent again to the owners that have not answered
  uint64_t round_ = 0;
  std::map<NodeId, Sounded> answers_;
  int64_t awaited_from_us_ = 0;
  int64_t unawaited_from_us_ = 0;
  int64_t pause_us_ = 0;
};

}  // namespace cartwheel::cluster
