// Redis's listpack, the compact form of small collections since Redis 7:
//
//   u32  all bytes, little endian
//   u16  number of entries, or 65535 if there are no fewer
//   ...  entries: what it is, its bytes, and the length of both, to be read from behind
//   u8   255
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/ops/packed_bytes.h"

namespace cartwheel::server {

// For three sizes of an entry, Redis 7.0 writes that last length with one byte more than Redis 8.8
// and Valkey 9.1 do. Each of them crashes on the other form.
bool HasTwoFormsInListpack(std::string_view entry);

class ListpackWriter {
 public:
  explicit ListpackWriter(bool has_short_back_lengths = false)
      : has_short_back_lengths_(has_short_back_lengths) {
    Start();
  }

  void Add(std::string_view entry);
  void AddInteger(int64_t integer);
  uint64_t count() const { return count_; }
  // The size of what Finish returns.
  size_t size() const { return bytes_.size() + 1; }
  // Returns the listpack and starts the next one.
  std::string Finish();

 private:
  void Start();

  bool has_short_back_lengths_;
  std::string bytes_;
  uint64_t count_ = 0;
};

// Returns false if the bytes are no listpack, or once `each` does.
bool ReadListpack(std::string_view bytes, const EachEntry& each);

}  // namespace cartwheel::server
