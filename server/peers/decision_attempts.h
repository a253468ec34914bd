// The decisions of a gateway's clients, kept until a decider has taken them. A node that cannot
// decide does nothing and answers kNoDecider. The gateway then tries again, at the node that is the
// decider by then.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "server/client/session.h"
#include "server/peers/coordination.h"
#include "server/peers/key_waits.h"

namespace cartwheel::server {

class DecisionAttempts {
 public:
  using Client = std::variant<ReplyPlace, WaitId>;
  struct Decision {
    Client client;
    const Command* command;
    std::vector<std::string> args;
    Coordination::Terms terms;
    int64_t until_us;  // no attempt begins later
  };

  uint64_t Add(Decision decision);
  const Decision& at(uint64_t id) const { return decisions_.at(id); }
  // Returns the client that gets the reply, or nullopt if there is going to be another attempt.
  std::optional<Client> Answered(uint64_t id, Status status, int64_t now_us);
  // A node was too busy to answer for so long.
  void Postpone(int64_t by_us);
  bool empty() const { return decisions_.empty(); }
  std::optional<uint64_t> TakeDue(int64_t now_us);
  int64_t NextDeadline() const { return due_.empty() ? INT64_MAX : due_.front().first; }
  // The session is gone. Its pops would take items that no client gets, so they are not tried
  // again.
  void Forget(const cluster::SessionContext& session);

 private:
  std::map<uint64_t, Decision> decisions_;
  std::deque<std::pair<int64_t, uint64_t>> due_;
  uint64_t next_id_ = 1;
};

}  // namespace cartwheel::server
