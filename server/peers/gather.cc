#include "server/peers/gather.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

// The single element of "*1\r\n...".
std::string_view OnlyElement(std::string_view reply) {
  const size_t end = reply.find("\r\n");
  return end == std::string_view::npos ? reply : reply.substr(end + 2);
}

int64_t IntegerOf(std::string_view reply) {
  int64_t value = 0;
  if (!reply.empty()) std::from_chars(reply.data() + 1, reply.data() + reply.size(), value);
  return value;
}

}  // namespace

std::vector<std::vector<std::string_view>> SplitByKey(const Command& command, Args args) {
  const auto step = static_cast<size_t>(command.keys.step);
  std::vector<std::vector<std::string_view>> parts;
  for (size_t at = 1; at + step <= args.size(); at += step) {
    auto& part = parts.emplace_back();
    part.push_back(args[0]);
    for (size_t i = 0; i < step; ++i) part.push_back(args[at + i]);
  }
  return parts;
}

std::string GatherReplies(const Command& command, std::span<const std::string> replies,
                          resp::Protocol protocol) {
  const auto failed = [](const std::string& reply) { return reply.starts_with('-'); };
  const auto first = std::ranges::find_if(replies, failed);
  if (first != replies.end()) {
    const auto done = replies.size() - static_cast<size_t>(std::ranges::count_if(replies, failed));
    if ((command.flags & kWrite) == 0 || std::ranges::none_of(replies, MayHaveWritten))
      return *first;
    return ErrorReply(DescribePartlyDone(done, replies.size(), *first), protocol);
  }
  std::string out;
  resp::ReplyWriter writer(out, protocol);
  if (command.gather == Gather::kOk) {
    writer.Ok();
  } else if (command.gather == Gather::kElements) {
    writer.Array(replies.size());
    for (const std::string& reply : replies) writer.Raw(OnlyElement(reply));
  } else if (command.gather == Gather::kReplies) {
    writer.Array(replies.size());
    for (const std::string& reply : replies) writer.Raw(reply);
  } else {
    int64_t sum = 0;
    for (const std::string& reply : replies) sum += IntegerOf(reply);
    writer.Integer(sum);
  }
  return out;
}

}  // namespace cartwheel::server
