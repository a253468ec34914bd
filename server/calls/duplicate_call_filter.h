// The sequence numbers of the commands that this coordinator has begun for one gateway, so that a
// command that arrives twice runs only once.
//
// A gateway's sequence numbers grow while its process runs, and their top bits change when the
// gateway restarts. The last kMost numbers are kept. A command with an older number counts as
// begun.
#pragma once

#include <algorithm>
#include <boost/circular_buffer.hpp>
#include <cstddef>
#include <cstdint>

#include "storage/mutation.h"

namespace cartwheel::server {

class DuplicateCallFilter {
 public:
  static constexpr size_t kMost = 4096;
  // The low kCountBits bits of a sequence number are a counter. The higher bits identify one run of
  // the gateway's process.
  static constexpr int kCountBits = 40;
  static uint64_t FirstSequence(uint64_t boot_nonce) { return boot_nonce << kCountBits | 1; }

  // Returns true if the command is new, and the caller has to run it. Returns false if the command
  // has begun before, or is too old to tell.
  bool Begin(uint64_t sequence) {
    if (sequence >> kCountBits != boot_) {
      boot_ = sequence >> kCountBits;
      forgotten_ = 0;
      sequences_.clear();
    }
    if (IsPlanted(Mutation::kForwardsTwice)) return true;
    if (sequence <= forgotten_ || Has(sequence)) return false;
    if (sequences_.full()) {
      forgotten_ = std::max(forgotten_, sequences_.front());
      sequences_.pop_front();
    }
    IsLatest(sequence)
        ? sequences_.push_back(sequence)
        : void(sequences_.insert(std::ranges::lower_bound(sequences_, sequence), sequence));
    return true;
  }
  bool Has(uint64_t sequence) const {
    return !IsLatest(sequence) && std::ranges::binary_search(sequences_, sequence) &&
           !IsPlanted(Mutation::kForwardsTwice);
  }

 private:
  bool IsLatest(uint64_t sequence) const {
    return sequences_.empty() || sequences_.back() < sequence;
  }

  uint64_t boot_ = 0;
  uint64_t forgotten_ = 0;                             // numbers up to this one count as begun
  boost::circular_buffer<uint64_t> sequences_{kMost};  // sorted
};

}  // namespace cartwheel::server
