// Deletes documents, as a client of this server: all of an index for FT.DROPINDEX DD, or some for
// room.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "server/core/own_client.h"

namespace cartwheel::server {

class DocumentEraser {
 public:
  // `error` is a reply, and empty if all went well.
  using Done = std::function<void(const std::string& error, size_t deleted, Now now)>;

  // `server` must outlive this object.
  explicit DocumentEraser(Server& server) : server_(server) {}

  void EraseAll(std::string index, Done done) {
    jobs_.push_back({std::move(index), {}, std::move(done)});
  }
  void Erase(std::vector<std::string> keys, Done done) {
    jobs_.push_back({std::nullopt, std::move(keys), std::move(done)});
  }

  bool is_idle() const { return jobs_.empty(); }
  bool awaits_replies() const { return awaited_ > 0; }
  // Not while a command runs.
  void Work(Now now);

 private:
  struct Job {
    std::optional<std::string> index;  // while it may have more documents than `keys`
    std::vector<std::string> keys;
    Done done;
    size_t deleted = 0;
    std::string error{};
  };

  void TakeReplies(Job& job, Now now);
  void Send(Job& job, Now now);

  Server& server_;
  std::deque<Job> jobs_;
  std::optional<OwnClient> client_;
  size_t awaited_ = 0;
};

}  // namespace cartwheel::server
