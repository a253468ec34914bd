#include "server/features/transfer/cutover.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/features/transfer/source_users.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kFenceOption = "min-replicas-to-write";
constexpr int64_t kCloseBehindUs = 100'000;
constexpr int64_t kCatchUpWithinUs = 30'000'000;
constexpr int64_t kFencedStepUs = 5'000'000;  // for the rest of the changes, and between copies

// The first two answers are those to CONFIG GET.
std::string WhyNoFence(const SourceInfo& info, const std::vector<FlatReply>& answers) {
  if (answers[0].is_error) return "it answers " + answers[0].text;
  if (info.is_replica || answers[0].items.size() != 2 || answers[1].items.size() != 2 ||
      answers[1].items[1] == "0")
    return "it is a replica, or its min-replicas-max-lag is 0";
  if (!info.fences_scripts)
    return "before Redis 6.2.7, scripts write in spite of min-replicas-to-write";
  return "";
}

std::string WhyLate(size_t uncertain_keys) {
  if (uncertain_keys == 0) return "the import does not catch up with the source";
  return "an owner that does not answer may have uncertain writes of " +
         std::to_string(uncertain_keys) +
         " keys; try again when it is back, or after CLUSTER FORGET";
}

}  // namespace

Cutover::Cutover(const Shard::Shared& shared, std::list<Shard>& shards, AccessControl& access,
                 const CutoverOptions& options, Now now)
    : shared_(shared),
      access_(access),
      options_(options),
      asked_us_(now.monotonic_us),
      until_us_(now.monotonic_us + kCatchUpWithinUs),
      failures_before_(shared.copier.failures()) {
  for (Shard& shard : shards) {
    Part& part = parts_.emplace_back(Part{shard, {shared.dialer, shard.primary().address}});
    if (options_.fences) {
      part.client.Try({"CONFIG", "GET", kFenceOption});
      part.client.Try({"CONFIG", "GET", "min-replicas-max-lag"});
    }
    part.client.Try({"ACL", "LIST"});
    AskForState(part);
  }
}

// The slots come second, so they show each move whose commands are within the offset of INFO.
void Cutover::AskForState(Part& part) const {
  using enum SourceMap::Kind;
  part.client.Ask({"INFO", part.shard.scans() ? "all" : "default"});
  const SourceMap::Kind kind = shared_.map.kind();
  kind == kCluster || kind == kOneOfCluster ? part.client.Ask({"CLUSTER", "NODES"})
                                            : part.client.Try({"PING"});
}

std::optional<std::string> Cutover::Work(Now now, size_t uncertain_keys) {
  uncertain_keys_ = uncertain_keys;
  bool is_asking = false;
  for (Part& part : parts_) {
    const auto answers = part.client.Take(now.monotonic_us);
    if (answers && stage_ == Stage::kUnfencing && !*answers) {
      error_ += ". " + part.client.address().name() +
                " may still refuse writes: run CONFIG SET min-replicas-to-write " + part.unfenced +
                " there";
    } else if (answers && stage_ < Stage::kUnfencing) {
      const std::string why = *answers ? OnAnswers(part, **answers, now) : answers->error();
      if (!why.empty() && error_.empty()) error_ = why;
    }
    is_asking = is_asking || part.client.is_asking();
  }
  if (!is_asking) GoOn(now);
  return stage_ == Stage::kOver ? std::optional(error_) : std::nullopt;
}

// Returns why the cutover has to fail, or "".
std::string Cutover::OnAnswers(Part& part, const std::vector<FlatReply>& answers, Now now) {
  const SourceInfo info = ParseSourceInfo(answers.end()[-2].text);
  if (std::string why = part.shard.AimAt(info, answers.back().text); !why.empty()) return why;
  if (std::string why = WhyNotAllPrimaries(answers.back().text); !why.empty()) return why;
  if (stage_ != Stage::kLooking) return "";
  if (const std::string why = options_.fences ? WhyNoFence(info, answers) : ""; !why.empty())
    return NameOfServer(part.client.address()) + " cannot be fenced: " + why +
           ". Stop its writers, and add NOFENCE";
  if (options_.fences) part.unfenced = answers[0].items[1];
  OnUsers(part, answers.end()[-3], now);
  return "";
}

// A source that lets the import in without a password may well need no users.
void Cutover::OnUsers(const Part& part, const FlatReply& list, Now now) {
  if (list.is_error && (options_.brings_users || !part.client.address().auth.empty()))
    why_no_users_ = list.text;
  missing_users_.insert_range(TakeSourceUsers(list.items, options_.brings_users, access_, now));
}

std::string Cutover::WhatIsLeftOut() const {
  constexpr size_t kMostNames = 10;
  std::vector<std::string> all = shared_.tally.ListLeftOut();
  if (!missing_users_.empty()) {
    const auto names = missing_users_ | std::views::take(kMostNames) |
                       std::views::transform([](const std::string& name) { return Quoted(name); });
    all.push_back(fmt::format("{} users ({})", missing_users_.size(), fmt::join(names, " ")));
  }
  if (!why_no_users_.empty())
    all.push_back("any users, since the source answers ACL LIST with " + why_no_users_);
  if (stage_ == Stage::kOver &&
      (comparison_ ? comparison_->keys_only_here() > 0 : shared_.copier.has_skipped_recheck()))
    all.emplace_back(
        "deletions at the source, perhaps, as this server had keys before (DYN.IMPORT COMPARE "
        "lists the keys that are only here)");
  return all.empty() ? "" : fmt::format("left out: {}", fmt::join(all, ", "));
}

void Cutover::RefuseLeftOut() {
  if (const std::string what = WhatIsLeftOut(); !what.empty() && !options_.accepts_left_out) {
    const bool helps_users = !missing_users_.empty() && !options_.brings_users;
    Abort(what + (helps_users ? ". Add USERS to bring the users, or" : ". Add") +
          " ACCEPT to go on without");
  }
}

std::string Cutover::WhyNotAllPrimaries(std::string_view cluster_nodes) const {
  if (shared_.map.kind() != SourceMap::Kind::kCluster) return "";
  for (const Primary& primary : ParseClusterNodes(cluster_nodes, {}).primaries) {
    const auto is_it = [&](const Part& part) { return part.shard.primary().id == primary.id; };
    if (std::ranges::none_of(parts_, is_it))
      return "the import does not follow the primary at " + primary.address.name() +
             " yet; try again";
  }
  return "";
}

void Cutover::Abort(const std::string& why) {
  if (error_.empty()) error_ = why;
}

// Only while no primary is being asked, so that no fence can arrive after its removal.
void Cutover::GoOn(Now now) {
  const Copier& copier = shared_.copier;
  if (stage_ >= Stage::kUnfencing) {
    stage_ = Stage::kOver;
    return;
  }
  uint64_t steps = copier.steps();
  for (const Part& part : parts_) steps += part.shard.steps();
  // A comparison has its own timeouts.
  if ((std::exchange(steps_, steps) != steps && is_copying()) ||
      (stage_ == Stage::kComparing && uncertain_keys_ == 0))
    until_us_ = now.monotonic_us + kFencedStepUs;
  if (copier.failures() != failures_before_) Abort(copier.trouble());
  if (now.monotonic_us > until_us_) Abort(WhyLate(uncertain_keys_));
  if (stage_ == Stage::kLooking) RefuseLeftOut();
  if (error_.empty() && uncertain_keys_ > 0) return;
  if (!error_.empty()) {
    const bool is_fenced = options_.fences && is_urgent();
    stage_ = is_fenced ? Stage::kUnfencing : Stage::kOver;
    for (Part& part : parts_) {
      if (!is_fenced) continue;
      part.client.Ask({"CONFIG", "SET", kFenceOption, part.unfenced});
    }
  } else if (stage_ == Stage::kComparing) {
    Compare(now);
  } else if (is_copying()) {
    const auto is_idle = [](const Part& part) { return part.shard.is_idle(); };
    if (!copier.is_idle() || !std::ranges::all_of(parts_, is_idle)) return;
    if (std::ranges::none_of(parts_, [](const Part& part) { return part.shard.scans(); }))
      return End();
    stage_ = Stage::kComparing;
    comparison_.emplace(shared_);
    Compare(now);
  } else {
    if (stage_ == Stage::kLooking) stage_ = Stage::kCatchingUp;
    const auto is_caught_up = [](const Part& part) { return part.shard.is_caught_up(); };
    if (std::ranges::all_of(parts_, is_caught_up) && (is_urgent() || copier.is_close()))
      OnCaughtUp(now);
  }
}

void Cutover::Compare(Now now) {
  const auto is_equal = comparison_->Work(now);
  if (!is_equal) return Abort(is_equal.error());
  if (*is_equal) End();
}

// A failure goes back to a fenced stage, whose next step takes the fences away.
void Cutover::End() {
  const Stage fenced = std::exchange(stage_, Stage::kOver);
  RefuseLeftOut();
  if (!error_.empty()) stage_ = fenced;
}

void Cutover::OnCaughtUp(Now now) {
  if (stage_ == Stage::kDraining) {
    stage_ = Stage::kCopying;
    until_us_ = now.monotonic_us + kFencedStepUs;
    for (const Part& part : parts_) part.shard.BeginLastCopies();
    return GoOn(now);
  }
  if (now.monotonic_us - std::exchange(asked_us_, now.monotonic_us) <= kCloseBehindUs) {
    stage_ = Stage::kDraining;
    until_us_ = now.monotonic_us + kFencedStepUs;
  }
  for (Part& part : parts_) {
    if (options_.fences && stage_ == Stage::kDraining) {
      LogNotice(NameOfServer(part.client.address()) +
                " is told to refuse writes; CONFIG SET min-replicas-to-write " + part.unfenced +
                " there undoes that");
      part.client.Ask({"CONFIG", "SET", kFenceOption, "1000000"});
    }
    AskForState(part);
  }
}

}  // namespace cartwheel::server
