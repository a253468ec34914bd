#include "server/features/transfer/replayed_command.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/acl/user.h"

namespace cartwheel::server::replayed_command_test {
namespace {

std::string Replayed(std::string_view line) {
  std::string text;
  for (const ReplayedCommand& command : ToReplay(WordsOfRules(line), 1000)) {
    for (const std::string& arg : command.args) text += arg + ' ';
    text.back() = ';';
  }
  return text;
}

TEST(ReplayedCommand, ConditionsAreDropped) {
  EXPECT_EQ(Replayed("SET k v NX GET"), "set k v;");
  EXPECT_EQ(Replayed("SET k v IFEQ keepttl"), "set k v;");
  EXPECT_EQ(Replayed("MSETNX a 1 b 2"), "set a 1;set b 2;");
  EXPECT_EQ(Replayed("PEXPIREAT k 5 GT"), "pexpireat k 5;");
}

TEST(ReplayedCommand, AnIdempotentEntryKeepsItsIdAndADuplicateIsDropped) {
  EXPECT_EQ(Replayed("XADD s IDMP p-1 limit MAXLEN = 0 LIMIT 9 5-1 a 1"),
            "xadd s 5-1 a 1;xidmprecord s p-1 limit 5-1;xtrim s MAXLEN 0 keepref;");
  EXPECT_EQ(Replayed("XADD s IDMPAUTO p * a 1"), "");
  EXPECT_EQ(Replayed("XADD s 5 idmp a b c"), "xadd s 5 idmp a b c;");
}

TEST(ReplayedCommand, ExpiriesBecomeUnixMilliseconds) {
  EXPECT_EQ(Replayed("SETEX k 2 v"), "set k v pxat 3000;");
  EXPECT_EQ(Replayed("EXPIREAT k 2"), "pexpireat k 2000;");
  EXPECT_EQ(Replayed("RESTORE k 5 bytes"), "restore k 1005 bytes replace absttl;");
  EXPECT_EQ(Replayed("EXPIRE k 9223372036854775807"), "expire k 9223372036854775807;");
}

TEST(ReplayedCommand, LaterCommandsBecomeOlderOnesWhereTheyMeanTheSame) {
  EXPECT_EQ(Replayed("MSETEX 2 a 1 b 2 PXAT 7"), "set a 1 pxat 7;set b 2 pxat 7;");
  EXPECT_EQ(Replayed("XNACK s g FAIL FORCE IDS 2 1-1 2-1 RETRYCOUNT 3"),
            "xclaim s g  0 1-1 2-1 time 0 justid FORCE RETRYCOUNT 3;");
  EXPECT_EQ(Replayed("HSETEX h KEEPTTL FIELDS 1 f 1.5"), "hsetex h KEEPTTL FIELDS 1 f 1.5;");
  EXPECT_EQ(Replayed("HSETEX h PXAT 7 FIELDS 1 f v"), "hsetex h PXAT 7 FIELDS 1 f v;");
}

}  // namespace

}  // namespace cartwheel::server::replayed_command_test
