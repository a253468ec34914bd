// Plants a mutation for as long as it lives, to show that a test can fail.
#pragma once

#include "storage/mutation.h"

namespace cartwheel {

class Planted {
 public:
  explicit Planted(Mutation mutation) { planted_mutation = mutation; }
  Planted(const Planted&) = delete;
  Planted& operator=(const Planted&) = delete;
  ~Planted() { planted_mutation = Mutation::kNone; }
};

}  // namespace cartwheel
