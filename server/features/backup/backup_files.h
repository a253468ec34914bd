// The names and bytes of a backup's files.
//
//   full/TIME                    all records of a moment
//   changes/TIME-since-BASE      the records that have changed since an earlier moment
//   ...-flush, ...-restore       the same, of the moment just before that command
//   NAME.1, NAME.2 ...           the first *parts* of a large one; NAME itself is written last
//   full/TIME.begun              says that this full backup has never been finished
//   latest                       names the newest moment, so that its loss is noticed
//
// A file is "cartwheel backup", u8 format, a frame of Zstandard, and the u64 CRC-64 of its name and
// all that. The frame of a part has pieces (piece.h). In the last part, a BackupHead stands before
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/features/backup/file_store.h"
#include "server/features/moment/moment_messages.h"

namespace cartwheel::server {

struct BackupName {
  int64_t time_ms = 0;
  int64_t base_ms = 0;                      // 0 for a full backup
  Occasion occasion = Occasion::kSchedule;  // a name shows only kFlush and kRestore

  std::string Text() const;
  std::string OfPart(uint64_t number) const { return Text() + '.' + std::to_string(number); }
  std::string OfBegun() const { return Text() + ".begun"; }
  // Returns nullopt unless `text` is a result of Text(), or such a one with a dot and more behind
  // it.
  static std::optional<BackupName> Parse(std::string_view text);
};
// Returns a text like 20270301T143000123Z.
std::string TimeInName(int64_t unix_ms);

struct BackupHead {
  uint64_t earlier_parts = 0;
  std::string functions{};           // a payload of FUNCTION DUMP
  std::vector<std::string> users{};  // as ACL LIST has them

  std::string Encode() const;
  bool operator==(const BackupHead&) const = default;
};

struct LatestBackup {
  uint64_t series = 0;  // as in own_series.h; 0 if there is no such file
  int64_t time_ms = 0;
  int64_t full_ms = 0;
  int64_t before_flush_ms = 0;  // the moments up to this time were taken before the last flush
};

OrError<> WriteBackupFile(FileStore& store, const std::string& name, std::string_view content,
                          bool has_new_formats = false);
// Passes the pieces of each part to `take`, in order. An error names the file.
using TakePieces = std::function<OrError<>(std::string_view)>;
OrError<BackupHead> ReadBackup(FileStore& store, const BackupName& name, const TakePieces& take);
// Reads all parts, and decodes their records.
OrError<> VerifyBackup(FileStore& store, const BackupName& name);

OrError<LatestBackup> ReadLatest(FileStore& store);
OrError<> WriteLatest(FileStore& store, const LatestBackup& latest);

}  // namespace cartwheel::server
