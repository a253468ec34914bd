#include "cluster/coordinator/epoch_gate.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::epoch_gate_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using Verdict = EpochGate::Verdict;

constexpr uint64_t kOwnEpoch = 5;
constexpr NodeId kPeer{2};
constexpr NodeId kOther{3};

class Epochs : public testing::Test {
 protected:
  Verdict Admit(NodeId from, uint64_t epoch, int64_t now_us = 0) {
    return gate_.Admit(from, Read{.epoch = epoch}, kOwnEpoch, {.monotonic_us = now_us});
  }
  std::vector<NodeId> SendersOfParked(int64_t now_us = 0) {
    std::vector<NodeId> senders;
    for (const auto& parked : gate_.TakeParked({.monotonic_us = now_us}))
      senders.push_back(parked.from);
    return senders;
  }

  NodeStatistics statistics_;
  EpochGate gate_{statistics_};
};

TEST_F(Epochs, AnEarlierOneIsRefusedAndALaterOneWaits) {
  EXPECT_EQ(Admit(kPeer, kOwnEpoch), Verdict::kServe);
  EXPECT_EQ(Admit(kPeer, kOwnEpoch - 1), Verdict::kStale);
  EXPECT_EQ(Admit(kOther, kOwnEpoch + 1), Verdict::kParked);
  EXPECT_EQ(statistics_.refused_stale, 1U);
  EXPECT_THAT(gate_.TakeAhead(), ElementsAre(kOther));
  EXPECT_THAT(SendersOfParked(), ElementsAre(kOther));
  EXPECT_THAT(SendersOfParked(), IsEmpty());
}

TEST_F(Epochs, AParkedMessageGoesWithItsLink) {
  Admit(kPeer, kOwnEpoch + 1);
  Admit(kOther, kOwnEpoch + 1);
  gate_.PeerDown(kPeer);
  EXPECT_THAT(SendersOfParked(), ElementsAre(kOther));
}

TEST_F(Epochs, AParkedMessageGoesAfterASecond) {
  Admit(kPeer, kOwnEpoch + 1, 0);
  Admit(kOther, kOwnEpoch + 1, 500'000);
  EXPECT_THAT(SendersOfParked(1'200'000), ElementsAre(kOther));
}

}  // namespace
}  // namespace cartwheel::cluster::epoch_gate_test
