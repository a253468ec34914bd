// The decisions of this node's clients, kept until a coordinator has taken them. A node that cannot
// decide does nothing and answers with Status::kRetry. The Router then tries again, at the node
// that is the coordinator by then.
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
    int64_t until_us = 0;  // no attempt begins later
    bool was_refused = false;
  };

  uint64_t Add(const Origin& client, const Command& command, Args args, const CallOptions& options,
               int64_t until_us);
  // Returns nullptr if the decision's client is gone. Valid until the next Add.
  const Decision* Find(uint64_t id) const;
  // Returns the client that gets the reply, or nullopt if there is going to be another attempt or
  // the client is gone.
  std::optional<Origin> Answered(uint64_t id, Status status, bool may_retry, int64_t now_us);
  // Whether the last decisions were all taken at the first attempt, so that the next ones are
  // likely to be.
  bool are_calm() const { return refused_ == 0 && taken_in_a_row_ >= kCalmAfter; }
  // Call when a coordinator may change. are_calm is then false until enough decisions are taken.
  void Unsettle() { taken_in_a_row_ = 0; }
  // Extends the time for attempts by `by_us`, for which a node was too busy to answer.
  void Postpone(int64_t by_us);
  bool empty() const { return decisions_.empty(); }
  std::optional<uint64_t> TakeDue(int64_t now_us);
  int64_t NextDeadline() const { return due_.empty() ? INT64_MAX : due_.front().first; }
  // The session is gone. Its pops would take items that no client gets, so they are not tried
  // again.
  void Forget(const cluster::SessionContext& session);

 private:
  static constexpr uint64_t kCalmAfter = 16;

  boost::unordered_flat_map<uint64_t, Decision> decisions_;
  std::deque<std::pair<int64_t, uint64_t>> due_;
  uint64_t next_id_ = 1;
  size_t refused_ = 0;  // how many of `decisions_` have been refused
  uint64_t taken_in_a_row_ = 0;
};

}  // namespace cartwheel::server
