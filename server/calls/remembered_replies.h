// Remembers the commands that this coordinator has run for one gateway, so that a command that
// arrives twice runs only once.
//
// A gateway's sequence numbers grow while its process runs, and their top bits change when the
// gateway restarts. The last kMost numbers are remembered, with their replies if these are short. A
// command with an older number counts as done, and does not run.
#pragma once

#include <algorithm>
#include <boost/circular_buffer.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/calls/origin.h"
#include "server/client/reply.h"
#include "storage/mutation.h"

namespace cartwheel::server {

class RememberedReplies {
 public:
  static constexpr size_t kMost = 4096;
  static constexpr size_t kLongestReply = 1024;
  struct Answer {
    Reply reply;
    WriteRanges writes;  // the writes that the command has made
  };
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
      replies_.clear();
    }
    if (IsPlanted(Mutation::kForwardsTwice)) return true;
    if (sequence <= forgotten_ || IndexOf(sequence)) return false;
    if (replies_.full()) {
      forgotten_ = replies_.front().sequence;
      replies_.pop_front();
    }
    if (replies_.empty() || replies_.back().sequence < sequence) {
      replies_.push_back({sequence});
    } else {
      replies_.insert(std::ranges::lower_bound(replies_, sequence, {}, &Entry::sequence),
                      {sequence});
    }
    return true;
  }
  bool Has(uint64_t sequence) const {
    return sequence >> kCountBits == boot_ && IndexOf(sequence) &&
           !IsPlanted(Mutation::kForwardsTwice);
  }
  void Finish(uint64_t sequence, Reply reply, WriteRanges writes) {
    const auto index = IndexOf(sequence);
    if (!index || reply.bytes.size() > kLongestReply) return;
    replies_[*index].answer = {.reply = std::move(reply), .writes = std::move(writes)};
  }
  // Returns the command's remembered answer. Returns nullptr if the command is still under way, if
  // its reply was longer than kLongestReply, or if the command is too old.
  const Answer* Find(uint64_t sequence) const {
    const auto index = IndexOf(sequence);
    return index && replies_[*index].answer ? &*replies_[*index].answer : nullptr;
  }

 private:
  struct Entry {
    uint64_t sequence = 0;
    std::optional<Answer> answer{};
  };

  std::optional<size_t> IndexOf(uint64_t sequence) const {
    if (replies_.empty() || sequence > replies_.back().sequence) return std::nullopt;
    // The command is mostly one of the latest. It has at most `behind` entries behind it, and
    // exactly so many if the gateway forwards only to this node.
    const uint64_t behind = replies_.back().sequence - sequence;
    auto entry = replies_.end() - 1 - static_cast<ptrdiff_t>(std::min(behind, replies_.size() - 1));
    if (entry->sequence != sequence)
      entry = std::ranges::lower_bound(entry, replies_.end(), sequence, {}, &Entry::sequence);
    if (entry->sequence != sequence) return std::nullopt;
    return entry - replies_.begin();
  }

  uint64_t boot_ = 0;
  uint64_t forgotten_ = 0;                        // sequence numbers up to this one count as done
  boost::circular_buffer<Entry> replies_{kMost};  // sorted by sequence number
};

}  // namespace cartwheel::server
