#include "server/tls/tls_context.h"

#include <array>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/doubles/authority.h"

namespace cartwheel::server {
namespace {

using testing::HasSubstr;

class Tls : public testing::Test {
 protected:
  Config With(const std::string& file) const {
    Config config;
    config.tls_port = 1;
    config.tls_cert_file = config.tls_key_file = file;
    config.tls_ca_cert_file = authority_.certificate();
    return config;
  }
  static std::string ErrorOf(const Config& config) {
    const auto loaded = TlsContext().Load(config);
    return loaded ? "" : loaded.error();
  }
  // Byte by byte. Returns what was said, or the error.
  static std::string Carry(TlsStream& from, TlsStream& to) {
    std::string heard;
    std::array<char, 100> buffer{};
    for (const char& byte : std::exchange(from.output(), {})) {
      to.Feed({&byte, 1});
      auto said = to.Read(buffer);
      for (; said && !said->empty(); said = to.Read(buffer)) heard += *said;
      if (!said) return said.error();
    }
    return heard;
  }
  // Returns what arrives, or the first error at either end.
  std::string Link(const std::string& text = "hello", const std::string& host = "127.0.0.1") {
    TlsContext dialler;
    TlsContext acceptor;
    EXPECT_TRUE(dialler.Load(dials_) && acceptor.Load(accepts_));
    out_ = dialler.Dial(host);
    in_ = acceptor.Accept(/*from_node=*/true);
    out_->Write(text);
    std::string heard;
    for (int i = 0; i < 6 && heard.empty(); ++i)
      heard = i % 2 == 0 ? Carry(*out_, *in_) : Carry(*in_, *out_);
    return heard;
  }

  Authority authority_;
  Config dials_ = With(authority_.Issue("a", {}));
  Config accepts_ = With(authority_.Issue("b", {.names = "IP:127.0.0.1,DNS:node"}));
  std::unique_ptr<TlsStream> out_;
  std::unique_ptr<TlsStream> in_;
};

TEST_F(Tls, CarriesWhatWasWrittenBeforeTheHandshakeAndOutlivesItsContext) {
  for (const char* protocol : {"TLSv1.2", "TLSv1.3"}) {
    accepts_.tls_protocols = protocol;
    const std::string large(40'000, 'x');
    EXPECT_EQ(Link(large), large);
    in_->Write("secret");
    in_->End();
    EXPECT_FALSE(in_->output().contains("secret"));
    EXPECT_EQ(Carry(*in_, *out_), "secret");
    EXPECT_TRUE(out_->has_ended());
  }
}

TEST_F(Tls, TheCertificateThatEndsFirstIsTold) {
  const auto end_of = [](const Config& config) {
    TlsContext context;
    EXPECT_TRUE(context.Load(config));
    return context.certificate_end().value_or(0);
  };
  constexpr int64_t kDay = 86'400;
  Config config = With(authority_.Issue("long", {.days = 100'000}));
  EXPECT_LT(end_of(config), end_of(dials_) + 90'000 * kDay) << "the authority ends before it";
  config.tls_client_cert_file = config.tls_client_key_file = authority_.Issue("over", {.days = -3});
  EXPECT_NEAR(static_cast<double>(end_of(dials_) - end_of(config)), 4 * kDay, 600);
  EXPECT_EQ(end_of({}), 0);
}

TEST_F(Tls, AChangedByteEndsIt) {
  Link();
  out_->Write("more");
  out_->output().back() ^= 1;
  EXPECT_THAT(Carry(*out_, *in_), testing::StartsWith("TLS: "));
}

TEST_F(Tls, TheDialledNameHasToBeInTheCertificate) {
  EXPECT_EQ(Link("hello", "node"), "hello");
  EXPECT_THAT(Link("hello", "other"), HasSubstr("subjectAltName"));
  EXPECT_THAT(Link("hello", "127.0.0.2"), HasSubstr("subjectAltName"));
  dials_.tls_cluster_verify_name = false;
  EXPECT_EQ(Link("hello", "other"), "hello");
}

TEST_F(Tls, BothNodesProveThemselvesWhateverClientsHaveTo) {
  const Authority stranger;
  for (Config* const end : {&dials_, &accepts_}) {
    const Config good = *end;
    *end = With(stranger.Issue("c", {}));
    accepts_.tls_auth_clients = dials_.tls_auth_clients = Demand::kNo;
    EXPECT_THAT(Link(), HasSubstr("add its authority"));
    *end = With(authority_.Issue("old", {.days = -1}));
    EXPECT_THAT(Link(), HasSubstr("has expired; renew it"));
    *end = good;
  }
}

TEST_F(Tls, NeedsACommonProtocolAndCipher) {
  accepts_.tls_protocols = "TLSv1.3";
  accepts_.tls_ciphersuites = "TLS_AES_128_GCM_SHA256";
  dials_.tls_ciphersuites = "TLS_AES_256_GCM_SHA384";
  EXPECT_THAT(Link(), HasSubstr("no shared cipher; see tls-protocols"));
  dials_.tls_protocols = "TLSv1.2";
  EXPECT_THAT(Link(), HasSubstr("unsupported protocol; see tls-protocols"));
}

TEST_F(Tls, AnErrorNamesItsOption) {
  for (const std::string_view option :
       {"tls-cert-file", "tls-key-file", "tls-ca-cert-file", "tls-ca-cert-dir",
        "tls-client-cert-file", "tls-protocols", "tls-ciphers", "tls-ciphersuites"}) {
    Config config = accepts_;
    ASSERT_TRUE(SetConfig(config, std::array<std::string_view, 2>{option, "nonsense"}));
    EXPECT_THAT(ErrorOf(config),
                testing::AllOf(testing::StartsWith(std::string(option)), HasSubstr("nonsense")));
  }
  accepts_.tls_key_file = dials_.tls_key_file;
  EXPECT_THAT(ErrorOf(accepts_), HasSubstr("the certificate's key"));
}

TEST_F(Tls, AKeyMayHaveAPassphrase) {
  accepts_ = With(authority_.Issue("locked", {.passphrase = "sesame"}));
  EXPECT_THAT(ErrorOf(accepts_), HasSubstr("tls-key-file-pass"));
  accepts_.tls_key_file_pass = "sesame";
  EXPECT_EQ(Link(), "hello");
}

}  // namespace

}  // namespace cartwheel::server
