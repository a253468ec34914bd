// Without peers each call of the JobStore is one commit. The switch stores the intents and the
// outcome that a cluster would, so it goes on after a restart, also as a member.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "server/blocks/block_runner.h"
#include "server/blocks/spanning/sweep.h"
#include "server/features/job/job_store.h"
#include "server/invoke/pauses.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

class LoneJobStore final : public JobStore {
 public:
  LoneJobStore(const CoreParts& core, Turns& turns) : core_(core), turns_(turns) {
    FollowIntents();
  }

  Task<OrError<std::string>> Replace(std::string expected, std::string desired,
                                     const Switch* with) override;
  Task<OrError<>> Write(std::span<const Parcel> parcels) override;
  Task<OrError<>> AwaitSweep(cluster::DatabaseSet /*databases*/) override {
    while (sweeps_ && !has_commit_failed_) co_await turns_.Poll();
    co_return sweeps_ ? std::unexpected("the data directory takes no changes") : OrError<>();
  }
  bool Coordinates(std::string_view /*name*/) const override { return true; }

  void Tick(Now now) override;
  int64_t NextDeadline() const override { return sweeps_ && MayWrite() ? sweep_at_us_ : INT64_MAX; }
  void AfterCommit(const storage::Error* failure, Now now) override;

 private:
  using Kind = cluster::BlockRecordName::Kind;

  // A paused script may have stored some of its changes.
  bool MayWrite() const {
    return !core_.blocks.paused() && !core_.replica.engine().WritesMustWait();
  }
  void Store(std::string_view name, std::string_view bytes);
  void Make(const KeyView::Changed& changed);
  void StoreIntents(const Switch& with);
  void FollowIntents();
  Task<OrError<>> AwaitCommit();

  const CoreParts core_;
  Turns& turns_;
  bool sweeps_ = false;
  int64_t sweep_at_us_ = 0;
  bool has_commit_failed_ = false;  // the last one of a sweep
  bool has_swept_ = false;          // in this turn
  std::vector<std::optional<OrError<>>*> awaiting_commit_;
  cluster::Loaded loaded_;  // scratch, as is the next
  cluster::Effect effect_;
};

Task<OrError<std::string>> LoneJobStore::Replace(std::string expected, std::string desired,
                                                 const Switch* with) {
  do {
    co_await turns_.Sleep(MayWrite() ? 0 : 1'000);
  } while (!MayWrite() || (with != nullptr && sweeps_));
  const std::string name = cluster::JobName();
  const auto value = core_.replica.Read({0, name}, turns_.now().unix_ms()).value_or(std::nullopt);
  std::string record(value ? value->bytes : "");
  if (record != expected || expected == desired) co_return record;
  Store(name, desired);
  if (with != nullptr) StoreIntents(*with);
  const OrError<> committed = co_await AwaitCommit();
  co_return committed.transform([&] { return desired; });
}

Task<OrError<>> LoneJobStore::Write(std::span<const Parcel> parcels) {
  do {
    co_await turns_.Sleep(MayWrite() ? 0 : 1'000);
  } while (!MayWrite());
  for (const Parcel& parcel : parcels) Store(parcel.name, parcel.bytes);
  co_return co_await AwaitCommit();
}

Task<OrError<>> LoneJobStore::AwaitCommit() {
  std::optional<OrError<>> result;
  awaiting_commit_.push_back(&result);
  while (!result) co_await turns_.Sleep(0);
  co_return *result;
}

void LoneJobStore::AfterCommit(const storage::Error* failure, Now now) {
  constexpr int64_t kRestUs = 100'000;
  for (auto* const result : std::exchange(awaiting_commit_, {}))
    *result = failure == nullptr ? OrError<>() : std::unexpected(failure->message);
  if (std::exchange(has_swept_, false)) has_commit_failed_ = failure != nullptr;
  if (failure != nullptr) sweep_at_us_ = now.monotonic_us + kRestUs;
  if (sweeps_ || failure != nullptr) FollowIntents();
}

void LoneJobStore::Store(std::string_view name, std::string_view bytes) {
  const cluster::Change change =
      bytes.empty() ? cluster::Change::Delete() : cluster::Change::Put(bytes, cluster::kNoExpiry);
  Make({{0, name}, {&change, 1}});
}

void LoneJobStore::Make(const KeyView::Changed& changed) {
  core_.replica.Write(changed.ref, changed.changes, {.now_ms = turns_.now().unix_ms()}, loaded_,
                      effect_);
  core_.member.NoteChange();
}

void LoneJobStore::StoreIntents(const Switch& with) {
  const auto name_of = [&with](Kind kind, const StoredKey& key) {
    return cluster::BlockRecordName{kind, cluster::kHomeScope, with.refill.load, RefOf(key)}
        .Encode();
  };
  std::vector<StoredKey> keys;
  keys.reserve(cluster::kPartitions);
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition)
    keys.emplace_back(0, cluster::FlushKey(partition, with.databases));
  const std::string outcome = name_of(Kind::kOutcome, keys[0]);
  const std::string sweep = EncodeSweep({.refill = with.refill});
  const std::string intent =
      EncodeIntent({.outcome = outcome, .at_ms = turns_.now().unix_ms(), .changes = sweep});
  for (const StoredKey& key : keys) Store(name_of(Kind::kIntent, key), intent);
  Store(outcome, EncodeOutcome(keys));
  core_.replica.page_work().CancelHolds(
      [&with](const cluster::KeyRef& ref) { return with.databases[ref.database]; });
  FollowIntents();
}

void LoneJobStore::FollowIntents() {
  sweeps_ = core_.replica.block_records().flushing().any();
  core_.pauses.SetSwitching(sweeps_);
}

// A former member may have intents of a flush that has never committed.
void LoneJobStore::Tick(Now now) {
  if (now.monotonic_us < NextDeadline() || has_swept_) return;
  has_swept_ = true;
  std::vector<std::string> intents;
  std::vector<std::string> outcomes;
  std::vector<uint64_t> committed;
  const auto& records = core_.replica.block_records().all();
  for (const auto& [name, record] : records) {
    if (record.name.kind != Kind::kOutcome) continue;
    outcomes.push_back(name);
    committed.push_back(record.name.block);
  }
  for (const auto& [name, record] : records) {
    if (record.name.kind == Kind::kIntent && cluster::FlushedBy(record.name.ref.key).any())
      intents.push_back(name);
  }
  SweepStep step(core_.replica, now.unix_ms(), !has_commit_failed_);
  bool has_ended = true;
  for (const std::string& name : intents) {
    const bool is_due = std::ranges::contains(committed, records.find(name)->second.name.block);
    const auto progress = is_due ? step.Add(name) : SweepStep::Progress::kEnded;
    if (progress == SweepStep::Progress::kDamaged)
      LogWarning("a record of the restore is damaged, so a partition keeps its present keys");
    if (!is_due || progress == SweepStep::Progress::kDamaged) Store(name, "");
    has_ended = progress != SweepStep::Progress::kGoesOn;
    if (!has_ended) break;
  }
  if (!step.damaged_parcels().empty())
    LogWarning("a parcel of the restore is damaged, so its keys are missing; restore again");
  for (const KeyView::Changed& changed : step.Finish()) Make(changed);
  if (!has_ended) return;
  for (const std::string& name : outcomes) Store(name, "");
}

}  // namespace

std::unique_ptr<JobStore> NewLoneJobStore(const CoreParts& core, Turns& turns) {
  return std::make_unique<LoneJobStore>(core, turns);
}

}  // namespace cartwheel::server
