// The size of the reply to EXEC. A transaction can name a large value any number of times, and its
// client reads nothing before the end.
//
// Past the limit, commands that only read get an error and do not run. The others run, since half a
// transaction would be worse, and an error stands for each long reply.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace cartwheel::server {

class TransactionReply {
 public:
  static constexpr size_t kMostBytes = 512UL << 20;  // as for the reply of a script
  static constexpr std::string_view kNotRun =
      "ERR the reply of the transaction is longer than the limit of 512 MiB; nothing was done";

  bool is_full() const { return bytes_ > kMostBytes; }

  // Counts the element that stands in `out` from `begin` on, or puts the error in its place.
  void Add(std::string& out, size_t begin) {
    constexpr size_t kShortBytes = 1024;
    if (is_full() && out.size() - begin > kShortBytes) {
      out.resize(begin);
      out +=
          "-ERR the reply of the transaction is longer than the limit of 512 MiB; this command has "
          "run, and its reply is left out\r\n";
      if (begin == 0) out.shrink_to_fit();
    }
    bytes_ += out.size() - begin;
  }

 private:
  size_t bytes_ = 0;
};

}  // namespace cartwheel::server
