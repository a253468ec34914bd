#include "server/core/backups.h"

#include <algorithm>
#include <utility>

#include "server/backup/backup_question.h"
#include "server/backup/backup_writer.h"
#include "server/core/access_control.h"
#include "server/core/backup_tasks.h"
#include "server/core/own_client.h"
#include "server/core/shared_functions.h"
#include "server/moment/moments.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

bool FlushesKeys(const Session& session, const Command& command) {
  const auto flushes = [](const Command* each) {
    return each->walk == WalkKind::kFlushAll || each->walk == WalkKind::kFlushDb;
  };
  return flushes(&command) ||
         (command.HasTrait(kRunsQueue) &&
          std::ranges::any_of(session.transaction.queue, flushes, &QueuedCommand::command));
}

BackupHead HeadOfNow(const Backups::Parts& parts) {
  BackupHead head{.functions = DumpOfFunctions(parts.blocks)};
  for (const auto& [name, user] : parts.access.users()) head.users.push_back(user.Describe());
  return head;
}

}  // namespace

struct Backups::Running {
  std::unique_ptr<BackupTask> task;
  Caller caller;
};

Backups::Backups(const Parts& parts, uint64_t seed, Now now)
    : parts_(parts),
      mailbox_(parts.moments.post(), kMailboxOfBackups),
      series_(std::make_unique<OwnSeries>(parts.engine, parts.member, seed)),
      started_ms_(now.unix_ms()),
      due_us_(parts.config.backup.empty() ? INT64_MAX : 0) {
  if (!parts.config.backup.empty()) RemoveFilesOfRestores(parts.config);
}

Backups::~Backups() = default;

// ---- clients

// A restore has asked for its own moment.
bool Backups::HoldIfFlush(Session& session, const Command& command, Now now) {
  constexpr int64_t kPatienceUs = 2'000'000;
  if (!FlushesKeys(session, command) || (session.is_own && restore_progress() != nullptr))
    return false;
  auto& question = flushes_[session.id];
  if (question == nullptr)
    question = std::make_unique<BackupQuestion>(parts_.moments.post(), Occasion::kFlush,
                                                now.monotonic_us + kPatienceUs);
  const auto outcome = question->Work(now.monotonic_us);
  if (!outcome) {
    parts_.clients.Hold(session, Postponed{});
    return true;
  }
  if (!outcome->empty()) LogWarning("the backups lack the moment before this flush: " + *outcome);
  flushes_.erase(session.id);
  return false;
}

void Backups::ReleaseFlushes(Now now) {
  std::erase_if(flushes_, [&](const auto& each) {
    const Session* const session = parts_.clients.Find(each.first);
    if (session == nullptr || !session->held_back()) return true;
    if (each.second->Work(now.monotonic_us)) parts_.clients.WakeAt(now.monotonic_us);
    return false;
  });
}

std::string Backups::WhyNoTask() const {
  constexpr size_t kMostTasks = 8;
  if (parts_.config.backup.empty())
    return "this node has no backups; the option 'backup' names a directory or a bucket";
  return tasks_.size() < kMostTasks ? "" : "too many commands on backups run on this node";
}

void Backups::Begin(std::unique_ptr<BackupTask> task, Session& caller) {
  tasks_.push_back({std::move(task), Caller(parts_.clients, caller)});
  Wake();
}

// ---- the writer

void Backups::Work(Now now) {
  due_us_ = INT64_MAX;
  if (parts_.config.backup.empty()) return ReadLetters();
  due_us_ = now.monotonic_us + (tasks_.empty() ? 100'000 : 5'000);
  Write(now);
  ReleaseFlushes(now);
  tasks_.remove_if([&](Running& running) {
    auto reply = running.task->Work(now);
    if (reply) running.caller.AnswerWith(parts_.clients, *reply, now);
    return reply.has_value();
  });
}

void Backups::Write(Now now) {
  is_writer_ = WriterOfBackups(parts_.member) == parts_.member.self();
  if (is_writer_ && writer_ == nullptr)
    writer_ = std::make_unique<BackupWriter>(BackupWriter::Parts{
        parts_.config, parts_.moments.post(), *series_, [this] { return HeadOfNow(parts_); }});
  if (writer_ != nullptr) writer_->SetInOffice(is_writer_);
  ReadLetters();
  if (writer_ != nullptr) due_us_ = std::min(due_us_, writer_->Work(now));
  if (!is_writer_) return;
  BackupStatus status = writer_->Status();
  const bool has_news = status.covered_ms > status_.covered_ms ||
                        status.full_ms > status_.full_ms || status.error != status_.error ||
                        series_->TakeNews();
  if (!has_news && now.monotonic_us < tell_at_us_) return;
  if (status.error != status_.error)
    status.error.empty() ? LogNotice("the backups go on")
                         : LogWarning("the backups fail: " + status.error);
  tell_at_us_ = now.monotonic_us + 1'000'000;
  TakeStatus(std::move(status));
  for (const auto& [peer, since_ms] : parts_.member.links()) PeerUp(peer);
}

void Backups::PeerUp(cluster::NodeId peer) {
  if (!parts_.config.backup.empty())
    mailbox_.Send({peer, kMailboxOfBackups}, BackupNews{series_->All(), is_writer_, status_});
}

void Backups::ReadLetters() {
  for (auto& [from, message] : mailbox_.Take()) {
    if (const auto* const ask = std::get_if<AskBackup>(&message)) {
      is_writer_
          ? writer_->On(from, *ask)
          : mailbox_.Send(
                from,
                BackupAnswer{"the node at " + parts_.member.AddressOf(parts_.member.self()) +
                             " does not write backups now; all nodes need the option 'backup'"});
    } else if (auto* const news = std::get_if<BackupNews>(&message)) {
      for (const uint64_t series : news->series) series_->Add(series);
      if (news->is_of_writer && series_->All().size() > news->series.size()) PeerUp(from.node);
      if (news->is_of_writer && WriterOfBackups(parts_.member) == from.node)
        TakeStatus(std::move(news->status));
    }
  }
}

// A new writer knows no times until it has read the location.
void Backups::TakeStatus(BackupStatus status) {
  status.covered_ms = std::max(status.covered_ms, status_.covered_ms);
  status.full_ms = std::max(status.full_ms, status_.full_ms);
  status_ = std::move(status);
  parts_.moments.ForgetBefore(status_.oldest_base_ms);
}

// ---- INFO

int64_t Backups::AgeSeconds(Now now) const {
  const int64_t since_ms = status_.covered_ms == 0 ? started_ms_ : status_.covered_ms;
  return std::max<int64_t>(parts_.member.ClusterTime(now).unix_ms() - since_ms, 0) / 1000;
}

const Progress* Backups::backup_progress() const {
  return writer_ == nullptr ? nullptr : writer_->progress();
}

const Progress* Backups::restore_progress() const {
  for (const Running& running : tasks_) {
    if (const Progress* const progress = running.task->progress()) return progress;
  }
  return nullptr;
}

}  // namespace cartwheel::server
