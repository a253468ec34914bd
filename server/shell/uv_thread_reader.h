// Takes the input that the sockets of one I/O thread have brought in a turn of its loop. It answers
// the reads that it can (core/thread_reads.h), and passes all else on to the main thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "resp/request_parser.h"
#include "server/core/read_requests.h"

namespace cartwheel::server {

class ThreadReads;
class UvLoop;
class UvRelay;

class UvThreadReader {
 public:
  // The main thread makes it. `main_loop` must outlive this object.
  explicit UvThreadReader(UvLoop& main_loop);
  ~UvThreadReader();

  // The relay has input. It must stay until SendReplies, or be removed.
  void Add(UvRelay& relay) { with_input_.push_back(&relay); }
  void Remove(UvRelay& relay) { std::erase(with_input_, &relay); }

  // The two steps at the end of the thread's turn. Answer returns whether the main thread should
  // have a turn soon, without which no more could be answered.
  bool Answer();
  void SendReplies();

  // For the main thread, at the start of its turn.
  void HandOver();

 private:
  struct Input {
    UvRelay* relay = nullptr;
    ReadRequests requests{};
    size_t answered_bytes = 0;
    std::string replies{};
  };

  bool AnswerBetweenTurns();

  UvLoop& main_loop_;
  std::unique_ptr<ThreadReads> reads_;
  std::vector<UvRelay*> with_input_;
  std::vector<Input> inputs_;  // the first `count_` are those of this turn
  size_t count_ = 0;
  bool has_asked_for_turn_ = false;  // since the last HandOver
  resp::RequestParser parser_;
};

}  // namespace cartwheel::server
