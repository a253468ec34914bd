#include "server/watch/long_work.h"

#include <algorithm>
#include <utility>

#include "cluster/replica/replica.h"
#include "cluster/ring/moves.h"
#include "server/features/backup/backups.h"
#include "server/features/transfer/exporter.h"
#include "server/features/transfer/importer.h"
#include "server/features/transfer/transfers.h"
#include "server/peers/member.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"
#include "server/table/parts.h"

namespace cartwheel::server {

void LongWork::Countdown::Update(const char* what, uint64_t left, int64_t now_us) {
  total = left == 0 ? 0 : std::max(total, left);
  if (left == 0) return progress.reset();
  if (!progress) progress.emplace(what, now_us);
  progress->Update(total - left, total, now_us);
}

void LongWork::Look(int64_t now_us) {
  constexpr int64_t kEveryUs = 250'000;
  if (now_us < next_us_) return;
  next_us_ = now_us + kEveryUs;
  const storage::Persistence state = parts_.replica.engine().persistence();
  if (std::exchange(flushes_, state.flushes) != state.flushes || !state.flush_running)
    flush_.reset();
  if (state.flush_running && !flush_)
    flush_.emplace(state.flush_packs ? "flushing and packing" : "flushing", now_us);
  if (flush_) flush_->Update(state.flush_entries_done, state.flush_entries, now_us);
  if (!parts_.member.has_peers()) return;
  const MembershipDriver* const members = parts_.member.driver();
  const auto* const topology = members == nullptr ? nullptr : members->membership().topology();
  moves_.Update("moving partitions", topology == nullptr ? 0 : CopiesToMove(*topology), now_us);
  const bool fills = !moves_.progress && !parts_.member.links().empty();
  filling_.Update("filling partitions",
                  fills ? parts_.member.node().repair().fetcher().progress().partitions : 0,
                  now_us);
}

// Counts, not places: another member chooses which partitions move.
uint64_t LongWork::CopiesToMove(const cluster::Topology& topology) {
  if (topology.moves.empty() && (!moves_.progress || !topology.halt.empty() || IsSettled(topology)))
    return 0;
  if (auto owning = OwningMembers(topology);
      !owning.empty() && (owning != target_of_ || topology.n != target_n_)) {
    target_n_ = topology.n;
    target_of_ = std::move(owning);
    target_.clear();
    for (const cluster::NodeId node : TargetOf(topology).nodes) ++target_[node];
  }
  std::map<cluster::NodeId, int64_t> missing = target_;
  for (const cluster::NodeId node : topology.owners.nodes) --missing[node];
  uint64_t left = 0;
  uint64_t arrived = 0;
  for (const cluster::TopologyMember& member : topology.members) {
    left += static_cast<uint64_t>(std::max<int64_t>(missing[member.node], 0));
    if (const auto* const news = parts_.member.driver()->membership().roster().NewsOf(member.node))
      arrived += news->arrived.size();
  }
  arrived += static_cast<uint64_t>(
      std::ranges::count(topology.moves, cluster::MoveStep::kSwitch, &cluster::Move::step));
  return std::max(left, arrived + 1) - arrived;
}

std::vector<const Progress*> LongWork::UnderWay() const {
  std::vector<const Progress*> all = {
      parts_.transfers.importer.progress(), parts_.transfers.exporter.progress(),
      parts_.backups.office.progress(), parts_.backups.tasks.restore_progress()};
  for (const auto* const each : {&moves_.progress, &filling_.progress, &flush_})
    all.push_back(*each ? &**each : nullptr);
  std::erase(all, nullptr);
  return all;
}

}  // namespace cartwheel::server
