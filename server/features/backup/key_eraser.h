// Deletes the keys that a restore replaces, as a client of this server.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/features/backup/restore_request.h"
#include "server/features/transfer/source_client.h"

namespace cartwheel::server {

class KeyEraser {
 public:
  // Both references must outlive this object. A request of all keys deletes the functions too.
  KeyEraser(SourceClient& client, const RestoreRequest& request, int databases)
      : client_(client),
        request_(request),
        database_(request.database.value_or(0)),
        end_(request.database ? database_ + 1 : databases) {}

  // Returns nullopt until it is over; then why it has failed, or "".
  std::optional<std::string> Work(int64_t now_us);

 private:
  void AskForDatabase();

  SourceClient& client_;
  const RestoreRequest& request_;
  int database_;
  int end_;
  bool scans_ = false;  // the last request of the round is a SCAN
};

}  // namespace cartwheel::server
