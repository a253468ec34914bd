// Turns the bytes of an RDB file of Redis or Valkey into values. It is resumable, and trusts no
// byte.
//
// A large collection comes in pieces, so neither memory nor the time of a turn grows with its size.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/features/transfer/rdb_cursor.h"

namespace cartwheel::server {

struct RdbPiece {
  uint64_t database = 0;
  std::string key;
  std::optional<int64_t> expire_at;  // Unix ms
  RdbObject object = RdbObject::kString;
  RdbShape shape;
  std::string before_count;  // the bytes of the head before its number of items
  uint64_t items = 0;
  std::string_view bytes;  // of these items, in the input
  bool is_first = true;
  bool is_last = true;

  // Returns a payload for RESTORE that holds these items.
  std::string Payload() const;
};

class RdbParser {
 public:
  enum class Status : uint8_t { kPiece, kFunction, kOther, kEnd, kIncomplete, kError };
  // A piece ends with the item that takes it to one of these sizes: in the file, and uncompressed.
  static constexpr size_t kPieceBytes = 32UL << 10;
  static constexpr size_t kExpandedPieceBytes = 128UL << 10;

  // `input` begins behind what earlier calls have consumed. kEnd and kError are final.
  Status Parse(std::string_view input);

  size_t consumed() const { return consumed_; }
  const RdbPiece& piece() const { return piece_; }
  // The code of a library after kFunction; what is wrong after kError.
  const std::string& text() const { return text_; }
  // The database in which a replication stream goes on behind the snapshot, until its next SELECT.
  uint64_t stream_database() const { return stream_database_; }

 private:
  Status ParseHeader(RdbCursor& in);
  Status ParseEntry(RdbCursor& in);
  void ParseNote(RdbCursor& in);
  Status ParseKey(RdbObject object, RdbCursor& in);
  Status ParsePiece(RdbCursor& in);
  Status ParseEnd(RdbCursor& in);
  Status Fail(std::string why);

  int64_t version_ = 0;  // 0: the header comes next
  bool is_valkey_ = false;
  uint64_t crc_ = 0;
  uint64_t stream_database_ = 0;
  size_t consumed_ = 0;
  std::optional<int64_t> next_expiry_;
  std::optional<uint64_t> items_left_;  // inside a value
  RdbPiece piece_;
  std::string text_;
};

}  // namespace cartwheel::server
