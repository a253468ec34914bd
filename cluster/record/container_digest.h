// A 128-bit digest of a container. The replicas of a key are usually equal, so a node can send the
// digest in place of a copy.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/record/container.h"

namespace cartwheel::cluster {

struct ContainerDigest {
  uint64_t low = 0;
  uint64_t high = 0;

  bool operator==(const ContainerDigest&) const = default;
};

// Returns the XXH3-128 of the container as a message encodes it. Equal knowledge has equal bytes
// there, so the digest does not depend on own_contiguous. The hash is not cryptographic. But a
// client that writes two colliding values to one key only hides one of its own values, until
// another read or a repair finds it. `scratch` is a buffer that the call overwrites and reuses.
ContainerDigest DigestOf(const Container& container, std::string& scratch);

// Returns the 32 hexadecimal digits that WATCH compares. They change with each write of the key,
// and when the key expires. While the key exists, they do not change if only its context grows, as
// when the replica learns of writes that are already replaced. For a root whose pages are shown
// (ShowsPages), `of_pages` is the DigestOfLive of all these pages.
//
// Owners forget the counts that are reset at different times, so `only_live` leaves them out.
// Members of release 0.4 do not.
std::string StateOf(const Container& container, int64_t now_ms, bool only_live,
                    uint64_t of_pages = 0);

}  // namespace cartwheel::cluster
