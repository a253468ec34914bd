// Asks Redis replicas whether commands of their primary have failed. A replica skips such a command
// and acknowledges it all the same, so only its INFO tells.
#pragma once

#include <cstdint>
#include <list>
#include <string>

#include "server/features/transfer/source_client.h"

namespace cartwheel::server {

class ReplicaErrors {
 public:
  // The dialer outlives it.
  explicit ReplicaErrors(Dialer& dialer) : dialer_(dialer) {}

  void Ask(SourceAddress replica);
  // Returns true once no answer is missing.
  bool Work(int64_t now_us);

  // Each returns "" if there is no such replica.
  const std::string& failed() const { return failed_; }
  const std::string& unknown() const { return unknown_; }

 private:
  Dialer& dialer_;
  std::list<SourceClient> asked_;
  std::string failed_;
  std::string unknown_;
};

}  // namespace cartwheel::server
