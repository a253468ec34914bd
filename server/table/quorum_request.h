// DYN.QUORUM [R n] [W n] [PR n] [PW n] [DW n] [REGIONS n] [DECIDE HOME|LOCAL]
// [WRITE HOME|LOCAL] [ORDER CONNECTION|KEY] [command ...]: how many replicas and regions requests
// wait for, in which region decisions and writes run, and which commands keep their order.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "cluster/base/levels.h"
#include "server/ops/op.h"

namespace cartwheel::server {

struct QuorumRequest {
  cluster::Levels levels;
  bool reset = false;  // DYN.QUORUM RESET: the levels of a new connection again
  bool given = false;  // a level was given
  bool says_where_to_decide = false;
  bool says_where_to_write = false;
  std::optional<bool> orders_by_key{};
  Args command = {};  // the one that runs with them, its name first; empty: none
};

// `current` are the levels of the connection, of which the request changes some. On an error, the
// text of the error reply.
std::expected<QuorumRequest, std::string> ParseQuorumRequest(Args args,
                                                             const cluster::Levels& current);

}  // namespace cartwheel::server
