#include "server/features/backup/backup_office.h"

#include <algorithm>
#include <utility>

#include "server/features/backup/backup_question.h"
#include "server/features/backup/backup_writer.h"
#include "server/features/backup/location_probe.h"
#include "server/features/backup/room.h"
#include "server/features/moment/moments.h"
#include "server/text/log.h"

namespace cartwheel::server {

BackupOffice::BackupOffice(const BackupParts& parts, uint64_t seed, Now now)
    : parts_(parts),
      mailbox_(parts.moments.post(), kMailboxOfBackups),
      own_(std::make_unique<OwnHistories>(parts.replica.engine(), parts.member, seed)),
      started_us_(now.monotonic_us) {}

BackupOffice::~BackupOffice() = default;

int64_t BackupOffice::Work(Now now) {
  const bool is_on = !parts_.config.backup.empty();
  is_writer_ = is_on && WriterOfBackups(parts_.member) == parts_.member.self();
  if (is_writer_ && writer_ == nullptr)
    writer_ = std::make_unique<BackupWriter>(parts_, *own_, clock_);
  if (writer_ != nullptr) writer_->SetInOffice(is_writer_, now);
  ReadLetters(now);
  if (is_on && !is_writer_ && stored_.newest != 0) {
    if (probe_ == nullptr) probe_ = std::make_unique<LocationProbe>(parts_);
    probe_->Work(stored_, now);
  }
  if (writer_ == nullptr) return is_on ? now.monotonic_us + 100'000 : INT64_MAX;
  writer_->SetBeforeFlush(before_flush_);
  const int64_t due_us = writer_->Work(now);
  if (is_writer_) TellStatus(now);
  return due_us;
}

void BackupOffice::NoteMoment(int64_t taken) {
  status_.taken = std::max(status_.taken, taken);
}

void BackupOffice::NoteFlush() {
  before_flush_ = std::max(before_flush_, status_.taken);
  TellPeers();
}

void BackupOffice::TellStatus(Now now) {
  BackupStatus status = writer_->Status();
  const StoredHistory stored = writer_->Stored();
  const bool has_news = status.taken > status_.taken || stored.covered > stored_.covered ||
                        (status.full_ms != 0 && status.full_ms != status_.full_ms) ||
                        status.error != status_.error || own_->TakeNews();
  if (!has_news && now.monotonic_us < tell_at_us_) return;
  if (status.error != status_.error)
    status.error.empty() ? LogNotice("the backups go on")
                         : LogWarning("the backups fail: " + status.error);
  tell_at_us_ = now.monotonic_us + 1'000'000;
  TakeStatus(std::move(status), stored, now);
  TellPeers();
}

void BackupOffice::TellPeers() {
  for (const auto& [peer, since_ms] : parts_.member.links()) PeerUp(peer);
}

void BackupOffice::PeerUp(cluster::NodeId peer) {
  if (!parts_.config.backup.empty())
    mailbox_.Send({peer, kMailboxOfBackups},
                  BackupNews{own_->All(), is_writer_, status_, before_flush_, stored_});
}

void BackupOffice::ReadLetters(Now now) {
  for (auto& [from, message] : mailbox_.Take()) {
    if (const auto* const ask = std::get_if<AskBackup>(&message)) {
      is_writer_
          ? writer_->On(from, *ask)
          : mailbox_.Send(
                from,
                BackupAnswer{"the node at " + parts_.member.AddressOf(parts_.member.self()) +
                             " does not write backups now; all nodes need the option 'backup'"});
    } else if (const auto* const room = std::get_if<AskRoom>(&message)) {
      mailbox_.Send(from, TellRoom{LackOfRoom(*room, parts_.config, parts_.replica)});
    } else if (auto* const news = std::get_if<BackupNews>(&message)) {
      for (const uint64_t history : news->histories) own_->Add(history);
      before_flush_ = std::max(before_flush_, news->before_flush);
      if (news->is_of_writer && own_->All().size() > news->histories.size()) PeerUp(from.node);
      if (news->is_of_writer && WriterOfBackups(parts_.member) == from.node)
        TakeStatus(std::move(news->status), news->stored, now);
    }
  }
}

// A new writer knows no times until it has read the location. In release 0.4 they are the numbers.
void BackupOffice::TakeStatus(BackupStatus status, StoredHistory stored, Now now) {
  if (stored.covered == 0) stored.covered = status.covered_ms;
  if (stored.covered < stored_.covered) status.covered_ms = status_.covered_ms;
  if (status.full_ms == 0) status.full_ms = status_.full_ms;
  status.taken = std::max(status.taken, status_.taken);
  stored.covered = std::max(stored.covered, stored_.covered);
  status_ = std::move(status);
  stored_ = stored;
  clock_.Hear(std::max(status_.taken, stored_.covered), now);
  parts_.moments.ForgetBefore(status_.oldest_base);
}

std::vector<uint64_t> BackupOffice::OwnHistoryIds() const {
  return own_->All();
}

std::string BackupOffice::Error() const {
  return !status_.error.empty() || is_writer_ || probe_ == nullptr ? status_.error
                                                                   : probe_->error();
}

// The numbers stand still while all nodes are down, and the wall clock may have been set back.
int64_t BackupOffice::AgeSeconds(Now now) const {
  if (status_.covered_ms == 0) return (now.monotonic_us - started_us_) / 1'000'000;
  return std::max(parts_.member.ClusterTime(now).unix_ms() - status_.covered_ms,
                  clock_.NumberAt(now) - stored_.covered) /
         1000;
}

const Progress* BackupOffice::progress() const {
  return writer_ == nullptr ? nullptr : writer_->progress();
}

}  // namespace cartwheel::server
