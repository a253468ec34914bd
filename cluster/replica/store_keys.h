// Makes the store key of a key once, for the prefetch and for all steps of the command after it.
// The latest short ones are kept, since a script uses the same few keys again and again.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/store_key.h"

namespace cartwheel::cluster {

class StoreKeys {
 public:
  // What these functions return is valid until the next call of any of them.
  std::string_view Of(const KeyRef& ref) { return IsOf(ref, last_) ? last_ : OfAnother(ref); }
  // Returns the store keys of keys that Of will probably be asked for, in this order.
  std::span<const std::string_view> Expect(std::span<const KeyRef> keys);
  // Frees the buffers if huge keys have made them large.
  void Trim();

 private:
  static bool IsOf(const KeyRef& ref, std::string_view store_key) {
    return store_key.size() == kStoreKeyPrefix + ref.key.size() && store_key.ends_with(ref.key) &&
           static_cast<Database>(store_key[sizeof(Slot)]) == ref.database;
  }
  std::string_view OfAnother(const KeyRef& ref);

  std::string_view last_;
  std::array<std::string, 64> latest_;  // by a hash of the key
  std::string long_;
  std::string bytes_;  // of the expected keys
  std::vector<std::string_view> expected_;
  size_t next_ = 0;
};

}  // namespace cartwheel::cluster
