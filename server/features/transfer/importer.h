// This node's import, of which one runs at a time. Its status stays until the next one begins.
#pragma once

#include <memory>
#include <string>

#include "server/core/own_client.h"
#include "server/features/job/import_job.h"
#include "server/features/transfer/cutover_options.h"
#include "server/features/transfer/import.h"
#include "server/features/transfer/source_map.h"
#include "server/invoke/lifecycle.h"

namespace cartwheel::server {

class AccessControl;
class RedisImport;

class Importer {
 public:
  // All arguments outlive it.
  Importer(Dialer& dialer, const Config& config, cluster::Replica& replica, const Member& member,
           Clients& clients, AccessControl& access, Lifecycle& lifecycle, Jobs& jobs)
      : dialer_(dialer),
        config_(config),
        replica_(replica),
        member_(member),
        clients_(clients),
        access_(access),
        lifecycle_(lifecycle),
        job_(jobs) {}

  // Each returns why it cannot be done, or "". Then the caller gets its reply later: ...
  // ... when the source has accepted its replica, ...
  std::string BeginFrom(const SourceOptions& source, Session& caller);
  // ... or at the end. Without a caller it is --import: clients get LOADING meanwhile, and a
  // failure ends the server.
  std::string BeginFile(const std::string& path, bool accepts_left_out, Session* caller);
  std::string BeginCutover(const CutoverOptions& options, Session& caller);
  std::string Stop(Session& caller);

  // The work goes on at the next tick.
  void Wake() { due_us_ = 0; }
  int64_t due_us() const { return due_us_; }
  void Work(Now now);

  const ImportStatus& status() const { return status_; }
  const Progress* progress() const { return import_ == nullptr ? nullptr : import_->progress(); }

 private:
  std::string WhyNotBegin() const;
  void Begin(std::unique_ptr<Import> import, std::string source, ImportStatus::State state);
  bool MayRun();
  bool Exchange(Now now);
  void End(Now now);

  Dialer& dialer_;
  const Config& config_;
  cluster::Replica& replica_;
  const Member& member_;
  Clients& clients_;
  AccessControl& access_;
  Lifecycle& lifecycle_;
  ImportJob job_;
  int64_t due_us_ = INT64_MAX;
  std::unique_ptr<Import> import_;
  RedisImport* from_redis_ = nullptr;  // the same
  bool has_begun_ = false;             // it has waited until this node is in its cluster
  ImportStatus status_;
  Caller caller_;
  Caller stopper_;
};

}  // namespace cartwheel::server
