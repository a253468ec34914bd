// The datagram in which a node says that it is at work, and therefore answers late. The receiver
// then waits for the node instead of taking it for lost.
//
//   u8  format, which no datagram of SWIM has
//   u64 cluster, u64 from, u64 incarnation, u64 at_us, u64 worked_us
//   16  first bytes of HMAC-SHA-256 over all that
//
// Integers are little endian.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/mac.h"
#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

// Shorter work needs no notice: it takes a fifth of the default dyn-rpc-timeout.
inline constexpr int64_t kLongWorkUs = 50'000;
// Several notices in a row may be lost before a timeout ends.
inline constexpr int64_t kNoticeEveryUs = 20'000;
// A node that needs longer for one thing counts as failed. 512 MB take 43 s at 100 Mbit/s.
inline constexpr int64_t kLongestWorkUs = 60'000'000;

struct WorkNotice {
  uint64_t cluster_id = 0;
  NodeId from = kNoNode;
  // The pair (incarnation, at_us) grows from notice to notice, so the receiver can pass over a
  // notice that is replayed.
  uint64_t incarnation = 0;
  int64_t at_us = 0;
  // How long the sender has been unable to answer. 0: it answers, but a command of the receiver is
  // still under way there.
  int64_t worked_us = 0;

  bool operator==(const WorkNotice&) const = default;
};

std::string EncodeWorkNotice(const WorkNotice& notice, const Mac& key);
// Returns the notice, or nullopt if the bytes are no notice or were made with another key.
std::optional<WorkNotice> DecodeWorkNotice(std::string_view bytes, const Mac& key);

}  // namespace cartwheel::cluster
