// HMAC-SHA-256 (RFC 2104, FIPS 180-4).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace cartwheel::cluster {

using Mac = std::array<uint8_t, 32>;

// Whether `mac` begins with `bytes`. The time that this takes does not tell how many bytes match.
bool BeginsWith(const Mac& mac, std::string_view bytes);

inline bool Same(const Mac& mac, const Mac& other) {
  return BeginsWith(mac, {reinterpret_cast<const char*>(other.data()), other.size()});
}

// The key with which this node makes its MACs, and a second key that it also accepts from other
// nodes while the members change their keys one after the other.
struct Keys {
  Mac own{};
  std::optional<Mac> also = std::nullopt;
};

Mac HmacSha256(std::span<const uint8_t> key, std::string_view bytes);

Mac Sha256(std::string_view bytes);

// In a time that depends only on their lengths.
bool SameBytes(std::string_view a, std::string_view b);

// For places on the ring. It proves nothing.
std::array<uint8_t, 16> Md5(std::string_view bytes);

}  // namespace cartwheel::cluster
