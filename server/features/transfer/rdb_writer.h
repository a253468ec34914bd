// Makes an RDB file of the pieces of a moment (Reading::kKeys), or of payloads of DUMP. Of siblings
// it writes the one that commands show.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "server/client/key_map.h"
#include "server/features/moment/piece.h"
#include "server/features/transfer/paged_dump.h"

namespace cartwheel::server {

class RdbWriter {
 public:
  struct Options {
    EncodingLimits limits{};
    // If it is set, hashes come without the expiries of their fields, and it hears of their keys.
    std::function<void(StoredKey)> note_field_expiries{};
  };
  // `functions` is a payload of FUNCTION DUMP.
  RdbWriter(Options options, std::string_view functions);

  // A key that has expired at `time_ms` is left out.
  void Add(const Piece& piece, int64_t time_ms);
  void AddPieces(std::string_view bytes, int64_t time_ms);
  void AddPayload(const cluster::KeyRef& ref, cluster::ExpireAt expire_at,
                  std::string_view payload);
  void End();

  // Returns the next bytes of the file.
  std::string Take();
  size_t waiting_bytes() const { return out_.size(); }
  bool is_done() const { return is_done_; }
  uint64_t keys() const { return keys_; }
  // Tells of the keys that are not whole in the file, or is empty.
  std::string DescribeDropped() const;
  const std::string& error() const { return error_; }  // it is final

 private:
  struct Large {
    PagedDump dump;
    cluster::ExpireAt expire_at;
    bool has_begun = false;
  };

  struct Losses {
    uint64_t keys = 0;
    std::string first_key{};

    void Note(const cluster::KeyRef& ref);
  };

  void AddRecord(const cluster::KeyRef& ref, int64_t time_ms);
  void AddOfLarge(const cluster::KeyRef& ref, const Piece& piece);
  void AddKey(const cluster::KeyRef& ref, cluster::ExpireAt expire_at, std::string_view value);

  Options options_;
  std::string out_;
  uint64_t crc_ = 0;
  std::optional<cluster::Database> database_;
  std::optional<Large> large_;  // the collection whose pages come next, unless they are hidden
  uint64_t keys_ = 0;
  Losses of_siblings_;
  Losses of_streams_;
  bool is_done_ = false;
  std::string error_;
  cluster::Container container_;  // a reused buffer, as is the next
  std::string value_;
};

}  // namespace cartwheel::server
