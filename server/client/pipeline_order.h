// Says when a connection's next call in a cluster may begin, so that its calls take effect in their
// order (docs/internals/pipelines.md).
//
// A *line* is the connection's unanswered calls to one team at one node. A call is *free* if none
// is under way, and *follows* if all are in its team's line. Any other call waits, whatever its
// keys are. With `is_by_key` each team has a line of its own, and these do not wait for each other.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "server/client/reply_queue.h"

namespace cartwheel::server {

using LineIndex = uint16_t;
inline constexpr LineIndex kNoLine = cluster::kPartitions;

// Returns LinePlace::line. `owner` is a session, or with kNoLine a validated read.
inline uint64_t LineIdOf(uint64_t owner, LineIndex line) {
  return owner * (kNoLine + 1) + line;
}

// The node of a line refuses its further calls once the replies have this size. The gateway begins
// no more calls at half of it, counting their arguments too, until all have ended.
inline constexpr size_t kLineCreditBytes = 16UL << 20;

class PipelineOrder {
 public:
  static constexpr uint32_t kMostCalls = 1024;

  // What the gateway knows of its cluster at the moment.
  class View {
   public:
    virtual ~View() = default;
    virtual cluster::NodeId self() const = 0;
    virtual bool AreOfOneTeam(cluster::Partition one, cluster::Partition other) const = 0;
    virtual bool HoldsTerm(cluster::Partition partition) const = 0;
    // Whether the other node should get a further call. With `is_detour` it would else go
    // elsewhere.
    virtual bool TakesFollower(cluster::NodeId node, bool is_detour) const = 0;
  };

  // A long read cannot be refused, so only its like may follow it at another node.
  enum class Kind : uint8_t { kRead, kLongRead, kWrite };
  struct Call {
    std::optional<cluster::Partition> partition{};  // nullopt: of several teams, or of none
    cluster::NodeId node = cluster::kNoNode;        // to which it would go if it were free
    Kind kind = Kind::kWrite;
  };
  struct Start {
    enum class How : uint8_t {
      kFree,
      kFollows,
      kCrosses,  // it follows calls of another team. This node holds the terms of both.
      kWaits,
    };
    How how = How::kWaits;
    LineIndex line = 0;
    cluster::NodeId node = cluster::kNoNode;
    ReplyId before = kNoReply;                // the call that it follows
    cluster::Partition partition_before = 0;  // of that call
  };
  enum class Effect : uint8_t { kDone, kUncertain, kNothingDone };

  Start Ask(const Call& call, const View& view) const;
  // `start` is what Ask has just returned, and does not wait.
  void Begin(ReplyId id, const Call& call, const Start& start, size_t bytes);
  // A call at this node lets no other one follow from NoteWaitsHere until NoteHasRun or its end.
  void NoteWaitsHere(LineIndex line, ReplyId id) { lines_[line].waits_here = id; }
  void NoteHasRun(LineIndex line, ReplyId id);
  void End(LineIndex line, ReplyId id, Effect effect, size_t reply_bytes);
  // No call begins until all have ended. After Narrow they begin one by one, and then ever more.
  void Close() { is_closed_ = true; }
  void Narrow() { window_ = 1; }
  void Widen() { window_ += window_ < kMostCalls ? 1 : 0; }

  // Whether a later call of the line has ended so. It holds until the next call after is_idle.
  bool HasLater(LineIndex line, ReplyId id, Effect effect) const;
  uint32_t under_way() const { return under_way_; }
  bool is_idle() const { return under_way_ == 0; }
  uint32_t window() const { return window_; }

  bool is_by_key = false;    // DYN.QUORUM ORDER KEY
  bool has_waiting = false;  // Pipelines keeps calls that have not begun

 private:
  struct Line {
    cluster::Partition partition = 0;  // of its last call
    cluster::NodeId node = cluster::kNoNode;
    Kind kind = Kind::kRead;  // the greatest of its calls
    uint32_t under_way = 0;
    ReplyId last = kNoReply;
    ReplyId waits_here = kNoReply;
    ReplyId last_done = kNoReply;
    ReplyId last_uncertain = kNoReply;
  };

  static Start::How HowBehind(const Line& line, const Call& call, const View& view);

  boost::container::small_vector<Line, 1> lines_;
  uint32_t under_way_ = 0;
  uint32_t window_ = kMostCalls;
  size_t bytes_ = 0;  // since it was last idle
  bool is_closed_ = false;
};

}  // namespace cartwheel::server
