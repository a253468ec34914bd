#include "cluster/members/peers.h"

#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::peers_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr NodeId kSelf{1};
constexpr NodeId kPeer{2};

std::vector<Member> Members(size_t count) {
  std::vector<Member> members;
  members.reserve(count);
  for (size_t i = 0; i < count; ++i) members.push_back({.node = NodeId{i + 1}, .zone = ""});
  return members;
}

TEST(Peers, OneIsHealthyWhileItIsLinkedAndHeard) {
  Peers peers(kSelf, Members(3), {});
  EXPECT_FALSE(peers.IsHealthy(kPeer));
  EXPECT_FALSE(peers.LinkUp(NodeId{9}, 0));
  ASSERT_TRUE(peers.LinkUp(kPeer, 0));
  EXPECT_TRUE(peers.IsHealthy(kPeer));
  ASSERT_TRUE(peers.LinkDown(kPeer));
  EXPECT_FALSE(peers.IsHealthy(kPeer));
}

TEST(Peers, OneThatIsSilentIsToldOnceAndComesBackWhenItIsHeard) {
  Peers peers(kSelf, Members(3), {});
  peers.LinkUp(kPeer, 0);
  std::vector<NodeId> silenced;
  int64_t silent_us = 0;
  for (int64_t now_us = 0; now_us < 10'000'000; now_us += 100'000) {
    peers.OnTime(now_us);
    for (const NodeId node : peers.health().TakeSilenced()) {
      silenced.push_back(node);
      silent_us = now_us;
    }
  }
  EXPECT_THAT(silenced, ElementsAre(kPeer));
  EXPECT_EQ(silent_us, 1'500'000);
  EXPECT_FALSE(peers.IsHealthy(kPeer));
  EXPECT_TRUE(peers.health().IsLinked(kPeer));
  peers.Heard(kPeer, 10'000'000);
  EXPECT_TRUE(peers.IsHealthy(kPeer));
}

TEST(Peers, OneThatIsAccusedIsAskedAtOnceAndHasLessTimeToAnswer) {
  for (const bool answers : {true, false}) {
    Peers peers(kSelf, Members(3), {});
    peers.LinkUp(kPeer, 0);
    peers.OnTime(0);
    peers.outbox().TakeOutput(kPeer);
    peers.Accuse(kPeer, 100'000);
    EXPECT_NE(peers.outbox().TakeOutput(kPeer), "") << "a ping";
    EXPECT_TRUE(peers.IsHealthy(kPeer));
    EXPECT_LE(peers.NextDeadline(), 600'000);
    if (answers) peers.Heard(kPeer, 101'000);
    peers.OnTime(599'999);
    EXPECT_TRUE(peers.IsHealthy(kPeer));
    peers.OnTime(600'000);
    EXPECT_EQ(peers.IsHealthy(kPeer), answers);
    EXPECT_EQ(peers.health().TakeSilenced().size(), answers ? 0U : 1U);
    peers.Accuse(NodeId{9}, 600'000);  // no member
    peers.Accuse(NodeId{3}, 600'000);  // not linked
    peers.OnTime(2'000'000);
    EXPECT_FALSE(peers.IsHealthy(NodeId{3}));
  }
}

TEST(Peers, OneThatMissedARequestIsSilentUntilItIsHeard) {
  Peers peers(kSelf, Members(3), {});
  peers.LinkUp(kPeer, 0);
  peers.Nudge(kPeer, 5);
  const std::string ping = peers.outbox().TakeOutput(kPeer);
  EXPECT_NE(ping, "");
  peers.Nudge(kPeer, 5);
  EXPECT_EQ(peers.outbox().TakeOutput(kPeer), "") << "once a turn";
  peers.health().Missed(kPeer);
  peers.health().Missed(kPeer);
  EXPECT_THAT(peers.health().TakeSilenced(), ElementsAre(kPeer));
  EXPECT_FALSE(peers.IsHealthy(kPeer));
  peers.Heard(kPeer, 7);
  EXPECT_EQ(peers.health().HeardAt(kPeer), 7);
  EXPECT_TRUE(peers.IsHealthy(kPeer));
}

TEST(Peers, ARollCallIsPassedOnToTheMemberThatIsMissed) {
  Peers peers(kSelf, Members(4), {});
  for (const uint64_t node : {2, 3, 4}) peers.LinkUp(NodeId{node}, 0);
  peers.On(kPeer, RollCall{{NodeId{3}}}, {.unix_ms = 1, .monotonic_us = 1000});
  std::string expected = peers.outbox().TakeOutput(NodeId{4});
  AppendFrame(RollCall{}, expected);
  EXPECT_EQ(peers.outbox().TakeOutput(NodeId{3}), expected);
}

TEST(Peers, ManyPeersArePingedLessOften) {
  for (const size_t count : {2U, 17U, 65U, 201U}) {
    Peers peers(kSelf, Members(count), {});
    for (size_t i = 1; i < count; ++i) peers.LinkUp(NodeId{i + 1}, 0);
    size_t pings = 0;
    constexpr int64_t kSeconds = 60;
    for (int64_t now_us = 0; now_us < kSeconds * 1'000'000; now_us = peers.NextDeadline()) {
      peers.OnTime(now_us);
      pings += count - 1;
      for (size_t i = 1; i < count; ++i) peers.Heard(NodeId{i + 1}, now_us);
    }
    EXPECT_LE(pings, 34 * kSeconds) << count;
    EXPECT_GE(pings, std::min<size_t>(2 * (count - 1), 30) * kSeconds) << count;
    EXPECT_THAT(peers.health().TakeSilenced(), IsEmpty());
  }
}

TEST(Peers, WhatStandsIsSentThoughTheRestOfTheTurnIsTakenBack) {
  Peers peers(kSelf, Members(2), {});
  peers.LinkUp(kPeer, 0);
  const auto sent = [&peers](std::initializer_list<std::pair<uint64_t, bool>> messages) {
    for (const auto& [nonce, stands] : messages) {
      const Pong pong{.nonce = nonce};
      stands ? peers.SendAnyway(kPeer, pong) : peers.Send(kPeer, pong);
    }
  };
  sent({{1, false}});
  peers.outbox().Mark();
  sent({{2, false}, {3, true}, {4, true}, {5, false}, {6, true}, {7, false}});
  peers.outbox().Unsend();
  const std::string left = peers.outbox().TakeOutput(kPeer);
  sent({{1, false}, {3, false}, {4, false}, {6, false}});
  EXPECT_EQ(left, peers.outbox().TakeOutput(kPeer));
}

// What a peer is sent: of each frame its nonces.
std::vector<std::vector<uint64_t>> Nonces(const std::string& output) {
  std::vector<std::vector<uint64_t>> frames;
  FrameReader reader;
  for (std::string_view rest = output; reader.Parse(rest) == FrameReader::Status::kComplete;
       rest.remove_prefix(reader.consumed())) {
    const auto message = DecodeMessage(reader.frame());
    auto& nonces = frames.emplace_back();
    if (const auto* const together = std::get_if<Together>(&*message)) {
      for (const Frame& frame : FramesOf(*together)) {
        nonces.push_back(std::get<Pong>(*DecodeMessage(frame)).nonce);
      }
    } else {
      nonces.push_back(std::get<Pong>(*message).nonce);
    }
  }
  return frames;
}

TEST(Peers, WhatIsSentWithinAWholeIsOneMessage) {
  Peers peers(kSelf, Members(2), {});
  peers.LinkUp(kPeer, 0);
  peers.Send(kPeer, Pong{.nonce = 1});
  {
    const Outbox::Whole whole(peers.outbox());
    peers.Send(kPeer, Pong{.nonce = 2});
    const Outbox::Whole within(peers.outbox());
    peers.Send(kPeer, Pong{.nonce = 3});
  }
  {
    const Outbox::Whole whole(peers.outbox());
    peers.Send(kPeer, Pong{.nonce = 4});
  }
  EXPECT_THAT(Nonces(peers.outbox().TakeOutput(kPeer)),
              ElementsAre(ElementsAre(1), ElementsAre(2, 3), ElementsAre(4)));
}

TEST(Peers, AWholeStandsOrIsTakenBackAsOne) {
  for (const bool stands : {false, true}) {
    Peers peers(kSelf, Members(2), {});
    peers.LinkUp(kPeer, 0);
    peers.outbox().Mark();
    {
      const Outbox::Whole whole(peers.outbox());
      for (uint64_t nonce : {1, 2}) {
        const Pong pong{.nonce = nonce};
        stands ? peers.SendAnyway(kPeer, pong) : peers.Send(kPeer, pong);
      }
    }
    peers.outbox().Unsend();
    EXPECT_EQ(Nonces(peers.outbox().TakeOutput(kPeer)).size(), stands ? 1U : 0U);
  }
}

TEST(Peers, WorkIsCountedOnce) {
  Peers peers(kSelf, Members(2), {});
  peers.LinkUp(kPeer, 0);
  EXPECT_EQ(peers.health().NoteWork(kPeer, 60'000, 1'000'000), 60'000);
  EXPECT_EQ(peers.health().NoteWork(kPeer, 100'000, 1'040'000), 40'000);
  EXPECT_EQ(peers.health().NoteWork(kPeer, 50'000, 2'000'000), 50'000);
  EXPECT_EQ(peers.health().OwesAnswerSince(kPeer, 1'500'000), 2'000'000);
  EXPECT_EQ(peers.health().OwesAnswerSince(kPeer, 2'500'000), 2'500'000);
}

TEST(Peers, ALongFrameIsNoBacklog) {
  const Peers::Options options{.max_backlog_bytes = 8UL << 20};
  Peers peers(kSelf, Members(2), options);
  peers.LinkUp(kPeer, 0);
  const std::string value(options.max_backlog_bytes, 'x');
  ASSERT_TRUE(peers.Send(kPeer, ForwardReply{.reply = value}));
  peers.outbox().SetBacklog(kPeer, peers.outbox().TakeOutput(kPeer).size());
  EXPECT_TRUE(peers.IsHealthy(kPeer));
  peers.outbox().SetBacklog(kPeer, 0);
  peers.outbox().SetBacklog(kPeer, options.max_backlog_bytes + 1);
  EXPECT_FALSE(peers.IsHealthy(kPeer));
}

}  // namespace
}  // namespace cartwheel::cluster::peers_test
