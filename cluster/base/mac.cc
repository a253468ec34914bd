#include "cluster/base/mac.h"

#include <memory>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "storage/check.h"

namespace cartwheel::cluster {

bool BeginsWith(const Mac& mac, std::string_view bytes) {
  return bytes.size() <= mac.size() && CRYPTO_memcmp(mac.data(), bytes.data(), bytes.size()) == 0;
}

Mac HmacSha256(std::span<const uint8_t> key, std::string_view bytes) {
  Mac mac;
  unsigned size = 0;
  const bool made = HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                         reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                         mac.data(), &size) != nullptr;
  storage::Check(made && size == mac.size(), "a HMAC of bytes in memory cannot fail");
  return mac;
}

Mac Sha256(std::string_view bytes) {
  Mac digest;
  storage::Check(
      EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, EVP_sha256(), nullptr) == 1,
      "libcrypto has SHA-256");
  return digest;
}

bool SameBytes(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

// The algorithm and the OpenSSL context are kept between calls. To look up the algorithm and make a
// context in each call would cost twice as much as the digest itself.
std::array<uint8_t, 16> Md5(std::string_view bytes) {
  static const EVP_MD* const kAlgorithm = EVP_MD_fetch(nullptr, "MD5", "-fips");
  thread_local const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> kContext(EVP_MD_CTX_new(),
                                                                                 EVP_MD_CTX_free);
  std::array<uint8_t, 16> digest{};
  storage::Check(kContext != nullptr &&
                     EVP_DigestInit_ex(kContext.get(), kAlgorithm, nullptr) == 1 &&
                     EVP_DigestUpdate(kContext.get(), bytes.data(), bytes.size()) == 1 &&
                     EVP_DigestFinal_ex(kContext.get(), digest.data(), nullptr) == 1,
                 "libcrypto has MD5");
  return digest;
}

}  // namespace cartwheel::cluster
