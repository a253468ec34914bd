// The two connections between this node and one peer: the outgoing one, on which this node sends,
// and the incoming one, on which the peer sends.
//
// The pair is up while both are established with the same process of the peer, which its boot nonce
// identifies. So a node that hears from a peer can answer it, and requests to a process that has
// died are given up even if the peer has already restarted.
#pragma once

#include <cstdint>
#include <optional>

namespace cartwheel::cluster {

class LinkPair {
 public:
  // A process of the peer counts as alive if it was heard less than this long ago. Two live
  // processes with one node id mean a cloned data directory or an id that is used twice, and the
  // second process is refused. The connection of a lost machine may seem open for a long time, so
  // this is also the longest time for which that connection keeps the restarted node out.
  static constexpr int64_t kAliveUs = 5'000'000;

  enum class Verdict : uint8_t {
    kGood,
    kReplacesOther,  // the peer has restarted: close the connection of the other direction
    // Another process with the peer's id is alive: close the new connection, and keep the earlier
    // ones.
    kCloned,
  };

  // Call these when the peer has said Hello on a new incoming or outgoing connection. The caller
  // closes an earlier connection of the same direction, unless the verdict is kCloned.
  Verdict OnIncoming(uint64_t boot_nonce, int64_t now_us);
  Verdict OnOutgoing(uint64_t boot_nonce, int64_t now_us);
  void LostIncoming() { incoming_.reset(); }
  void LostOutgoing() { outgoing_.reset(); }
  // Bytes came in on the incoming connection.
  void Heard(int64_t now_us) { heard_us_ = now_us; }

  // Living returns the peer's boot nonce on the incoming connection, or nullopt if there is no such
  // connection or it has been silent for kAliveUs. met_us returns when the peer's latest process
  // first connected to this node.
  std::optional<uint64_t> Living(int64_t now_us) const;
  int64_t met_us() const { return met_us_; }

  bool has_incoming() const { return incoming_.has_value(); }
  bool up() const { return incoming_.has_value() && incoming_ == outgoing_; }

 private:
  // Whether the incoming connection is from a live process whose nonce is not `boot_nonce`.
  bool AnotherRuns(uint64_t boot_nonce, int64_t now_us) const;

  // The peer's boot nonce on each connection, or nullopt if that connection is not established.
  std::optional<uint64_t> incoming_;
  std::optional<uint64_t> outgoing_;
  int64_t heard_us_ = 0;  // when the incoming connection last brought bytes
  uint64_t met_ = 0;      // the boot nonce of the latest incoming connection
  int64_t met_us_ = 0;
};

}  // namespace cartwheel::cluster
