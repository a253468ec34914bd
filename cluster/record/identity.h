// An identity is the id and the secret of a cluster. Context tokens are valid only under it.
//
// A node without a cluster draws both at random at its first start, and stores them with its data,
// so that tokens stay valid after a restart. The members of a cluster derive both from their shared
// secret, so that each member accepts the tokens of the others.
//
//   "identity" in the keyspace kMeta: u8 format, u64 cluster id (little endian), 16 bytes secret,
//   u32 low half of the XXH3-64 of all that
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/context_token.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

struct Identity {
  uint64_t cluster_id = 0;
  std::array<uint8_t, 16> secret{};

  TokenKey token_key() const { return {.cluster_id = cluster_id, .secret = secret}; }
  bool operator==(const Identity&) const = default;
};

// Tokens are made with `own`. While the members change their secret, tokens that were made with
// `also` are accepted too.
struct Identities {
  Identity own;
  std::optional<Identity> also = std::nullopt;
};

// The identity's key in Keyspace::kMeta.
inline constexpr std::string_view kIdentityKey = "identity";
inline constexpr uint8_t kIdentityFormat = 1;
inline constexpr size_t kIdentityRandomBytes = 24;

enum class IdentityFault : uint8_t { kNewerFormat, kDamaged };

std::string EncodeIdentity(const Identity& identity);
// Accepts any bytes. Returns a fault if they are damaged or have a newer format.
std::expected<Identity, IdentityFault> DecodeIdentity(std::string_view bytes);

// Returns the stored identity. If there is none, makes a new one from `random` and puts it into the
// engine's pending batch. `random` must come from a cryptographic source. Fails if the stored
// identity is damaged or has a newer format: replacing it would invalidate all tokens of clients.
std::expected<Identity, storage::Error> LoadIdentity(
    storage::Engine& engine, std::span<const uint8_t, kIdentityRandomBytes> random);

// Derives an identity from the cluster's secret. The same secret gives the same identity on every
// node. The hash is not a cryptographic one, so the secret has to be long and random.
Identity DeriveIdentity(std::string_view shared_secret);

}  // namespace cartwheel::cluster
