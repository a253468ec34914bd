// The feed: every change of a key in this replica that a client could see, with its cause.
//
// Invariant: if a client would read another value of a key than before, the key is in the feed. The
// reverse does not hold: a copy that brings only a hidden sibling is in the feed too. An expired
// key is hidden at once, but enters the feed only when its record is removed or replaced.
// The same holds for a field that expires.
//
// Each reader has its own position in the feed. A reader may see a change before it is committed.
// It must read at least once between two commits, since the feed keeps only two turns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "cluster/record/context.h"
#include "cluster/record/value.h"
#include "storage/check.h"

namespace cartwheel::cluster {

enum class Cause : uint8_t {
  kWrite,           // this node made the change
  kCopy,            // another node made the change, and sent a copy or delivered a hint
  kRepair,          // read repair or a comparison brought a change that this replica had missed
  kMove,            // the record arrived or was removed because the key's owners are changing
  kExpired,         // the key has expired; each owner notes this in its own feed
  kExpiredAtWrite,  // this node writes an expired key whose expiry was not noted before
  kEvicted,
  // Events with the last three causes are not about a single key.
  kDatabaseFlushed,
  kAllFlushed,
  kCommitFailed,  // every change since the last good commit is undone
};

struct KeyEvent {
  Cause cause = Cause::kWrite;
  Database database = 0;
  std::string key;
  // The dots of the write that made the change. Their actor is unset if that write is unknown, or
  // if the change came from the writes of several actors.
  Context::Interval write{};

  bool names_key() const { return cause < Cause::kDatabaseFlushed; }
  KeyRef ref() const { return {database, key}; }
  // Whether the event may have changed the key `other`.
  bool Concerns(const KeyRef& other) const {
    if (names_key()) return ref() == other;
    return cause != Cause::kDatabaseFlushed || database == other.database;
  }
};

class ChangeFeed {
 public:
  // A place in the feed: the number of events that came before it since the process started.
  using Position = uint64_t;

  // Adds an event to the feed. `dots` are those of the write that made the change, if it is known.
  void Note(const KeyRef& ref, Cause cause, std::span<const Dot> dots = {});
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
    std::vector<KeyEvent> events;  // entries from index `size` on are unused, and kept for reuse
    bool has_long_key = false;
  };

  Turn open_;
  Turn ended_;
};

}  // namespace cartwheel::cluster
