// Atomic blocks: transactions and scripts, which one node runs in one go.
//
// As a request, from a client or from a node, a block has the form of EVAL: its name, its program,
// the number of its keys, the keys, and further arguments. The program of a script is its text.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "server/table/command.h"
#include "server/text/args.h"

namespace cartwheel::server {

// A transaction in a cluster, from EXEC's gateway to the coordinator of its keys. Clients never
// send it.
inline constexpr Command kTransactionBlock = {.name = "exec",
                                              .arity = -3,
                                              .keys = {.flags = kKeyRw, .count_at = 2},
                                              .ordering = Ordering::kLinearizable,
                                              .needs = cluster::Needs::kOrder,
                                              .group = "transactions",
                                              .summary = "A transaction that is passed on."};

// Whether the command runs as an atomic block.
inline bool IsBlock(const Command& command) {
  return command.keys.count_at != 0 && command.parse == nullptr;
}
// Returns the command that another node has forwarded, or nullptr if it may not be forwarded.
const Command* FindForwarded(Args args);

struct ForwardedTransaction {
  // A key that must be as it was: cluster::StateOf.
  struct Watched {
    cluster::KeyRef ref;
    std::string_view state;
  };
  std::vector<Watched> watched;
  std::vector<std::vector<std::string_view>> commands;
};
std::string EncodeTransaction(const ForwardedTransaction& transaction);
// The commands are views into `program`. Returns nullopt if it is none.
std::optional<ForwardedTransaction> DecodeTransaction(std::string_view program);

bool AreOfOneSlot(Args keys);
// Whether the command makes names of keys from a pattern, as SORT does. These keys can be on any
// node of a cluster, so a block cannot read them there.
bool ReadsByPattern(const Command& command, Args args);

// The arguments of EVAL and its kind behind the program.
struct BlockArgs {
  Args keys;
  Args rest;
};
// The error is Redis's text.
std::expected<BlockArgs, std::string> ParseBlockArgs(const Command& command, Args args);

}  // namespace cartwheel::server
