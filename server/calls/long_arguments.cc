#include "server/calls/long_arguments.h"

#include <algorithm>
#include <utility>

#include "cluster/wire/frame.h"
#include "storage/check.h"

namespace cartwheel::server {

size_t LongArguments::part_bytes() const {
  constexpr size_t kLeastBytes = 64;
  return std::max(long_bytes_ / 8, kLeastBytes);
}

size_t LongArguments::TotalBytes(Args args) const {
  size_t bytes = 0;
  for (const std::string_view arg : args) bytes += arg.size() >= long_bytes_ ? arg.size() : 0;
  return bytes;
}

cluster::ForwardPart LongArguments::PartOf(uint64_t number, Args args, size_t sent) const {
  for (size_t at = sent; const std::string_view arg : args) {
    if (arg.size() < long_bytes_) continue;
    if (at < arg.size()) return {number, TotalBytes(args), sent, arg.substr(at, part_bytes())};
    at -= arg.size();
  }
  storage::Check(false, "a part is left");
  return {};
}

void LongArguments::LeaveOut(uint64_t number, cluster::Forward& message) const {
  message.parts = number;
  message.long_sizes.clear();
  for (std::string_view& arg : message.arguments)
    message.long_sizes.push_back(arg.size() >= long_bytes_ ? std::exchange(arg, {}).size() : 0);
}

// The room is taken at once, so that no growth copies what has come.
void ArgumentAssembler::On(cluster::NodeId gateway, const cluster::ForwardPart& part) {
  if (part.offset == 0) {
    arrived_[gateway] = {part.number, std::make_shared<std::string>()};
    arrived_[gateway].bytes->reserve(std::min<uint64_t>(part.total_bytes, cluster::kMaxFrameBytes));
  }
  const auto found = arrived_.find(gateway);
  if (found == arrived_.end() || found->second.number != part.number) return;
  std::string& bytes = *found->second.bytes;
  if (part.offset == bytes.size() && part.bytes.size() <= bytes.capacity() - bytes.size())
    bytes += part.bytes;
}

SharedRequest ArgumentAssembler::PutBack(cluster::NodeId gateway, cluster::Forward& message) {
  const auto found = arrived_.find(gateway);
  if (found == arrived_.end() || found->second.number != message.parts) return nullptr;
  SharedRequest request = std::move(arrived_.extract(found).mapped().bytes);
  std::string_view rest = *request;
  for (size_t i = 0; i < message.arguments.size(); ++i) {
    const uint64_t size = message.long_sizes[i];
    if (size > rest.size()) return nullptr;
    if (size > 0) message.arguments[i] = rest.substr(0, size);
    rest.remove_prefix(size);
  }
  message.parts = 0;
  message.long_sizes.clear();
  return rest.empty() ? request : nullptr;
}

}  // namespace cartwheel::server
