// The RDB files that this node is making: for clients that sent SYNC, for replicas, and for
// `rdb-file`.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>

#include "server/core/own_client.h"
#include "server/peers/member.h"
#include "server/text/progress.h"
#include "server/transfer/growing_file.h"
#include "server/transfer/rdb_export.h"

namespace cartwheel::server {

class Exporter {
 public:
  // All references outlive it. An export reads as a client of `server`.
  Exporter(Server& server, const Config& config, const Member& member, Clients& clients,
           uint64_t seed)
      : server_(server), config_(config), member_(member), clients_(clients), random_state_(seed) {}

  // Returns why it cannot be done, or "". Then the file is the client's reply.
  std::string SendTo(Session& client, Now now);
  // The same, but the client stays connected, and the fields of hashes come without their expiries.
  // `note` hears of the keys that have some.
  std::string SendToReplica(Session& replica, const std::function<void(StoredKey)>& note, Now now);
  // Writes rdb-file. While that runs, it is written once more afterwards. Otherwise `caller`, if
  // given, gets its reply at the end.
  void Save(Session* caller, Now now);
  // Returns forty of them.
  std::string RandomDigits();

  // The work goes on at the next tick.
  void Wake() { due_us_ = 0; }
  int64_t due_us() const { return due_us_; }
  void Work(Now now);

  bool is_saving() const;
  int64_t saved_unix_ms() const { return saved_unix_ms_; }  // 0: not since the start
  const std::string& save_error() const { return save_error_; }
  const Progress* progress() const { return jobs_.empty() ? nullptr : &jobs_.front().progress; }

 private:
  struct Job {
    Job(Exporter& exporter, bool with_keys, const std::function<void(StoredKey)>& note, Now now);

    OwnClient client;
    RdbExport rdb;
    Progress progress;
    Caller caller;
    SessionId replica = 0;  // instead of a caller
    std::optional<GrowingFile> file;
    std::string mark;     // that ends the reply to SYNC
    int64_t complete_us;  // when each partition last had a complete copy within reach
  };

  Session* ClientOf(const Job& job) const;
  std::optional<std::string> Continue(Job& job, Now now);
  void End(Job& job, const std::string& error, Now now);

  Server& server_;
  const Config& config_;
  const Member& member_;
  Clients& clients_;
  uint64_t random_state_;
  int64_t due_us_ = INT64_MAX;
  std::list<Job> jobs_;
  bool saves_again_ = false;
  int64_t saved_unix_ms_ = 0;
  std::string save_error_;
};

}  // namespace cartwheel::server
