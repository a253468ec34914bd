// When an owner asks for the next term of its team's log.
//
// The owner first *sounds* the others: it announces its take-over and waits for their answers.
// Safety does not need this, but clients gain: a coordinator answers when its decisions are over,
// so none of them becomes uncertain. And an owner that cannot win raises no term. Owners that sound
// at once take turns (Ricart and Agrawala, 1981).
#pragma once

#include <cstdint>
#include <map>

#include "cluster/base/time.h"
#include "cluster/decision/team_context.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class Election {
 public:
  // What this owner brings to a take-over.
  struct Candidate {
    TeamLog& log;
    const TeamId& others;  // that are not gone
    Sounded own;           // what it would answer itself
  };

  // Both outlive it.
  Election(const TeamContext& context, const TeamId& team) : context_(context), team_(team) {}

  bool is_under_way() const { return stage_ != Stage::kIdle; }
  // `is_awaited`: a decision waits for the term. If none waits, the pauses between attempts grow.
  bool MayBegin(bool is_awaited, int64_t now_us) const;
  void Begin(int64_t now_us);
  void Advance(const Candidate& candidate, Time now);
  void GiveUp(int64_t now_us);
  // The owners or their links have changed, so the next attempt need not wait.
  void Hasten() { pause_us_ = unawaited_from_us_ = 0; }
  void Postpone(int64_t by_us) { since_us_ += by_us; }

  // Returns whether this owner lets `other` take over first. If so, it forgets `other`'s answer.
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
  int64_t since_us_ = 0;  // of the stage
  int64_t ask_us_ = 0;    // when the sounding is sent again
  uint64_t round_ = 0;
  std::map<NodeId, Sounded> answers_;
  int64_t awaited_from_us_ = 0;
  int64_t unawaited_from_us_ = 0;
  int64_t pause_us_ = 0;
};

}  // namespace cartwheel::cluster
