// How each end of a connection between nodes proves that it knows the cluster's secret, without
// sending the secret. Each end sends a random challenge, and answers the other end's challenge.
//
//   dialler   Hello with a challenge
//   acceptor  Hello with a challenge, Proof
//   dialler   Proof, messages ...
//
//   Proof     HMAC-SHA-256 over: u8 the end that proves (1 dialler, 2 acceptor);
//             varint length, the dialler's Hello; varint length, the acceptor's Hello
//
// A Proof covers both Hellos as they were sent, including fields of later releases. So it covers
// both ids and both challenges, and a Proof from another connection is not valid on this one. Nor
// is a node's own Proof valid if it is sent back to that node, even on a second connection: its
// first byte names the wrong end.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/base/mac.h"

namespace cartwheel::cluster {

// The two ends of a connection.
enum class LinkEnd : uint8_t { kDialler = 1, kAcceptor = 2 };

// Returns the MAC for the Proof of `prover`. Each Hello is given as the payload of its frame.
Mac LinkProof(const Mac& key, LinkEnd prover, std::string_view diallers_hello,
              std::string_view acceptors_hello);

}  // namespace cartwheel::cluster
