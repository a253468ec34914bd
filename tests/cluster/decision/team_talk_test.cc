#include "cluster/decision/team_talk.h"

#include <gtest/gtest.h>

#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster::team_talk_test {
namespace {

constexpr NodeId kSelf{1};
constexpr NodeId kPeer{2};
const TeamId kTeam = {kSelf, kPeer};

std::vector<TeamWord> SampleWords() {
  const TellReceived words{{{.partition = 3, .epoch = 6, .told = {ActorId{7}, 12, false, {}}}}};
  return {LogPrepare{5, 2},
          LogPromise{5, true, 4, 10, {"", ""}},
          LogAppend{5, 2, true, 10, 11, 11, {"entry"}},
          LogAck{5, 12, 11, 3},
          LogRefusal{5, LogRefusal::Reason::kNotUnanimous, 6, 11},
          Sounding{1},
          Sounded{1, 5, Sounded::Vote::kRebuilds},
          AskHoldings{5},
          Holdings{5, true, words},
          HandOver{words},
          AskLease{5, 1000, {3, 1023}},
          LeaseGrant{1000, true, true, 12, words},
          RevokeLease{5},
          LeaseEnded{5, 1000},
          AskRelease{12},
          ReleasedUpTo{12},
          PassHandOver{kPeer, words}};
}

std::string Encoded(const TeamWord& word) {
  std::string bytes;
  AppendTeamMessage(kTeam, 9, word, bytes);
  return bytes;
}

TEST(TeamTalk, EachWordComesWholeOrNotAtAll) {
  ASSERT_EQ(SampleWords().size(), std::variant_size_v<TeamWord>);
  for (const TeamWord& word : SampleWords()) {
    const std::string bytes = Encoded(word);
    EXPECT_TRUE(DecodeTeamMessage(bytes) == (TeamMessage{kTeam, 9, word})) << word.index();
    EXPECT_FALSE(DecodeTeamMessage(bytes + 'x')) << word.index();
    for (size_t size = 0; size < bytes.size(); ++size)
      EXPECT_FALSE(DecodeTeamMessage(bytes.substr(0, size))) << word.index();
  }
}

TEST(TeamTalk, APromiseNamesItsLeasesBehindWhatThePreviousReleaseReads) {
  LogPromise promise{5, true, 4, 10, {""}};
  const std::string without = Encoded(promise);
  promise.leases = {{{kPeer, 280'000}}};
  const std::string with = Encoded(promise);
  EXPECT_TRUE(with.starts_with(without));
  EXPECT_TRUE(DecodeTeamMessage(with) == (TeamMessage{kTeam, 9, promise}));
}

TEST(TeamTalk, PositionsThatNoLogHasAreIllFormed) {
  EXPECT_FALSE(DecodeTeamMessage(Encoded(LogAppend{.term = 5, .start = 3, .after = 2})));
  EXPECT_FALSE(DecodeTeamMessage(Encoded(LogAppend{.term = 5, .chosen = 2, .entries = {""}})));
  EXPECT_FALSE(DecodeTeamMessage(Encoded(LogAck{.term = 5, .stored = 1, .applied = 2})));
  EXPECT_FALSE(DecodeTeamMessage(Encoded(LogPromise{.term = 5, .entries = {"no entry"}})));
  EXPECT_FALSE(DecodeTeamMessage(Encoded(LogPrepare{.term = kMaxTerm + 1})));
}

TEST(TeamMessageFramer, JoinsALongMessageFromItsParts) {
  const std::vector<Member> members = {{.node = kSelf, .zone = ""}, {.node = kPeer, .zone = ""}};
  Peers peers(kSelf, members, {});
  peers.LinkUp(kPeer, 0);
  TeamMessageFramer wire(peers, /*most_bytes_of_part=*/10);
  const TeamWord word = LogAppend{.term = 5, .entries = {"an entry of more than ten bytes"}};
  wire.Send(kPeer, kTeam, 9, word);
  const std::string sent = peers.outbox().TakeOutput(kPeer);
  const std::vector<Frame> frames = FramesOf({sent});
  ASSERT_GT(frames.size(), 3U);
  const auto take = [&](const Frame& frame) {
    return wire.Take(kPeer, std::get<TeamTalk>(*DecodeMessage(frame)));
  };
  take(frames[0]);
  wire.PeerDown(kPeer);
  for (const Frame& frame : std::span(frames).first(frames.size() - 1)) EXPECT_FALSE(take(frame));
  EXPECT_TRUE(take(frames.back()) == (TeamMessage{kTeam, 9, word}));
}

}  // namespace
}  // namespace cartwheel::cluster::team_talk_test
