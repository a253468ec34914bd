#include "server/features/backup/backup_question.h"

#include <algorithm>

#include "cluster/coordinator/node.h"

namespace cartwheel::server {

std::optional<cluster::NodeId> WriterOfBackups(const Member& member) {
  if (!member.has_peers()) return member.self();
  const cluster::Node& node = member.node();
  if (!member.is_formed() || member.keeps_out() || member.awaits_peers() || !node.in_cluster())
    return std::nullopt;
  const auto& members = node.ring().home_region().members;
  const auto found = std::find_if(members.rbegin(), members.rend(),
                                  [&](cluster::NodeId id) { return node.routing().Serves(id); });
  return found == members.rend() ? std::nullopt : std::optional(*found);
}

const std::optional<std::string>& BackupQuestion::Work(int64_t now_us) {
  for (const auto& [from, message] : mailbox_.Take()) {
    if (!question_.Take(from.node)) continue;
    if (const auto* const answer = std::get_if<BackupAnswer>(&message)) {
      outcome_ = answer->error;
      answer_ = *answer;
    }
  }
  if (outcome_) return outcome_;
  const auto writer = WriterOfBackups(member_);
  if (!writer) return outcome_ = "this node reaches no member of the home region";
  question_.GiveUp([&](cluster::NodeId asked) { return asked != *writer; });
  const bool is_asked = !question_.awaited().empty();
  question_.Await(*writer);
  if (question_.IsOver(now_us))
    return outcome_ =
               "the writer of the backups has not answered in time; it may be at its first full "
               "backup";
  if (!is_asked) mailbox_.Send({*writer, kMailboxOfBackups}, AskBackup{occasion_});
  return outcome_;
}

}  // namespace cartwheel::server
