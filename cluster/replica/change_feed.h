// The feed: every change of a key in this replica that a client could see, with its cause.
//
// Invariant: a key that shows something else than before is in the feed. A key in the feed may
// show the same as before, for example after a copy that brought only a sibling. A key that expires
// is hidden at once, and is in the feed when its record is removed.
//
// Each reader has its own position. It may read a change before the commit, and has to read at
// least once between two commits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "cluster/record/value.h"
#include "storage/check.h"

namespace cartwheel::cluster {

enum class Cause : uint8_t {
  kWrite,   // this node made it
  kCopy,    // another node made it, and sent a copy or delivered a hint
  kRepair,  // read repair or a comparison brought a change that this replica had missed
  kMove,    // the record came or went because other nodes hold the key, before or from now on
  kExpired,
  kEvicted,
  // These three name no key.
  kDatabaseFlushed,
  kAllFlushed,
  kCommitFailed,  // every change since the last good commit is undone
};

struct KeyEvent {
  Cause cause = Cause::kWrite;
  Database database = 0;
  std::string key;

  bool names_key() const { return cause < Cause::kDatabaseFlushed; }
  KeyRef ref() const { return {database, key}; }
  // Whether the event may have changed this key.
  bool Concerns(const KeyRef& other) const {
    if (names_key()) return ref() == other;
    return cause != Cause::kDatabaseFlushed || database == other.database;
  }
};

class ChangeFeed {
 public:
  // The number of events before it, since the start.
  using Position = uint64_t;

  void Note(const KeyRef& ref, Cause cause);
  // Ends the turn, and returns its events. They are valid until the next call.
  std::span<const KeyEvent> EndTurn();

  Position end() const { return open_.first + open_.size; }
  // Calls `read` for each event from the position on, and moves the position to the end. `read`
  // must not change the replica.
  void ReadFrom(Position& position, const auto& read) const {
    storage::Check(position >= ended_.first, "a reader of the feed reads in every turn");
    for (; position < end(); ++position) {
      const Turn& turn = position < open_.first ? ended_ : open_;
      read(turn.events[position - turn.first]);
    }
  }

 private:
  struct Turn {
    Position first = 0;
    size_t size = 0;
    std::vector<KeyEvent> events;  // those behind `size` keep their memory for later ones
    bool has_long_key = false;
  };

  Turn open_;
  Turn ended_;
};

}  // namespace cartwheel::cluster
