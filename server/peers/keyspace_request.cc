#include "server/peers/keyspace_request.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "cluster/base/stored_name.h"
#include "server/ops/collections.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr uint64_t kFirstStampedCursor = 300'000'000'000'000;
static_assert(kFirstStampedCursor > cluster::kEndPlace);

// Lua loses the last digit of a cursor (CursorFor).
uint64_t StampOf(uint64_t batches) {
  return batches * 10 % KeyspaceRequest::kStampedPlaces;
}

// The error reply, or empty.
std::string_view ParseScan(Args args, KeyspaceRequest& request) {
  const auto cursor = ParseCursor(args[1]);
  if (!cursor) return "ERR invalid cursor";
  request.cursor = *cursor;
  for (size_t i = 2; i < args.size(); i += 2) {
    if (i + 1 == args.size()) return kSyntaxError;
    const std::string_view value = args[i + 1];
    if (EqualsIgnoreCase(args[i], "match")) {
      request.pattern = value;
    } else if (EqualsIgnoreCase(args[i], "type")) {
      request.type = ToLower(value);
    } else if (EqualsIgnoreCase(args[i], "count")) {
      const auto count = ParseInteger(value);
      if (!count) return kNotInteger;
      if (*count < 1) return kSyntaxError;
      request.count = static_cast<size_t>(*count);
    } else {
      return kSyntaxError;
    }
  }
  return {};
}

// ASYNC and SYNC are both accepted and mean the same.
std::string_view ParseFlush(Args args) {
  const bool valid = args.size() == 1 || (args.size() == 2 && (EqualsIgnoreCase(args[1], "async") ||
                                                               EqualsIgnoreCase(args[1], "sync")));
  return valid ? std::string_view() : kSyntaxError;
}

}  // namespace

void KeyspaceRequest::SetBatches(uint64_t moved) {
  batches = moved;
  if (const uint64_t place = cursor - kFirstStampedCursor;
      place < cluster::kEndPlace + kStampedPlaces) {
    const bool goes_on = batches != 0 && place % kStampedPlaces == StampOf(batches);
    cursor = goes_on ? place - StampOf(batches) : 0;
  } else if (batches != 0 && cursor < cluster::kEndPlace) {
    cursor = 0;
  }
}

uint64_t KeyspaceRequest::CursorAt(cluster::ScanPlace next) const {
  return batches == 0 ? CursorFor(cursor, next) : kFirstStampedCursor + next + StampOf(batches);
}

bool KeyspaceRequest::Matches(std::string_view key) const {
  key = cluster::ClientNameOf(key);
  return (!share || share->Has(key)) && (pattern == "*" || GlobMatch(pattern, key));
}

std::expected<KeyspaceRequest, std::string> ParseKeyspaceRequest(const Command& command,
                                                                 Args args) {
  KeyspaceRequest request{.kind = command.walk};
  std::string_view error;
  if (request.kind == WalkKind::kScan) error = ParseScan(args, request);
  if (request.kind == WalkKind::kKeys) request.pattern = args[1];
  if (request.Flushes()) error = ParseFlush(args);
  if (!error.empty()) return std::unexpected(std::string(error));
  return request;
}

void ReplyKeys(std::span<const std::string> keys, resp::ReplyWriter& reply) {
  reply.Array(keys.size());
  for (const std::string& key : keys) reply.Bulk(cluster::ClientNameOf(key));
}

void ReplyPage(cluster::ScanPlace next, std::span<const std::string> keys,
               resp::ReplyWriter& reply) {
  reply.Array(2);
  reply.Bulk(std::to_string(next == cluster::kEndPlace ? 0 : next));
  ReplyKeys(keys, reply);
}

}  // namespace cartwheel::server
