#include "server/features/transfer/replica_errors.h"

#include <utility>

#include <fmt/format.h>

#include "server/features/transfer/source_info.h"

namespace cartwheel::server {

void ReplicaErrors::Ask(SourceAddress replica) {
  replica.role = "replica";
  asked_.emplace_back(dialer_, std::move(replica)).Ask({"INFO", "stats"});
}

bool ReplicaErrors::Work(int64_t now_us) {
  asked_.remove_if([&](SourceClient& client) {
    const auto answers = client.Take(now_us);
    if (!answers) return false;
    if (!*answers) {
      unknown_ =
          "see that unexpected_error_replies is 0 in the replica's INFO, since " + answers->error();
    } else if (const uint64_t count = ParseSourceInfo((**answers)[0].text).failed_of_primary) {
      failed_ = fmt::format(
          "{} commands have failed at {}, whose log names them. Remove the cause, run CONFIG "
          "RESETSTAT and CLIENT KILL TYPE master there, and wait for state=online",
          count, NameOfServer(client.address()));
    }
    return true;
  });
  return asked_.empty();
}

}  // namespace cartwheel::server
