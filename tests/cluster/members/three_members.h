// The first of three members, with the parts of its membership that all other parts build on.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/members/member_state_table.h"

namespace cartwheel::cluster {

class ThreeMembers : public testing::Test {
 protected:
  static constexpr NodeId kSelf{1};
  static constexpr NodeId kSecond{2};
  static constexpr NodeId kThird{3};

  static NodeAddress AddressOf(NodeId node) {
    return {"host" + std::to_string(static_cast<uint64_t>(node)), 17000};
  }
  static Record RecordOf(uint64_t epoch, const std::vector<NodeId>& nodes) {
    std::vector<TopologyMember> members;
    members.reserve(nodes.size());
    for (const NodeId node : nodes)
      members.push_back({.node = node, .address = AddressOf(node), .weight = 1});
    const Topology topology = With({.cluster_id = 7, .n = 3, .members = {}, .owners = {}}, members);
    return {.epoch = epoch, .voters = nodes, .bytes = EncodeTopology(topology)};
  }
  static MembershipContext::Options Options() {
    MembershipContext::Options options;
    options.self = kSelf;
    options.address = AddressOf(kSelf);
    return options;
  }

  ThreeMembers() {
    agreed_.Begin(RecordOf(1, {kSelf, kSecond, kThird}));
    agreed_.Committed();
    roster_.FollowStored();
  }

  void Link(NodeId node, const MemberNews& news = {.epoch = 1, .holds_keys = true}) {
    roster_.PeerUp(node);
    roster_.SetNews(node, news);
  }

  MembershipContext context_{Options(), 1};
  AgreedTopology agreed_{context_, std::nullopt, {}};
  MemberStateTable roster_{context_, agreed_};
};

}  // namespace cartwheel::cluster
