// Counts the *questions* to one peer that are not answered yet. A question is a message that the
// peer answers at once, such as a copy.
//
// While the peer owes several answers, this node may hold back its output until the peer sends a
// message. More messages gather in the output meanwhile, so both nodes save system calls.
#pragma once

#include <cstddef>
#include <utility>

namespace cartwheel::cluster {

class OpenQuestions {
 public:
  // Call it when a question has been added to the output for the peer.
  void Add() { ++unsent_; }
  // Call it when the output has been handed to the link. Its questions are open from then on.
  void Sent() { open_ += std::exchange(unsent_, 0); }
  // Call it when any message of the peer has come. All open questions then count as answered.
  void Heard() { open_ = 0; }

  // Whether the output may be held back. With only a few open questions it may not, so that a few
  // clients do not delay each other. A large output may not either: it gains nothing by growing.
  bool MayHold(size_t output_bytes) const { return open_ > kFew && output_bytes < kLargeBytes; }

 private:
  static constexpr size_t kFew = 3;
  static constexpr size_t kLargeBytes = 32UL << 10;

  size_t unsent_ = 0;
  size_t open_ = 0;
};

}  // namespace cartwheel::cluster
