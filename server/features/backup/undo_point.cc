#include "server/features/backup/undo_point.h"

#include <algorithm>

namespace cartwheel::server {
namespace {

constexpr int64_t kUndoPatienceUs = 60'000'000;

}  // namespace

UndoPoint::UndoPoint(PostOffice& post, SourceClient& client, const RestoreRequest& request,
                     int databases, int64_t now_us)
    : taken_(post, Occasion::kRestore, now_us + kUndoPatienceUs),
      stored_(post, Occasion::kReading, now_us + kUndoPatienceUs),
      client_(client),
      first_database_(request.database.value_or(0)),
      end_database_(request.database ? first_database_ + 1 : databases) {}

std::optional<std::string> UndoPoint::Work(int64_t now_us) {
  std::optional<std::string> error = taken_.Work(now_us);
  if (error == "") error = stored_.Work(now_us);
  if (error == "" && stored_.moment_ms() < taken_.moment_ms())
    error = "the writer of the backups has changed";
  if (!error || error->empty()) return error;
  if (const auto answers = client_.Take(now_us)) {
    const auto counts_keys = [](const FlatReply& reply) {
      return reply.text != "OK" && reply.text != "0";
    };
    return *answers && std::ranges::none_of(**answers, counts_keys) ? "" : error;
  }
  if (client_.is_asking()) return std::nullopt;
  for (int database = first_database_; database < end_database_; ++database) {
    client_.Ask({"SELECT", std::to_string(database)});
    client_.Ask({"DBSIZE"});
  }
  return std::nullopt;
}

}  // namespace cartwheel::server
