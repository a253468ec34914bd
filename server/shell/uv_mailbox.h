// Carries letters from one thread to the loop of another, in order and in batches: one lock and at
// most one system call for all letters of a turn.
#pragma once

#include <functional>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include <uv.h>

namespace cartwheel::server {

template <typename Letter>
class UvMailbox {
 public:
  // `loop` is the receiver's, and calls `receive` for each letter.
  void Open(uv_loop_t* loop, std::function<void(Letter&)> receive) {
    receive_ = std::move(receive);
    uv_async_init(loop, &bell_,
                  [](uv_async_t* bell) { static_cast<UvMailbox*>(bell->data)->Take(); });
    bell_.data = this;
  }
  // For the receiver, once the sender posts no more. The mailbox must outlive the loop's turn.
  void Close() { uv_close(reinterpret_cast<uv_handle_t*>(&bell_), nullptr); }

  // For the sender. A letter waits here until Post.
  template <typename... Fields>
  void Put(Fields... fields) {
    written_.emplace_back(std::move(fields)...);
  }
  void Post() {
    if (written_.empty()) return;
    {
      const std::scoped_lock lock(mutex_);
      if (posted_.empty()) {
        posted_.swap(written_);
      } else {
        posted_.insert(posted_.end(), std::move_iterator(written_.begin()),
                       std::move_iterator(written_.end()));
      }
    }
    written_.clear();
    uv_async_send(&bell_);
  }

 private:
  void Take() {
    {
      const std::scoped_lock lock(mutex_);
      taken_.swap(posted_);
    }
    for (Letter& letter : taken_) receive_(letter);
    taken_.clear();
  }

  std::vector<Letter> written_;  // the sender's
  std::mutex mutex_;
  std::vector<Letter> posted_;  // under mutex_
  std::vector<Letter> taken_;   // the receiver's
  std::function<void(Letter&)> receive_;
  uv_async_t bell_{};
};

}  // namespace cartwheel::server
