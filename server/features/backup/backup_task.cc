#include "server/features/backup/backup_task.h"

#include <atomic>
#include <filesystem>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/features/backup/backup_question.h"
#include "server/features/backup/catalog.h"
#include "server/features/backup/extraction.h"
#include "server/features/backup/key_eraser.h"
#include "server/features/backup/s3_credentials.h"
#include "server/features/backup/store_queue.h"
#include "server/features/backup/undo_point.h"
#include "server/features/moment/moments.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/access_control.h"
#include "server/text/iso_time.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kRestorePrefix = "cartwheel-restore-";
constexpr int64_t kAwaitsFilesUs = 10'000'000;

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

class ListTask final : public BackupTask {
 public:
  ListTask(const BackupParts& parts, Now now)
      : stored_(parts.moments.post(), Occasion::kReading, now.monotonic_us + kAwaitsFilesUs),
        queue_(parts.config.backup) {
    queue_.Add({[this](FileStore& store) {
      const auto catalog = Catalog::Read(store);
      reply_ =
          catalog ? ReplyOfLines(LinesOf(*catalog)) : ErrorReply("ERR " + catalog.error()).bytes;
      return OrError<>();
    }});
  }

  std::optional<std::string> Work(Now now) override {
    if (stored_.Work(now.monotonic_us)) queue_.Work(now.monotonic_us);
    return queue_.empty() ? std::optional(reply_) : std::nullopt;
  }

 private:
  static std::vector<std::string> LinesOf(const Catalog& catalog) {
    std::vector<std::string> lines = catalog.Describe();
    for (const std::string& fault : catalog.Faults()) lines.push_back("Damage: " + fault);
    return lines;
  }

  BackupQuestion stored_;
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

// No key changes before the whole backup has been read, and has become an RDB file.
class RestoreTask final : public BackupTask {
 public:
  RestoreTask(const BackupParts& parts, RestoreRequest request, Now now);

  std::optional<std::string> Work(Now now) override;
  const Progress* progress() const override { return &*progress_; }

 private:
  enum class Stage : uint8_t { kExtracts, kMarks, kErases, kImports, kCleansUp };

  void OnExtracted(Now now);
  std::string WhyNotRestore();
  std::vector<std::string> Plan() const;
  void OnMarked(const std::string& error);
  void OnImported(const std::string& answer, Now now);
  void Fail(const std::string& why);
  void End(std::string reply);

  const BackupParts& parts_;
  const RestoreRequest request_;
  BackupQuestion stored_;
  Stage stage_ = Stage::kExtracts;
  std::optional<Progress> progress_;
  SourceClient client_{parts_.transfers.dialer, SourceAddress::Self("restore")};
  std::optional<UndoPoint> undo_;
  KeyEraser eraser_{client_, request_, parts_.config.databases};
  std::vector<User> users_;
  std::vector<std::string> remarks_;
  std::string reply_;
  std::atomic<uint64_t> thousandths_ = 0;
  // These two are the helper's while the queue has a job.
  std::optional<WorkDirectory> directory_;
  OrError<Extracted> extracted_;
  StoreQueue queue_{parts_.config.backup};
};

RestoreTask::RestoreTask(const BackupParts& parts, RestoreRequest request, Now now)
    : parts_(parts),
      request_(std::move(request)),
      stored_(parts.moments.post(), Occasion::kReading, now.monotonic_us + kAwaitsFilesUs) {
  progress_.emplace("reading the backup", now.monotonic_us);
  const std::string parent =
      parts.config.memory_only() ? VariableOr("TMPDIR", "/tmp") : parts.config.dir;
  EncodingLimits limits = EncodingsOf(parts.config);
  limits.has_producers = true;  // this server reads the file
  queue_.Add({[this, parent, limits](FileStore& store) {
    const auto created = directory_.emplace().Create(fmt::format("{}/{}", parent, kRestorePrefix));
    extracted_ = created ? ExtractBackup(store, request_, limits, *directory_,
                                         [this](uint64_t done) { thousandths_ = done; })
                         : std::unexpected(created.error());
    return OrError<>();
  }});
}

std::optional<std::string> RestoreTask::Work(Now now) {
  const int64_t now_us = now.monotonic_us;
  const auto& unstored = stored_.Work(now_us);
  if (!unstored) return std::nullopt;
  if (!unstored->empty() && request_.when.kind == RestoreTime::Kind::kBeforeFlush)
    return ErrorReply("ERR the last flush may not be in the backups yet: " + *unstored +
                      "; try again, or name a time")
        .bytes;
  queue_.Work(now_us);
  switch (stage_) {
    case Stage::kExtracts:
      queue_.empty() ? OnExtracted(now) : progress_->Update(thousandths_, 1000, now_us);
      break;
    case Stage::kMarks:
      if (const auto error = undo_->Work(now_us)) OnMarked(*error);
      break;
    case Stage::kErases:
      if (const auto error = eraser_.Work(now_us); error == "") {
        client_.Ask({"DYN.IMPORT", "FILE", directory_->rdb_file()});
        progress_.emplace("restoring keys", now_us);
        stage_ = Stage::kImports;
      } else if (error) {
        Fail(*error);
      }
      break;
    case Stage::kImports:
      if (const Progress* const import = parts_.transfers.importer.progress())
        progress_->Update(static_cast<uint64_t>(1000 * import->share()), 1000, now_us);
      if (const auto answers = client_.Take(now_us))
        *answers ? OnImported((**answers)[0].text, now) : Fail(answers->error());
      break;
    case Stage::kCleansUp: return queue_.empty() ? std::optional(reply_) : std::nullopt;
  }
  if (client_.is_asking()) parts_.transfers.Wake();  // which passes the requests on
  return std::nullopt;
}

void RestoreTask::OnExtracted(Now now) {
  if (const std::string why = WhyNotRestore(); !why.empty()) return Fail(why);
  remarks_ = extracted_->remarks;
  if (!request_.commits) return End(ReplyOfLines(Plan()));
  LogNotice("restoring " + request_.NameOfKeys() + " to " + FormatIsoTime(extracted_->time_ms));
  progress_.emplace("deleting keys", now.monotonic_us);
  undo_.emplace(parts_.moments.post(), client_, request_, parts_.config.databases,
                now.monotonic_us);
  stage_ = Stage::kMarks;
}

std::string RestoreTask::WhyNotRestore() {
  if (!extracted_) return extracted_.error();
  if (const int needed = std::max(extracted_->databases, request_.database.value_or(0) + 1);
      needed > parts_.config.databases)
    return fmt::format("the restore needs {} databases, and the option 'databases' is {}", needed,
                       parts_.config.databases);
  const ImportStatus& import = parts_.transfers.importer.status();
  if (import.state != ImportStatus::State::kNone && !import.is_over())
    return "an import runs on this node";
  for (size_t i = 0; request_.with_users && i < extracted_->users.size(); ++i) {
    const std::vector<std::string_view> words = WordsOfRules(extracted_->users[i]);
    if (words.size() < 2) return "the backup has a user without a name";
    if (!users_.emplace_back(words[1], false).Apply(Args(words).subspan(2), false))
      return "the rules of the user " + Quoted(words[1]) + " do not hold here";
  }
  return "";
}

// The command names the time of the moment, so a later flush does not change what it does.
std::vector<std::string> RestoreTask::Plan() const {
  const std::string at = FormatIsoTime(extracted_->time_ms);
  std::vector<std::string> lines{
      fmt::format("This would delete {}{}, and restore {} keys as they were at {}.",
                  request_.NameOfKeys(), request_.is_of_all() ? " and functions" : "",
                  extracted_->keys, at),
      fmt::format("The {} files since the full backup of {} are sound.", extracted_->files,
                  FormatIsoTime(extracted_->full_ms)),
      fmt::format("The backup has {} users. {}", extracted_->users.size(),
                  request_.with_users ? "They would replace those of the same names."
                                      : "USERS would restore them too.")};
  lines.insert(lines.end(), remarks_.begin(), remarks_.end());
  lines.push_back("Nothing has changed. To do it, run: DYN.BACKUP RESTORE " + at +
                  (request_.database ? fmt::format(" DB {}", *request_.database) : "") +
                  (request_.pattern ? " MATCH " + Quoted(*request_.pattern) : "") +
                  (request_.with_users ? " USERS" : "") + " COMMIT");
  return lines;
}

void RestoreTask::OnMarked(const std::string& error) {
  if (!error.empty() && !request_.is_forced)
    return Fail("the present keys cannot be backed up (" + error +
                "), so this restore could not be undone. FORCE deletes them all the same");
  if (!error.empty())
    remarks_.push_back("The backups lack the moment before this restore: " + error);
  stage_ = Stage::kErases;
}

void RestoreTask::OnImported(const std::string& answer, Now now) {
  for (const User& user : users_) parts_.access.Set(user, now);
  if (answer != "OK") remarks_.push_back("The import says: " + answer);
  remarks_.insert(remarks_.begin(),
                  fmt::format("Restored {} keys and {} users as they were at {}.", extracted_->keys,
                              users_.size(), FormatIsoTime(extracted_->time_ms)));
  for (const std::string& line : remarks_) LogNotice(line);
  End(ReplyOfLines(remarks_));
}

void RestoreTask::Fail(const std::string& why) {
  const std::string error =
      why + (stage_ < Stage::kErases ? "; nothing has changed"
                                     : "; keys may be missing now, so restore to " +
                                           FormatIsoTime(extracted_->time_ms) + " again");
  if (request_.commits) LogWarning("the restore has failed: " + error);
  End(ErrorReply("ERR " + error).bytes);
}

void RestoreTask::End(std::string reply) {
  reply_ = std::move(reply);
  stage_ = Stage::kCleansUp;
  queue_.Add({[this](FileStore&) {
    directory_.reset();
    return OrError<>();
  }});
}

}  // namespace

std::unique_ptr<BackupTask> NewListTask(const BackupParts& parts, Now now) {
  return std::make_unique<ListTask>(parts, now);
}

std::unique_ptr<BackupTask> NewFullBackupTask(const BackupParts& parts, bool takes_over) {
  return std::make_unique<FullBackupTask>(parts.moments.post(),
                                          takes_over ? Occasion::kTakeOver : Occasion::kFull);
}

std::unique_ptr<BackupTask> NewRestoreTask(const BackupParts& parts, RestoreRequest request,
                                           Now now) {
  return std::make_unique<RestoreTask>(parts, std::move(request), now);
}

void RemoveFilesOfRestores(const Config& config) {
  if (config.memory_only()) return;
  std::error_code error;
  for (std::filesystem::directory_iterator at(config.dir, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().filename().string().starts_with(kRestorePrefix))
      std::filesystem::remove_all(at->path(), error);
  }
}

}  // namespace cartwheel::server
