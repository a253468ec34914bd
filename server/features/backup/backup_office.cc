#include "server/features/backup/backup_office.h"

#include <algorithm>
#include <utility>

#include "server/blocks/shared_functions.h"
#include "server/features/backup/backup_question.h"
#include "server/features/backup/backup_writer.h"
#include "server/features/moment/moments.h"
#include "server/invoke/access_control.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

BackupHead HeadOfNow(const BackupParts& parts) {
  BackupHead head{.functions = DumpOfFunctions(parts.blocks)};
  for (const auto& [name, user] : parts.access.users()) head.users.push_back(user.Describe());
  return head;
}

}  // namespace

BackupOffice::BackupOffice(const BackupParts& parts, uint64_t seed, Now now)
    : parts_(parts),
      mailbox_(parts.moments.post(), kMailboxOfBackups),
      series_(std::make_unique<OwnSeries>(parts.engine, parts.member, seed)),
      started_ms_(now.unix_ms()) {}

BackupOffice::~BackupOffice() = default;

int64_t BackupOffice::Work(Now now) {
  const bool is_on = !parts_.config.backup.empty();
  is_writer_ = is_on && WriterOfBackups(parts_.member) == parts_.member.self();
  if (is_writer_ && writer_ == nullptr)
    writer_ = std::make_unique<BackupWriter>(BackupWriter::Parts{
        parts_.config, parts_.moments.post(), *series_, [this] { return HeadOfNow(parts_); }});
  if (writer_ != nullptr) writer_->SetInOffice(is_writer_);
  ReadLetters();
  if (writer_ == nullptr) return is_on ? now.monotonic_us + 100'000 : INT64_MAX;
  writer_->SetBeforeFlush(before_flush_ms_);
  const int64_t due_us = writer_->Work(now);
  if (is_writer_) TellStatus(now);
  return due_us;
}

void BackupOffice::NoteMoment(int64_t taken_ms) {
  status_.taken_ms = std::max(status_.taken_ms, taken_ms);
}

// If this node has heard of no moment yet, it goes back further than any moment takes.
void BackupOffice::NoteFlush(Now now) {
  constexpr int64_t kMarginMs = 2'000;
  before_flush_ms_ = std::max(before_flush_ms_,
                              status_.taken_ms != 0 ? status_.taken_ms : now.unix_ms() - kMarginMs);
  TellPeers();
}

void BackupOffice::TellStatus(Now now) {
  BackupStatus status = writer_->Status();
  const bool has_news =
      status.taken_ms > status_.taken_ms || status.covered_ms > status_.covered_ms ||
      status.full_ms > status_.full_ms || status.error != status_.error || series_->TakeNews();
  if (!has_news && now.monotonic_us < tell_at_us_) return;
  if (status.error != status_.error)
    status.error.empty() ? LogNotice("the backups go on")
                         : LogWarning("the backups fail: " + status.error);
  tell_at_us_ = now.monotonic_us + 1'000'000;
  TakeStatus(std::move(status));
  TellPeers();
}

void BackupOffice::TellPeers() {
  for (const auto& [peer, since_ms] : parts_.member.links()) PeerUp(peer);
}

void BackupOffice::PeerUp(cluster::NodeId peer) {
  if (!parts_.config.backup.empty())
    mailbox_.Send({peer, kMailboxOfBackups},
                  BackupNews{series_->All(), is_writer_, status_, before_flush_ms_});
}

void BackupOffice::ReadLetters() {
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
      before_flush_ms_ = std::max(before_flush_ms_, news->before_flush_ms);
      if (news->is_of_writer && series_->All().size() > news->series.size()) PeerUp(from.node);
      if (news->is_of_writer && WriterOfBackups(parts_.member) == from.node)
        TakeStatus(std::move(news->status));
    }
  }
}

// A new writer knows no times until it has read the location.
void BackupOffice::TakeStatus(BackupStatus status) {
  status.taken_ms = std::max(status.taken_ms, status_.taken_ms);
  status.covered_ms = std::max(status.covered_ms, status_.covered_ms);
  status.full_ms = std::max(status.full_ms, status_.full_ms);
  status_ = std::move(status);
  parts_.moments.ForgetBefore(status_.oldest_base_ms);
}

int64_t BackupOffice::AgeSeconds(Now now) const {
  const int64_t since_ms = status_.covered_ms == 0 ? started_ms_ : status_.covered_ms;
  return std::max<int64_t>(parts_.member.ClusterTime(now).unix_ms() - since_ms, 0) / 1000;
}

const Progress* BackupOffice::progress() const {
  return writer_ == nullptr ? nullptr : writer_->progress();
}

}  // namespace cartwheel::server
