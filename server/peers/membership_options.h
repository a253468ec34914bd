// What a node whose cluster's members come and go is told when it starts.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/members/membership.h"
#include "server/config/cluster_config.h"

namespace cartwheel::server {

struct MembershipOptions {
  cluster::Membership::Options membership;
  std::optional<cluster::PaxosRegister::State> stored;  // LoadMembership
};

cluster::Membership::Options MembershipOptionsOf(const ClusterConfig& config, cluster::NodeId self,
                                                 uint64_t boot_nonce);

}  // namespace cartwheel::server
