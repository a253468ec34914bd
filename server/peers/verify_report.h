// The reply of CLUSTER VERIFY.
#pragma once

#include <optional>
#include <string>

#include "cluster/coordinator/differing_keys.h"
#include "cluster/coordinator/merkle_root_check.h"

namespace cartwheel::server {

// Lines for people, each with its end.
std::string VerifyReport(const cluster::Verified& verified,
                         const std::optional<cluster::DifferingKeys::Result>& keys = {});

}  // namespace cartwheel::server
