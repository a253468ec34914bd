#include "server/calls/batch.h"

#include <algorithm>
#include <utility>

#include "server/calls/coordinated_call.h"
#include "server/execute/block.h"
#include "server/execute/stored_args.h"
#include "storage/check.h"

namespace cartwheel::server {

Batch::Batch(cluster::Node& node, const CallOptions& options, cluster::Time now)
    : node_(node), options_(options), now_(now), program_(EncodeTransaction({})) {}

// Outside the home a batch spans the teams of its own region.
bool Batch::Suits(const Command& command, Args args, const CallOptions& options) const {
  const Ordering ordering = OrderingOf(command, args);
  const bool is_plain = command.HasFlag(kReadOnly) || IsPlainWrite(ordering);
  const bool is_of_region =
      node_.ring().is_home() || (ordering < Ordering::kInHome && !options.levels.writes_in_home &&
                                 !command.HasTrait(kShowsEntries));
  return is_plain && is_of_region && command.parse != nullptr && !options.is_second_attempt &&
         !command.HasTrait(kNeedsReplica) && !MayBlock(command, args) &&
         !UsesUnnamedKeys(command, args) && options.database == options_.database &&
         options.protocol == options_.protocol && options.levels == options_.levels &&
         options.no_touch == options_.no_touch &&
         node_.peers().version().AllSpeak(cluster::kExactProtocol);
}

bool Batch::Add(const Command& command, Args args, const CallOptions& options) {
  if (program_.size() >= kLineCreditBytes / 2 || !Suits(command, args, options)) return false;
  KeyIndexesOf(command, args, key_indexes_);
  if (key_indexes_.empty() || keys_ + key_indexes_.size() > kMostKeysOfBlock) return false;
  const auto is_held = [this](cluster::Partition partition) {
    return node_.teams().HeldTerm(partition) != cluster::kNoTerm;
  };
  std::optional<cluster::Partition> last = last_;
  size_t changes = 0;
  bool is_of_one_team = true;
  for (const size_t index : key_indexes_) {
    const cluster::Partition partition = cluster::PartitionOfKey(args[index]);
    const cluster::Way way = node_.ways().To(partition, now_.monotonic_us);
    if (!way.exists || way.lacks_room) return false;
    const cluster::Partition before = std::exchange(last, partition).value_or(partition);
    if (node_.routing().HaveOneTeam(before, partition)) continue;
    is_of_one_team &= index == key_indexes_[0];
    changes += is_of_one_team && is_held(before) && is_held(partition) ? 0 : 1;
  }
  last_ = last;
  changes_of_team_ += changes;
  keys_ += key_indexes_.size();
  ++size_;
  ordering_ = std::max(ordering_, OrderingOf(command, args));
  may_be_validated_ &=
      command.HasFlag(kReadOnly) && (is_of_one_team || command.gather != Gather::kNever);
  AppendToTransaction(args, program_);
  return true;
}

// A validated read takes two round trips. A spanning block takes four, of which three are entries.
bool Batch::is_worthwhile() const {
  return size_ > 1 && changes_of_team_ >= (may_be_validated_ ? 2 : 4);
}

std::array<std::string_view, 4> Batch::Encode() {
  storage::Check(size_ > 0 && ordering_ < Ordering::kLinearizable, "a batch has plain calls");
  return {kBatch.name, program_, "0", WordOf(ordering_)};
}

}  // namespace cartwheel::server
