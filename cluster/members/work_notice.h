// The datagram in which a node says that it is busy with long work, and therefore answers late. The
// receiver then waits for the node instead of taking it for failed.
//
//   u8  format, with a value that no datagram of SWIM begins with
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

// Work that takes less than this needs no notice: this is a fifth of the default dyn-rpc-timeout.
inline constexpr int64_t kLongWorkUs = 50'000;
// The time between two notices. It is so short that several notices in a row may be lost before a
// timeout of the receiver ends.
inline constexpr int64_t kNoticeEveryUs = 20'000;
// A node that is busy with one piece of work for longer than this counts as failed. The time is
// enough to transfer a value of 512 MB, which takes 43 s at 100 Mbit/s.
inline constexpr int64_t kLongestWorkUs = 60'000'000;

struct WorkNotice {
  uint64_t cluster_id = 0;
  NodeId from = kNoNode;
  // The pair (incarnation, at_us) grows from notice to notice, so the receiver can recognize and
  // ignore an old notice that is sent again.
  uint64_t incarnation = 0;
  int64_t at_us = 0;
  // For how long the sender has been unable to answer. The value 0 means that the sender does
  // answer, but still works on a command that the receiver has forwarded to it.
  int64_t worked_us = 0;

  bool operator==(const WorkNotice&) const = default;
};

std::string EncodeWorkNotice(const WorkNotice& notice, const Mac& key);
// Returns the notice, or nullopt if the bytes are no notice or were made with another key.
std::optional<WorkNotice> DecodeWorkNotice(std::string_view bytes, const Mac& key);

}  // namespace cartwheel::cluster
