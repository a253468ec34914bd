// The inspections of sources that clients of this node wait for.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "server/core/own_client.h"
#include "server/features/transfer/inspection.h"

namespace cartwheel::server {

class Inspector {
 public:
  explicit Inspector(Clients& clients) : clients_(clients) {}

  // Returns why it cannot be done, or "". Then the caller gets its reply at the end.
  std::string Begin(std::unique_ptr<Inspection> inspection, Session& caller);

  // The work goes on at the next tick.
  void Wake() { due_us_ = 0; }
  int64_t due_us() const { return due_us_; }
  void Work(Now now);

 private:
  struct Job {
    std::unique_ptr<Inspection> inspection;
    Caller caller;
  };

  Clients& clients_;
  int64_t due_us_ = INT64_MAX;
  std::list<Job> jobs_;
};

}  // namespace cartwheel::server
