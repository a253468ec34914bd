// Steps: transactions and scripts, which one node runs in one go.
//
// As a request a step has the form of EVAL, from a client or a node: its name, its program, the
// number of its keys, the keys, and further arguments. The program of a script is its text.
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
inline constexpr Command kTransactionStep = {.name = "exec",
                                             .arity = -3,
                                             .keys = {.flags = kKeyRw, .count_at = 2},
                                             .ordering = Ordering::kLinearizable,
                                             .needs = cluster::Needs::kOrder,
                                             .group = "transactions",
                                             .summary = "A transaction that is passed on."};

// Whether the command runs as a step.
inline bool IsStep(const Command& command) {
  return command.keys.count_at != 0 && command.parse == nullptr;
}
// Of what another node passes on; nullptr if there is none.
const Command* FindForwarded(Args args);

struct Transaction {
  // A key that must be as it was: cluster::StateOf.
  struct Watched {
    cluster::KeyRef ref;
    std::string_view state;
  };
  std::vector<Watched> watched;
  std::vector<std::vector<std::string_view>> commands;
};
std::string EncodeTransaction(const Transaction& transaction);
// The commands are views into `program`. Returns nullopt if it is none.
std::optional<Transaction> DecodeTransaction(std::string_view program);

// The arguments of EVAL and its kind behind the program.
struct StepArgs {
  Args keys;
  Args rest;
};
// The error is Redis's text.
std::expected<StepArgs, std::string> ParseStepArgs(const Command& command, Args args);

}  // namespace cartwheel::server
