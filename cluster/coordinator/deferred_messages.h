// The messages that wait for a quiet moment (decision/quiet.h), because they would show or change a
// record of an open key.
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

  // A message past the limit is lost, and its sender's timeout sees to that.
  template <typename M>
  void Add(NodeId from, const M& message) {
    constexpr size_t kMostBytes = 64UL << 20;
    if (bytes_ > kMostBytes) return;
    Deferred& deferred = messages_.emplace_back(Deferred{from, {}});
    AppendFrame(message, deferred.frame);
    bytes_ += deferred.frame.size();
  }

  std::deque<Deferred> Take() {
    bytes_ = 0;
    return std::exchange(messages_, {});
  }

  // Drops the peer's messages: after a restart it would mistake the answers for those to new
  // requests.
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
