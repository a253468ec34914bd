// Up to which sizes Redis keeps a collection in its compact forms. Here they decide what OBJECT
// ENCODING says and which bytes DUMP gives, and nothing about how collections are stored.
#pragma once

#include <cstdint>

namespace cartwheel::server {

struct EncodingLimits {
  uint64_t hash_entries = 512;  // hash-max-listpack-entries
  uint64_t hash_value = 64;     // hash-max-listpack-value: bytes of a field or value
  uint64_t set_integers = 512;  // set-max-intset-entries
  uint64_t zset_entries = 128;  // zset-max-listpack-entries
  uint64_t zset_value = 64;     // zset-max-listpack-value
  int64_t list_size = -2;       // list-max-listpack-size: items, or -1 to -5 for 4 to 64 KiB
  // Of a node of a stream; 0 for no limit. They also decide what XTRIM removes with ~.
  uint64_t stream_entries = 100;  // stream-node-max-entries
  uint64_t stream_bytes = 4096;   // stream-node-max-bytes
  // By rdb-format.
  bool has_short_back_lengths = false;  // see listpack.h
  bool has_hashes_of_valkey = false;
  bool has_active_times = false;  // of the consumers of streams
  bool has_producers = false;     // of streams

  bool operator==(const EncodingLimits&) const = default;
};

}  // namespace cartwheel::server
