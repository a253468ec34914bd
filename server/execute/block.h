// Atomic blocks: transactions and scripts, which one node runs without other commands in between.
//
// A request for a block, from a client or from a node, has the form of EVAL: command name, program,
// number of keys, the keys, and further arguments. For EVAL the program is the script's text.
#pragma once

#include <algorithm>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/record/value.h"
#include "server/ops/parsers.h"
#include "server/table/command.h"
#include "server/text/args.h"

namespace cartwheel::server {

// The internal command that carries a transaction from the client's node to the coordinator of its
// keys. Clients never send it.
inline constexpr Command kTransactionBlock = {.name = "exec",
                                              .arity = -3,
                                              .keys = {.flags = kKeyRw, .count_at = 2},
                                              .traits = kCarriesTransaction,
                                              .ordering = Ordering::kLinearizable,
                                              .needs = cluster::Needs::kOrder,
                                              .group = "transactions",
                                              .summary = "A transaction that is passed on."};

// The same for a transaction with FLUSHDB or FLUSHALL, which is always a spanning block.
inline constexpr Command kFlushingBlock = [] {
  Command command = kTransactionBlock;
  command.traits |= kCarriesFlush;
  return command;
}();

// The internal command that carries a flush by itself, which is a spanning block too. Its program
// is the name of the client's command, and it declares no keys.
inline constexpr Command kFlushBlock = {.name = "flushblock",
                                        .arity = 3,
                                        .keys = {.flags = kKeyRw, .count_at = 2},
                                        .traits = kCarriesFlush,
                                        .ordering = Ordering::kLinearizable,
                                        .group = "server",
                                        .summary = "A flush that runs as a block."};

// The last argument of kBatch is the WordOf the greatest Ordering of its commands.
inline std::string_view WordOf(Ordering ordering) {
  return std::string_view("012345").substr(static_cast<size_t>(ordering), 1);
}
inline Ordering OrderingOfBatch(Args args) {
  return static_cast<Ordering>(args.back()[0] - '0');
}
// The internal command that carries a batch (calls/batch.h). It declares no keys.
inline constexpr Command kBatch = {.name = "batch",
                                   .arity = 4,
                                   .keys = {.flags = kKeyRw, .count_at = 2},
                                   .traits = kCarriesTransaction | kCarriesBatch,
                                   .ordering_of = OrderingOfBatch,
                                   .group = "transactions",
                                   .summary = "Calls of a pipeline that run together."};

// The internal command that carries the reads of a batch which one node answers
// (calls/joined_reads.h).
inline constexpr Command kJoinedReads = {.name = "joinedreads",
                                         .arity = -5,
                                         .flags = kReadOnly,
                                         .keys = {.flags = kKeyRo, .count_at = 2},
                                         .traits = kCarriesBatch,
                                         .group = "transactions",
                                         .summary = "Reads of a pipeline that go to one node."};
inline bool CarriesJoinedReads(const Command& command) {
  return command.HasTrait(kCarriesBatch) && command.HasFlag(kReadOnly);
}

// The internal command that confirms a validated read. Only the version in its summary matters.
inline constexpr Command kVersions = {.name = "versions",
                                      .arity = -2,
                                      .flags = kReadOnly,
                                      .keys = {1, -1, 1, kKeyRo},
                                      .parse = ParseExists,
                                      .gather = Gather::kSum,
                                      .group = "generic",
                                      .summary = "Finds the versions of keys."};

// The internal command that carries SWAPDB to the node that coordinates all keys. It has no
// program, one key that only leads there, and the numbers of the databases.
inline constexpr Command kSwapBlock = {.name = "swapblock",
                                       .arity = 6,
                                       .keys = {.flags = kKeyRw, .count_at = 2},
                                       .traits = kCarriesSwap,
                                       .ordering = Ordering::kLinearizable,
                                       .needs = cluster::Needs::kOrder,
                                       .group = "server",
                                       .summary = "A SWAPDB that is passed on."};

// The internal command that reads what "$" of a blocked XREAD stands for.
inline constexpr Command kLastIds = {.name = "lastids",
                                     .arity = -2,
                                     .flags = kReadOnly,
                                     .keys = {1, -1, 1, kKeyRo},
                                     .parse = ParseLastIds,
                                     .group = "stream",
                                     .summary = "Returns the last ids of streams."};

// A spanning block may use so many keys of one team. It needs a request for each at once, and with
// more it could leave none for other clients (Node::Options).
inline constexpr size_t kMostKeysOfBlock = 16'384;

// Whether the command runs as an atomic block.
inline bool IsBlock(const Command& command) {
  return command.keys.count_at != 0 && command.parse == nullptr;
}
// Looks up a command that another node has forwarded. Returns nullptr if it may not be forwarded.
const Command* FindForwarded(Args args);

struct ForwardedTransaction {
  // A watched key, with the hash (cluster::StateOf) that it had at WATCH and must still have.
  struct Watched {
    cluster::KeyRef ref;
    std::string_view state;
  };
  std::vector<Watched> watched;
  std::vector<std::vector<std::string_view>> commands;
};
std::string EncodeTransaction(const ForwardedTransaction& transaction);
void AppendToTransaction(Args command, std::string& program);
// Takes what AppendToTransaction has appended. Returns false at the end, or if that is malformed.
bool TakeFromTransaction(cluster::ByteReader& program, std::vector<std::string_view>& command);
// Returns nullopt if `program` is no encoded transaction. The result has views into `program`.
std::optional<ForwardedTransaction> DecodeTransaction(std::string_view program);

// Whether the command makes names of keys from a pattern, as SORT does. These keys can be on any
// node of a cluster, so a block cannot read them there.
inline bool ReadsByPattern(const Command& command, Args args) {
  const auto is_pattern = [](std::string_view arg) { return arg.contains('*'); };
  return command.keys.by_patterns && std::ranges::any_of(args.subspan(2), is_pattern);
}
// Whether the command uses keys that it does not name.
inline bool FindsKeys(const Command& command, Args args) {
  return command.HasTrait(kListsKeys) || ReadsByPattern(command, args);
}

// The keys and the other arguments of EVAL, EVALSHA or FCALL.
struct BlockArgs {
  Args keys;
  Args rest;
};
// Splits the arguments at `numkeys`. On failure, returns the error text that Redis gives.
std::expected<BlockArgs, std::string> ParseBlockArgs(const Command& command, Args args);

}  // namespace cartwheel::server
