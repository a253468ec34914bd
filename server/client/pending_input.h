// Bytes of a client that no executed request has consumed. They start at a request's first byte.
//
// A session that is held back again and again takes few bytes from the front of many. So the rest
// moves only when it is the smaller part, and the work is linear in the length of a pipeline.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace cartwheel::server {

class PendingInput {
 public:
  std::string_view bytes() const { return std::string_view(buffer_).substr(consumed_); }
  size_t size() const { return buffer_.size() - consumed_; }
  bool empty() const { return size() == 0; }
  size_t capacity() const { return buffer_.capacity(); }

  void Append(std::string_view bytes) { buffer_ += bytes; }
  // Makes room for a request of so many bytes that has outgrown the usual buffer, so that it is not
  // copied again and again while it grows.
  void Expect(size_t bytes) {
    if (size() > kKeptBytes && consumed_ + bytes > capacity())
      buffer_.reserve(consumed_ + bytes + kKeptBytes);
  }
  // Returns what keeps `part` of the running request valid. That is the whole buffer if `part` lies
  // in it, and it must then live until the request is consumed. Otherwise it is a copy, and `part`
  // becomes a view of that.
  std::unique_ptr<std::string> Keep(std::string_view& part) {
    const std::less<> is_before;
    const std::string_view pending = bytes();
    if (is_before(part.data(), pending.data()) ||
        !is_before(part.data(), pending.data() + pending.size())) {
      auto copy = std::make_unique<std::string>(part);
      part = *copy;
      return copy;
    }
    given_away_ = static_cast<size_t>(part.data() - pending.data()) + part.size();
    consumed_ = 0;
    return std::make_unique<std::string>(
        std::exchange(buffer_, std::string(pending.substr(given_away_))));
  }
  void Consume(size_t count) {
    consumed_ += count - std::exchange(given_away_, 0);
    if (consumed_ >= size()) buffer_.erase(0, std::exchange(consumed_, 0));
    if (buffer_.empty() && buffer_.capacity() > kKeptBytes) buffer_.shrink_to_fit();
  }

 private:
  // The buffer keeps its memory for the next request up to this size.
  static constexpr size_t kKeptBytes = 256UL << 10;

  std::string buffer_;
  size_t consumed_ = 0;
  size_t given_away_ = 0;  // by Keep, of the bytes that the next Consume counts
};

}  // namespace cartwheel::server
