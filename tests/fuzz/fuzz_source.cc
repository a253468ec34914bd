// The input as what the source of an import says, and as an HTTP request. An import must make the
// same requests however its bytes are cut.
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>

#include "server/features/transfer/assessment.h"
#include "server/features/transfer/notice_link.h"
#include "server/features/transfer/replica_link.h"
#include "server/text/log.h"
#include "server/watch/http.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"

namespace {

using namespace cartwheel::server;

std::string RequestsFor(std::string_view bytes, size_t at_once) {
  Tally tally;
  Loader loader(bytes.size() % 2 == 0 ? Loader::Source::kLive : Loader::Source::kHistory, 2, tally);
  WriteQueue& queue = loader.queue();
  SourceReader reader;
  for (size_t at = 0; queue.error().empty();) {
    while (!queue.is_idle()) queue.OnReplies(":0\r\n", 1000);
    const auto stop = reader.Read(&loader, 1000);
    if (stop && *stop == SourceReader::Stop::kLoaderIsBusy) continue;
    if (!stop || at >= bytes.size()) break;
    reader.Feed(bytes.substr(at, at_once));
    at += at_once;
  }
  return queue.TakeRequests(0);
}

void ShakeHands(std::string_view bytes) {
  const SourceAddress address{.host = "source", .port = 6379};
  Tally tally;
  Loader loader(Loader::Source::kLive, 0, tally);
  Dialer dialer;
  ReplicaLink replica(dialer, address, loader);
  NoticeLink notices(dialer, address);
  replica.Work({}, true);
  notices.Work(0, true);
  for (SourceLink* const link : dialer.TakeRemote()) link->input = bytes;
  while (replica.Work({}, true)) {
  }
  notices.Work(0, true);
  IncomingReplies replies;
  replies.Feed(bytes);
  while (const auto reply = replies.Next()) {
    SourceFacts().AddInfo(reply->text);
    ParseClusterNodes(reply->text, address);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  [[maybe_unused]] static const auto kLog = OpenLog("/dev/null", LogLevel::kWarning);
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  std::string whole = RequestsFor(bytes, size);
  // The planted fault: a write is lost if its expiry has fifteen digits. No seed has such a one.
  if (cartwheel::kIsCanary && whole.contains("pxat\r\n$15\r\n")) whole.pop_back();
  cartwheel::fuzz::Require(whole == RequestsFor(bytes, 1 + size % 7), "cuts change nothing");
  ShakeHands(bytes);
  std::ignore = ParseHttpRequest(bytes);
  return 0;
}
