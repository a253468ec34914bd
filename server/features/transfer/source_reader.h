// Reads what a source says, and gives it to a Loader: a snapshot, commands, or the one and then the
// others. RDB files, append-only files and the replication stream all have this form.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "resp/request_parser.h"
#include "server/features/transfer/loader.h"
#include "server/features/transfer/rdb_parser.h"

namespace cartwheel::server {

class SourceReader {
 public:
  enum class Stop : uint8_t { kNeedsBytes, kLoaderIsBusy };

  // `trailer_bytes` stand between the snapshot and the commands, which are counted from
  // `command_bytes` on.
  explicit SourceReader(size_t trailer_bytes = 0, uint64_t command_bytes = 0)
      : trailer_bytes_(trailer_bytes), command_bytes_(command_bytes) {}

  void Feed(std::string_view bytes);
  // Without a loader it only checks. The error is final.
  std::expected<Stop, std::string> Read(Loader* loader, int64_t now_ms);

  bool is_in_commands() const { return part_ == Part::kCommands; }
  size_t unread_bytes() const { return bytes_.size() - taken_; }
  uint64_t position() const { return position_; }
  uint64_t command_bytes() const { return command_bytes_; }
  // The end of the snapshot or of the last command that is no part of an open transaction.
  uint64_t whole_until() const { return whole_until_; }

 private:
  enum class Part : uint8_t { kUnknown, kSnapshot, kTrailer, kCommands };
  using Taken = std::expected<size_t, std::string>;  // 0: too few bytes

  Taken ReadSnapshot(std::string_view input, Loader* loader, int64_t now_ms);
  Taken ReadCommand(std::string_view input, Loader* loader, int64_t now_ms);

  size_t trailer_bytes_;
  uint64_t command_bytes_;
  Part part_ = Part::kUnknown;
  std::string bytes_;
  size_t taken_ = 0;
  uint64_t position_ = 0;
  uint64_t whole_until_ = 0;
  bool may_have_end_mark_ = false;  // nothing has followed the snapshot of a file
  bool in_transaction_ = false;
  RdbParser snapshot_;
  resp::RequestParser commands_;
};

}  // namespace cartwheel::server
