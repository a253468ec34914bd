#include "tests/sim/caller.h"

#include <utility>

#include "tests/doubles/reply_reader.h"

namespace cartwheel::sim {

void Caller::Send(const Words& command) {
  cluster_.SendLocally(node_, connection_, Encode(command));
}

std::optional<resp::Reply> Caller::TakeReply() {
  std::string& bytes = cluster_.ReceivedLocally(connection_);
  resp::ReplyReader reader;
  if (reader.Parse(bytes, {}) != resp::ReplyReader::Status::kComplete) return std::nullopt;
  bytes.erase(0, reader.consumed());
  return std::move(reader.reply());
}

resp::Reply Caller::AwaitReply() {
  constexpr int64_t kLongestWaitUs = 30'000'000;
  constexpr int64_t kLookEveryUs = 200;
  for (const int64_t end_us = cluster_.now_us() + kLongestWaitUs; cluster_.now_us() < end_us;) {
    cluster_.RunUntil(cluster_.now_us() + kLookEveryUs);
    if (auto reply = TakeReply()) return *std::move(reply);
  }
  return {.type = resp::Reply::Type::kError, .text = "no reply has come"};
}

}  // namespace cartwheel::sim
