#include "server/tls/tls_stream.h"

#include <cstring>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "storage/check.h"

namespace cartwheel::server {
namespace {

// OpenSSL's own memory buffers would copy all bytes once more each way.
BIO* NewBufferBio(void* buffer) {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "buffer");
    BIO_meth_set_read_ex(method, [](BIO* bio, char* to, size_t most, size_t* taken) {
      auto& input = *static_cast<std::string_view*>(BIO_get_data(bio));
      *taken = input.copy(to, most);
      input.remove_prefix(*taken);
      *taken == 0 ? BIO_set_retry_read(bio) : BIO_clear_retry_flags(bio);
      return *taken == 0 ? 0 : 1;
    });
    BIO_meth_set_write_ex(method, [](BIO* bio, const char* from, size_t size, size_t* taken) {
      static_cast<std::string*>(BIO_get_data(bio))->append(from, size);
      *taken = size;
      return 1;
    });
    BIO_meth_set_ctrl(
        method, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  BIO* const bio = BIO_new(kMethod);
  storage::Check(bio != nullptr, "there is memory for a connection");
  BIO_set_data(bio, buffer);
  BIO_set_init(bio, 1);
  return bio;
}

std::string_view AdviceOnCertificate(long result) {
  switch (result) {
    case X509_V_ERR_CERT_HAS_EXPIRED: return "renew it";
    case X509_V_ERR_CERT_NOT_YET_VALID: return "check the clocks";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return "add the host at which it is dialled to its subjectAltName, or set "
             "tls-cluster-verify-name no";
    case X509_V_ERR_INVALID_PURPOSE:
      return "a node needs serverAuth and clientAuth, or a tls-client-cert-file";
    default: return "add its authority to tls-ca-cert-file";
  }
}

std::string_view AdviceOnHandshake(int reason) {
  switch (reason) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "; give the client one (redis-cli --cert --key), or set tls-auth-clients no";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return "; renew the certificate of this node, and send it SIGHUP";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
      return "; give the other end this node's authority (redis-cli --cacert)";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
      return "; the certificate of this node may lack the name that was dialled";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_NO_SHARED_CIPHER: return "; see tls-protocols, tls-ciphers and tls-ciphersuites";
    default: return "";
  }
}

}  // namespace

std::string TakeTlsError() {
  const auto code = ERR_get_error();
  ERR_clear_error();
  const char* const text =
      ERR_SYSTEM_ERROR(code) ? std::strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);
  return text == nullptr ? "an unknown error" : text;
}

TlsStream::TlsStream(SSL* ssl) : ssl_(ssl) {
  SSL_set_bio(ssl_, NewBufferBio(&input_), NewBufferBio(&output_));
  if (SSL_is_server(ssl_) == 0) SSL_do_handshake(ssl_);
  ERR_clear_error();
}

TlsStream::~TlsStream() {
  SSL_free(ssl_);
}

std::expected<std::string_view, std::string> TlsStream::Read(std::span<char> buffer) {
  if (has_failed_) return std::unexpected("TLS has failed");
  if (input_.empty() && SSL_pending(ssl_) == 0) return "";
  size_t taken = 0;
  if (SSL_read_ex(ssl_, buffer.data(), buffer.size(), &taken) != 1) {
    taken = 0;
    const int error = SSL_get_error(ssl_, 0);
    has_ended_ = error == SSL_ERROR_ZERO_RETURN;
    has_failed_ = !has_ended_ && error != SSL_ERROR_WANT_READ;
    if (has_failed_) return std::unexpected(DescribeFailure());
  }
  if (!is_established_ && (taken > 0 || SSL_is_init_finished(ssl_) == 1)) {
    is_established_ = true;
    Write(std::exchange(waiting_, {}));
  }
  return std::string_view(buffer.data(), taken);
}

// After a failure nothing more is sent, since the other end would not notice the gap.
void TlsStream::Write(std::string_view bytes) {
  size_t taken = 0;
  if (!is_established_) {
    waiting_ += bytes;
  } else if (!bytes.empty() && !has_failed_ &&
             SSL_write_ex(ssl_, bytes.data(), bytes.size(), &taken) != 1) {
    has_failed_ = true;
    ERR_clear_error();
  }
}

void TlsStream::End() {
  if (is_established_ && !has_failed_ && SSL_shutdown(ssl_) < 0) ERR_clear_error();
}

std::string TlsStream::DescribeFailure() {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  const std::string error = TakeTlsError();
  const long result = SSL_get_verify_result(ssl_);
  if (result == X509_V_OK) return "TLS: " + error + std::string(AdviceOnHandshake(reason));
  return std::string("TLS: its certificate is refused: ") + X509_verify_cert_error_string(result) +
         "; " + std::string(AdviceOnCertificate(result));
}

}  // namespace cartwheel::server
