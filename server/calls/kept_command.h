// The arguments of a call that outlives its request. They are a copy, but for long ones that lie in
// a SharedRequest.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/client/pending_input.h"
#include "server/text/args.h"

namespace cartwheel::server {

class KeptCommand {
 public:
  KeptCommand() = default;
  KeptCommand(Args args, const SharedRequest::weak_type& request) { Assign(args, request); }

  // Replaces the stored arguments, and reuses their memory. `request` may be empty.
  void Assign(Args args, const SharedRequest::weak_type& request) {
    request_ = request.lock();
    shared_.clear();
    size_t size = 0;
    ends_.clear();
    for (const std::string_view arg : args) ends_.push_back(size += Shares(arg) ? 0 : arg.size());
    bytes_.clear();
    bytes_.reserve(size);
    for (size_t i = 0; i < args.size(); ++i) {
      Shares(args[i]) ? void(shared_.emplace_back(i, args[i]))
                      : void(bytes_.insert(bytes_.end(), args[i].begin(), args[i].end()));
    }
  }
  bool Shares(std::string_view arg) const {
    return request_ != nullptr && arg.size() > PendingInput::kKeptBytes && LiesIn(*request_, arg);
  }
  // The shared arguments are empty afterwards. The others stay where they are.
  void ReleaseRequest() {
    request_.reset();
    shared_.clear();
  }

  // The views that `at` and List give are valid until this object changes or moves.
  std::string_view at(size_t index) const {
    const auto shared = std::ranges::find(shared_, index, &Shared::first);
    return shared == shared_.end() ? CopyAt(index) : shared->second;
  }
  void List(std::vector<std::string_view>& args) const {
    args.clear();
    for (size_t i = 0; i < ends_.size(); ++i) args.push_back(CopyAt(i));
    for (const auto& [index, arg] : shared_) args[index] = arg;
  }
  size_t bytes() const {
    size_t bytes = bytes_.size();
    for (const auto& [index, arg] : shared_) bytes += arg.size();
    return bytes;
  }

 private:
  using Shared = std::pair<size_t, std::string_view>;  // an index, and that argument

  std::string_view CopyAt(size_t index) const {
    const size_t begin = index == 0 ? 0 : ends_[index - 1];
    return {bytes_.data() + begin, ends_[index] - begin};
  }

  boost::container::small_vector<char, 64> bytes_;  // the copies, one behind the other
  boost::container::small_vector<size_t, 6> ends_;  // where each argument ends in `bytes_`
  SharedRequest request_;
  std::vector<Shared> shared_;
};

}  // namespace cartwheel::server
