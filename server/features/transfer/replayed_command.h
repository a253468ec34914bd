// A command of a replication stream or an append-only file, as it is run here.
//
// The source passes on only commands that took effect. So their conditions are dropped, which
// spares them a decider, and many commands of later versions become older ones.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/text/args.h"

namespace cartwheel::server {

struct ReplayedCommand {
  std::vector<std::string> args;  // the name is in lower case
  size_t expiry_index = 0;  // of the argument that is the key's new expiry in Unix ms; 0: none
  bool replaces = false;    // its keys, with their expiry, whatever they held
  size_t field_expiry_index = 0;  // as expiry_index, for these fields of a hash
  std::vector<std::string> fields{};
};

// Returns a command unchanged if it needs no change, or is not understood.
std::vector<ReplayedCommand> ToReplay(Args args, int64_t now_ms);

// A cluster adds the increments of a score up first, which rounds otherwise than Redis does. Turns
// such an increment into a command that writes each sum.
void WriteSumOfScore(ReplayedCommand& command);

}  // namespace cartwheel::server
