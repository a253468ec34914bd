// What to restore, as DYN.BACKUP RESTORE and --export-backup say it:
//
//   TIME [DB index [INTO index]] [MATCH pattern] [MISSING] [USERS] [OPTIONS] [FROM location]
//        [HISTORY id] [DELETE-FIRST] [COMMIT] [FORCE]
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/block_record.h"
#include "cluster/record/value.h"
#include "server/features/transfer/side_states.h"
#include "server/text/args.h"
#include "server/text/or_error.h"

namespace cartwheel::server {

struct RestoreTime {
  enum class Kind : uint8_t {
    kAt,  // `value` is a Unix time in ms
    kLatest,
    kBeforeFlush,  // `value` is the moment that the node knows, which may not be stored yet
    kMoment,       // `value` is its number
  };
  Kind kind = Kind::kAt;
  int64_t value = 0;
};

struct RestoreRequest {
  RestoreTime when{};
  std::optional<cluster::Database> database{};
  std::optional<cluster::Database> into{};
  std::optional<std::string> pattern{};
  bool keeps_present = false;      // MISSING
  std::vector<SideState> named{};  // by their words
  std::string location{};          // "" for the node's own
  uint64_t history = 0;
  bool deletes_first = false;
  bool commits = false;
  bool is_forced = false;  // it may delete keys that the backups lack

  bool is_of_all() const { return !database && !pattern; }
  bool Covers(const cluster::KeyRef& stored) const;
  bool Brings(const SideStateRow& row) const;
  // Returns the databases whose keys it changes.
  cluster::DatabaseSet Changes() const;
  // Returns "all keys", or for example: the keys of database 2 that match "a*". These are the
  // present ones that it would delete.
  std::string NameOfKeys() const;

  // The *id* of a plan is its request in hexadecimal digits, so it works at any node and in any
  // shell. The request names a history and a moment.
  std::string Id() const;
  static std::optional<RestoreRequest> OfId(std::string_view id);
};

// `words` is not empty. A time like -10m counts from `now_ms`.
OrError<RestoreRequest> ParseRestoreRequest(Args words, int64_t now_ms);

}  // namespace cartwheel::server
