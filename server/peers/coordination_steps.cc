// Steps: what of them concerns other nodes.
#include <algorithm>
#include <map>
#include <utility>

#include "server/peers/cluster_errors.h"
#include "server/peers/coordination.h"
#include "server/session/key_map.h"

namespace cartwheel::server {
namespace {

// A script names nearly all of its keys at the first attempt, whether it has declared them or not.
constexpr int kMostRounds = 10;
constexpr std::string_view kAsksForEver =
    "ERR the script uses other keys each time it runs; in a cluster it has to declare them";

}  // namespace

void Coordination::BeginStep(Call& call, cluster::Time now) {
  call.access = Access::kUpdate;
  std::vector<size_t> indexes;
  KeyIndexesOf(*call.command, {call.args.data(), call.args.size()}, indexes);
  for (const size_t index : indexes) {
    call.request.keys.push_back({call.terms.database, call.args[index]});
  }
  indexes.empty() ? ready_.push_back(call.id) : Start(call, now);
}

std::optional<Coordination::Step> Coordination::NextStep(cluster::Time now) {
  while (!ready_.empty()) {
    const auto found = calls_.find(ready_.front());
    ready_.pop_front();
    if (found == calls_.end() || IsTooLate(*found->second, now) || !MayDecide(*found->second, now))
      continue;
    const Call& call = *found->second;
    if (running_ == 0) running_ = call.id;
    return Step{.id = call.id,
                .command = call.command,
                .args = {call.args.data(), call.args.size()},
                .database = call.terms.database,
                .protocol = call.terms.protocol,
                .keys = call.request.keys,
                .user = call.terms.user};
  }
  return std::nullopt;
}

void Coordination::EndStep(CallId id, std::string reply, const KeyView& view, cluster::Time now) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = *found->second;
  running_ = 0;
  if (call.decision != nullptr &&
      !node_.deciders().Holds(call.decision->partition, call.decision->term))
    return Fail(call, kDeposed);
  const auto deciding = Deciding(call);
  call.reply = std::move(reply);
  Plan plan;
  if (view.has_changes()) {
    std::map<cluster::KeyRef, size_t, KeyBefore> keys;
    for (size_t i = 0; i < call.request.keys.size(); ++i) keys.emplace(call.request.keys[i], i);
    for (const KeyView::Changed& changed : view.changes()) {
      const auto key = keys.emplace(changed.ref, call.request.keys.size());
      if (key.second) {  // COPY to another database
        call.request.keys.push_back(
            {changed.ref.database, call.request.more_keys.emplace_back(changed.ref.key)});
      }
      plan.push_back({key.first->second, changed.changes, changed.seen});
    }
  }
  AddConfirmations(call, plan);
  resp::ReplyWriter unused(call.reply, call.terms.protocol);
  WriteChanges(call, plan, now, unused);
}

void Coordination::FailStep(CallId id, std::string_view error) {
  const auto found = calls_.find(id);
  if (found != calls_.end()) Fail(*found->second, error);
}

void Coordination::AddKeys(CallId id, std::span<const std::string> keys, cluster::Time now) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  Call& call = *found->second;
  running_ = 0;
  if (++call.rounds > kMostRounds) return Fail(call, kAsksForEver);
  const bool has_no_key = call.request.keys.empty();
  for (const std::string& key : keys) {
    call.request.keys.push_back({call.terms.database, call.request.more_keys.emplace_back(key)});
  }
  // A script that has declared no key runs where its client is, and only an owner can decide.
  if (has_no_key && !store_.Owns(cluster::PartitionOfKey(call.request.keys[0].key))) {
    ++counts_.undecided_writes;
    call.ordering = Ordering::kMerges;
  }
  if (!BeginDecision(call, now)) ReadAgain(call, now);
}

}  // namespace cartwheel::server
