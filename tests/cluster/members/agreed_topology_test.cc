#include "cluster/members/agreed_topology.h"

#include "cluster/members/register_codec.h"
#include "tests/cluster/members/three_members.h"

namespace cartwheel::cluster::agreed_topology_test {
namespace {

using AgreedTopologyTest = ThreeMembers;

TEST_F(AgreedTopologyTest, ALaterRecordIsKnownAtOnceAndActedOnOnceItIsStored) {
  agreed_.Learn(kSecond, EncodeRegisterMessage(Chosen{RecordOf(2, {kSelf, kSecond})}), 0);
  EXPECT_EQ(agreed_.known().record.epoch, 2U);
  EXPECT_EQ(agreed_.topology()->members.size(), 3U);
  EXPECT_FALSE(agreed_.IsReadyToPropose());
  EXPECT_TRUE(agreed_.TakeChanged());
  EXPECT_TRUE(agreed_.Committed());
  EXPECT_EQ(agreed_.topology()->members.size(), 2U);
  EXPECT_TRUE(agreed_.IsReadyToPropose());
  EXPECT_FALSE(agreed_.Committed());
}

TEST_F(AgreedTopologyTest, ANodeThatIsTakenOutKeepsTheRecordThatSaysSo) {
  agreed_.Learn(kSecond, EncodeRegisterMessage(Chosen{RecordOf(2, {kSecond, kThird})}), 0);
  agreed_.Committed();
  const AgreedTopology restarted(context_, agreed_.TakeState(), {});
  EXPECT_TRUE(restarted.is_taken_out());
  EXPECT_EQ(restarted.topology(), nullptr);
}

TEST_F(AgreedTopologyTest, AProposalThatNoVoterAnswersIsToldAsLostOnce) {
  agreed_.Propose(*agreed_.topology(), {}, 0);
  int lost = 0;
  for (int64_t now_us = 0; now_us < 120'000'000; now_us += 100'000) {
    agreed_.OnTime(now_us);
    lost += agreed_.Settle().has_lost_proposal ? 1 : 0;
  }
  EXPECT_EQ(lost, 1);
  EXPECT_EQ(agreed_.known().record.epoch, 1U);
}

}  // namespace
}  // namespace cartwheel::cluster::agreed_topology_test
