#include "server/ops/stream_id.h"

#include <charconv>

namespace cartwheel::server {
namespace {

constexpr size_t kLongestStreamId = 41;  // as it is shown

std::optional<uint64_t> ParsePartOfId(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number)
                                                                  : std::nullopt;
}

std::string_view PrintStreamId(StreamId id, char (&buffer)[kLongestStreamId]) {
  constexpr size_t kDigits = kLongestStreamId / 2;
  char* at = std::to_chars(buffer, buffer + kDigits, id.ms).ptr;
  *at++ = '-';
  return {buffer, std::to_chars(at, at + kDigits, id.sequence).ptr};
}

std::expected<StreamId, std::string_view> ParseEndOfRange(std::string_view text, bool is_last) {
  const uint64_t missing = is_last ? UINT64_MAX : 0;
  const bool is_open = text.size() > 1 && text[0] == '(';
  auto id = is_open ? ParseStreamId(text.substr(1), missing) : ParseStreamIdOrEnd(text, missing);
  if (!id) return std::unexpected(kInvalidStreamId);
  if (is_open) id = is_last ? IdBefore(*id) : IdAfter(*id);
  if (id) return *id;
  return std::unexpected(is_last ? "ERR invalid end ID for the interval"
                                 : "ERR invalid start ID for the interval");
}

}  // namespace

std::optional<StreamId> ParseStreamId(std::string_view text, uint64_t missing) {
  const size_t dash = text.find('-');
  const auto ms = ParsePartOfId(text.substr(0, dash));
  const auto sequence =
      dash == std::string_view::npos ? missing : ParsePartOfId(text.substr(dash + 1));
  if (!ms || !sequence) return std::nullopt;
  return StreamId{*ms, *sequence};
}

std::optional<StreamId> ParseStreamIdOrEnd(std::string_view text, uint64_t missing) {
  if (text == "-") return StreamId{};
  return text == "+" ? kLastStreamId : ParseStreamId(text, missing);
}

std::expected<StreamId, std::string_view> ParseFirstId(std::string_view text) {
  return ParseEndOfRange(text, /*is_last=*/false);
}

std::expected<StreamId, std::string_view> ParseLastId(std::string_view text) {
  return ParseEndOfRange(text, /*is_last=*/true);
}

std::optional<StreamId> IdAfter(StreamId id) {
  if (id == kLastStreamId) return std::nullopt;
  return StreamId{id.ms + (id.sequence == UINT64_MAX ? 1 : 0), id.sequence + 1};
}

std::optional<StreamId> IdBefore(StreamId id) {
  if (id == StreamId{}) return std::nullopt;
  return StreamId{id.ms - (id.sequence == 0 ? 1 : 0), id.sequence - 1};
}

std::string FormatStreamId(StreamId id) {
  char buffer[kLongestStreamId];
  return std::string(PrintStreamId(id, buffer));
}

void ReplyStreamId(StreamId id, resp::ReplyWriter& reply) {
  char buffer[kLongestStreamId];
  reply.Bulk(PrintStreamId(id, buffer));
}

}  // namespace cartwheel::server
