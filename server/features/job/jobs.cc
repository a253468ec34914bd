#include "server/features/job/jobs.h"

#include <utility>
#include <vector>

#include "cluster/base/rendezvous.h"
#include "server/core/server_options.h"
#include "server/features/moment/moment.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

uint64_t SeedOfJobs(const CoreParts& core) {
  uint64_t state = core.options.seed + 1;
  if (!core.member.has_peers()) return state;
  for (const uint64_t more :
       {core.member.options().boot_nonce, std::to_underlying(core.member.self())})
    state = cluster::NextRandom(state) ^ more;
  return state;
}

}  // namespace

Jobs::Jobs(const CoreParts& core, PostOffice& post, Now now)
    : config_(core.config),
      replica_(core.replica),
      post_(post),
      random_state_(SeedOfJobs(core)),
      turns_(now),
      store_(core.member.has_peers() ? NewClusterJobStore(core, turns_, NewId())
                                     : NewLoneJobStore(core, turns_)) {}

uint64_t Jobs::NewId() {
  return cluster::NextRandom(random_state_) | 1;
}

// ---- the records

// An attempt that has failed may take effect later. The next one then finds what it wanted.
template <typename Result>
Task<Result> Jobs::Persist(std::function<Task<Result>()> attempt) {
  constexpr int64_t kDeadlines = 10;
  std::optional<int64_t> until_us;
  for (;;) {
    Task<Result> task = attempt();
    Result result = co_await task;
    if (result || config_.dyn_read_only) co_return result;
    if (!until_us) until_us = turns_.now_us() + kDeadlines * config_.dyn_deadline * 1000;
    if (turns_.now_us() >= *until_us) co_return result;
    co_await turns_.Sleep(50'000);
  }
}

Task<OrError<std::string>> Jobs::Replace(std::string expected, std::string desired,
                                         const Switch* with) {
  return Persist<OrError<std::string>>([this, expected = std::move(expected),
                                        desired = std::move(desired),
                                        with] { return store_->Replace(expected, desired, with); });
}

Task<OrError<>> Jobs::Write(std::span<const Parcel> parcels) {
  return Persist<OrError<>>([this, parcels] { return store_->Write(parcels); });
}

Task<OrError<>> Jobs::AwaitSweep(cluster::DatabaseSet databases) {
  return Persist<OrError<>>([this, databases] { return store_->AwaitSweep(databases); });
}

// ---- who runs the job

// An import ends with its runner, but a restore goes on.
Task<OrError<std::string>> Jobs::Begin(Job job) {
  const std::string desired = job.Encode();
  for (std::string expected;;) {
    const OrError<std::string> found = co_await Replace(expected, desired);
    if (!found) co_return std::unexpected("the cluster cannot agree on this job: " + found.error());
    if (*found == desired) co_return "";
    expected = *found;
    const std::optional<Job> other = Job::Decode(expected);
    if (other && other->id == job.id) co_return std::unexpected("this node was out of reach");
    if (!other || other->is_cancelled) continue;
    if (other->kind == Job::Kind::kRestore)
      co_return Describe(*other) + "; DYN.BACKUP CANCEL ends it";
    const bool is_running = co_await IsRunning(*other);
    if (is_running) co_return Describe(*other) + "; DYN.IMPORT STOP there ends it";
  }
}

std::string Jobs::Describe(const Job& job) const {
  return (job.kind == Job::Kind::kRestore ? "a restore runs at " : "an import runs at ") +
         (member().has_peers() ? NameOfNode(member(), job.runner) : "this node");
}

void Jobs::SetRunning(uint64_t job, bool is_running) {
  is_running ? void(running_.insert(job)) : void(running_.erase(job));
}

// A link that breaks may be back in a moment.
Task<bool> Jobs::IsRunning(Job job) {
  constexpr int kQuestions = 30;
  if (!member().has_peers() || job.runner == member().self()) co_return running_.contains(job.id);
  Mailbox mailbox(post_);
  for (int i = 0; i < kQuestions; ++i) {
    mailbox.Send({job.runner, kMailboxOfJobs}, AskJob{job.id});
    co_await turns_.Sleep(i == 0 ? 5'000 : config_.dyn_deadline * 100);
    for (const Letter& letter : mailbox.Take()) {
      if (const auto* const told = std::get_if<TellJob>(&letter.message)) co_return told->runs;
    }
  }
  co_return false;
}

// ---- the turn

void Jobs::Tick(Now now) {
  if (now.monotonic_us < NextDeadline()) return turns_.Resume(now);
  for (const auto& [from, message] : mailbox_.Take()) {
    if (const auto* const ask = std::get_if<AskJob>(&message))
      mailbox_.Send(from, TellJob{running_.contains(ask->job)});
  }
  store_->Tick(now);
  turns_.Resume(now);
}

int64_t Jobs::NextDeadline() const {
  return mailbox_.empty() ? std::min(turns_.NextDeadline(), store_->NextDeadline()) : 0;
}

void Jobs::Inspect(Now now) {
  using Kind = cluster::BlockRecordName::Kind;
  if (now.monotonic_us < clear_up_at_us_ || (clearing_ && !clearing_->is_done())) return;
  // The job's record may be damaged.
  const bool spares_parcels =
      replica_.block_records().flushing().any() && !IsPlanted(Mutation::kEndsJobBeforeSweep);
  bool has_job = false;
  std::vector<Parcel> parcels;
  for (const auto& [name, record] : replica_.block_records().all()) {
    if (record.name.kind < Kind::kJob || !store_->Coordinates(name)) continue;
    has_job |= record.name.kind == Kind::kJob;
    if (record.name.kind == Kind::kParcel && !spares_parcels) parcels.push_back({name});
  }
  clear_up_at_us_ = now.monotonic_us + config_.dyn_deadline * 1000;
  if (has_job || !parcels.empty()) clearing_.emplace(ClearUp(has_job, std::move(parcels)));
}

// A job names its load before it writes a parcel. So a parcel that was here before the job is read,
// and is of another load, is left over.
Task<bool> Jobs::ClearUp(bool has_job, std::vector<Parcel> parcels) {
  constexpr size_t kErasedAtOnce = 256;
  const OrError<std::string> record = co_await Read();
  if (!record) co_return false;
  const std::optional<Job> job = Job::Decode(*record);
  std::erase_if(parcels, [&job](const Parcel& parcel) {
    return job && cluster::BlockRecordName::Decode(parcel.name)->block == job->load &&
           !IsPlanted(Mutation::kErasesParcelsInUse);
  });
  for (size_t first = 0; first < parcels.size(); first += kErasedAtOnce) {
    const OrError<> erased = co_await Write(
        std::span(parcels).subspan(first, std::min(kErasedAtOnce, parcels.size() - first)));
    if (!erased) break;
  }
  if (!has_job || !job) co_return true;
  const bool is_running = co_await IsRunning(*job);
  if (is_running) co_return true;
  if (job->kind == Job::Kind::kImport || job->is_cancelled) {
    co_await Replace(*record, "");
  } else {
    go_on_(*job);
  }
  co_return true;
}

}  // namespace cartwheel::server
