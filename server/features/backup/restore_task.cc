#include "server/features/backup/restore_task.h"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <functional>
#include <ranges>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/backup_location.h"
#include "server/features/backup/parcel_file.h"
#include "server/features/backup/restore_client.h"
#include "server/features/backup/restore_job.h"
#include "server/features/backup/store_queue.h"
#include "server/text/info_text.h"
#include "server/text/iso_time.h"
#include "server/text/log.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kRestorePrefix = "cartwheel-restore-";

uint64_t SumOf(const std::vector<uint64_t>& numbers) {
  return std::ranges::fold_left(numbers, uint64_t{0}, std::plus());
}

// No key changes before the whole backup has been read, and is in the cluster beside the keys.
class RestoreTask final : public BackupTask {
 public:
  RestoreTask(const BackupParts& parts, const BackupOffice& office, RestoreRequest request,
              std::optional<Job> orphan)
      : parts_(parts), office_(office), request_(std::move(request)), orphan_(std::move(orphan)) {
    task_.emplace(Run());
  }

  std::optional<std::string> Work(Now /*now*/) override { return reply_; }
  bool goes_on() const override { return !task_->is_done(); }
  const Progress* progress() const override { return progress_ ? &*progress_ : nullptr; }

 private:
  using Step = Task<OrError<>>;

  Task<bool> Run();
  Step RunSteps();
  Step Choose();
  Step Read();
  OrError<> Check();
  Step FindRoom();
  Step Plan();
  Step AddTagRules();
  Step Load();
  Step SwitchTo(Job::Stage stage);
  Step ReadSideStates();
  Step Finish();
  Step InHelper(std::function<OrError<>(FileStore&)> work);
  void BeginStep(const char* what) { progress_.emplace(what, turns_.now_us()); }
  std::string NamesOf(SideState state);
  std::string Failure(const std::string& why, bool is_certain) const;

  const BackupParts& parts_;
  const BackupOffice& office_;
  RestoreRequest request_;
  const std::optional<Job> orphan_;
  const cluster::DatabaseSet databases_ = request_.Changes();
  Turns& turns_ = parts_.jobs.turns();
  RestoreClient client_{parts_, request_};
  RestoreJob job_{parts_.jobs};
  std::optional<Progress> progress_;
  std::map<SideState, std::vector<Restoration>> restorations_;
  std::string lack_;  // of room beside the present keys
  uint64_t tagging_epoch_ = 0;
  std::vector<std::string> remarks_;
  std::optional<std::string> reply_;
  std::optional<Task<bool>> task_;
  std::atomic<uint64_t> thousandths_ = 0;
  // These are the helper's while the queue has a job.
  ChosenMoment moment_;
  SideStateLines states_;
  ParcelFile file_;
  std::vector<Parcel> parcels_;
  OrError<> result_;
  StoreQueue queue_{request_.location.empty() ? parts_.config.backup : request_.location,
                    parts_.has_helper_threads};
};

Task<bool> RestoreTask::Run() {
  BeginStep("reading the backup");
  const OrError<> done = co_await RunSteps();
  const bool is_certain = co_await job_.End();
  if (!done && request_.commits)
    LogWarning("the restore has failed: " + Failure(done.error(), is_certain));
  if (!reply_)
    reply_ = done ? ReplyOfLines(remarks_) : ErrorReply(Failure(done.error(), is_certain)).bytes;
  co_return true;
}

RestoreTask::Step RestoreTask::RunSteps() {
  OrError<> done;
  if (orphan_) done = co_await job_.TakeOver(*orphan_);
  if (done && orphan_) LogNotice("this node goes on with a restore whose node is gone");
  if (done && job_.stage() == Job::Stage::kHasSwitched) {
    const OrError<> read = co_await ReadSideStates();
    if (!read) remarks_.push_back("Only the keys are restored: " + read.error());
    co_return co_await Finish();
  }
  if (done) done = co_await Choose();
  if (done && request_.commits && !orphan_) done = co_await job_.Begin(request_.Id());
  if (done) done = co_await Read();
  if (done) done = Check();
  if (done) done = co_await FindRoom();
  if (done && !request_.commits) co_return co_await Plan();
  if (done) done = co_await AddTagRules();
  if (done && !lack_.empty()) done = co_await SwitchTo(Job::Stage::kHasDeleted);
  if (done) done = co_await Load();
  if (done) done = co_await SwitchTo(Job::Stage::kHasSwitched);
  if (done) done = co_await Finish();
  co_return done;
}

std::string RestoreTask::Failure(const std::string& why, bool is_certain) const {
  if (!is_certain)
    return "UNCERTAIN " + why +
           "; another node may go on with the restore, as its log then says. "
           "DYN.BACKUP CANCEL ends that";
  return "ERR " + why +
         (job_.stage() == Job::Stage::kLoads ? "; nothing has changed"
                                             : "; the present keys are deleted, so restore again");
}

// ---- reading

RestoreTask::Step RestoreTask::InHelper(std::function<OrError<>(FileStore&)> work) {
  queue_.Add({[this, work = std::move(work)](FileStore& store) {
    result_ = work(store);
    return OrError<>();
  }});
  OrError<> checked;
  for (queue_.Work(turns_.now_us()); !queue_.empty(); queue_.Work(turns_.now_us())) {
    co_await turns_.Poll();
    progress_->Update(thousandths_, 1000, turns_.now_us());
    if (checked && job_.stage() != Job::Stage::kHasSwitched) checked = co_await job_.Check();
    if (!checked) queue_.Stop();
  }
  co_return checked ? result_ : checked;
}

// From here on the request names one moment, whatever is stored later.
RestoreTask::Step RestoreTask::Choose() {
  BackupAnswer stored;
  if (request_.location.empty())
    stored = co_await client_.AskWriter(Occasion::kReading, kAwaitsFilesUs);
  if (!stored.error.empty() && request_.when.kind == RestoreTime::Kind::kBeforeFlush)
    co_return std::unexpected("the last flush may not be in the backups yet: " + stored.error +
                              "; try again, or name a time");
  const HistoryChoice choice = ChoiceOfHistory(request_, office_, stored);
  const OrError<> chosen = co_await InHelper([this, &choice](FileStore& store) {
    return ChooseMoment(store, choice, request_.when).transform([this](ChosenMoment moment) {
      moment_ = std::move(moment);
    });
  });
  if (!chosen) co_return chosen;
  request_.history = moment_.history;
  request_.when = {RestoreTime::Kind::kMoment, moment_.chain.back().number};
  remarks_ = moment_.remarks;
  co_return chosen;
}

RestoreTask::Step RestoreTask::Read() {
  const Config& config = parts_.config;
  const std::string prefix = fmt::format(
      "{}/{}", config.memory_only() ? VariableOr("TMPDIR", "/tmp") : config.dir, kRestorePrefix);
  const int64_t now_ms = parts_.member.ClusterTime(turns_.now()).unix_ms();
  return InHelper([this, prefix, now_ms](FileStore& store) {
    WorkDirectory directory;
    const Extraction from{store, moment_, request_, directory,
                          [this](uint64_t done) { thousandths_ = done; }};
    return directory.Create(prefix)
        .and_then([&] { return file_.Fill(from, now_ms); })
        .transform([this](SideStateLines states) { states_ = std::move(states); });
  });
}

RestoreTask::Step RestoreTask::ReadSideStates() {
  OrError<> done = co_await Choose();
  const auto read = [this](FileStore& store) {
    return ReadBackup(store, moment_.chain.back(), [](std::string_view) { return OrError<>(); })
        .transform([this](BackupHead head) { states_ = std::move(head.states); });
  };
  if (done) done = co_await InHelper(read);
  co_return done ? Check() : done;
}

// ---- the plan

OrError<> RestoreTask::Check() {
  const int changed = request_.into.value_or(request_.database.value_or(0));
  if (const int needed = std::max(file_.databases(), changed + 1); needed > parts_.config.databases)
    return std::unexpected(
        fmt::format("the restore needs {} databases, and the option 'databases' is {}", needed,
                    parts_.config.databases));
  for (const SideStateRow& row : kSideStates) {
    auto all = RestorationsOf(row.state, states_[row.state], parts_);
    if (!all && request_.Brings(row)) return std::unexpected(all.error());
    restorations_[row.state] = std::move(all).value_or(std::vector<Restoration>());
  }
  return {};
}

RestoreTask::Step RestoreTask::FindRoom() {
  AskRoom ask{file_.bytes(), file_.keys()};
  lack_ = co_await client_.AskForRoom(ask);
  if (lack_.empty()) co_return OrError<>();
  const OrError<PresentKeys> present = co_await client_.CountKeys();
  if (!present) co_return std::unexpected(present.error());
  ask.deleted_thousandths = 1 + 999 * present->deleted / std::max<uint64_t>(present->all, 1);
  const std::string even_then = co_await client_.AskForRoom(ask);
  if (!even_then.empty() || request_.keeps_present)
    co_return std::unexpected("the backup does not fit: " +
                              (even_then.empty() ? lack_ : even_then));
  if (request_.deletes_first) co_return OrError<>();
  co_return std::unexpected("the backup does not fit beside the present keys: " + lack_ +
                            ". With DELETE-FIRST they go before it is loaded");
}

std::string RestoreTask::NamesOf(SideState state) {
  constexpr size_t kMostNames = 20;
  std::vector<std::string_view> all;
  for (const Restoration& each : restorations_[state]) {
    if (all.empty() || all.back() != each.name) all.push_back(each.name);
  }
  return fmt::format("{}{}", fmt::join(all | std::views::take(kMostNames), ", "),
                     all.size() > kMostNames ? " and more" : "");
}

RestoreTask::Step RestoreTask::Plan() {
  const OrError<PresentKeys> present = co_await client_.CountKeys();
  if (!present) co_return std::unexpected(present.error());
  const std::string brought =
      fmt::format("{} keys ({}) as they were at {}", SumOf(file_.keys()),
                  FormatBytes(SumOf(file_.bytes())), FormatIsoTime(moment_.time_ms()));
  std::vector<std::string> lines{
      request_.keeps_present
          ? "This would delete no key, and restore those that are missing of " + brought + '.'
          : fmt::format("This would delete {}, which are {} now, and restore {}.",
                        request_.NameOfKeys(), present->deleted, brought),
      fmt::format("The {} files since the full backup of {} are sound. Their history is {}.",
                  moment_.files, FormatIsoTime(moment_.chain.front().time_ms),
                  NameOfHistory(moment_.history)),
      lack_.empty() ? "It fits beside the present keys, so one step switches to it."
                    : "The present keys would go first, since " + lack_ + '.'};
  for (const SideStateRow& row : kSideStates) {
    if (restorations_[row.state].empty()) continue;
    lines.push_back(fmt::format("The backup has other {}: {}. {} would restore them.", row.name,
                                NamesOf(row.state),
                                request_.Brings(row) ? "This"
                                : row.word.empty()   ? "Only a restore of all keys"
                                                     : row.word));
  }
  lines.append_range(remarks_);
  lines.push_back("Nothing has changed. To do it, run: DYN.BACKUP COMMIT " + request_.Id());
  remarks_ = std::move(lines);
  co_return OrError<>();
}

// ---- the work

// The parcels name their keys by the rules in force, so no keys may be getting other tags.
RestoreTask::Step RestoreTask::AddTagRules() {
  LogNotice("restoring " + request_.NameOfKeys() + " to " + FormatIsoTime(moment_.time_ms()));
  BeginStep("waiting for the tag rules");
  const auto* const row =
      std::ranges::find(kSideStates, SideState::kTagRules, &SideStateRow::state);
  if (request_.Brings(*row) && !restorations_[row->state].empty()) {
    const OrError<> added = co_await client_.AddTagRules(restorations_[row->state]);
    remarks_.push_back(added ? "These tag rules are in force again: " + NamesOf(row->state)
                             : "These tag rules are not restored, as " + added.error() + ": " +
                                   NamesOf(row->state));
  }
  OrError<> checked;
  while (checked && parts_.member.tagging().change) {
    co_await turns_.Poll();
    checked = co_await job_.Check();
  }
  co_return checked;
}

RestoreTask::Step RestoreTask::Load() {
  BeginStep("loading keys");
  tagging_epoch_ = parts_.member.tagging().epoch;
  const cluster::TagRules rules = parts_.member.tagging().current;
  const auto take = [this, &rules, load = job_.load()](FileStore&) {
    return file_.TakeBatch(load, rules).transform([this](std::vector<Parcel> parcels) {
      parcels_ = std::move(parcels);
    });
  };
  OrError<> done;
  if (parts_.member.tagging().change)
    done = std::unexpected("the tag rules have changed meanwhile");
  for (size_t batch = 0; done && batch < file_.batches(); ++batch) {
    thousandths_ = 1000 * batch / file_.batches();
    done = co_await InHelper(take);
    if (done) done = co_await parts_.jobs.Write(parcels_);
  }
  parcels_.clear();
  co_return done;
}

// With kHasDeleted the switch brings no keys.
RestoreTask::Step RestoreTask::SwitchTo(Job::Stage stage) {
  if (job_.stage() == stage) co_return OrError<>();
  const bool is_last = stage == Job::Stage::kHasSwitched;
  BeginStep(is_last ? "switching" : "deleting keys");
  if (job_.stage() == Job::Stage::kLoads && !request_.keeps_present) {
    std::string why = co_await client_.MarkUndoPoint();
    // The writer may just be changing.
    if (!why.empty() && !parts_.config.backup.empty() && office_.status().error.empty()) {
      co_await turns_.Sleep(2'000'000);
      why = co_await client_.MarkUndoPoint();
    }
    if (!why.empty() && !request_.is_forced)
      co_return std::unexpected(
          "the present keys cannot be backed up (" + why +
          "), so this restore could not be undone. FORCE deletes them all the same");
    if (!why.empty()) remarks_.push_back("The backups lack the moment before this restore: " + why);
  }
  Switch with{databases_,
              {.load = is_last ? job_.load() : 0,
               .pattern = request_.pattern.value_or("*"),
               .keeps_present = request_.keeps_present},
              is_last ? tagging_epoch_ : parts_.member.tagging().epoch};
  co_return co_await job_.Advance(stage, std::move(with));
}

// The job keeps the parcels from being cleared up, so it lasts until the last one is in place.
RestoreTask::Step RestoreTask::Finish() {
  BeginStep("switching");
  while (!IsPlanted(Mutation::kEndsJobBeforeSweep)) {
    const OrError<> swept = co_await parts_.jobs.AwaitSweep(databases_);
    if (swept) break;
    if (!reply_)
      reply_ = ErrorReply(
                   "UNCERTAIN the restore has switched and goes on, but not all keys are in place "
                   "yet: " +
                   swept.error())
                   .bytes;
    co_await turns_.Sleep(100'000);
  }
  for (const SideStateRow& row : kSideStates) {
    if (!request_.Brings(row) || row.state == SideState::kTagRules) continue;
    // They may have changed since the plan.
    const auto due = RestorationsOf(row.state, states_[row.state], parts_);
    OrError<> restored = due.transform([](const auto&) {});
    if (due) restored = co_await client_.Run(*due);
    if (!restored)
      remarks_.push_back(fmt::format("Not all {} are restored: {}", row.name, restored.error()));
  }
  const bool has_users = std::ranges::contains(request_.named, SideState::kUsers);
  remarks_.insert(
      remarks_.begin(),
      file_.batches() == 0 && orphan_
          ? "The restore is finished."
          : fmt::format("Restored {}{} keys and {} users as they were at {}.",
                        request_.keeps_present ? "the missing ones of " : "", SumOf(file_.keys()),
                        has_users ? states_[SideState::kUsers].size() : 0,
                        FormatIsoTime(moment_.time_ms())));
  for (const std::string& line : remarks_) LogNotice(line);
  co_return OrError<>();
}

class CancelTask final : public BackupTask {
 public:
  explicit CancelTask(Jobs& jobs) : jobs_(jobs) {}

  std::optional<std::string> Work(Now /*now*/) override {
    return task_.is_done() ? std::optional(task_.Take().bytes) : std::nullopt;
  }

 private:
  Task<Reply> Run() {
    for (OrError<std::string> found = co_await jobs_.Read();;) {
      if (!found)
        co_return ErrorReply("ERR the job of the cluster cannot be reached: " + found.error());
      std::optional<Job> job = Job::Decode(*found);
      if (!job || job->kind != Job::Kind::kRestore) co_return ErrorReply("ERR no restore runs");
      if (job->stage == Job::Stage::kHasSwitched)
        co_return ErrorReply("ERR the restore has switched already; another one can undo it");
      if (std::exchange(job->is_cancelled, true))
        co_return job->stage == Job::Stage::kLoads
            ? OkReply()
            : Reply{"+OK; it had deleted the present keys\r\n"};
      found = co_await jobs_.Replace(*found, job->Encode());
    }
  }

  Jobs& jobs_;
  Task<Reply> task_ = Run();
};

}  // namespace

std::unique_ptr<BackupTask> NewRestoreTask(const BackupParts& parts, const BackupOffice& office,
                                           RestoreRequest request) {
  return std::make_unique<RestoreTask>(parts, office, std::move(request), std::nullopt);
}

// A plan that cannot be read names no moment, so the task fails, and ends the job.
std::unique_ptr<BackupTask> NewTaskForOrphan(const BackupParts& parts, const BackupOffice& office,
                                             const Job& job) {
  const RestoreRequest none{.when = {RestoreTime::Kind::kMoment}, .commits = true};
  return std::make_unique<RestoreTask>(parts, office, RestoreRequest::OfId(job.plan).value_or(none),
                                       job);
}

std::unique_ptr<BackupTask> NewCancelTask(const BackupParts& parts) {
  return std::make_unique<CancelTask>(parts.jobs);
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
