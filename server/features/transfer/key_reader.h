// Reads whole keys with DUMP, each at the primary that has it now.
//
// It follows MOVED and ASK, and waits out a failover. A value and its expiry may be of two moments;
// a caller that follows changes reads such a key again anyway.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/client/key_map.h"
#include "server/features/transfer/source_map.h"

namespace cartwheel::server {

struct DumpedKey {
  StoredKey key;
  std::string payload{};               // empty: there is no such key
  std::optional<int64_t> expire_at{};  // Unix ms
};

class KeyReader {
 public:
  using Result = std::expected<std::vector<DumpedKey>, std::string>;

  // Both outlive it.
  KeyReader(Dialer& dialer, const SourceMap& map) : dialer_(dialer), map_(map) {}

  // Only while it is not reading, and once the map has its primaries.
  void Begin(const std::vector<StoredKey>& keys);
  bool is_reading() const { return !keys_.empty(); }
  // Returns the keys in their order, or why they cannot be read; nullopt while some are missing.
  std::optional<Result> Take(int64_t now_us, int64_t now_ms);

  // A source before Redis 7 tells only the time that a key has left.
  bool has_exact_expiries() const { return has_exact_expiries_; }

 private:
  struct Wanted {
    size_t index = 0;
    std::optional<SourceAddress> redirect{};
    bool asks = false;  // the redirection was ASK
    int redirections = 0;
  };
  struct Asked {
    Wanted wanted;
    size_t expiry_at = 0;  // among the answers; the last one has the value
    size_t value_at = 0;
  };
  struct Lane {
    SourceClient client;
    std::vector<Asked> asked{};
    size_t requests = 0;
    std::optional<cluster::Database> selected{};  // in this round
  };

  void Ask(Wanted wanted);
  void OnAnswers(Lane& lane, SourceClient::Answers answers, int64_t now_ms);
  void OnError(const Lane& lane, Wanted wanted, const std::string& error);

  Dialer& dialer_;
  const SourceMap& map_;
  std::map<std::string, Lane> lanes_;  // by address
  std::vector<DumpedKey> keys_;
  std::vector<Wanted> wanted_;  // of these, neither read nor asked for
  std::string trouble_;         // why some of those have to wait
  std::string error_;
  std::optional<int64_t> troubled_since_us_;
  int64_t ask_at_us_ = 0;
  bool has_exact_expiries_ = true;
};

// Whether a read that got this error from a source, or from this server, may succeed a little
// later.
bool ReadMayPass(std::string_view error);

}  // namespace cartwheel::server
