#include "server/tls/tls_context.h"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/text/config_text.h"
#include "server/text/log.h"
#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

struct CertificateFiles {
  std::string options;  // what their names begin with
  std::string certificate;
  std::string key;
  std::string passphrase;
};

constexpr int kNeedsCertificate = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;

std::unexpected<std::string> TlsFailed(const std::string& option, const std::string& value,
                                       const std::string& advice = "") {
  return std::unexpected(option + " " + QuoteWord(value) + ": " + TakeTlsError() + advice);
}

TlsContext::Result SetProtocols(SSL_CTX* context, const std::string& names) {
  const std::map<std::string, uint64_t> bits = {{"tlsv1", SSL_OP_NO_TLSv1},
                                                {"tlsv1.1", SSL_OP_NO_TLSv1_1},
                                                {"tlsv1.2", SSL_OP_NO_TLSv1_2},
                                                {"tlsv1.3", SSL_OP_NO_TLSv1_3}};
  uint64_t forbidden = SSL_OP_NO_SSL_MASK;
  auto words = SplitWords(ToLower(names)).value_or(std::vector{names});
  if (words.empty()) words = {"tlsv1.2", "tlsv1.3"};
  for (const std::string& word : words) {
    if (!bits.contains(word))
      return std::unexpected("tls-protocols: " + QuoteWord(word) +
                             " is none of TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3");
    forbidden &= ~bits.at(word);
  }
  SSL_CTX_set_options(context, forbidden);
  return {};
}

TlsContext::Result SetTlsOptions(SSL_CTX* context, const Config& config) {
  SSL_CTX_set_options(context,
                      SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION |
                          (config.tls_prefer_server_ciphers ? SSL_OP_CIPHER_SERVER_PREFERENCE : 0));
  SSL_CTX_set_dh_auto(context, 1);
  SSL_CTX_sess_set_cache_size(context, config.tls_session_cache_size);
  SSL_CTX_set_timeout(context, config.tls_session_cache_timeout);
  if (!config.tls_session_caching) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(context, 0);
  }
  const Demand demand = config.tls_auth_clients;
  SSL_CTX_set_verify(context,
                     demand == Demand::kYes        ? kNeedsCertificate
                     : demand == Demand::kOptional ? SSL_VERIFY_PEER
                                                   : SSL_VERIFY_NONE,
                     nullptr);
  const auto fails = [context](auto set, const std::string& value) {
    return !value.empty() && set(context, value.c_str()) != 1;
  };
  if (fails(SSL_CTX_set_cipher_list, config.tls_ciphers))
    return TlsFailed("tls-ciphers", config.tls_ciphers);
  if (fails(SSL_CTX_set_ciphersuites, config.tls_ciphersuites))
    return TlsFailed("tls-ciphersuites", config.tls_ciphersuites);
  if (fails(SSL_CTX_load_verify_file, config.tls_ca_cert_file))
    return TlsFailed("tls-ca-cert-file", config.tls_ca_cert_file);
  if (std::error_code error; !config.tls_ca_cert_dir.empty() &&
                             !std::filesystem::is_directory(config.tls_ca_cert_dir, error))
    return std::unexpected("tls-ca-cert-dir " + QuoteWord(config.tls_ca_cert_dir) +
                           " is no directory");
  if (fails(SSL_CTX_load_verify_dir, config.tls_ca_cert_dir))
    return TlsFailed("tls-ca-cert-dir", config.tls_ca_cert_dir);
  return SetProtocols(context, config.tls_protocols);
}

// A node starts with an expired certificate, since some clients do not look. It does not replace
// the one that it has with such a one.
TlsContext::Result SetCertificate(SSL_CTX* context, CertificateFiles files, bool may_be_expired) {
  if (SSL_CTX_use_certificate_chain_file(context, files.certificate.c_str()) != 1)
    return TlsFailed(files.options + "cert-file", files.certificate,
                     "; it has to be a certificate in PEM");
  const bool is_expired =
      X509_cmp_current_time(X509_get0_notAfter(SSL_CTX_get0_certificate(context))) < 0;
  // With a passphrase, even an empty one, OpenSSL does not ask at the terminal.
  SSL_CTX_set_default_passwd_cb_userdata(context, files.passphrase.data());
  const bool has_key =
      SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM) == 1 &&
      SSL_CTX_check_private_key(context) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (!has_key)
    return TlsFailed(files.options + "key-file", files.key,
                     "; it has to be the certificate's key in PEM, with its passphrase in " +
                         files.options + "key-file-pass");
  if (!is_expired) return {};
  std::string line = files.options + "cert-file " + QuoteWord(files.certificate) +
                     " has expired; renew it, and send the node SIGHUP";
  if (!may_be_expired) return std::unexpected(std::move(line));
  LogWarning(line);
  return {};
}

int64_t EndOf(const X509* certificate) {
  tm parts{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) == 1 ? timegm(&parts) : INT64_MAX;
}

// A file of authorities may hold old ones too, so only those that the chain leads to count.
int64_t FirstEndIn(SSL_CTX* context) {
  X509* const own = SSL_CTX_get0_certificate(context);
  int64_t end = EndOf(own);
  STACK_OF(X509)* given = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&given));
  const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> check(X509_STORE_CTX_new(),
                                                                         X509_STORE_CTX_free);
  if (check == nullptr ||
      X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), own, given) != 1)
    return end;
  X509_verify_cert(check.get());  // builds as much of the chain as there is, also if it fails
  const STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(check.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) end = std::min(end, EndOf(sk_X509_value(chain, i)));
  return end;
}

SSL* NewSsl(SSL_CTX* context) {
  SSL* const ssl = SSL_new(context);
  storage::Check(ssl != nullptr, "there are certificates, and memory for a connection");
  return ssl;
}

CertificateFiles FilesOf(const Config& config, bool of_client) {
  if (!of_client)
    return {"tls-", config.tls_cert_file, config.tls_key_file, config.tls_key_file_pass};
  return {"tls-client-", config.tls_client_cert_file, config.tls_client_key_file,
          config.tls_client_key_file_pass};
}

}  // namespace

void TlsContext::Free::operator()(SSL_CTX* context) const {
  SSL_CTX_free(context);
}

TlsContext::Result TlsContext::Load(const Config& config) {
  const bool links_nodes = config.tls_cluster != Demand::kNo;
  if (config.tls_cert_file.empty() || config.tls_key_file.empty()) {
    if (config.tls_port != 0 || links_nodes)
      return std::unexpected("tls-port and tls-cluster need tls-cert-file and tls-key-file");
    if (config.metrics_tls)
      return std::unexpected("metrics-tls needs tls-cert-file and tls-key-file");
    *this = {};
    return {};
  }
  const bool verifies = links_nodes || ((config.tls_port != 0 || config.metrics_tls) &&
                                        config.tls_auth_clients != Demand::kNo);
  if (verifies && config.tls_ca_cert_file.empty() && config.tls_ca_cert_dir.empty())
    return std::unexpected(
        "tls-auth-clients and tls-cluster need tls-ca-cert-file or tls-ca-cert-dir; or set them to "
        "no");
  const auto load = [&](Context& context, CertificateFiles files) {
    context.reset(SSL_CTX_new(TLS_method()));
    if (context == nullptr) return Result(std::unexpected("TLS cannot begin: " + TakeTlsError()));
    const Result set = SetTlsOptions(context.get(), config);
    return set ? SetCertificate(context.get(), std::move(files), !is_loaded()) : set;
  };
  TlsContext next;
  next.verifies_names_ = config.tls_cluster_verify_name;
  Result loaded = load(next.accepts_, FilesOf(config, /*of_client=*/false));
  if (loaded && !config.tls_client_cert_file.empty())
    loaded = load(next.dials_, FilesOf(config, /*of_client=*/true));
  for (const Context* const context : {&next.accepts_, &next.dials_}) {
    if (loaded && *context != nullptr)
      next.certificate_end_ =
          std::min(next.certificate_end_.value_or(INT64_MAX), FirstEndIn(context->get()));
  }
  ERR_clear_error();
  if (loaded) *this = std::move(next);
  return loaded;
}

std::unique_ptr<TlsStream> TlsContext::Accept(bool from_node) const {
  SSL* const ssl = NewSsl(accepts_.get());
  // A client without a certificate must not resume its session at the port for nodes.
  const unsigned char port = from_node ? 'n' : 'c';
  SSL_set_session_id_context(ssl, &port, 1);
  if (from_node) SSL_set_verify(ssl, kNeedsCertificate, nullptr);
  SSL_set_accept_state(ssl);
  return std::make_unique<TlsStream>(ssl);
}

std::unique_ptr<TlsStream> TlsContext::Dial(const std::string& host) const {
  SSL* const ssl = NewSsl(dials_ != nullptr ? dials_.get() : accepts_.get());
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  // It takes an address too. If it fails, no certificate is good.
  if (verifies_names_ && SSL_set1_host(ssl, host.c_str()) != 1)
    SSL_set_verify(ssl, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 0; });
  const bool is_name =
      !host.contains(':') && host.find_first_not_of("0123456789.") != std::string::npos;
  if (is_name) SSL_set_tlsext_host_name(ssl, host.c_str());
  SSL_set_connect_state(ssl);
  return std::make_unique<TlsStream>(ssl);
}

std::expected<std::unique_ptr<TlsStream>, std::string> TlsContext::DialSource(
    const Config& config, const std::string& host) {
  TlsContext own;
  own.verifies_names_ = true;
  own.dials_.reset(SSL_CTX_new(TLS_method()));
  SSL_CTX* const context = own.dials_.get();
  if (context == nullptr) return std::unexpected("TLS cannot begin: " + TakeTlsError());
  if (config.tls_ca_cert_file.empty() && config.tls_ca_cert_dir.empty())
    SSL_CTX_set_default_verify_paths(context);
  const CertificateFiles files = FilesOf(config, !config.tls_client_cert_file.empty());
  Result set = SetTlsOptions(context, config);
  if (set && !files.certificate.empty()) set = SetCertificate(context, files, false);
  if (!set) return std::unexpected(set.error());
  return own.Dial(host);
}

}  // namespace cartwheel::server
