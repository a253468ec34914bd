#include "server/acl/cluster_users.h"

#include <array>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/acl/user_files.h"
#include "storage/memory_engine.h"
#include "tests/random.h"

namespace cartwheel::server {
namespace {

TEST(UserRecord, MergesInAnyOrderToTheSame) {
  const auto merged = [](UserRecord a, const UserRecord& b) {
    a.Merge(b);
    return a;
  };
  Random random(1);
  std::array<UserRecord, 3> records;
  for (int step = 0; step < 5000; ++step) {
    const uint64_t at = random.Below(3);
    const UserRecord before = records[at];
    if (random.Percent(60)) {
      records[at].Merge(records[random.Below(3)]);
    } else {
      records[at].Change(std::vector(random.Below(3), std::to_string(step)),
                         cluster::NodeId{at + 1}, static_cast<int64_t>(random.Below(100)));
    }
    const auto& [a, b, c] = records;
    ASSERT_EQ(merged(before, records[at]), records[at]);
    ASSERT_EQ(merged(a, b), merged(b, a));
    ASSERT_EQ(merged(merged(a, b), c), merged(a, merged(b, c)));
  }
}

class StoredUsers : public testing::Test {
 protected:
  void StartWith(const std::string& file) {
    if (users_) users_->Stage();
    ASSERT_TRUE(engine_->Commit());
    users_.emplace(*engine_, cluster::NodeId{1});
    users_->NoteKnown();
    users_->TakeFiles(*ParseAclFile("user default on\n" + file, "", false), 1000);
  }

  std::unique_ptr<storage::Engine> engine_ = storage::NewMemoryEngine();
  std::optional<ClusterUsers> users_;
};

TEST_F(StoredUsers, OnlyALineThatHasChangedChangesThem) {
  StartWith("user anna on\nuser bert on");
  users_->Delete("anna", 1);
  users_->Set(User("carl"), 1);
  StartWith("user anna on\nuser bert on");
  EXPECT_FALSE(users_->Find("anna"));
  EXPECT_TRUE(users_->Find("bert"));
  StartWith("user anna on >new");
  EXPECT_TRUE(users_->Find("anna")->Accepts("new"));
  EXPECT_FALSE(users_->Find("bert"));
  EXPECT_TRUE(users_->Find("carl"));
}

TEST_F(StoredUsers, TheFileOfANewNodeGivesWayToTheCluster) {
  ClusterUsers other(*engine_, cluster::NodeId{2});
  StartWith("user anna on\nuser bert on nopass");
  users_->Merge(other.Delete("anna", 1) + other.Set(User("bert"), 1));
  EXPECT_FALSE(users_->Find("anna"));
  EXPECT_FALSE(users_->Find("bert")->IsOpen());
}

TEST_F(StoredUsers, ThatAreForgottenStayUnknownThroughARestart) {
  StartWith("");
  users_->Set(User("guest"), 1);
  StartWith("");
  users_->Forget(*ParseAclFile("user anna on", "", false));
  users_->Stage();
  ASSERT_TRUE(engine_->Commit());
  const ClusterUsers restarted(*engine_, cluster::NodeId{1});
  EXPECT_FALSE(restarted.are_known() || restarted.is_blank());
  EXPECT_EQ(restarted.Names(), std::vector<std::string>{"anna"});
}

TEST_F(StoredUsers, ADamagedOneIsOff) {
  engine_->PutRemains(storage::Keyspace::kMeta, "user:default", "x");
  StartWith("");
  EXPECT_FALSE(users_->Find("default")->Accepts(""));
}

TEST(UserFiles, ARewrittenConfigurationHasTheSameUsersAndNoPassword) {
  const Users users = *ParseAclFile("user a\"b on >sesame ~it's (%R~x +get)", "", false);
  const std::string text = WithUserLines("USER gone on\nport 1\n", users);
  EXPECT_FALSE(text.contains("sesame"));
  Config config;
  std::vector<std::string> ignored;
  ASSERT_TRUE(ApplyConfigText(text, "c.conf", config, ignored));
  EXPECT_EQ(config.port, 1);
  EXPECT_EQ(FormatAclFile(ReadUsers(config).value()).value(), FormatAclFile(users).value());
}

TEST(UserFiles, AUserStandsOnceInAFile) {
  EXPECT_EQ(ParseAclFile("user a\n\nuser a on", "u.acl", false).error(),
            "u.acl:3: Duplicate user 'a' found");
}

}  // namespace

}  // namespace cartwheel::server
