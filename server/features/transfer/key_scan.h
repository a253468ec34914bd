// Lists the keys of all databases of one Redis, or of this server, with SCAN.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "server/client/key_map.h"
#include "server/features/transfer/source_client.h"

namespace cartwheel::server {

class KeyScan {
 public:
  // The dialer outlives it. A Redis is asked which databases it uses; this server has `databases`.
  KeyScan(Dialer& dialer, const SourceAddress& address, int databases);

  // Returns the keys that have come, and asks for more. A key may come twice. The error is final;
  // a connection that breaks is tried again for two minutes.
  std::expected<std::vector<StoredKey>, std::string> Next(int64_t now_us);
  bool is_done() const { return left_ && left_->empty(); }

 private:
  void TakeAllDatabases();
  std::expected<std::vector<StoredKey>, std::string> OnAnswers(std::vector<FlatReply>& answers);

  SourceClient client_;
  uint64_t databases_;
  std::optional<std::vector<cluster::Database>> left_;  // the present one last
  bool is_guessing_ = false;  // INFO lists no database, which a service may hide
  std::string cursor_ = "0";
  std::optional<int64_t> troubled_since_us_;
  int64_t ask_at_us_ = 0;
};

}  // namespace cartwheel::server
