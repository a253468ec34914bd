// The commands on a whole keyspace (SCAN, KEYS, RANDOMKEY, DBSIZE, FLUSHDB, FLUSHALL) as values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/base/scan_place.h"
#include "resp/reply_writer.h"
#include "server/peers/own_share.h"
#include "server/table/command.h"

namespace cartwheel::server {

// KEYS goes through a database in pages of this size.
inline constexpr size_t kKeysPage = 4096;

struct KeyspaceRequest {
  WalkKind kind = WalkKind::kScan;
  cluster::ScanPlace cursor = 0;    // kScan
  size_t count = 10;                // kScan: about so many keys
  std::string pattern = "*";        // kScan, kKeys
  std::string type{};               // kScan: as TYPE says it; empty: any
  std::optional<OwnShare> share{};  // kScan, kKeys, kDbSize: of whoever adds up what nodes answer
  uint64_t batches = 0;             // kScan: Tagging::batches
  bool follows_flush = false;  // in a block that has flushed the database: no stored key counts

  bool Flushes() const { return kind == WalkKind::kFlushDb || kind == WalkKind::kFlushAll; }
  bool Matches(std::string_view key) const;
  // A key that gets another tag may move behind a scan. So once a batch has moved, each cursor has
  // a stamp in its last digits, and a scan whose cursor has another stamp begins anew.
  static constexpr cluster::ScanPlace kStampedPlaces = 10'000;  // such a cursor names a multiple
  void SetBatches(uint64_t moved);
  uint64_t CursorAt(cluster::ScanPlace next) const;
};

// The command is a walk whose arity fits. The error is the text of the reply.
std::expected<KeyspaceRequest, std::string> ParseKeyspaceRequest(const Command& command, Args args);

// Of KEYS, and of SCAN: where it goes on (kEndPlace: nowhere), and its keys.
void ReplyKeys(std::span<const std::string> keys, resp::ReplyWriter& reply);
void ReplyPage(cluster::ScanPlace next, std::span<const std::string> keys,
               resp::ReplyWriter& reply);

}  // namespace cartwheel::server
