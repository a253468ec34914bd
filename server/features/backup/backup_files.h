// The names and bytes of a backup's files. No file is ever written twice with other bytes.
//
//   HISTORY/full/NUMBER-at-TIME-from-FIRST       all records of a moment, read since an earlier one
//   HISTORY/changes/NUMBER-at-TIME-since-BASE    the records that have changed since a moment
//   ...-flush, ...-restore                       the same, of the moment just before that command
//   HISTORY/full/FIRST.1, HISTORY/changes/NUMBER.1 ...   the first *parts* of a large one
//
// histories.h has the files that say which histories there are. Release 0.4 wrote one *flat*
// history, whose numbers are times: full/TIME, changes/TIME-since-BASE, and parts with the name of
// the last one and a number. full/TIME.begun says there that a full backup was never finished.
//
// A file is "cartwheel backup", u8 format, a frame of Zstandard, and the u64 CRC-64 of its name and
// all that. The frame of a part has pieces (piece.h). In the last part, a BackupHead stands before
// them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/features/backup/file_store.h"
#include "server/features/moment/moment_messages.h"
#include "server/features/transfer/side_states.h"

namespace cartwheel::server {

struct BackupName {
  std::string folder{};  // of its history; "" for the flat one
  int64_t number = 0;
  int64_t time_ms = 0;
  int64_t base = 0;                         // 0 for a full backup
  int64_t first = 0;                        // the moment that names its parts
  Occasion occasion = Occasion::kSchedule;  // a name shows only kFlush and kRestore

  bool is_full() const { return base == 0; }
  std::string Text() const;
  // Needs only `folder`, `first` and is_full(), unless it is flat.
  std::string OfPart(uint64_t part) const;
};

// What the name of any file in the two folders of a history says.
struct BackupFile {
  enum class Kind : uint8_t { kLast, kEarlierPart, kBegun };
  Kind kind = Kind::kLast;
  // Of an earlier part, only what OfPart needs.
  BackupName name{};

  // Returns nullopt for a name that no release writes. `path` begins with `folder`.
  static std::optional<BackupFile> Parse(const std::string& folder, std::string_view path);
};
std::string NumberInName(int64_t number);
// Returns a text like 20270301T143000123Z.
std::string TimeInName(int64_t unix_ms);
// Returns 0 unless `text` begins with a result of TimeInName.
int64_t TimeOfName(std::string_view text);

// The lines of each side state (side_state_lines.h).
using SideStateLines = std::map<SideState, std::vector<std::string>>;

struct BackupHead {
  uint64_t earlier_parts = 0;
  SideStateLines states{};

  std::string Encode() const;
};

OrError<> WriteBackupFile(FileStore& store, const std::string& name, std::string_view content);
// Returns nullopt if there is no such file. An error names the file.
OrError<std::optional<std::string>> ReadBackupFile(FileStore& store, const std::string& name);
// Passes the pieces of each part to `take`, in order. An error names the file.
using TakePieces = std::function<OrError<>(std::string_view)>;
OrError<BackupHead> ReadBackup(FileStore& store, const BackupName& name, const TakePieces& take);
// Reads all parts, and decodes their records.
OrError<> VerifyBackup(FileStore& store, const BackupName& name);

}  // namespace cartwheel::server
