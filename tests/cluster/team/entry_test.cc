#include "cluster/team/entry.h"

#include <gtest/gtest.h>

namespace cartwheel::cluster::entry_test {
namespace {

using Form = LoggedWrite::Form;

const LoggedWrite kCopy{{3, "key"}, {{ActorId{7}, 9}}, {PageRange{}}, Form::kCopy, "copy"};
const LoggedWrite kDelta{
    {0, ""}, {{ActorId{7}, 10}, {ActorId{8}, 1}}, {}, Form::kDeltaInPlace, "delta"};

std::string EntryOf(const std::vector<LoggedWrite>& writes) {
  EntryWriter writer;
  for (const auto& [ref, dots, pages, form, body] : writes)
    writer.Add(ref, dots, pages, form, body);
  return writer.Take();
}

TEST(Entry, HasItsWritesInOrder) {
  const std::string entry = EntryOf({kCopy, kDelta});
  std::vector<LoggedWrite> writes;
  ASSERT_TRUE(ParseEntry(entry, writes));
  EXPECT_EQ(writes, (std::vector{kCopy, kDelta}));
}

TEST(Entry, IsWholeOnlyWithACopyOfEachKey) {
  EXPECT_TRUE(IsWholeEntry(EntryOf({})));
  EXPECT_TRUE(IsWholeEntry(EntryOf({kCopy})));
  EXPECT_FALSE(IsWholeEntry(EntryOf({kCopy, kDelta})));
  EXPECT_FALSE(IsWholeEntry(NamesOfEntry(EntryOf({kCopy}))));
}

TEST(Entry, ThatIsCutAnywhereButBehindItsNamesIsIllFormed) {
  const std::string entry = EntryOf({kCopy, kDelta});
  for (size_t size = 1; size < entry.size(); ++size) {
    std::vector<LoggedWrite> writes;
    EXPECT_EQ(ParseEntry(entry.substr(0, size), writes), size == NamesOfEntry(entry).size())
        << size;
  }
}

}  // namespace
}  // namespace cartwheel::cluster::entry_test
