// Keeps the decisions of this node's clients until each has its final reply. A node that cannot
// make a decision refuses it: the node does nothing and answers with Status::kRetry. The Router
// then tries again, at the node that is the coordinator by then.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "server/calls/call_options.h"
#include "server/calls/kept_command.h"
#include "server/calls/origin.h"
#include "server/table/command.h"

namespace cartwheel::server {

class DecisionAttempts {
 public:
  struct Decision {
    Origin client;
    const Command* command = nullptr;
    KeptCommand args;
    CallOptions options;
    int64_t until_us = 0;       // a refusal from this time on is final, and goes to the client
    bool is_abandoned = false;  // its client has gone
  };

  uint64_t Add(const Origin& client, const Command& command, Args args, const CallOptions& options,
               int64_t until_us);
  uint64_t next_id() const { return next_id_; }
  // Returns the decision, or nullptr if it has ended. The pointer is valid
  // until the next Add.
  const Decision* Find(uint64_t id) const;
  // Call with the status of an attempt's reply. Returns the client that gets this reply, or nullopt
  // if there is going to be another attempt, or there is no such decision.
  std::optional<Origin> Answered(uint64_t id, Status status, int64_t now_us);
  void Erase(uint64_t id) { decisions_.erase(id); }
  // Moves the end of each decision's time for attempts by `by_us`. Call it when a node was too busy
  // to answer for that long.
  void Postpone(int64_t by_us);
  // Until this time commands wait for paused keys, and so no refusal is final.
  void SetPatience(int64_t until_us) { patient_until_us_ = until_us; }
  int64_t patient_until_us() const { return patient_until_us_; }
  bool empty() const { return decisions_.empty(); }
  std::optional<uint64_t> TakeDue(int64_t now_us);
  int64_t NextDeadline() const { return due_.empty() ? INT64_MAX : due_.front().first; }
  // Call before the session is destroyed. Its calls are not tried again, because a pop among them
  // would take an item that no client gets.
  void Forget(const cluster::SessionContext& session);

 private:
  boost::unordered_flat_map<uint64_t, Decision> decisions_;
  std::deque<std::pair<int64_t, uint64_t>> due_;
  uint64_t next_id_ = 1;
  int64_t patient_until_us_ = 0;
};

}  // namespace cartwheel::server
