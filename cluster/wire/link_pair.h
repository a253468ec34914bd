// The two connections between this node and one peer: ours, on which we speak, and theirs.
//
// The pair is up while both are established with the same start of the peer (its boot nonce). So a
// node that hears from a peer can answer it, and requests to a process that died are given up even
// when the next process is already there.
#pragma once

#include <cstdint>
#include <optional>

namespace cartwheel::cluster {

class LinkPair {
 public:
  // Two starts of a node that both live are a cloned data directory, or one node-id used twice; one
  // that was heard less than this ago lives. After a machine was lost its old connection may seem
  // open for long: it must not keep the node out for longer than this.
  static constexpr int64_t kAliveUs = 5'000'000;

  enum class Verdict : uint8_t {
    kGood,
    kReplacesOther,  // the peer has started anew: close the connection of the other direction
    kCloned,         // close the new connection; the earlier ones stay
  };

  // The peer has said Hello on a new connection of that direction. The caller closes an earlier
  // connection of the same direction, unless the verdict is kCloned.
  Verdict OnIncoming(uint64_t boot_nonce, int64_t now_us);
  Verdict OnOutgoing(uint64_t boot_nonce, int64_t now_us);
  void LostIncoming() { incoming_.reset(); }
  void LostOutgoing() { outgoing_.reset(); }
  // Bytes came in on the incoming connection.
  void Heard(int64_t now_us) { heard_us_ = now_us; }

  // Living returns the boot nonce of the incoming connection, or nullopt if there is none or it has
  // been silent for kAliveUs. met_us is when the peer's latest start first connected.
  std::optional<uint64_t> Living(int64_t now_us) const;
  int64_t met_us() const { return met_us_; }

  bool has_incoming() const { return incoming_.has_value(); }
  bool up() const { return incoming_.has_value() && incoming_ == outgoing_; }

 private:
  // Whether the incoming connection is of another start than `boot_nonce`, and that start lives.
  bool AnotherRuns(uint64_t boot_nonce, int64_t now_us) const;

  // The peer's boot nonce, of the connections that are established.
  std::optional<uint64_t> incoming_;
  std::optional<uint64_t> outgoing_;
  int64_t heard_us_ = 0;  // on the incoming connection
  uint64_t met_ = 0;      // the boot nonce of the latest incoming connection
  int64_t met_us_ = 0;
};

}  // namespace cartwheel::cluster
