// Two nodes follow a coordinator of release 0.3, which the test plays.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/server/cluster_tester.h"

namespace cartwheel::server::release_03_test {
namespace {

using cluster::Refusal;
using cluster::Term;

constexpr size_t kOld = 2;

class BesideRelease03 : public testing::Test {
 protected:
  BesideRelease03() {
    nodes_.CutOff(kOld);
    nodes_.Freeze(kOld);
    for (const size_t at : {0, 1})
      nodes_.at(at).server().parts().member.LearnProtocol(old_, cluster::kOldestProtocol);
  }

  // Returns the answer of that kind.
  template <typename Answer>
  Answer Ask(size_t at, const cluster::Message& question) {
    nodes_.Heal(at, kOld);
    ServerTester& node = nodes_.at(at);
    node.server().ReceiveFromPeer(old_, question, node.now());
    node.EndTurn();
    const std::string said = node.TakePeerOutput()[old_];
    for (const cluster::Frame& frame : cluster::FramesOf({said})) {
      const cluster::Message message = *cluster::DecodeMessage(frame);
      EXPECT_FALSE(std::holds_alternative<cluster::TeamTalk>(message) ||
                   std::holds_alternative<cluster::Started>(message));
      if (const auto* const answer = std::get_if<Answer>(&message)) return *answer;
    }
    ADD_FAILURE() << "no answer";
    return {};
  }
  cluster::TellPromise AskFor(size_t at, Term term) {
    return Ask<cluster::TellPromise>(at, cluster::AskPromise{partition_, 0, term});
  }
  Refusal Probe(size_t at, Term term) {
    const cluster::Replicate probe{.id = cluster::RequestId{1}, .ref = {0, "k"}, .term = term};
    return Ask<cluster::ReplicateReply>(at, probe).refusal;
  }

  ClusterTester nodes_{3};
  const cluster::NodeId old_ = ClusterTester::IdOf(kOld);
  const cluster::Partition partition_ = cluster::PartitionOfKey("k");
};

TEST_F(BesideRelease03, ThatNodeCoordinatesWhileItServes) {
  nodes_.Heal(0, kOld);
  ServerTester& node = nodes_.at(0);
  node.server().ReceiveFromPeer(old_, cluster::Started{}, node.now());
  EXPECT_EQ(node.server().parts().member.node().routing().CoordinatorOf({0, "k"}), old_);
  node.server().ReceiveFromPeer(old_, cluster::Stopping{}, node.now());
  EXPECT_NE(node.server().parts().member.node().routing().CoordinatorOf({0, "k"}), old_);
}

TEST_F(BesideRelease03, ItLearnsTheTermOfTheLog) {
  nodes_.Run(0, "SET k a NX");
  const auto token = static_cast<uint64_t>(nodes_.Ask(0, "client", "DYN.TOKEN k a").integer);
  EXPECT_GE(AskFor(1, cluster::kNoTerm).promised, cluster::TermOf(token));
}

TEST_F(BesideRelease03, ItsTermsAndThoseOfTheLogFenceEachOther) {
  nodes_.Run(0, "SET k a NX");
  const Term of_log = AskFor(1, cluster::kNoTerm).promised;
  EXPECT_EQ(AskFor(1, of_log).refusal, Refusal::kLaterTerm);
  const cluster::TellPromise promise = AskFor(1, of_log + 100);
  EXPECT_EQ(promise.refusal, Refusal::kNone);
  EXPECT_TRUE(promise.received);
  EXPECT_EQ(Probe(1, of_log + 100), Refusal::kNone);

  nodes_.CutOff(kOld);
  nodes_.Advance(100'000);
  nodes_.Run(0, "SET k b XX");
  EXPECT_EQ(nodes_.Run(0, "SET k c XX"), "OK");
  EXPECT_GT(
      cluster::TermOf(static_cast<uint64_t>(nodes_.Ask(0, "client", "DYN.TOKEN k c").integer)),
      of_log + 100);
  EXPECT_EQ(Probe(1, of_log + 100), Refusal::kLaterTerm);
}

TEST_F(BesideRelease03, TheLogFencesItInAPartitionWithoutADecisionToo) {
  nodes_.Run(0, "SET k a NX");
  const Term its = AskFor(1, cluster::kNoTerm).promised + 100;
  EXPECT_EQ(AskFor(1, its).refusal, Refusal::kNone);
  nodes_.CutOff(kOld);
  nodes_.Advance(100'000);
  nodes_.Run(0, "SET other a NX");
  EXPECT_EQ(nodes_.Run(0, "SET third a NX"), "OK");
  EXPECT_EQ(Probe(1, its), Refusal::kLaterTerm);
}

TEST_F(BesideRelease03, AnEntryThatWasNotChosenBeforeItsTermNeverIs) {
  nodes_.Run(0, "SET k a NX");
  nodes_.at(0).Exchange("unlucky", "SET k late XX\r\n");
  nodes_.at(0).TakePeerOutput();
  nodes_.Cut(0, 1);
  const Term term = AskFor(1, cluster::kNoTerm).promised + 1;
  EXPECT_EQ(AskFor(0, term).refusal, Refusal::kBusy) << "it has an entry that may be chosen";
  EXPECT_EQ(AskFor(1, term).refusal, Refusal::kNone);
  nodes_.CutOff(kOld);
  nodes_.Heal(0, 1);
  EXPECT_EQ(nodes_.Run(0, "GETDEL k"), "\"a\"");
}

}  // namespace
}  // namespace cartwheel::server::release_03_test
