#include "storage/expiry_layer.h"

#include <set>
#include <string>

#include <gtest/gtest.h>

#include "storage/memory_table.h"
#include "tests/random.h"

namespace cartwheel::storage::expiry_layer_test {
namespace {

std::string RecordKey(uint64_t number) {
  return "key of record " + std::to_string(number);
}

std::string ExpiryKey(uint64_t time, uint64_t record) {
  return std::string("\0\0\0\0", 4) + static_cast<char>(time >> 8) + static_cast<char>(time) +
         RecordKey(record);
}

TEST(ExpiryLayer, KeepsManyItemsInOrderWhileTheyComeAndGo) {
  constexpr uint64_t kRecords = 5'000;
  Random random(1);
  MemoryTable table;
  std::set<std::string> model;
  std::vector<std::string> of_record(kRecords);
  for (int step = 0; step < 50'000; ++step) {
    const uint64_t record = random.Below(kRecords);
    table.Put(Keyspace::kData, RecordKey(record), "value");
    std::string& key = of_record[record];
    if (model.erase(key) == 1) table.Delete(Keyspace::kExpiry, key);
    key = ExpiryKey(random.Below(600), record);
    if (random.Percent(80) && model.insert(key).second)
      table.Put(Keyspace::kExpiry, key, "", /*is_absent=*/true);
    if (step % 10'000 == 5'000) {
      table.DeleteRange(Keyspace::kExpiry, ExpiryKey(100, 7), ExpiryKey(300, 7));
      model.erase(model.lower_bound(ExpiryKey(100, 7)), model.lower_bound(ExpiryKey(300, 7)));
    }
    if (random.Percent(10)) table.Accept();
  }
  const ExpiryLayer& layer = table.active().expiries;
  ASSERT_EQ(layer.size(), model.size());
  auto expected = model.begin();
  layer.ForEach([&](ExpiryLayer::Item item) { ASSERT_EQ(layer.KeyOf(item), *expected++); });
  for (const std::string& key : of_record) ASSERT_EQ(layer.Has(key), model.contains(key));
  table.Accept();
}

TEST(ExpiryLayer, TheExpiryOfANewRecordTakesFewBytes) {
  constexpr uint64_t kRecords = 10'000;
  const auto bytes_of = [](bool expire) {
    MemoryTable table;
    for (uint64_t record = 0; record < kRecords; ++record) {
      table.Put(Keyspace::kData, RecordKey(record), "value");
      if (expire) table.Put(Keyspace::kExpiry, ExpiryKey(record, record), "", /*is_absent=*/true);
    }
    table.Accept();
    return table.bytes();
  };
  EXPECT_LE(bytes_of(true) - bytes_of(false), 20 * kRecords);
}

}  // namespace
}  // namespace cartwheel::storage::expiry_layer_test
