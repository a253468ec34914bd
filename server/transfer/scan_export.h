// Exports the keys one by one, as a client of this server. It is for a cluster with a member of
// release 0.3, which takes part in no moment.
//
// A key that exists throughout is in the file exactly once, as SCAN gives it. A round of reads that
// the cluster refuses is repeated for ten seconds.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/peers/member.h"
#include "server/transfer/key_export.h"
#include "server/transfer/source_client.h"

namespace cartwheel::server {

class ScanExport final : public KeyExport {
 public:
  // Both references must outlive this object.
  ScanExport(Dialer& dialer, const Member& member, int databases)
      : client_(dialer, SourceAddress::Self("export")), member_(member), databases_(databases) {}

  std::string Work(RdbWriter& rdb, Progress& progress, Now now) override;

 private:
  void Ask();
  std::string Take(const std::vector<FlatReply>& answers, RdbWriter& rdb);
  std::string RepeatLater(const std::string& why, Now now);

  SourceClient client_;
  const Member& member_;
  int databases_;
  int database_ = 0;
  std::string cursor_ = "0";       // "" behind the last page of the database
  std::vector<std::string> keys_;  // listed, and not read yet
  int failures_ = 0;
  int64_t ask_at_us_ = 0;
};

}  // namespace cartwheel::server
