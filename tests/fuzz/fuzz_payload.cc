// The input as a payload of RESTORE without its footer. A value that is accepted must stand every
// command of its type, and its own DUMP must be accepted too.
#include <cstdint>
#include <string>
#include <string_view>

#include "server/ops/redis_dump.h"
#include "server/text/log.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"
#include "tests/server/server_tester.h"

namespace {

using namespace cartwheel::server;
using cartwheel::fuzz::Require;

// The seeds have a group g, a consumer c and a field a.
constexpr std::string_view kCommands[] = {"XINFO STREAM k FULL",
                                          "XINFO GROUPS k",
                                          "XINFO CONSUMERS k g",
                                          "XPENDING k g",
                                          "XPENDING k g - + 9",
                                          "XREADGROUP GROUP g c STREAMS k 0",
                                          "XREADGROUP GROUP g d COUNT 2 STREAMS k >",
                                          "XAUTOCLAIM k g e 0 0",
                                          "XADD k MAXLEN ~ 1 * a b",
                                          "XTRIM k ACKED MAXLEN 1",
                                          "XGROUP DELCONSUMER k g e",
                                          "XREVRANGE k + -",
                                          "JSON.ARRINSERT k $..* 0 1",
                                          "BF.MADD k a b c",
                                          "BF.SCANDUMP k 0",
                                          "HGETALL k",
                                          "HPTTL k FIELDS 1 a",
                                          "HINCRBY k a 1",
                                          "HPERSIST k FIELDS 1 a"};

void RequireRoundTrip(ServerTester& redis) {
  std::string dumped = redis.Send("client", "DUMP k").text;
  if (dumped.empty()) return;  // all of its fields had expired
  // The planted fault: the payload of a stream loses its last byte.
  if (cartwheel::kIsCanary && redis.Run("client", "TYPE k") == "stream") dumped.pop_back();
  Require(redis.SendArgs("client", {"RESTORE", "copy", "0", dumped, "REPLACE"}).text == "OK",
          "what DUMP gives, RESTORE takes");
  Require(redis.Run("client", "XRANGE k - +") == redis.Run("client", "XRANGE copy - +"),
          "a stream keeps its entries");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  [[maybe_unused]] static const auto kLog = OpenLog("/dev/null", LogLevel::kWarning);
  std::string payload(data, data + size);
  AppendDumpFooter(payload);
  constexpr size_t kLongestString = 1 << 20;
  if (!DecodeRedisDump(payload, kLongestString)) return 0;
  Config config = ServerTester::InMemory();
  config.proto_max_bulk_len = 16 * kLongestString;  // for a filter that grows
  ServerTester redis(config);
  redis.SendArgs("client", {"RESTORE", "k", "0", payload});
  RequireRoundTrip(redis);
  for (const std::string_view command : kCommands) redis.Send("client", command);
  RequireRoundTrip(redis);
  return 0;
}
