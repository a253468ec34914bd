#include "server/stats/report_talk.h"

#include <tuple>

#include "server/stats/talk_fields.h"

namespace cartwheel::server {

// Each struct names its fields once, for both directions.
auto TalkFields(Sample& it) {
  return std::tie(it.span_ms, it.commands, it.errors, it.hits, it.misses, it.evicted, it.p99_us,
                  it.memory, it.max_memory);
}
auto TalkFields(ToldOptions& it) {
  return std::tie(it.values);
}
auto TalkFields(NothingOwed&) {
  return std::tie();
}
auto TalkFields(ReportRequest& it) {
  return std::tie(it.id, it.kind, it.count, it.words);
}
auto TalkFields(HotKey& it) {
  return std::tie(it.database, it.key, it.uses);
}
auto TalkFields(SlowLog::Entry& it) {
  return std::tie(it.id, it.unix_s, it.microseconds, it.args, it.client_address, it.client_name);
}
auto TalkFields(Report::Count& it) {
  return std::tie(it.name, it.times, it.microseconds);
}
auto TalkFields(LogLine& it) {
  return std::tie(it.unix_ms, it.is_warning, it.text);
}
auto TalkFields(Report& it) {
  return std::tie(it.id, it.error, it.options, it.hot_keys, it.slowest, it.commands, it.errors,
                  it.events);
}
auto TalkFields(SentinelPort& it) {
  return std::tie(it.port);
}
auto TalkFields(Troubles& it) {
  return std::tie(it.faults, it.hints, it.lags);
}
auto TalkFields(Outlook& it) {
  return std::tie(it.writes_without_majority, it.full_in_seconds);
}
auto TalkFields(AskDrained& it) {
  return std::tie(it.round);
}
auto TalkFields(TellDrained& it) {
  return std::tie(it.round);
}

std::string EncodeTalk(Talk talk) {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  out.U8(static_cast<uint8_t>(talk.index()));
  std::visit([&out](auto& message) { PutTalk(message, out); }, talk);
  return bytes;
}

std::optional<Talk> DecodeTalk(std::string_view bytes) {
  const Talk empty[] = {Sample{},   ToldOptions{},  NothingOwed{}, ReportRequest{}, Report{},
                        Troubles{}, SentinelPort{}, Outlook{},     AskDrained{},    TellDrained{}};
  static_assert(sizeof(empty) / sizeof(Talk) == std::variant_size_v<Talk>);
  cluster::ByteReader in(bytes);
  const uint8_t index = in.U8();
  if (index >= std::size(empty)) return std::nullopt;
  Talk talk = empty[index];
  std::visit([&in](auto& message) { TakeTalk(message, in); }, talk);
  if (!in.ok()) return std::nullopt;
  return talk;
}

}  // namespace cartwheel::server
