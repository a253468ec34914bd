// One question to several nodes, and the wait for their answers. The wait is over when each node
// has answered or is given up, or at a deadline.
//
// The asker sends its own kind of message, and finds the question by what that message names.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "cluster/base/node_id.h"

namespace cartwheel::server {

template <typename Answer = std::monostate>
class Question {
 public:
  // Nobody is asked yet. Times are monotonic.
  explicit Question(int64_t until_us = INT64_MAX) : until_us_(until_us) {}

  // Call when the question has been sent to `node`.
  void Await(cluster::NodeId node) { awaited_.insert(node); }
  // Returns false, and drops the answer, if the node is not awaited.
  bool Take(cluster::NodeId from, Answer answer = {}) {
    if (awaited_.erase(from) == 0) return false;
    answers_.insert_or_assign(from, std::move(answer));
    return true;
  }
  // Ends the wait for the nodes of which `is_lost` is true.
  void GiveUp(const auto& is_lost) { std::erase_if(awaited_, is_lost); }

  bool IsOver(int64_t now_us) const { return awaited_.empty() || now_us >= until_us_; }
  int64_t until_us() const { return until_us_; }
  // The nodes that have not answered, and are not given up.
  const std::set<cluster::NodeId>& awaited() const { return awaited_; }
  std::map<cluster::NodeId, Answer> TakeAnswers() { return std::exchange(answers_, {}); }

 private:
  int64_t until_us_;
  std::set<cluster::NodeId> awaited_;
  std::map<cluster::NodeId, Answer> answers_;
};

}  // namespace cartwheel::server
