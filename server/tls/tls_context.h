// This node's certificates and TLS options. A connection keeps those that it began with, so they
// can be replaced at any time.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "server/config/config.h"
#include "server/tls/tls_stream.h"

struct ssl_ctx_st;

namespace cartwheel::server {

class TlsContext {
 public:
  using Result = std::expected<void, std::string>;

  // Reads all files. The error names option and file, and then nothing has changed.
  Result Load(const Config& config);
  bool is_loaded() const { return accepts_ != nullptr; }
  // Returns the Unix time at which the first of the loaded certificates ends: this node's, one of
  // their chains, or that of the authority that has signed them.
  std::optional<int64_t> certificate_end() const { return certificate_end_; }

  // Another node always needs a certificate.
  std::unique_ptr<TlsStream> Accept(bool from_node) const;
  std::unique_ptr<TlsStream> Dial(const std::string& host) const;
  // For the source of an import. This node needs no certificate for that, and without
  // tls-ca-cert-file or -dir it trusts the system's authorities.
  static std::expected<std::unique_ptr<TlsStream>, std::string> DialSource(const Config& config,
                                                                           const std::string& host);

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };
  using Context = std::unique_ptr<ssl_ctx_st, Free>;

  Context accepts_;
  Context dials_;
  std::optional<int64_t> certificate_end_;
  bool verifies_names_ = true;
};

}  // namespace cartwheel::server
