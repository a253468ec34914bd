// INCREX: an increment that keeps to bounds, and sets the key's expiry in the same step.
#pragma once

#include <cstdint>
#include <limits>
#include <variant>

#include "server/ops/op.h"

namespace cartwheel::server {

template <typename Number>
struct BoundedStep {
  Number delta = 1;
  Number least = std::numeric_limits<Number>::lowest();
  Number most = std::numeric_limits<Number>::max();
};

struct IncrExOp {
  static constexpr Access kAccess = Access::kUpdate;
  std::variant<BoundedStep<int64_t>, BoundedStep<long double>> step{};
  ExpiryOption expiry{.kind = ExpiryOption::Kind::kKeep};
  bool saturates = false;     // a sum beyond a bound becomes that bound; otherwise nothing changes
  bool keeps_expiry = false;  // ENX: `expiry` is only for a key that has none
};

void Apply(const IncrExOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
