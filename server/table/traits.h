// The properties of a command that the server needs beyond those that Redis's COMMAND shows. They
// are set in the command's row of the table, so that other code never has to test for a name.
#pragma once

#include <cstdint>

namespace cartwheel::server {

// How a cluster orders a write among other writes of its key (docs/consistency.md). Each value
// promises more than the one before it.
enum class Ordering : uint8_t {
  kNone,           // the command writes no key
  kMerges,         // any owner runs it, beside the log: writes with a client's context
  kAtCoordinator,  // an entry of the log, or sloppy without a majority: collections, increments
  kLikeKey,        // the same, but never sloppy if a decision has last written the string
  kInHome,         // an entry in the home region, and never sloppy: updates that do not merge
  kLinearizable,   // the same, and it marks its strings as decided: conditions, pops, blocks
};

// How the replies for single keys are combined when a cluster splits a command by key.
enum class Gather : uint8_t {
  kNever,     // the command cannot be split, because its keys depend on each other
  kOk,        // the reply is OK if every part's reply is OK
  kSum,       // the parts' integers are added up
  kElements,  // the parts' one-element arrays are joined into one array
  kReplies,   // the parts' replies become the elements of an array
};

// The commands on a whole database.
enum class WalkKind : uint8_t { kNone, kScan, kKeys, kRandomKey, kDbSize, kFlushDb, kFlushAll };

// How a command gives the Lua code to run: as text (EVAL), SHA-1 (EVALSHA) or function (FCALL).
enum class Program : uint8_t { kNone, kText, kSha, kFunction };

// How a publish/subscribe command uses its arguments: to publish, or as channels or patterns.
enum class Channels : uint8_t { kNone, kPublishes, kPublishesToShard, kNames, kPatterns };

enum Trait : uint64_t {
  // Traits that matter between MULTI and EXEC.
  kNotQueued = 1U << 0,        // the command runs at once instead of being queued
  kEndsTransaction = 1U << 1,  // it frees the queue, so it is allowed even above maxmemory
  kRunsQueue = 1U << 2,        // EXEC: each check of it also covers the queued commands
  kRunsOnAnyNode = 1U << 3,    // a handler that may run on any node, as most commands on keys can
  // Traits that relate the command to its client's state and other requests.
  kWhileSubscribed = 1U << 4,    // a subscriber may send it in RESP2
  kAfterEarlierCalls = 1U << 5,  // it waits until the client's earlier commands have their replies
  kAfterCommit = 1U << 6,        // its reply depends on the turn's commit, though it names no key
  kWatchesKeys = 1U << 7,        // WATCH: it reads versions, so it waits for the client's updates
  kWrapsCommand = 1U << 8,       // DYN.QUORUM: its arguments may contain another command
  kAboutNextCommand = 1U << 9,
  // Traits that matter inside an atomic block.
  kNeedsReplica = 1U << 10,  // it needs the replica itself, not just the values of its keys
  kReadsClock = 1U << 11,    // TIME: it sees the clock advance while the block runs
  // Traits that matter in a cluster.
  kAsksForScripts = 1U << 12,  // its arguments are SHA-1s of scripts that peers may know
  kLongReply = 1U << 13,       // its reply travels between nodes in parts
  kListsNodes = 1U << 14,      // this and the next detect `redis-cli --cluster` (client/survey.h)
  kPartOfSurvey = 1U << 15,
  // Traits by which an import from Redis tracks the expiries of keys.
  kMovesKey = 1U << 16,
  kCopiesKey = 1U << 17,
  kSetsExpiry = 1U << 18,
  kDropsExpiry = 1U << 19,
  // For SLOWLOG.
  kMaySleep = 1U << 20,  // DEBUG SLEEP: the time asleep counts as the command's duration
  // It replaces its keys and answers OK, so its gateway can make it a second time.
  kOverwrites = 1U << 21,
  kListsKeys = 1U << 22,  // it reads which keys a database has
  kSelects = 1U << 23,    // SELECT: the commands behind it use another database
  // The internal commands that carry a block without a script (execute/block.h).
  kCarriesTransaction = 1U << 24,
  kCarriesSwap = 1U << 25,
  kCarriesStep = 1U << 26,  // of a spanning block (execute/block_step.h)
  // It uses no key, but can change what later commands of its transaction do or answer.
  kAffectsLater = 1U << 27,
  // Two kinds of blocks that only their gateway runs. A batch is a kind of kCarriesTransaction.
  kCarriesFlush = 1U << 28,
  kCarriesBatch = 1U << 29,
  // It shows entries of a stream, of which an incomplete region may lack earlier ones.
  kShowsEntries = 1U << 30,
  // Two kinds of kAffectsLater, which affect only EVALSHA.
  kLoadsScript = 1ULL << 31,
  kFlushesScripts = 1ULL << 32,
  // Traits that say where a command is taken.
  kAtSentinelPort = 1ULL << 33,  // Sentinel's own commands, and those on the client's connection
  kShowsCluster =
      1ULL << 34,  // clients detect a Redis Cluster by it: cluster-as-standalone hides it
  // A node takes it before it has the users of its cluster. It shows no key, user or secret, and
  // changes none. It may help the node into a cluster.
  kIsProbe = 1ULL << 35,
  kSearches = 1ULL << 36,  // a kind of kListsKeys that reads an index, which no spanning block can
  // A change of an index that says OK if it has been made already. Redis sends these to replicas.
  kMayRepeat = 1ULL << 37,
  // An I/O thread may answer it (core/thread_reads.h): it needs nothing but the values of its keys.
  kReadsOnThread = 1ULL << 38,
};

}  // namespace cartwheel::server
