#include "cluster/members/admission.h"

#include <gmock/gmock.h>

#include "tests/cluster/members/three_members.h"

namespace cartwheel::cluster::admission_test {
namespace {

class AdmissionTest : public ThreeMembers {
 protected:
  static constexpr NodeId kNew{4};

  AdmissionTest() {
    request_.node = kNew;
    request_.address = AddressOf(kNew);
    admission_.Admit(request_, 0);
  }
  void AnswerThere(NodeId node) {
    AskedAddresses::Target& target = *addresses_.Find(request_.address);
    target.node = node;
    target.over_us = 1;
  }

  AskedAddresses addresses_{context_};
  OwnAddress own_address_{context_, agreed_, roster_, addresses_};
  Admission admission_{context_, agreed_, roster_, addresses_, own_address_};
  JoinRequest request_;
};

TEST_F(AdmissionTest, ANodeIsANewcomerOnlyOnceItHasAnsweredAtItsAddress) {
  EXPECT_TRUE(admission_.IsAwaited(request_.address));
  EXPECT_THAT(admission_.Newcomers(), testing::IsEmpty());
  AnswerThere(kNew);
  EXPECT_FALSE(admission_.IsAwaited(request_.address));
  EXPECT_EQ(admission_.Newcomers().size(), 1U);
}

TEST_F(AdmissionTest, ANodeThatNamesTheAddressOfAnotherIsToldSo) {
  AnswerThere(kThird);
  EXPECT_THAT(admission_.WhyNotThere(request_), testing::HasSubstr("cluster-announce-bus-ip"));
  EXPECT_THAT(admission_.Newcomers(), testing::IsEmpty());
}

}  // namespace
}  // namespace cartwheel::cluster::admission_test
