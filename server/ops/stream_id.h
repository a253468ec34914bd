// The ids of a stream's entries, as clients write and read them.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/stream_item.h"
#include "resp/reply_writer.h"

namespace cartwheel::server {

using cluster::kLastStreamId;
using cluster::StreamId;

inline constexpr std::string_view kInvalidStreamId =
    "ERR Invalid stream ID specified as stream command argument";

// Both ends belong to it.
struct IdRange {
  StreamId first{};
  StreamId last = kLastStreamId;
};

// Takes "ms-sequence", or "ms" alone, which then has the sequence number `missing`.
std::optional<StreamId> ParseStreamId(std::string_view text, uint64_t missing = 0);
// The same, and "-" and "+" for the first and the last of all ids.
std::optional<StreamId> ParseStreamIdOrEnd(std::string_view text, uint64_t missing = 0);
// The ends of a range. "(" before an id leaves that id out. The error is Redis's text.
std::expected<StreamId, std::string_view> ParseFirstId(std::string_view text);
std::expected<StreamId, std::string_view> ParseLastId(std::string_view text);

// Each returns nullopt if there is no such id.
std::optional<StreamId> IdAfter(StreamId id);
std::optional<StreamId> IdBefore(StreamId id);

std::string FormatStreamId(StreamId id);
void ReplyStreamId(StreamId id, resp::ReplyWriter& reply);

}  // namespace cartwheel::server
