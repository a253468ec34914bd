// What to restore, as DYN.BACKUP RESTORE and --export-backup say it:
//
//   TIME [DB index] [MATCH pattern] [USERS] [COMMIT] [FORCE]
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/record/value.h"
#include "server/features/backup/file_store.h"
#include "server/text/args.h"

namespace cartwheel::server {

struct RestoreTime {
  enum class Kind : uint8_t { kAt, kLatest, kBeforeFlush };
  Kind kind = Kind::kAt;
  int64_t unix_ms = 0;  // with kBeforeFlush: what the node knows of it, which may not be stored yet
};

struct RestoreRequest {
  RestoreTime when{};
  std::optional<cluster::Database> database{};
  std::optional<std::string> pattern{};
  bool with_users = false;
  bool commits = false;
  bool is_forced = false;  // it may delete keys that the backups lack

  bool is_of_all() const { return !database && !pattern; }
  bool Covers(const cluster::KeyRef& stored) const;
  // Returns "all keys", or for example: the keys of database 2 that match "a*".
  std::string NameOfKeys() const;
};

// `words` is not empty. A time like -10m counts from `now_ms`.
OrError<RestoreRequest> ParseRestoreRequest(Args words, int64_t now_ms);

}  // namespace cartwheel::server
