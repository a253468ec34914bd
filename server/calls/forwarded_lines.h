// The lines (pipeline_order.h) of other gateways' clients at this node. A call of a line begins
// when the one before it has run. It waits behind one that waits, and is refused behind one that
// was refused or is uncertain. So what has run is always the beginning of the line.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/wire/forward.h"
#include "server/calls/origin.h"

namespace cartwheel::server {

class ForwardedLines {
 public:
  using Key = std::pair<cluster::NodeId, uint64_t>;  // the gateway, and LinePlace::line
  enum class Start : uint8_t { kNow, kWaits, kRefused };
  struct Turn {
    Start start = Start::kNow;
    cluster::Term term = cluster::kNoTerm;  // for CallOptions::follows_in
  };
  // A call that has waited, as a frame, and that begins now or is refused.
  struct Due {
    cluster::NodeId gateway;
    std::string frame;
    Turn turn;
  };

  // After kNow the caller runs the call, and calls NoteRun or NoteWaits before anything else.
  Turn Add(cluster::NodeId gateway, const cluster::Forward& message, int64_t now_us);
  std::optional<Due> TakeDue();

  void NoteWaits(const ForPeer& call);
  void NoteRun(const ForPeer& call, const Run& run);
  void End(const ForPeer& call, const Reply& reply);
  void PeerDown(cluster::NodeId gateway);

  bool has_due() const { return !due_.empty(); }

 private:
  struct Line {
    uint64_t last = 0;                      // the number of the last call that has come
    uint64_t waits = 0;                     // the sequence of the call that has begun and not run
    cluster::Term term = cluster::kNoTerm;  // in which its calls have run
    size_t reply_bytes = 0;
    bool is_broken = false;
    int64_t used_us = 0;
    std::list<std::string> behind{};
  };

  static Turn TurnOf(const Line& line);
  void Unblock(const Key& key, Line& line);
  void ForgetOld(int64_t now_us);

  boost::unordered_flat_map<Key, Line> lines_;
  std::vector<Key> due_;
  size_t forget_at_ = 0;  // the number of lines at which ForgetOld looks next
};

}  // namespace cartwheel::server
