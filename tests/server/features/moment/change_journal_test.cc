#include "server/features/moment/change_journal.h"

#include <functional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/base/byte_fields.h"

namespace cartwheel::server::change_journal_test {
namespace {

std::string StoreKeyOf(const std::string& key) {
  std::string store_key;
  cluster::EncodeStoreKey({0, key}, store_key);
  return store_key;
}

// Notes the keys, which have the tag {shop}, between two marks. Returns the entries between these.
std::vector<std::string> EntriesOf(ChangeJournal& journal, const std::vector<std::string>& keys) {
  const ChangeJournal::Mark from = journal.TakeMark();
  journal.ForgetBefore(from);
  for (const std::string& key : keys) journal.Note(key);
  const ChangeJournal::Mark until = journal.TakeMark();
  std::vector<std::string> entries;
  cluster::ByteReader in(journal.Between(from, until, cluster::PartitionOfKey("{shop}")).value());
  while (!in.empty()) entries.emplace_back(in.Bytes());
  return entries;
}

TEST(ChangeJournal, ListsARepeatedKeyOnceBetweenTwoMarks) {
  const std::string a = StoreKeyOf("{shop}a");
  const std::string b = StoreKeyOf("{shop}b");
  ChangeJournal journal;
  EXPECT_EQ(EntriesOf(journal, {a, b, a, b}), std::vector({a, b}));
  EXPECT_EQ(EntriesOf(journal, {b, b, a, a}), std::vector({b, a}));
}

TEST(ChangeJournal, ListsBothKeysOfOneHash) {
  using namespace std::string_literals;
  const std::string head = "{shop}:customer:\xcb\x79\xe6\x4e\xcc\xc0\xe5\x78"s;
  const std::string middle = "----------------\xde\xd4\x6d\xe9\x83\x90\x97\xdb"s;
  const std::string a = StoreKeyOf(head + "first" + middle + "00000000");
  const std::string b = StoreKeyOf(head + "other" + middle + "\xe4\xec\x8b\xac\x12\x64\x0d\xd3");
  ASSERT_EQ(std::hash<std::string>()(a), std::hash<std::string>()(b));
  ChangeJournal journal;
  EXPECT_EQ(EntriesOf(journal, {a, b}), std::vector({a, b}));
}

}  // namespace
}  // namespace cartwheel::server::change_journal_test
