#include "server/features/transfer/redis_import.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/text/log.h"

namespace cartwheel::server {

RedisImport::RedisImport(Dialer& dialer, AccessControl& access, SourceOptions options,
                         int databases)
    : Import(dialer, databases),
      access_(access),
      map_(dialer, std::move(options)),
      copies_(AddLoader(Loader::Source::kCopies)),
      copier_(dialer, map_, copies_, databases),
      shared_{dialer, map_, copier_, tally_, databases} {}

bool RedisImport::Work(Now now, ImportStatus& status) {
  using enum ImportStatus::State;
  has_new_map_ = map_.Work(now.monotonic_us) || has_new_map_;
  if (!map_.error().empty()) copies_.queue().Fail(map_.error());
  // The copier's loader first learns whether there are keys already.
  if (has_new_map_ && !cutover_ && (!shards_.empty() || copies_.queue().is_idle())) FollowMap();
  if (copier_.awaits_quiet() && AreIdleBut(copies_)) copier_.NoteQuiet();
  bool more = false;
  for (Shard& shard : shards_)
    more =
        shard.Work(now, !copier_.awaits_quiet() && !(cutover_ && cutover_->is_copying())) || more;
  const auto outcome = CutOver(now);
  if (!shards_.empty()) more = copier_.Work(now, cutover_ && cutover_->is_urgent()) || more;
  if (!is_loaded_ && !copier_.trouble().empty()) copies_.queue().Fail(copier_.trouble());
  status.state = outcome == "" ? kDone : StateNow();
  status.error = outcome.value_or(status.state == kFailed ? Failure() : Trouble());
  status.remark = Remark(status.state);
  ShowProgress(now, status);
  return more || (copier_.awaits_quiet() && AreIdleBut(copies_));
}

// ---- the primaries

// A replica that has taken over goes on with its primary's stream. The old primary is listed
// without slots for a moment, and is no new shard.
void RedisImport::FollowMap() {
  has_new_map_ = false;
  const std::vector<Primary>& primaries = map_.primaries();
  if (shards_.empty()) {
    for (const Primary& primary : primaries) AddShard(primary, primary.slots);
    return;
  }
  for (auto shard = shards_.begin(); shard != shards_.end();) {
    auto next = std::ranges::find(primaries, shard->primary().id, &Primary::id);
    const auto takes_over = [&](const Primary& each) {
      const auto is_followed = [&](const Shard& other) { return other.primary().id == each.id; };
      return shard->HasOrHad(each.id) && each.slots.any() &&
             std::ranges::none_of(shards_, is_followed);
    };
    if (next == primaries.end() || next->slots.none()) {
      const auto successor = std::ranges::find_if(primaries, takes_over);
      if (successor != primaries.end()) next = successor;
    }
    if (next != primaries.end()) {
      shard++->Follow(*next);
      continue;
    }
    LogNotice(shard->primary().address.name() + " is no primary of the source any more");
    shard->Retire();
    shard = shards_.erase(shard);
  }
  for (const Primary& primary : primaries) {
    const auto is_known = [&](const Shard& shard) {
      return shard.primary().id == primary.id ||
             (shard.HasOrHad(primary.id) && primary.slots.none());
    };
    if (std::ranges::none_of(shards_, is_known)) AddShard(primary, {});
  }
}

void RedisImport::AddShard(const Primary& primary, const SlotSet& home) {
  if (map_.has_failover()) LogNotice("the import follows the primary at " + primary.address.name());
  Shard& shard = shards_.emplace_back(shared_, AddLoader(Loader::Source::kLive), primary, home);
  if (is_accepted_) shard.BePatient();
}

// Whether a Sentinel or the cluster names a primary that the shards do not follow.
bool RedisImport::HasOtherPrimaries() const {
  return std::ranges::any_of(map_.primaries(), [this](const Primary& primary) {
    return primary.slots.any() && std::ranges::none_of(shards_, [&](const Shard& shard) {
             return shard.primary().address == primary.address;
           });
  });
}

// Returns how a cutover has ended, or nullopt.
std::optional<std::string> RedisImport::CutOver(Now now) {
  if (!wanted_cutover_) return std::nullopt;
  if (!cutover_) cutover_.emplace(shared_, shards_, access_, *wanted_cutover_, now);
  if (const std::string why = Failure(); !why.empty()) cutover_->Abort(why);
  if (HasOtherPrimaries()) cutover_->Abort("the source's primaries have just changed; try again");
  auto outcome = cutover_->Work(now, CountUncertainKeys());
  if (!outcome) return std::nullopt;
  left_out_ = cutover_->WhatIsLeftOut();
  cutover_.reset();
  wanted_cutover_.reset();
  if (!outcome->empty()) LogWarning("the cutover has failed: " + *outcome);
  return outcome;
}

// ---- the status

// A cutover takes its fences away before the import fails.
ImportStatus::State RedisImport::StateNow() {
  using enum ImportStatus::State;
  if (wanted_cutover_) return kCuttingOver;
  if (!Failure().empty()) return kFailed;
  const auto is_connected = [](const Shard& each) {
    return each.is_accepted() && each.trouble().empty();
  };
  if (shards_.empty() || !std::ranges::all_of(shards_, is_connected)) return kConnecting;
  if (!std::exchange(is_accepted_, true) && map_.has_failover()) {
    for (Shard& shard : shards_) shard.BePatient();
  }
  if (!std::ranges::all_of(shards_, &Shard::has_snapshot)) return kLoading;
  is_loaded_ = is_loaded_ || copier_.is_idle() || (copier_.is_close() && copier_.steps() > 0);
  return is_loaded_ ? kFollowing : kLoading;
}

std::string RedisImport::Trouble() const {
  for (const Shard& shard : shards_) {
    if (std::string why = shard.trouble(); !why.empty()) return why;
  }
  return copier_.trouble();
}

std::string RedisImport::Remark(ImportStatus::State state) const {
  if (state != ImportStatus::State::kDone) {
    const auto scans = std::ranges::find_if(shards_, &Shard::scans);
    if (scans == shards_.end()) return "";
    return scans->method() == "scan"
               ? "the source has no replication, notifications or tracking for the import. So the "
                 "cutover copies all keys again, while no client may write"
               : fmt::format(
                     "the import scans the source, and follows it by {}. Until the cutover, keys "
                     "may be of different moments",
                     scans->method());
  }
  return left_out_;
}

void RedisImport::ShowProgress(Now now, ImportStatus& status) {
  uint64_t keys = 0;
  status.primaries = shards_.size();
  status.method = shards_.empty() ? "" : shards_.front().method();
  status.lag_bytes = 0;
  status.keys_in_doubt = copier_.backlog();
  for (const Shard& shard : shards_) {
    keys += shard.keys();
    status.lag_bytes += shard.lag_bytes();
    status.keys_in_doubt += shard.keys_in_doubt();
    if (shard.scans()) status.method = shard.method();
  }
  if (status.state != ImportStatus::State::kLoading) return progress_.reset();
  if (!progress_) progress_.emplace("importing", now.monotonic_us);
  const uint64_t read = tally_.counts.keys;
  progress_->Update(std::min(keys, read - std::min<uint64_t>(read, copier_.backlog())), keys,
                    now.monotonic_us);
}

}  // namespace cartwheel::server
