// What the tests of large collections share: pages of a few items, and commands that fill them.
#pragma once

#include <string>
#include <string_view>

#include "tests/server/server_tester.h"

namespace cartwheel::server {

inline Config WithPagesOf(uint64_t bytes) {
  Config config = ServerTester::InMemory();
  config.collection_page_bytes = bytes;
  config.hash_max_listpack_entries = 0;
  return config;
}

// " m0 m1 ...", or " 0 m0 1 m1 ...".
inline std::string NumberedItems(int first, int end, bool with_numbers = false) {
  std::string items;
  for (int i = first; i < end; ++i) {
    if (with_numbers) items += " " + std::to_string(i);
    items += " m" + std::to_string(i);
  }
  return items;
}

inline std::vector<std::string> StoreKeysOf(ServerTester& node, storage::Keyspace keyspace,
                                            std::string_view prefix = {}) {
  std::vector<std::string> keys;
  const auto cursor = node.engine().NewCursor(keyspace);
  for (cursor->Seek(prefix); cursor->Valid() && cursor->key().starts_with(prefix); cursor->Next())
    keys.emplace_back(cursor->key());
  return keys;
}

}  // namespace cartwheel::server
