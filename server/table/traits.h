// What the server needs to know of a command besides the facts that Redis publishes. The values
// stand in the command's row, so no other code tests which command it has.
#pragma once

#include <cstdint>

namespace cartwheel::server {

// How a cluster orders a write among other writes of its key (docs/consistency.md). Each value
// promises more than the one before it.
enum class Ordering : uint8_t {
  kNone,           // the command writes no key
  kMerges,         // any owner runs it: increments, and writes with a context
  kAtCoordinator,  // the key's coordinator runs it, but needs no term: changes of collections
  kLikeKey,        // linearizable if the key's string was written under a term: plain writes
  kLinearizable,   // under a term, with a majority: conditional writes, pops, atomic blocks
};

// How the replies for single keys make up the reply to the whole command. A cluster may split such
// a command by key.
enum class Gather : uint8_t {
  kNever,     // the keys depend on each other
  kOk,        // every part says OK
  kSum,       // of integers
  kElements,  // every part is an array of one element
  kReplies,   // an array of the parts
};

// The commands on a whole database.
enum class WalkKind : uint8_t { kNone, kScan, kKeys, kRandomKey, kDbSize, kFlushDb, kFlushAll };

// How the second argument names the Lua code that the command runs.
enum class Program : uint8_t { kNone, kText, kSha, kFunction };

// What the arguments behind the name mean to publish/subscribe.
enum class Channels : uint8_t { kNone, kPublishes, kPublishesToShard, kNames, kPatterns };

enum Trait : uint32_t {
  // Between MULTI and EXEC.
  kNotQueued = 1U << 0,        // it runs at once
  kEndsTransaction = 1U << 1,  // it frees the queue, so it may run without memory
  kRunsQueue = 1U << 2,        // every check also looks at the queued commands
  kRunsOnAnyNode = 1U << 3,    // it needs nothing of its client's node; operations never do
  // Among the requests of its client.
  kWhileSubscribed = 1U << 4,    // a subscriber may send it in RESP2
  kAfterEarlierCalls = 1U << 5,  // it waits until other nodes have answered all of them
  kAfterCommit = 1U << 6,        // its reply depends on the commit, though it names no data
  kWatchesKeys = 1U << 7,        // it notes versions, so it waits for updates of its client
  kWrapsCommand = 1U << 8,       // another command may follow in its arguments
  kAboutNextCommand = 1U << 9,
  // In an atomic block.
  kNeedsReplica = 1U << 10,  // it looks at more than the values of its keys
  kReadsClock = 1U << 11,    // it sees the time go on
  kSelectsDatabase = 1U << 12,
  // In a cluster.
  kAsksForScripts = 1U << 13,  // its arguments are SHA-1s, which other nodes may know
  kLongReply = 1U << 14,       // its reply travels between nodes in parts
  kListsNodes = 1U << 15,      // these two: client/survey.h
  kPartOfSurvey = 1U << 16,
  // For an import, which follows the expiries of keys.
  kMovesKey = 1U << 17,
  kCopiesKey = 1U << 18,
  kSetsExpiry = 1U << 19,
  kDropsExpiry = 1U << 20,
  // For SLOWLOG.
  kMaySleep = 1U << 21,  // the time for which it stalls the server counts as its own
};

}  // namespace cartwheel::server
