#include "tests/doubles/authority.h"

#include <cstdlib>
#include <filesystem>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "storage/check.h"

namespace cartwheel {
namespace {

std::shared_ptr<EVP_PKEY> NewKey() {
  return {EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free};
}

void SetCommonName(X509_NAME* name, const std::string& path) {
  const std::string text = path.substr(path.rfind('-'));
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>(text.c_str()), -1, -1, 0);
}

}  // namespace

Authority::Authority()
    : directory_(std::filesystem::temp_directory_path() / "cartwheel-XXXXXX"), key_(NewKey()) {
  storage::Check(mkdtemp(directory_.data()) != nullptr, "there is a temporary directory");
  Issue("authority", {});
}

Authority::~Authority() {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

std::string Authority::Issue(const std::string& name, const Request& request) const {
  constexpr long kDaySeconds = 86'400;
  std::string path = directory_ + "/" + name;
  const bool is_own = path == certificate();
  const auto key = is_own ? key_ : NewKey();
  const std::shared_ptr<X509> made(X509_new(), X509_free);
  X509_set_version(made.get(), X509_VERSION_3);
  X509_gmtime_adj(X509_getm_notBefore(made.get()), -10 * kDaySeconds);
  X509_gmtime_adj(X509_getm_notAfter(made.get()), request.days * kDaySeconds);
  SetCommonName(X509_get_subject_name(made.get()), path);
  SetCommonName(X509_get_issuer_name(made.get()), certificate());
  X509_set_pubkey(made.get(), key.get());
  const std::shared_ptr<X509_EXTENSION> extension(
      X509V3_EXT_conf_nid(nullptr, nullptr, is_own ? NID_basic_constraints : NID_subject_alt_name,
                          is_own ? "CA:TRUE" : request.names.c_str()),
      X509_EXTENSION_free);
  X509_add_ext(made.get(), extension.get(), -1);
  X509_sign(made.get(), key_.get(), nullptr);
  const std::shared_ptr<BIO> file(BIO_new_file(path.c_str(), "w"), BIO_free);
  std::string passphrase = request.passphrase;
  PEM_write_bio_PrivateKey(file.get(), key.get(), passphrase.empty() ? nullptr : EVP_aes_128_cbc(),
                           nullptr, 0, nullptr, passphrase.data());
  storage::Check(PEM_write_bio_X509(file.get(), made.get()) == 1, "a certificate can be written");
  return path;
}

}  // namespace cartwheel
