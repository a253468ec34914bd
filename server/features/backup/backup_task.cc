#include "server/features/backup/backup_task.h"

#include <algorithm>
#include <utility>

#include "server/features/backup/backup_question.h"
#include "server/features/backup/store_queue.h"
#include "server/features/moment/moments.h"

namespace cartwheel::server {
namespace {

class ListTask final : public BackupTask {
 public:
  ListTask(const BackupParts& parts, const BackupOffice& office, RestoreRequest request, Now now)
      : office_(office),
        request_(std::move(request)),
        stored_(parts.moments.post(), Occasion::kReading, now.monotonic_us + kAwaitsFilesUs),
        queue_(request_.location.empty() ? parts.config.backup : request_.location,
               parts.has_helper_threads) {}

  std::optional<std::string> Work(Now now) override {
    if (!stored_.Work(now.monotonic_us)) return std::nullopt;
    if (!std::exchange(has_begun_, true))
      queue_.Add(
          {[this, choice = ChoiceOfHistory(request_, office_, stored_.answer())](FileStore& store) {
            const auto catalog = Catalog::Read(store, choice);
            reply_ = catalog ? ReplyOfLines(LinesOf(*catalog))
                             : ErrorReply("ERR " + catalog.error()).bytes;
            return OrError<>();
          }});
    queue_.Work(now.monotonic_us);
    return queue_.empty() ? std::optional(reply_) : std::nullopt;
  }

 private:
  static std::vector<std::string> LinesOf(const Catalog& catalog) {
    std::vector<std::string> lines = catalog.Describe();
    for (const std::string& fault : catalog.Faults()) lines.push_back("Damage: " + fault);
    return lines;
  }

  const BackupOffice& office_;
  const RestoreRequest request_;
  BackupQuestion stored_;
  bool has_begun_ = false;
  std::string reply_;
  StoreQueue queue_;
};

class FullBackupTask final : public BackupTask {
 public:
  FullBackupTask(PostOffice& post, Occasion occasion) : question_(post, occasion, INT64_MAX) {}

  std::optional<std::string> Work(Now now) override {
    return question_.Work(now.monotonic_us).transform([](const std::string& error) {
      return (error.empty() ? OkReply() : ErrorReply("ERR " + error)).bytes;
    });
  }

 private:
  BackupQuestion question_;
};

}  // namespace

std::unique_ptr<BackupTask> NewListTask(const BackupParts& parts, const BackupOffice& office,
                                        const RestoreRequest& request, Now now) {
  return std::make_unique<ListTask>(parts, office, request, now);
}

std::unique_ptr<BackupTask> NewFullBackupTask(const BackupParts& parts, bool takes_over) {
  return std::make_unique<FullBackupTask>(parts.moments.post(),
                                          takes_over ? Occasion::kTakeOver : Occasion::kFull);
}

HistoryChoice ChoiceOfHistory(const RestoreRequest& request, const BackupOffice& office,
                              const BackupAnswer& of_writer) {
  if (!request.location.empty()) return {.named = request.history};
  return {
      request.history,
      of_writer.history != 0 ? StoredHistory{of_writer.history, of_writer.moment} : office.stored(),
      office.OwnHistoryIds()};
}

// redis-cli shows simple strings without quotes and escapes.
std::string ReplyOfLines(const std::vector<std::string>& lines) {
  std::string bytes;
  resp::ReplyWriter reply(bytes, resp::Protocol::kResp2);
  reply.Array(lines.size());
  for (std::string line : lines) {
    std::ranges::replace_if(line, [](char c) { return c == '\r' || c == '\n'; }, ' ');
    reply.SimpleString(line);
  }
  return bytes;
}

}  // namespace cartwheel::server
