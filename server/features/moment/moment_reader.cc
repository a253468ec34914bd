#include "server/features/moment/moment_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "cluster/coordinator/node.h"

namespace cartwheel::server {

std::string MomentReader::Take(Now now) {
  std::string read;
  for (auto& [from, message] : mailbox_.Take()) {
    auto* const pieces = std::get_if<Pieces>(&message);
    if (pieces == nullptr || !pieces->error.empty()) {
      GiveUp(from.node, pieces == nullptr ? "is lost" : pieces->error);
    } else if (from.node == source_ && is_asking()) {
      read = std::move(pieces->bytes);
      activity_ = pieces->activity;
      Advance(std::move(pieces->next));
    }
  }
  if (is_asking() && IsSilent(now)) GiveUp(*source_, "does not answer");
  return read;
}

std::string MomentReader::Ask(uint64_t bytes, Now now) {
  if (is_asking() || is_done()) return "";
  if (!source_ && !ChooseSource()) return trouble_ + ", and no other node has its partitions";
  ask_.bytes = bytes;
  asked_us_ = now.monotonic_us;
  mailbox_.Send({*source_, kMailboxOfMoments}, ask_);
  return "";
}

// A page that the source has split meanwhile may now stand before the cursor. Only that node's own
// changes are sure to have it.
void MomentReader::GoOnFrom(const Place& place, const MomentReader& changes) {
  done_ = place.done;
  if (place.cursor.store_key.empty()) return;
  const auto partition = cluster::PartitionSet().set(place.cursor.partition);
  const auto sent = changes.sent_by_.find(place.source);
  if (sent == changes.sent_by_.end() || (sent->second & partition).none() ||
      !sources_.contains(place.source))
    return;
  source_ = place.source;
  ask_ = {moment_.id(), reading_, BitsOfPartitions(partition), place.cursor};
}

void MomentReader::Advance(MomentCursor next) {
  asked_us_.reset();
  for (auto partition = ask_.from.partition;
       partition < std::min<int>(next.partition, cluster::kPartitions); ++partition) {
    if (!HasPartition(ask_.partitions, partition)) continue;
    done_.set(partition);
    sent_by_[*source_].set(partition);
  }
  if (next.partition >= cluster::kPartitions) source_.reset();
  ask_.from = source_ ? std::move(next) : MomentCursor{};
}

void MomentReader::GiveUp(cluster::NodeId node, const std::string& why) {
  if (sources_.erase(node) != 0) trouble_ = NameOfNode(moment_.post().member(), node) + ' ' + why;
  if (node != source_) return;
  source_.reset();
  asked_us_.reset();
  if (reading_ != Reading::kKeys) ask_.from = {};
}

bool MomentReader::IsSilent(Now now) const {
  const Member& member = moment_.post().member();
  return source_ != member.self() &&
         now.monotonic_us - *asked_us_ >
             (member.node().routing().IsHealthy(*source_) ? 60'000'000 : 2'000'000);
}

cluster::PartitionSet MomentReader::AtRisk() const {
  cluster::PartitionSet at_one;
  cluster::PartitionSet safe = done_;
  for (const auto& [node, source] : sources_) {
    safe |= node == moment_.post().member().self() ? source.whole : source.whole & at_one;
    at_one |= source.whole;
  }
  return ~safe;
}

// A partition that has been begun is finished first.
bool MomentReader::ChooseSource() {
  const bool goes_on = !ask_.from.store_key.empty();
  cluster::PartitionSet wanted =
      goes_on ? cluster::PartitionSet().set(ask_.from.partition) : AtRisk();
  if (wanted.none()) wanted = ~done_;
  std::vector<cluster::NodeId> nodes;
  for (const auto& [node, source] : sources_)
    nodes.insert(node == moment_.post().member().self() ? nodes.begin() : nodes.end(), node);
  for (const Reading reading :
       {reading_, reading_ == Reading::kChanges ? Reading::kRecords : reading_}) {
    for (const cluster::NodeId node : nodes) {
      const MomentSource& source = sources_.at(node);
      const auto partitions =
          wanted & (reading == Reading::kChanges ? source.changes : source.whole);
      if (partitions.none()) continue;
      source_ = node;
      ask_ = {moment_.id(), reading, BitsOfPartitions(partitions),
              goes_on ? ask_.from : MomentCursor{}};
      return true;
    }
  }
  return false;
}

}  // namespace cartwheel::server
