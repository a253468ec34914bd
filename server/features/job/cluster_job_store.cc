// In a cluster each call of the JobStore is a spanning block, and the switch is a flush in it.
#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include "cluster/base/rendezvous.h"
#include "cluster/wire/change_codec.h"
#include "server/blocks/spanning/block_attempt.h"
#include "server/blocks/spanning/spanning_blocks.h"
#include "server/features/job/job_store.h"
#include "server/peers/node_driver.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

std::string ChangesToStore(std::string_view bytes) {
  const cluster::Change change =
      bytes.empty() ? cluster::Change::Delete() : cluster::Change::Put(bytes, cluster::kNoExpiry);
  return cluster::EncodeChanges({&change, 1});
}

Action ImportOf(std::string_view name, std::string_view changes) {
  Action action = Action::On({0, name}, Action::Kind::kImport);
  action.words.push_back(changes);
  return action;
}

Task<OrError<>> End(BlockAttempt& attempt) {
  const std::optional<Reply> failure = co_await attempt.End();
  co_return failure ? std::unexpected(std::string(ErrorTextOf(failure->bytes))) : OrError<>();
}

class ClusterJobStore final : public JobStore {
 public:
  ClusterJobStore(const CoreParts& core, Turns& turns, uint64_t seed)
      : member_(core.member), calls_(core.spanning->calls()), turns_(turns), random_state_(seed) {}

  Task<OrError<std::string>> Replace(std::string expected, std::string desired,
                                     const Switch* with) override;
  Task<OrError<>> Write(std::span<const Parcel> parcels) override;
  Task<OrError<>> AwaitSweep(cluster::DatabaseSet databases) override;
  bool Coordinates(std::string_view name) const override {
    return member_.is_formed() && member_.node().in_cluster() && member_.node().ring().is_home() &&
           calls_.routing().CoordinatorOf({0, name}) == member_.self();
  }
  void Tick(Now now) override { calls_.Resume(member_.node_driver().TimeOf(now)); }

 private:
  CallOptions OptionsInHome() const;
  StepHead NewHead();
  Task<OrError<>> WriteAtOneTeam(std::vector<const Parcel*> parcels);

  const Member& member_;
  StepCalls& calls_;
  Turns& turns_;
  uint64_t random_state_;
};

CallOptions ClusterJobStore::OptionsInHome() const {
  CallOptions options{.levels = member_.default_levels()};
  options.levels.decides_locally = options.levels.writes_in_home = false;
  options.levels.regions = 1;
  return options;
}

StepHead ClusterJobStore::NewHead() {
  StepHead head;
  head.branch.block = cluster::NextRandom(random_state_);
  head.age = {calls_.now().unix_ms * 1000, head.branch.block};
  return head;
}

// No batch of keys gets other tags while the flush keys are held or have intents.
Task<OrError<std::string>> ClusterJobStore::Replace(std::string expected, std::string desired,
                                                    const Switch* with) {
  co_await turns_.Sleep(0);  // so that `calls_` knows the time
  if (const std::string why = member_.WhyNotServing(); !why.empty()) co_return std::unexpected(why);
  const CallOptions options = OptionsInHome();
  BlockAttempt attempt(calls_, NewHead(), options);
  const std::string name = cluster::JobName();
  Action action = Action::On({0, name}, Action::Kind::kExport);
  const std::vector<Reply> read = co_await attempt.RunOnAnyKeys({&action, 1});
  if (read[0].summary.is_error()) attempt.Fail(read[0]);
  const auto value = attempt.has_failed() ? std::nullopt : cluster::DecodeChanges(read[0].bytes);
  std::string record(value && !value->empty() ? value->front().bytes() : "");
  const bool skips_look = with != nullptr && IsPlanted(Mutation::kSwitchesWithoutJob);
  if (!attempt.has_failed() && expected != desired && (record == expected || skips_look)) {
    if (with != nullptr) co_await attempt.Flush(with->databases, with->refill);
    if (with != nullptr && member_.tagging().epoch != with->tagging_epoch)
      attempt.Fail(ErrorReply("ERR the tag rules have changed meanwhile"));
    const std::string changes = ChangesToStore(desired);
    action = ImportOf(name, changes);
    co_await attempt.RunOnAnyKeys({&action, 1});
    record = desired;
  }
  const OrError<> ended = co_await End(attempt);
  co_return ended.transform([&record] { return record; });
}

// A block of one team needs no intents, which would be further copies of the parcels.
Task<OrError<>> ClusterJobStore::Write(std::span<const Parcel> parcels) {
  co_await turns_.Sleep(0);
  if (const std::string why = member_.WhyNotServing(); !why.empty()) co_return std::unexpected(why);
  std::vector<std::vector<const Parcel*>> by_team;
  for (const Parcel& parcel : parcels) {
    const auto team = std::ranges::find_if(by_team, [&](const auto& others) {
      return calls_.routing().HaveOneTeam(cluster::PartitionOfKey(others[0]->name),
                                          cluster::PartitionOfKey(parcel.name));
    });
    (team == by_team.end() ? by_team.emplace_back() : *team).push_back(&parcel);
  }
  std::deque<Task<OrError<>>> blocks;
  for (auto& of_team : by_team) blocks.push_back(WriteAtOneTeam(std::move(of_team)));
  OrError<> result;
  for (Task<OrError<>>& block : blocks) {
    OrError<> written = co_await block;
    if (result) result = std::move(written);
  }
  co_return result;
}

// A block that reads the flush keys waits for their intents. A listing would not, in another
// region.
Task<OrError<>> ClusterJobStore::AwaitSweep(cluster::DatabaseSet databases) {
  co_await turns_.Sleep(0);
  if (const std::string why = member_.WhyNotServing(); !why.empty()) co_return std::unexpected(why);
  const CallOptions options = OptionsInHome();
  BlockAttempt attempt(calls_, NewHead(), options);
  std::deque<std::string> keys;
  std::vector<Action> actions(cluster::kPartitions);
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition)
    actions[partition] = Action::On({0, keys.emplace_back(cluster::FlushKey(partition, databases))},
                                    Action::Kind::kPresence);
  co_await attempt.RunOnAnyKeys(actions);
  co_return co_await End(attempt);
}

Task<OrError<>> ClusterJobStore::WriteAtOneTeam(std::vector<const Parcel*> parcels) {
  const CallOptions options = OptionsInHome();
  BlockAttempt attempt(calls_, NewHead(), options);
  std::deque<std::string> changes;
  std::vector<Action> actions;
  actions.reserve(parcels.size());
  for (const Parcel* const parcel : parcels)
    actions.push_back(ImportOf(parcel->name, changes.emplace_back(ChangesToStore(parcel->bytes))));
  co_await attempt.RunOnAnyKeys(actions);
  co_return co_await End(attempt);
}

}  // namespace

std::unique_ptr<JobStore> NewClusterJobStore(const CoreParts& core, Turns& turns, uint64_t seed) {
  return std::make_unique<ClusterJobStore>(core, turns, seed);
}

}  // namespace cartwheel::server
