// Message authentication codes (MACs) by HMAC-SHA-256 (RFC 2104, FIPS 180-4), and two plain hashes.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace cartwheel::cluster {

using Mac = std::array<uint8_t, 32>;

// Whether `mac` begins with `bytes`. The comparison takes constant time, so its duration does not
// tell an attacker how many bytes match.
bool BeginsWith(const Mac& mac, std::string_view bytes);

inline bool Same(const Mac& mac, const Mac& other) {
  return BeginsWith(mac, {reinterpret_cast<const char*>(other.data()), other.size()});
}

// `own` is the key with which this node makes its MACs. `also` is a second key whose MACs this node
// accepts too, while the members change to a new key one after the other.
struct Keys {
  Mac own{};
  std::optional<Mac> also = std::nullopt;
};

Mac HmacSha256(std::span<const uint8_t> key, std::string_view bytes);

Mac Sha256(std::string_view bytes);

// Whether `a` and `b` are equal. The time of the comparison depends only on their lengths, so it
// reveals nothing about a secret in them.
bool SameBytes(std::string_view a, std::string_view b);

// MD5 serves only to give keys their slots on the ring (ring_hash.h). Do not use it for security.
std::array<uint8_t, 16> Md5(std::string_view bytes);

}  // namespace cartwheel::cluster
