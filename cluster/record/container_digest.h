// A 128-bit digest of a container. Replicas mostly agree, so they send it in place of a copy.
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

// XXH3-128 of the container's form in a message, in which equal knowledge has one form. So it does
// not depend on own_contiguous. It is not cryptographic: a client that writes two colliding values
// to one key hides one of them from itself, until another read or a repair finds it.
// `scratch`: overwritten, its capacity is reused.
ContainerDigest DigestOf(const Container& container, std::string& scratch);

// What WATCH compares, in 32 hexadecimal digits: another text after each write of the key, and once
// it has expired; the same text after what merely tells more of writes that are gone.
// `of_pages`: the DigestOfLive of all pages of a root that shows them.
std::string StateOf(const Container& container, int64_t now_ms, uint64_t of_pages = 0);

}  // namespace cartwheel::cluster
