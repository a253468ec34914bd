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

namespace cartwheel::server {

class BlockRunner;
class PostOffice;

class SpaceLimits;

class Exporter {
 public:
  // All references outlive it.
  Exporter(const Config& config, PostOffice& post, const BlockRunner& blocks,
           const SpaceLimits& space, Clients& clients, uint64_t seed);
  ~Exporter();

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
  const Progress* progress() const;  // or nullptr

 private:
  struct Job;

  Session* ClientOf(const Job& job) const;
  std::optional<std::string> Continue(Job& job, Now now);
  void End(Job& job, const std::string& error, Now now);

  const Config& config_;
  PostOffice& post_;
  const BlockRunner& blocks_;
  const SpaceLimits& space_;
  Clients& clients_;
  uint64_t random_state_;
  int64_t due_us_ = INT64_MAX;
  std::list<Job> jobs_;
  bool saves_again_ = false;
  int64_t saved_unix_ms_ = 0;
  std::string save_error_;
};

}  // namespace cartwheel::server
