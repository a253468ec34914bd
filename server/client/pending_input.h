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
  // Returns what keeps `part` of the running request valid after its Consume. That is this buffer
  // if `part` lies in it. Otherwise it is a copy, and `part` becomes a view of that.
  std::shared_ptr<std::string> Keep(std::string_view& part) {
    const std::less<> is_before;
    if (!is_before(part.data(), buffer_.data()) &&
        is_before(part.data(), buffer_.data() + buffer_.size()))
      return heir_ = std::make_shared<std::string>();
    auto copy = std::make_shared<std::string>(part);
    part = *copy;
    return copy;
  }
  void Consume(size_t count) {
    consumed_ += count;
    if (heir_ != nullptr) [[unlikely]] {
      *std::exchange(heir_, nullptr) = std::exchange(buffer_, std::string(bytes()));
      consumed_ = 0;
    }
    if (consumed_ >= size()) buffer_.erase(0, std::exchange(consumed_, 0));
    if (buffer_.empty() && buffer_.capacity() > kKeptBytes) buffer_.shrink_to_fit();
  }

 private:
  // The buffer keeps its memory for the next request up to this size.
  static constexpr size_t kKeptBytes = 256UL << 10;

  std::string buffer_;
  size_t consumed_ = 0;
  std::shared_ptr<std::string> heir_;  // gets the buffer with the next Consume
};

}  // namespace cartwheel::server
