// This node's part in the moments that it or other nodes take (docs/internals/moments.md). It holds
// writes back, freezes its records, and answers with their pieces until the moment is released.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/replica/record_watcher.h"
#include "server/features/moment/change_journal.h"
#include "server/features/moment/mailbox.h"
#include "server/invoke/turn_part.h"
#include "server/text/now.h"

namespace cartwheel::server {

class BlockRunner;
class ClusterCalls;
struct Statistics;

class Moments final : public TurnPart, cluster::RecordWatcher {
 public:
  // All arguments must outlive this object. `calls` is nullptr on a node without peers.
  Moments(const Member& member, cluster::Replica& replica, ClusterCalls* calls,
          const BlockRunner& blocks, const Statistics& statistics, uint64_t seed);
  ~Moments() override;

  PostOffice& post() { return post_; }
  // No moment is going to have a base before this one.
  void ForgetBefore(int64_t base);
  size_t size() const { return shares_.size(); }

  void On(cluster::NodeId from, const cluster::MomentTalk& talk, Now /*now*/) {
    post_.Receive(from, talk.bytes);
  }
  void PeerDown(cluster::NodeId peer, Now /*now*/) override { post_.PeerDown(peer); }
  void BeforeCommit(Now now) override {
    if (!mailbox_.empty()) ReadLetters(now);
  }
  void AfterCommit(const storage::Error* failure, Now now) override {
    if (!shares_.empty() || !answers_.empty()) Advance(failure, now);
  }
  int64_t NextDeadline() const override { return mailbox_.empty() ? due_us_ : 0; }

 private:
  struct Share;
  struct Base {
    ChangeJournal::Mark mark;
    std::string sources;  // as in MomentStep
  };

  void BeforeChange(std::string_view store_key) override;
  void BeforeFlush(std::optional<cluster::Database> database) override;

  void ReadLetters(Now now);
  void On(MailAddress from, const MomentStep& step, Now now);
  Pieces Answer(cluster::NodeId from, const AskPieces& ask);
  void Advance(const storage::Error* failure, Now now);
  std::optional<std::string> TryStep(Share& share);
  bool IsDrained(Share& share);
  bool AreCoordinatorsHeld(const Share& share) const;
  void Freeze(Share& share);
  cluster::PartitionSet WithOutcomes() const;
  std::optional<std::string_view> ChangesOf(const Share& share, cluster::Partition partition) const;
  void Drop(const Share& share);

  const Member& member_;
  cluster::Replica& replica_;
  ClusterCalls* calls_;
  const BlockRunner& blocks_;
  const Statistics& statistics_;
  PostOffice post_;
  Mailbox mailbox_{post_, kMailboxOfMoments};
  ChangeJournal journal_;
  std::map<int64_t, Base> bases_;
  std::map<MailAddress, std::unique_ptr<Share>> shares_;
  // They wait for the commit, which tells whether the disk has failed a read.
  std::vector<std::pair<MailAddress, Pieces>> answers_;
  uint64_t snapshots_ = 0;
  int64_t due_us_ = INT64_MAX;
};

}  // namespace cartwheel::server
