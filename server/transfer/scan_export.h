// Makes an RDB file of all keys and functions, as a client of this
// server.
//
// Each key is read at one moment, with its expiry. A key that exists throughout is in the file
// exactly once, as SCAN gives it. A read that the cluster refuses is repeated for ten seconds.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "server/client/key_map.h"
#include "server/config/config.h"
#include "server/transfer/talk.h"

namespace cartwheel::server {

class RdbExport {
 public:
  struct Options {
    int databases = 16;  // 0: functions only
    // That must list each partition. Nodes that stand in for them do not know all keys.
    int owners = 1;
    RdbFormat format = RdbFormat::kRedis70;  // in which this server dumps keys
    // If it is set, hashes come without the expiries of their fields, and it hears of their keys.
    std::function<void(StoredKey)> note_field_expiries{};
  };
  explicit RdbExport(const Options& options);

  std::string TakeRequests(int64_t now_us);
  // Returns the next bytes of the file.
  std::string OnReplies(std::string_view bytes);

  bool is_done() const { return is_done_; }
  const std::string& error() const { return error_; }
  uint64_t keys() const { return keys_; }
  uint64_t keys_expected() const { return keys_expected_; }

 private:
  struct Asked {
    enum class Kind : uint8_t { kSelect, kSize, kFunctions, kPage, kKey };
    Kind kind;
    std::string argument{};
    int attempts = 0;
  };

  void Ask(Asked asked);
  void Take(Asked& asked, const FlatReply& reply, std::string& out);
  void TakeKey(const std::string& key, const FlatReply& reply, std::string& out);

  Options options_;
  std::string requests_;
  IncomingReplies replies_;
  std::deque<Asked> asked_;
  std::vector<Asked> refused_;
  int64_t repeat_at_us_ = 0;
  bool is_done_ = false;
  int database_ = -1;
  bool names_database_ = false;  // before its first key
  uint64_t crc_ = 0;
  uint64_t keys_ = 0;
  uint64_t keys_expected_ = 0;
  std::string error_;
};

}  // namespace cartwheel::server
