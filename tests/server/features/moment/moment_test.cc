// Moments of one, three and five nodes. Each becomes an RDB file, which a lone node loads and
// shows.
#include "server/features/moment/moment.h"

#include <algorithm>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/features/backup/record_pile.h"
#include "server/features/moment/moment_reader.h"
#include "server/features/moment/moments.h"
#include "server/features/transfer/moment_export.h"
#include "server/features/transfer/rdb_writer.h"
#include "server/ops/redis_dump.h"
#include "server/text/text.h"
#include "tests/server/features/random_keys.h"
#include "tests/storage/storage_testing.h"

namespace cartwheel::server::moment_test {
namespace {

using testing::HasSubstr;

class MomentOf : public testing::TestWithParam<size_t> {
 protected:
  std::string TryToTake(size_t node, const MomentTerms& terms = {.is_whole = true}) {
    taker_ = node;
    moment_.emplace(nodes_.MomentsAt(node).post(), terms, nodes_.at(node).now());
    for (int hops = 1;; ++hops) {
      if (const auto outcome = moment_->Take(nodes_.at(node).now())) return *outcome;
      hops < 50 ? nodes_.Hop() : nodes_.Advance(5'000);
    }
  }
  // `meanwhile` gets the pieces so far.
  std::string Read(Reading reading, const std::function<void(const std::string&)>& meanwhile = {}) {
    MomentReader reader(*moment_, reading);
    std::string pieces;
    while (!reader.is_done() && !HasFailure()) {
      EXPECT_EQ(reader.Ask(2000, nodes_.at(taker_).now()), "");
      if (meanwhile) meanwhile(pieces);
      nodes_.Hop();
      pieces += reader.Take(nodes_.at(taker_).now());
    }
    return pieces;
  }
  std::unique_ptr<Nodes> Load(const std::string& pieces) {
    RdbWriter rdb({EncodingsOf(Config())}, EncodeFunctionsDump({}));
    rdb.AddPieces(pieces, moment_->time_ms());
    rdb.End();
    EXPECT_EQ(rdb.error(), "");
    const std::string path = directory_.path() + "/file";
    std::ofstream(path) << rdb.Take();
    auto loaded = std::make_unique<Nodes>(1);
    EXPECT_EQ(loaded->Ask(0, "DYN.IMPORT FILE " + path).text, "OK");
    return loaded;
  }
  void Write(int commands) {
    while (commands-- > 0) nodes_.Ask(taker_, RandomCommand(random_));
  }

  Random random_{GetParam() + static_cast<uint64_t>(GTEST_FLAG_GET(random_seed))};
  storage::TempDirectory directory_;
  Nodes nodes_{GetParam()};
  size_t taker_ = 0;
  std::optional<Moment> moment_;
};
INSTANTIATE_TEST_SUITE_P(Nodes, MomentOf, testing::Values(1, 3, 5),
                         testing::PrintToStringParamName());

TEST_P(MomentOf, CountsTheStreamsOfWhichItsFormatLosesSomething) {
  nodes_.Ask(0, "XADD whole * f v");
  nodes_.Ask(0, "XGROUP CREATE consumed g 0 MKSTREAM");
  nodes_.Ask(0, "XGROUP CREATECONSUMER consumed g c");
  for (int i = 0; i < 50; ++i)  // enough for pages
    nodes_.Ask(0, fmt::format("XADD produced IDMP p {} * f {}", i, std::string(500, 'v')));
  ASSERT_EQ(TryToTake(0), "");
  const std::string pieces = Read(Reading::kKeys);
  const auto dropped_by = [&](RdbFormat format) {
    Config config;
    config.rdb_format = format;
    RdbWriter rdb({EncodingsOf(config)}, EncodeFunctionsDump({}));
    rdb.AddPieces(pieces, moment_->time_ms());
    return rdb.DescribeDropped();
  };
  EXPECT_THAT(dropped_by(RdbFormat::kRedis70), HasSubstr(": 2, such as"));
  EXPECT_THAT(dropped_by(RdbFormat::kValkey9), HasSubstr(": 1, such as"));
  EXPECT_EQ(dropped_by(RdbFormat::kRedis88), "");
}

TEST_P(MomentOf, HasEachBlockWholeWheneverItBegins) {
  const std::string script = R"(EVAL "for i = 1, 4 do redis.call('incr', KEYS[i]) end" 4 a b c d)";
  nodes_.Ask(0, script);
  for (size_t hops = 0; hops < 25; ++hops) {
    nodes_.at(0).Receive("writer", script + "\r\n" + script + "\r\n");
    for (size_t i = 0; i < hops; ++i) nodes_.Hop();
    ASSERT_EQ(TryToTake(hops % GetParam()), "");
    const auto counts = Load(Read(Reading::kKeys))->Ask(0, "MGET a b c d").elements;
    EXPECT_GT(ParseInteger(counts[0].text), static_cast<int64_t>(2 * hops));
    for (const resp::Reply& count : counts)
      EXPECT_EQ(count.text, counts[0].text) << "after " << hops << " hops";
    nodes_.Advance(10'000);
    EXPECT_EQ(nodes_.at(0).Take("writer"), "$-1\r\n$-1\r\n");
  }
}

TEST_P(MomentOf, CommandsOfEachKindGoOnInTheirOrderAfterTheHold) {
  const std::string incr = R"~(EVAL "return redis.call('incr', 'n')" )~";
  for (const std::string& command :
       {incr + "0", incr + "1 n", incr + "2 n m", std::string("INCR n"), std::string("RPUSH n x"),
        std::string("APPEND n x")}) {
    for (size_t node = 0; node < GetParam(); ++node) {
      nodes_.Ask(0, "DEL n");
      moment_.emplace(nodes_.MomentsAt(0).post(), MomentTerms{.is_whole = true},
                      nodes_.at(0).now());
      moment_->Take(nodes_.at(0).now());
      nodes_.Advance(5'000);
      nodes_.at(node).Receive("writer", fmt::format("{0}\r\n{0}\r\n", command));
      nodes_.Advance(5'000);
      moment_.reset();
      nodes_.Advance(20'000);
      EXPECT_EQ(nodes_.at(node).Take("writer"), ":1\r\n:2\r\n") << command << " at node " << node;
    }
  }
}

TEST_P(MomentOf, ShowsNoWriteThatComesWhileItIsRead) {
  while (nodes_.Show(0).size() < 10) Write(200);
  ASSERT_EQ(TryToTake(0), "");
  const Contents then = nodes_.Show(0);
  EXPECT_EQ(Load(Read(Reading::kKeys, [this](const auto&) { Write(1); }))->Show(0), then);
}

// The taker reads its own records first, so the source changes with it.
TEST_P(MomentOf, ChangesOfAnyOwnerBringTheBaseUpToDate) {
  for (size_t node = 0; node < GetParam(); ++node)
    nodes_.at(node).server().parts().replica.pages().SetPageBytes(256 + 200 * node);
  const auto engine = storage::NewMemoryEngine();
  RecordPile pile(*engine);
  int64_t base = 0;
  for (int round = 0; round < 40 && !HasFailure(); ++round) {
    Write(15);
    ASSERT_EQ(TryToTake(random_.Below(GetParam()), {base, base, false, true}), "");
    base = moment_->terms().number;
    EXPECT_EQ(moment_->sources().begin()->second.changes.any(), round > 0);
    const Contents then = nodes_.Show(0);
    Write(5);
    const std::string changes = Read(Reading::kChanges);
    cluster::ByteReader in(changes);
    while (const auto piece = TakePiece(in)) ASSERT_TRUE(pile.Add(*piece));
    std::string keys;
    pile.ForEach([&keys](const Piece& piece) {
      AppendPiece(piece, keys);
      return true;
    });
    EXPECT_EQ(Load(keys)->Show(0), then) << "in round " << round;
  }
}

TEST_P(MomentOf, AChangeOfALargeCollectionCostsItsPages) {
  nodes_.Ask(0, R"(EVAL "for i = 1, 5000 do redis.call('hset', KEYS[1], i, i) end" 1 h)");
  ASSERT_EQ(TryToTake(0, {.is_base = true}), "");
  const size_t whole = Read(Reading::kChanges).size();
  const int64_t base = moment_->terms().number;
  nodes_.Ask(0, "HSET h 1 new");
  ASSERT_EQ(TryToTake(GetParam() - 1, {base, base, false, true}), "");
  const std::string changes = Read(Reading::kChanges);
  EXPECT_THAT(changes, HasSubstr("new"));
  EXPECT_LT(changes.size(), whole / 100);
}

class MomentInFailure : public MomentOf {};
INSTANTIATE_TEST_SUITE_P(Nodes, MomentInFailure, testing::Values(5));

TEST_P(MomentInFailure, AnotherOwnerGoesOnWithinALargeCollection) {
  nodes_.Ask(0, R"(EVAL "for i = 1, 2000 do redis.call('rpush', KEYS[1], i) end" 1 l)");
  const Contents then = nodes_.Show(0);
  std::vector<size_t> nodes = nodes_.cluster().NodesFor("l");
  std::sort(nodes.begin(), nodes.begin() + 3);
  ASSERT_EQ(TryToTake(nodes[4]), "");
  const size_t all = Read(Reading::kKeys).size();
  const auto lose_owners = [&](const std::string& pieces) {
    if (pieces.size() > all / 4) nodes_.cluster().CutOff(nodes[0]);
    if (pieces.size() > all * 3 / 4) nodes_.cluster().CutOff(nodes[1]);
  };
  EXPECT_EQ(Load(Read(Reading::kKeys, lose_owners))->Show(0), then);
}

// One owner has a write that the others lack, so it is the only source of that partition.
TEST_P(MomentInFailure, AnExportTakesAnotherMomentWhenItsOnlySourceIsLost) {
  const std::vector<size_t> nodes = nodes_.cluster().NodesFor("k");
  nodes_.at(nodes[2]).server().parts().replica.vnodes().Mint(cluster::PartitionOfKey("k"));
  nodes_.Ask(0, "SET k first");
  nodes_.Advance(20'000);
  MomentExport keys(nodes_.MomentsAt(nodes[4]).post());
  RdbWriter rdb({EncodingsOf(Config())}, EncodeFunctionsDump({}));
  Progress progress("exporting", 0);
  for (int step = 0; !rdb.is_done(); ++step) {
    ASSERT_EQ(keys.Work(rdb, progress, nodes_.at(nodes[4]).now()), "");
    if (step == 3) {  // the moment is taken
      nodes_.cluster().Cut(nodes[2], nodes[4]);
      nodes_.cluster().CutOff(nodes[2]);
      nodes_.Ask(nodes[0], "SET k second");
    }
    nodes_.Advance(5'000);
  }
  EXPECT_THAT(rdb.Take(), HasSubstr("second"));
}

TEST_P(MomentInFailure, ASilentNodeDelaysWritesOnlyBriefly) {
  const std::vector<size_t> nodes = nodes_.cluster().NodesFor("k");
  ServerTester& coordinator = nodes_.at(nodes[0]);
  nodes_.cluster().Freeze(nodes[4]);
  moment_.emplace(nodes_.MomentsAt(nodes[1]).post(), MomentTerms{.is_whole = true},
                  coordinator.now());
  moment_->Take(coordinator.now());
  nodes_.cluster().Settle();
  coordinator.Receive("writer", "SET k v\r\n");
  nodes_.Advance(20'000);
  EXPECT_EQ(coordinator.Take("writer"), "");
  nodes_.Advance(40'000);
  EXPECT_EQ(coordinator.Take("writer"), "+OK\r\n");
  ASSERT_EQ(TryToTake(nodes[1]), "");
  EXPECT_EQ(Load(Read(Reading::kKeys))->Ask(0, "GET k").text, "v");
}

TEST_P(MomentInFailure, NodesDropTheMomentOfALostTakerWhichGetsNoOther) {
  ASSERT_EQ(TryToTake(0), "");
  EXPECT_EQ(nodes_.MomentsAt(1).size(), 1U);
  nodes_.cluster().CutOff(0);
  EXPECT_EQ(nodes_.MomentsAt(1).size(), 0U);
  EXPECT_THAT(TryToTake(0), HasSubstr("too few owners"));
}

TEST(MomentSources, AnOwnerThatLacksAWriteIsNoSource) {
  const auto with_writes = [](uint64_t actor, uint64_t number) {
    cluster::ReceivedDots dots;
    dots.RaiseBase(cluster::ActorId{actor}, number);
    std::vector<FrozenPartition> all;
    for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
      all.push_back({.partition = partition, .is_complete = true, .is_settled = true});
      dots.EncodeTo(all.back().dots);
    }
    return all;
  };
  FrozenByNode frozen{{cluster::NodeId{1}, with_writes(7, 1)},
                      {cluster::NodeId{2}, with_writes(7, 2)}};
  EXPECT_THAT(*FindSources(frozen, 2), testing::ElementsAre(testing::Key(cluster::NodeId{2})));
  frozen[cluster::NodeId{2}][5].is_settled = false;
  EXPECT_EQ(FindSources(frozen, 2).error(), "partition 5 has an unfinished decision");
  frozen[cluster::NodeId{3}] = with_writes(8, 1);
  EXPECT_THAT(FindSources(frozen, 2).error(), HasSubstr("no complete copy"));
}

TEST(ChangeJournal, ListsABusyKeyOnceAndForgetsAllAtItsLimit) {
  ChangeJournal journal(100);
  const auto first = journal.TakeMark();
  const std::string key = FirstStoreKeyOf(0);
  for (int i = 0; i < 100; ++i) journal.Note(key);
  EXPECT_EQ(journal.Between(first, journal.TakeMark(), 0), '\x0b' + key);
  journal.Note(key + std::string(100, 'k'));
  EXPECT_EQ(journal.Between(first, journal.TakeMark(), 0), std::nullopt);
}

}  // namespace
}  // namespace cartwheel::server::moment_test
