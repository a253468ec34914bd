// Asks the node that writes the backups for a moment, or for a full backup.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/features/moment/mailbox.h"
#include "server/peers/question.h"

namespace cartwheel::server {

// Returns the member of the home with the largest id among those that serve. In a cluster of one
// team, that is the last to become the coordinator. Returns nullopt if this node reaches none.
std::optional<cluster::NodeId> WriterOfBackups(const Member& member);

class BackupQuestion {
 public:
  // `post` must outlive this object.
  BackupQuestion(PostOffice& post, Occasion occasion, int64_t until_us)
      : member_(post.member()), mailbox_(post), occasion_(occasion), question_(until_us) {}

  // The first call asks, and so does one after the writer has changed. Returns nullopt until it is
  // over; then why it has failed, or "".
  const std::optional<std::string>& Work(int64_t now_us);
  // Returns the writer's answer, or an empty one.
  const BackupAnswer& answer() const { return answer_; }

 private:
  const Member& member_;
  Mailbox mailbox_;
  Occasion occasion_;
  Question<> question_;
  std::optional<std::string> outcome_;
  BackupAnswer answer_;
};

}  // namespace cartwheel::server
