// Fetches the pieces of a moment: each partition from one of its sources, this node if possible. If
// that source fails, another one goes on. So the partitions that have only one source come first.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/features/moment/moment.h"

namespace cartwheel::server {

class MomentReader {
 public:
  // How far a reading has got. The cursor is in a partition that `source` has begun to send.
  struct Place {
    cluster::PartitionSet done{};
    cluster::NodeId source = cluster::kNoNode;
    MomentCursor cursor{};

    bool has_begun(cluster::Partition partition) const {
      return done[partition] || (partition == cursor.partition && !cursor.store_key.empty());
    }
  };

  // `moment` has been taken, and must outlive this object. With kChanges, a partition whose changes
  // no source knows is read whole.
  MomentReader(const Moment& moment, Reading reading)
      : moment_(moment), reading_(reading), sources_(moment.sources()), mailbox_(moment.post()) {}

  // Asks for about so many bytes, unless a question is open. Returns why the reading has failed, or
  // "".
  std::string Ask(uint64_t bytes, Now now);
  // Returns the pieces that have come.
  std::string Take(Now now);

  Place place() const { return {done_, source_.value_or(cluster::kNoNode), ask_.from}; }
  // Leaves out what a reading of kRecords has got from an earlier moment. `changes` has read the
  // changes since then. Call it first.
  void GoOnFrom(const Place& place, const MomentReader& changes);
  // Returns Pieces::activity of the last answer.
  uint64_t activity() const { return activity_; }

  bool is_done() const { return done_.all(); }
  size_t partitions_done() const { return done_.count(); }
  // Returns the partitions that are still to be read, and have only one source, which is a peer.
  cluster::PartitionSet AtRisk() const;
  bool is_asking() const { return asked_us_.has_value(); }

 private:
  void Advance(MomentCursor next);
  void GiveUp(cluster::NodeId node, const std::string& why);
  bool IsSilent(Now now) const;
  bool ChooseSource();

  const Moment& moment_;
  Reading reading_;
  MomentSources sources_;
  Mailbox mailbox_;
  cluster::PartitionSet done_;
  std::optional<cluster::NodeId> source_;
  AskPieces ask_;
  std::optional<int64_t> asked_us_;
  std::string trouble_;
  uint64_t activity_ = 0;
  std::map<cluster::NodeId, cluster::PartitionSet> sent_by_;
};

}  // namespace cartwheel::server
