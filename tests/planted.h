// Plants a mutation for as long as it lives, to show that a test can fail.
#pragma once

#include <vector>

#include "storage/mutation.h"

namespace cartwheel {

class Planted {
 public:
  explicit Planted(Mutation mutation) { Plant(mutation); }
  Planted(const Planted&) = delete;
  Planted& operator=(const Planted&) = delete;
  ~Planted() { Plant(Mutation::kNone); }
};

inline constexpr const char* kNoMutations =
    "this build has no planted faults; `make asan-unit` has";

// The parameters of a test that runs without its fault and, if this build can, with it.
inline std::vector<bool> WithoutAndWithFault() {
  return kHasMutations ? std::vector{false, true} : std::vector{false};
}

}  // namespace cartwheel
