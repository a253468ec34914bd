#include "cluster/record/context_token.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <xxhash.h>

#include "cluster/base/encoding.h"
#include "cluster/record/container_codec.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

constexpr uint8_t kTokenFormat = 1;
constexpr size_t kFormatBytes = 1;
constexpr size_t kHashBytes = 4;
constexpr size_t kBodyAt = kFormatBytes + kHashBytes;
constexpr size_t kTokenMacBytes = 4;  // a token keeps 4 of the 8 bytes of the SipHash
constexpr size_t kSipHashBytes = 8;

struct Free {
  void operator()(EVP_MAC* mac) const { EVP_MAC_free(mac); }
  void operator()(EVP_MAC_CTX* context) const { EVP_MAC_CTX_free(context); }
};

// OpenSSL computes SipHash-2-4 by default, but its default output is longer than 8 bytes. So only
// the size is set as a parameter.
uint64_t SipHash(std::span<const uint8_t, 16> secret, std::string_view bytes) {
  // The algorithm is fetched only once: EVP_MAC_fetch searches OpenSSL's providers, which takes
  // longer than the rest of this function.
  static const std::unique_ptr<EVP_MAC, Free> mac(EVP_MAC_fetch(nullptr, "SIPHASH", nullptr));
  storage::Check(mac != nullptr, "OpenSSL has SipHash");
  const std::unique_ptr<EVP_MAC_CTX, Free> context(EVP_MAC_CTX_new(mac.get()));
  size_t size = kSipHashBytes;
  const OSSL_PARAM params[] = {OSSL_PARAM_construct_size_t(OSSL_MAC_PARAM_SIZE, &size),
                               OSSL_PARAM_construct_end()};
  unsigned char out[kSipHashBytes];
  const bool made =
      context != nullptr &&
      EVP_MAC_init(context.get(), secret.data(), secret.size(), params) == 1 &&
      EVP_MAC_update(context.get(), reinterpret_cast<const unsigned char*>(bytes.data()),
                     bytes.size()) == 1 &&
      EVP_MAC_final(context.get(), out, &size, sizeof(out)) == 1 && size == kSipHashBytes;
  storage::Check(made, "a SipHash of bytes in memory cannot fail");
  return LoadLittle<kSipHashBytes>(reinterpret_cast<const char*>(out));
}

uint32_t HashOfKey(uint64_t cluster_id, const KeyRef& ref) {
  char where[8 + 1];
  StoreLittle<8>(cluster_id, where);
  where[8] = static_cast<char>(ref.database);
  const XXH64_hash_t seed = XXH3_64bits(where, sizeof(where));
  return static_cast<uint32_t>(XXH3_64bits_withSeed(ref.key.data(), ref.key.size(), seed));
}

}  // namespace

std::string MakeContextToken(const TokenKey& token_key, const KeyRef& ref, const Seen& seen) {
  std::string token(kBodyAt, '\0');
  token[0] = static_cast<char>(kTokenFormat);
  StoreLittle<kHashBytes>(HashOfKey(token_key.cluster_id, ref), token.data() + kFormatBytes);
  EncodeToMessage(ContainerOf(seen), token);
  char mac[kTokenMacBytes];
  StoreLittle<kTokenMacBytes>(SipHash(token_key.secret, token), mac);
  return token.append(mac, kTokenMacBytes);
}

std::optional<Seen> ReadContextToken(const TokenKey& token_key, const KeyRef& ref,
                                     std::string_view token) {
  if (token.size() < kBodyAt + kTokenMacBytes) return std::nullopt;
  const std::string_view covered = token.substr(0, token.size() - kTokenMacBytes);
  // The MAC is compared as one number, not byte by byte. So the time of the comparison does not
  // tell an attacker how many bytes of a forged MAC were right.
  const auto mac = static_cast<uint32_t>(SipHash(token_key.secret, covered));
  if (LoadLittle<kTokenMacBytes>(covered.data() + covered.size()) != mac) return std::nullopt;
  if (static_cast<uint8_t>(covered[0]) != kTokenFormat) return std::nullopt;
  if (LoadLittle<kHashBytes>(covered.data() + kFormatBytes) !=
      HashOfKey(token_key.cluster_id, ref)) {
    return std::nullopt;
  }
  std::string_view body = covered.substr(kBodyAt);
  Container container;
  if (!TakeFromMessage(body, container) || !body.empty()) return std::nullopt;
  return SeenIn(std::move(container));
}

}  // namespace cartwheel::cluster
