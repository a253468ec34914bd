// Pages split whatever the names of their items are, and are joined when they have become small.
#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "cluster/record/new_formats.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::page_borders_test {
namespace {

constexpr int64_t kSecond = 1'000'000;

// These names have one XXH3, since their bytes 16 to 23 are those of its constant.
std::string ChosenName(int number) {
  return fmt::format("{{shop}}:customer:\xde\xd4\x6d\xe9\x83\x90\x97\xdb{:08}", number);
}

// Returns the pages that have items.
std::vector<cluster::PageDirectory::Entry> PagesAt(ServerTester& node) {
  const cluster::PageDirectory& directory =
      node.server().parts().replica.pages().Find(cluster::KeyRef{0, "k"})->directory;
  std::vector<cluster::PageDirectory::Entry> pages;
  for (const auto* page = directory.From(cluster::kFirstPlace); page != nullptr;
       page = directory.Behind(page->range)) {
    if (page->items > 0) pages.push_back(*page);
  }
  return pages;
}

uint32_t LargestPageAt(ServerTester& node) {
  return std::ranges::max(PagesAt(node), {}, &cluster::PageDirectory::Entry::bytes).bytes;
}

class PageBorders : public testing::TestWithParam<size_t> {
 protected:
  std::string Say(const std::string& line) {
    return InOneLine(cluster_.Ask(nodes_.back(), "client", line));
  }
  ServerTester& At(size_t owner) { return cluster_.at(nodes_[owner]); }
  void ExpectEqualPages() {
    constexpr auto kRange = &cluster::PageDirectory::Entry::range;
    for (const size_t owner : {1U, 2U})
      EXPECT_TRUE(std::ranges::equal(PagesAt(At(0)), PagesAt(At(owner)), {}, kRange, kRange));
  }

  ClusterTester cluster_{GetParam(), {}, WithPagesOf(1024)};
  const std::vector<size_t> nodes_ = cluster_.NodesFor("k");
};

TEST_P(PageBorders, LieBetweenFieldsWithOneHash) {
  for (int i = 0; i < 600; ++i) ASSERT_EQ(Say(fmt::format("HSET k {} {}", ChosenName(i), i)), "1");
  EXPECT_LT(LargestPageAt(At(2)), 1500U);
  for (int i = 0; i < 600; i += 2) ASSERT_EQ(Say("HDEL k " + ChosenName(i)), "1");
  EXPECT_EQ(Say("HGET k " + ChosenName(77)) + Say("HLEN k"), "\"77\"300");
  size_t scanned = 0;
  for (std::string cursor; cursor != "0";) {
    const resp::Reply part =
        cluster_.Ask(nodes_[1], "client", "HSCAN k " + (cursor.empty() ? "0" : cursor));
    cursor = part.elements[0].text;
    scanned += part.elements[1].elements.size();
  }
  EXPECT_EQ(scanned, 600U);
  ExpectEqualPages();
}

TEST_P(PageBorders, LieBetweenMembersOfADocumentWithOneHash) {
  Say("JSON.SET k $ {}");
  std::string all;
  for (int i = 0; i < 400; ++i) {
    ASSERT_EQ(Say(fmt::format(R"(JSON.SET k '$["{}"]' {})", ChosenName(i), i)), "OK");
    if (i % 2 != 0) all += fmt::format("{}\"{}\":{}", all.empty() ? "" : ",", ChosenName(i), i);
  }
  EXPECT_LT(LargestPageAt(At(2)), 1500U);
  for (int i = 0; i < 400; i += 2)
    ASSERT_EQ(Say(fmt::format(R"(JSON.DEL k '$["{}"]')", ChosenName(i))), "1");
  Say("COPY k copy");
  EXPECT_TRUE(Say("JSON.GET copy") == "\"{" + all + "}\"");
  ExpectEqualPages();
}

TEST_P(PageBorders, LieBetweenConsumersWithOneHash) {
  Say("XGROUP CREATE k g 0 MKSTREAM");
  for (int i = 0; i < 300; ++i) ASSERT_EQ(Say("XGROUP CREATECONSUMER k g " + ChosenName(i)), "1");
  EXPECT_LT(LargestPageAt(At(2)), 1500U);
  EXPECT_EQ(Say("XGROUP CREATECONSUMER k g " + ChosenName(7)), "0");
  Say("XGROUP DELCONSUMER k g " + ChosenName(7));
  EXPECT_EQ(cluster_.Ask(nodes_[1], "client", "XINFO CONSUMERS k g").elements.size(), 299U);
}

TEST(PageBordersAlone, AreThoseOfTheEarlierReleaseWhileAMemberHasIt) {
  ServerTester redis(WithPagesOf(1024));
  for (int i = 0; i < 300; ++i) {
    redis.server().parts().replica.SetMembersExact(false);
    redis.SendArgs("client", {"SADD", "k", ChosenName(i)});
  }
  for (const auto& page : PagesAt(redis)) EXPECT_FALSE(cluster::HasNewBorder(page.range));
  redis.server().parts().replica.SetMembersExact(true);
  redis.SendArgs("client", {"SADD", "k", ChosenName(300)});
  EXPECT_LT(LargestPageAt(redis), 1500U);
}

TEST_P(PageBorders, GoWhenMostItemsHaveGone) {
  Say("ZADD k" + NumberedItems(0, 4000, /*with_numbers=*/true));
  const size_t before = PagesAt(At(0)).size();
  for (int first = 0; first < 4000; first += 20)
    ASSERT_EQ(Say("ZREM k" + NumberedItems(first + 1, first + 20)), "19");
  EXPECT_LT(PagesAt(At(0)).size(), before / 6);
  ExpectEqualPages();
  EXPECT_EQ(Say("ZCARD k") + Say("ZRANK k m3980") + Say("ZSCORE k m20"), "200199\"20\"");
}

TEST_P(PageBorders, ThatComeAndGoLeaveNoTraceInTheContext) {
  Say("ZADD k" + NumberedItems(0, 1000, /*with_numbers=*/true));
  for (int first = 1000; first < 9000; first += 100) {
    Say("ZADD k" + NumberedItems(first, first + 100, /*with_numbers=*/true));
    for (int i = first - 1000; i < first - 900; i += 10) Say("ZREM k" + NumberedItems(i, i + 10));
  }
  for (const size_t owner : {0U, 1U, 2U}) {
    cluster::PageStore& pages = At(owner).server().parts().replica.pages();
    for (const auto& entry : PagesAt(At(owner))) {
      cluster::StoredRecord page;
      pages.Load(*pages.Find(cluster::KeyRef{0, "k"}), entry.range, page);
      EXPECT_LE(page.container.context.intervals().size(), 3U);
    }
  }
}

TEST_P(PageBorders, ThatAnAbsentOwnerHasKeptLoseNoneOfItsWrites) {
  Say("SADD k" + NumberedItems(0, 2000));
  cluster_.Advance(kSecond);
  cluster_.CutOff(nodes_[2]);
  cluster_.Advance(2 * kSecond);
  EXPECT_EQ(cluster_.Run(nodes_[2], "DYN.QUORUM R 1 W 1 SADD k" + NumberedItems(5000, 5100)),
            "(integer) 100");
  for (int first = 0; first < 2000; first += 100)
    cluster_.Run(nodes_[0], "SREM k" + NumberedItems(first + 5, first + 100));
  cluster_.HealAll();
  cluster_.Advance(60 * kSecond);
  for (size_t owner = 0; owner < 3; ++owner)
    EXPECT_EQ(cluster_.Run(nodes_[owner], "other", "DYN.QUORUM R 1 SCARD k"), "(integer) 200");
  ExpectEqualPages();
}

INSTANTIATE_TEST_SUITE_P(Nodes, PageBorders, testing::Values(3, 5),
                         testing::PrintToStringParamName());

// The parameter is where in an array the elements go, in hundredths, or -1 for any place.
class InsertedElements : public testing::TestWithParam<int> {};

TEST_P(InsertedElements, KeepShortPositionsAndSmallPages) {
  ServerTester redis;
  Random random(1);
  std::vector<std::string> model(100, "0");
  redis.Send("client", fmt::format("JSON.SET k $ [{}]", fmt::join(model, ",")));
  for (int i = 1; i <= 3000; ++i) {
    const size_t at =
        GetParam() < 0 ? 50 + random.Below(model.size() - 99)
                       : std::max<size_t>(1, model.size() * static_cast<size_t>(GetParam()) / 100);
    const std::string value = i % 10 == 0 ? fmt::format("[{}]", i) : std::to_string(i);
    model.insert(model.begin() + static_cast<ptrdiff_t>(at), value);
    redis.Send("client", fmt::format("JSON.ARRINSERT k $ {} {}", at, value));
  }
  EXPECT_TRUE(redis.Send("client", "JSON.GET k").text ==
              fmt::format("[{}]", fmt::join(model, ",")));
  EXPECT_LT(redis.Send("client", "MEMORY USAGE k").integer, 3000 * 80);
  EXPECT_LT(LargestPageAt(redis), 1500U);
}

INSTANTIATE_TEST_SUITE_P(Hundredths, InsertedElements, testing::Values(-1, 0, 33, 50));

}  // namespace
}  // namespace cartwheel::server::page_borders_test
