// The data of a moment are a sequence of *pieces*, on the links and in the files of a backup. A
// piece replaces what was known before, so it may come twice, and from any owner.
//
//   u8 kind, bytes store key, for a page its range (page_range.h), bytes container
//
// The container has the form for messages (container_codec.h), and no bytes if nothing is there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/byte_fields.h"
#include "cluster/record/container.h"
#include "cluster/record/store_key.h"

namespace cartwheel::server {

struct Piece {
  // The numbers are stored.
  enum class Kind : uint8_t {
    kRecord = 1,         // a key, or the root of a large collection
    kPage = 2,           // all items of the key in `range`
    kDropDatabase = 3,   // all keys of this database go from this partition
    kDropPartition = 4,  // all keys of this partition go
    // An RDB file needs the number of items first. So there a root is followed by all its pages as
    // kCountedPage, by all of them as kPage, and by kEndOfPages.
    kCountedPage = 5,
    kEndOfPages = 6,
  };
  Kind kind = Kind::kRecord;
  std::string_view store_key;  // of the key, also for a page
  cluster::PageRange range{};
  std::string_view container{};

  bool is_page() const { return kind == Kind::kPage || kind == Kind::kCountedPage; }
  cluster::KeyRef ref() const {
    return {static_cast<cluster::Database>(store_key[2]),
            store_key.substr(cluster::kStoreKeyPrefix)};
  }
};

void AppendPiece(const Piece& piece, std::string& out);
// Returns nullopt at the end of `in`, and fails `in` if its bytes are ill-formed.
std::optional<Piece> TakePiece(cluster::ByteReader& in);
// Returns false if the bytes are ill-formed. `out` has views into them.
bool DecodeContainer(std::string_view bytes, cluster::Container& out);
// Returns the smallest store key of the database in the partition, which may be kPartitions.
std::string FirstStoreKeyOf(size_t partition, cluster::Database database = 0);

}  // namespace cartwheel::server
