// A context token holds what a client has seen of a key. It is opaque bytes that DYN.GET gives to
// the client. The client may keep them for days, and pass them to DYN.SET at any node.
//
//   u8  format
//   u32 low half of XXH3-64 of the key, seeded with the XXH3-64 of u64 cluster id, u8 database
//   ... the context and the counter's totals: a container without versions in its message form
//   u32 first bytes of SipHash-2-4 over all that, keyed by the cluster's secret
//
// A token is refused if it belongs to another key or cluster, or if a bit is changed. A write with
// such a token could silently replace versions that the client has not read.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/container.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

// The cluster's id and secret, with which tokens are made and checked.
struct TokenKey {
  uint64_t cluster_id = 0;
  std::span<const uint8_t, 16> secret;
};

// Returns the token for `seen`. An empty `seen` has a token too, so that a client can also pass a
// token with the first write of a key.
std::string MakeContextToken(const TokenKey& token_key, const KeyRef& ref, const Seen& seen);

// Returns nullopt if the bytes are not a token of this cluster and key.
std::optional<Seen> ReadContextToken(const TokenKey& token_key, const KeyRef& ref,
                                     std::string_view token);

}  // namespace cartwheel::cluster
