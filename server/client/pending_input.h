// Bytes of a client that no executed request has consumed. They start at a request's first byte.
//
// A session that is held back again and again takes few bytes from the front of many. So the rest
// moves only when it is the smaller part, and the work is linear in the length of a pipeline.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "storage/check.h"

namespace cartwheel::server {

// A long request, which its holders keep in memory. A copy of it would hold up all other clients.
using SharedRequest = std::shared_ptr<const std::string>;

inline bool LiesIn(std::string_view whole, std::string_view part) {
  const std::less<> is_before;
  return !is_before(part.data(), whole.data()) &&
         is_before(part.data(), whole.data() + whole.size());
}

class PendingInput {
 public:
  // The buffer keeps its memory for the next request up to this size. Only a longer one is shared.
  static constexpr size_t kKeptBytes = 256UL << 10;

  std::string_view bytes() const { return std::string_view(buffer()).substr(consumed_); }
  size_t size() const { return buffer().size() - consumed_; }
  bool empty() const { return size() == 0; }
  size_t capacity() const { return buffer().capacity(); }

  void Append(std::string_view bytes) {
    storage::Check(shared_ == nullptr, "no input comes while a request runs");
    buffer_ += bytes;
  }
  // Makes room for a request of so many bytes that has outgrown the usual buffer, so that it is not
  // copied again and again while it grows.
  void Expect(size_t bytes) {
    if (size() > kKeptBytes && consumed_ + bytes > capacity())
      buffer_.reserve(consumed_ + bytes + kKeptBytes);
  }
  // Returns the whole buffer if `part` of the running request lies in it, and is longer than the
  // rest, which Consume then has to copy. Returns nullptr otherwise.
  SharedRequest Share(std::string_view part) {
    if (part.size() <= std::max(kKeptBytes, size() / 2) || !LiesIn(bytes(), part)) return nullptr;
    if (shared_ == nullptr) shared_ = std::make_shared<std::string>(std::exchange(buffer_, {}));
    return shared_;
  }
  void Consume(size_t count) {
    consumed_ += count;
    if (shared_ != nullptr)
      buffer_ = std::exchange(shared_, {})->substr(std::exchange(consumed_, 0));
    if (consumed_ >= size()) buffer_.erase(0, std::exchange(consumed_, 0));
    if (buffer_.empty() && buffer_.capacity() > kKeptBytes) buffer_.shrink_to_fit();
  }

 private:
  const std::string& buffer() const { return shared_ != nullptr ? *shared_ : buffer_; }

  std::string buffer_;
  SharedRequest shared_;  // has the buffer from Share to Consume
  size_t consumed_ = 0;
};

}  // namespace cartwheel::server
