// The messages that one peer answers at once, such as copies, and has not answered yet.
//
// While the peer owes several answers, the output to it may wait until the peer sends a message.
// More messages gather meanwhile, and both nodes save system calls.
#pragma once

#include <cstddef>
#include <utility>

namespace cartwheel::cluster {

class OpenQuestions {
 public:
  // A question is in the output.
  void Add() { ++unsent_; }
  // The output has left.
  void Sent() { open_ += std::exchange(unsent_, 0); }
  // Any message of the peer has come.
  void Heard() { open_ = 0; }

  // Whether the output may wait. It never does with few open questions, so that a few clients do
  // not delay each other. Nor does a large output, which gains nothing by growing.
  bool MayHold(size_t output_bytes) const { return open_ > kFew && output_bytes < kLargeBytes; }

 private:
  static constexpr size_t kFew = 3;
  static constexpr size_t kLargeBytes = 32UL << 10;

  size_t unsent_ = 0;
  size_t open_ = 0;
};

}  // namespace cartwheel::cluster
