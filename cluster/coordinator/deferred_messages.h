// Keeps messages from other nodes that have to wait: for a quiet moment, in which no key is open
// (decision/open_key_barrier.h), or for the end of a hold.
#pragma once

#include <deque>
#include <string>
#include <utility>

#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {

class DeferredMessages {
 public:
  struct Deferred {
    NodeId from;
    std::string frame;
  };

  // Keeps a copy of the message. If more than 64 MiB are waiting already, the message is dropped,
  // and its sender runs into a timeout.
  template <typename M>
  void Add(NodeId from, const M& message) {
    constexpr size_t kMostBytes = 64UL << 20;
    if (bytes_ > kMostBytes) return;
    Deferred& deferred = messages_.emplace_back(Deferred{from, {}});
    AppendFrame(message, deferred.frame);
    bytes_ += deferred.frame.size();
  }

  bool empty() const { return messages_.empty(); }
  std::deque<Deferred> Take() {
    bytes_ = 0;
    return std::exchange(messages_, {});
  }

  // Drops the peer's messages. After a restart the peer uses the same request ids again, and would
  // mistake the answers to these messages for answers to its new requests.
  void PeerDown(NodeId peer) {
    std::erase_if(messages_, [peer](const Deferred& each) { return each.from == peer; });
    bytes_ = 0;
    for (const Deferred& kept : messages_) bytes_ += kept.frame.size();
  }

 private:
  std::deque<Deferred> messages_;
  size_t bytes_ = 0;
};

}  // namespace cartwheel::cluster
