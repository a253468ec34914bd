// Bytes of a client that no executed request has consumed. They start at a request's first byte.
//
// A session that is held back again and again takes few bytes from the front of many. So the rest
// moves only when it is the smaller part, and the work is linear in the length of a pipeline.
#pragma once

#include <cstddef>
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
  void Consume(size_t count) {
    consumed_ += count;
    if (consumed_ >= size()) buffer_.erase(0, std::exchange(consumed_, 0));
    if (buffer_.empty() && buffer_.capacity() > kKeptBytes) buffer_.shrink_to_fit();
  }

 private:
  // The buffer keeps its memory for the next request up to this size.
  static constexpr size_t kKeptBytes = 256UL << 10;

  std::string buffer_;
  size_t consumed_ = 0;
};

}  // namespace cartwheel::server
