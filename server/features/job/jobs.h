// This node's part in the cluster's one job (docs/internals/restores.md). It tells whether it runs
// that job, and clears up after a runner that is gone.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "server/features/job/job.h"
#include "server/features/job/job_store.h"
#include "server/features/moment/mailbox.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class Jobs final : public TurnPart {
 public:
  // `post`, and all that `core` refers to, must outlive this object.
  Jobs(const CoreParts& core, PostOffice& post, Now now);

  // These are as in JobStore, but try again for ten times dyn-deadline.
  Task<OrError<std::string>> Replace(std::string expected, std::string desired,
                                     const Switch* with = nullptr);
  Task<OrError<std::string>> Read() { return Replace("", ""); }
  Task<OrError<>> Write(std::span<const Parcel> parcels);
  Task<OrError<>> AwaitSweep(cluster::DatabaseSet databases);

  // Makes `job` that of the cluster, and returns "". If another one runs, it returns a text that
  // names it. After an error `job` may have been stored.
  Task<OrError<std::string>> Begin(Job job);
  // Returns "a restore runs at the node at HOST:PORT", or the like.
  std::string Describe(const Job& job) const;

  // This node runs a job from before it stores its record. It says so to whoever asks.
  void SetRunning(uint64_t job, bool is_running);
  // `go_on` is called each second, at one node, for a restore whose runner is gone.
  void OnOrphan(std::function<void(const Job&)> go_on) { go_on_ = std::move(go_on); }
  // Returns a random number other than 0.
  uint64_t NewId();
  Turns& turns() { return turns_; }
  const Member& member() const { return post_.member(); }

  void Tick(Now now) override;
  int64_t NextDeadline() const override;
  void Inspect(Now now) override;
  void AfterCommit(const storage::Error* failure, Now now) override {
    store_->AfterCommit(failure, now);
  }

 private:
  template <typename Result>
  Task<Result> Persist(std::function<Task<Result>()> attempt);
  Task<bool> IsRunning(Job job);
  Task<bool> ClearUp(bool has_job, std::vector<Parcel> parcels);

  const Config& config_;
  cluster::Replica& replica_;
  PostOffice& post_;
  Mailbox mailbox_{post_, kMailboxOfJobs};
  uint64_t random_state_;
  Turns turns_;
  std::unique_ptr<JobStore> store_;
  std::set<uint64_t> running_;
  std::function<void(const Job&)> go_on_;
  int64_t clear_up_at_us_ = 0;
  std::optional<Task<bool>> clearing_;
};

}  // namespace cartwheel::server
