// A copy of a command's arguments, for a call that outlives its request.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "server/text/args.h"

namespace cartwheel::server {

class KeptCommand {
 public:
  KeptCommand() = default;
  explicit KeptCommand(Args args) { Assign(args); }

  // Replaces the stored arguments with a copy of `args`, and reuses their memory.
  void Assign(Args args) {
    size_t size = 0;
    ends_.clear();
    for (const std::string_view arg : args) ends_.push_back(size += arg.size());
    bytes_.clear();
    bytes_.reserve(size);
    for (const std::string_view arg : args) bytes_.insert(bytes_.end(), arg.begin(), arg.end());
  }

  // The views that `at` and List give are valid until this object changes or moves.
  std::string_view at(size_t index) const {
    const size_t begin = index == 0 ? 0 : ends_[index - 1];
    return {bytes_.data() + begin, ends_[index] - begin};
  }
  void List(std::vector<std::string_view>& args) const {
    args.clear();
    for (size_t i = 0; i < ends_.size(); ++i) args.push_back(at(i));
  }
  size_t bytes() const { return bytes_.size(); }

 private:
  boost::container::small_vector<char, 64> bytes_;  // all arguments, one behind the other
  boost::container::small_vector<size_t, 6> ends_;  // where each argument ends in `bytes_`
};

}  // namespace cartwheel::server
