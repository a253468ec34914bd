#include "server/watch/site.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/text/base64.h"
#include "tests/server/server_tester.h"

namespace cartwheel::server::site_test {
namespace {

using ::testing::HasSubstr;

using ::testing::StartsWith;

class Site : public ::testing::Test {
 protected:
  std::string Answer(const std::string& bytes) {
    return AnswerHttp(redis_.server().parts(), work_, peer_, bytes, redis_.now()).value_or("waits");
  }
  std::string Get(const std::string& path, std::string_view login = "") {
    const std::string field =
        login.empty() ? "" : "Authorization: Basic " + EncodeBase64(login) + "\r\n";
    return Answer("GET " + path + " HTTP/1.1\r\nHost: " + host_ + "\r\n" + field + "\r\n");
  }
  std::string Ask(std::string_view line) { return redis_.Run("client", line); }

  ServerTester redis_;
  LongWork work_{redis_.server().parts()};
  Endpoint peer_{.address = "127.0.0.1:0", .local_address = "", .loopback = true};
  std::string host_ = "localhost:9121";
};

TEST_F(Site, WithoutAPasswordOnlyThisMachineIsServedUnderItsOwnName) {
  EXPECT_THAT(Get("/?a=b"), HasSubstr("<title>"));
  host_ = "example.com:9121";
  EXPECT_THAT(Get("/"), StartsWith("HTTP/1.1 403"));
  host_ = "10.0.0.1";
  peer_.loopback = false;
  EXPECT_THAT(Get("/", "default:any"), StartsWith("HTTP/1.1 403"));
  Ask("CONFIG SET requirepass a:b");
  EXPECT_THAT(Get("/", "default:a:b"), StartsWith("HTTP/1.1 200"));
}

TEST_F(Site, AReaderNeedsAPasswordAndTheRightToInfo) {
  Ask("ACL SETUSER watcher on >secret +info");
  Ask("ACL SETUSER app on >secret +get");
  Ask("CONFIG SET requirepass other");
  for (const char* const path :
       {"/", "/metrics", "/status.json", "/history.json", "/activity.json"}) {
    EXPECT_THAT(Get(path), HasSubstr("WWW-Authenticate: Basic"));
    EXPECT_THAT(Get(path, "watcher:wrong"), StartsWith("HTTP/1.1 401"));
    EXPECT_THAT(Get(path, "app:secret"), StartsWith("HTTP/1.1 403"));
    EXPECT_THAT(Get(path, "watcher:secret"), StartsWith("HTTP/1.1 200"));
  }
  EXPECT_THAT(Ask("ACL LOG"), HasSubstr("name=metrics-port"));
}

TEST_F(Site, NamesOfKeysAreEscapedAndNeedARightOfTheirOwn) {
  for (const char* const line : {R"(DYN.SET "a\"\n" 1)", R"(DYN.SET "a\"\n" 2)", R"(GET "a\"\n")",
                                 "ACL SETUSER watcher on >secret +info"})
    Ask(line);
  EXPECT_THAT(Get("/status.json"), HasSubstr("\"key\":\"a\\\"\\n\""));
  EXPECT_THAT(Get("/status.json", "watcher:secret"), HasSubstr("\"conflicts\":null"));
}

TEST_F(Site, ADurationIsCountedInSecondsFromItsBucketOn) {
  ServerTester::command_takes_us = 300;
  Ask("GET k");
  const std::string text = Get("/metrics");
  EXPECT_THAT(text, HasSubstr("_bucket{command=\"get\",le=\"0.000256\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("_bucket{command=\"get\",le=\"0.001024\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("_sum{command=\"get\"} 0.0003\n"));
  EXPECT_THAT(text, HasSubstr("\ncartwheel_keyspace_misses_total 1\n"));
}

TEST_F(Site, HotKeysAndSlowCommandsNeedRightsOfTheirOwn) {
  Ask("GET <b>");
  Ask("ACL SETUSER watcher on >secret +info");
  EXPECT_THAT(Get("/activity.json"), HasSubstr(R"("key":"<b>")"));
  EXPECT_THAT(Get("/activity.json", "watcher:secret"),
              HasSubstr(R"("hot_keys":null,"slowest":null,"events":null)"));
}

TEST_F(Site, ProbesNeedNoPassword) {
  Ask("CONFIG SET requirepass secret");
  peer_.loopback = false;
  EXPECT_THAT(Get("/readyz"), StartsWith("HTTP/1.1 200"));
  redis_.server().parts().lifecycle.set_loading(true);
  EXPECT_THAT(Get("/readyz"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Get("/livez"), StartsWith("HTTP/1.1 200"));
}

TEST_F(Site, TheErrorsOfTheAlertsAreAlwaysThere) {
  EXPECT_THAT(Get("/metrics"), HasSubstr("errors_total{code=\"OOM\"} 0\n"));
  for (int i = 0; i < 200; ++i) Ask("EVAL \"return {err='E" + std::to_string(i) + " x'}\" 0");
  Ask("CONFIG SET maxmemory 1");
  Ask("SET k v");
  EXPECT_THAT(Get("/metrics"), HasSubstr("errors_total{code=\"OOM\"} 1\n"));
}

TEST_F(Site, AWholeAddressIsServedAndItsHostCounts) {
  EXPECT_THAT(Get("http://localhost:9121/metrics"), HasSubstr("cartwheel_keys"));
  EXPECT_THAT(Get("http://localhost"), HasSubstr("<title>"));
  EXPECT_THAT(Get("http://example.com/metrics"), StartsWith("HTTP/1.1 403"));
}

TEST_F(Site, WrongRequestsAreTold) {
  EXPECT_THAT(Answer("GET / HTTP/1.1\r\n\r\n"), HasSubstr("needs one field Host"));
  EXPECT_THAT(Get("/history.json?after=x"), StartsWith("HTTP/1.1 400"));
  EXPECT_EQ(Answer("GET / HTTP/1.1\r\nHo"), "waits");
  EXPECT_THAT(Answer("GET /" + std::string(20'000, 'a')), HasSubstr("longer than 16 KiB"));
  EXPECT_THAT(Answer("\x01 /\r\n\r\n"), StartsWith("HTTP/1.1 400"));
  EXPECT_THAT(Answer("POST / HTTP/1.1\r\nHost: a\r\n\r\n"), StartsWith("HTTP/1.1 405"));
  EXPECT_THAT(Answer("*1\r\n$4\r\nPING\r\n"), StartsWith("-ERR this is metrics-port"));
  EXPECT_THAT(Get("/../data.mdb"), StartsWith("HTTP/1.1 404"));
  EXPECT_TRUE(Answer("HEAD / HTTP/1.0\r\n\r\n").ends_with("\r\n\r\n"));
}

}  // namespace

}  // namespace cartwheel::server::site_test
