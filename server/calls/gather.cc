#include "server/calls/gather.h"

#include <algorithm>
#include <string_view>

#include "resp/reply_values.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"

namespace cartwheel::server {

std::vector<std::vector<std::string_view>> SplitByKey(const Command& command, Args args) {
  const auto step = static_cast<size_t>(command.keys.step);
  std::vector<std::vector<std::string_view>> parts;
  const Args behind = ArgsBehindKeys(command, args);
  for (size_t at = 1; at + step + behind.size() <= args.size(); at += step) {
    auto& part = parts.emplace_back();
    part.push_back(args[0]);
    for (size_t i = 0; i < step; ++i) part.push_back(args[at + i]);
    part.insert(part.end(), behind.begin(), behind.end());
  }
  return parts;
}

SplitCommand SplitByPlace(const Command& command, Args args,
                          const std::function<PartPlace(std::string_view key)>& place_of) {
  storage::Check(command.gather != Gather::kNever, "the command can be split");
  const auto step = static_cast<size_t>(command.keys.step);
  const Args behind = ArgsBehindKeys(command, args);
  SplitCommand split;
  auto& parts = split.parts;
  split.part_of_key.reserve(args.size() / step);
  for (Args rest = args.subspan(1); rest.size() >= step + behind.size();
       rest = rest.subspan(step)) {
    const PartPlace place = place_of(rest[0]);
    auto part = command.gather == Gather::kReplies
                    ? parts.end()
                    : std::ranges::find(parts, place, &CommandPart::place);
    if (part == parts.end()) part = parts.insert(part, {place, {args[0]}});
    for (const std::string_view word : rest.first(step)) part->args.push_back(word);
    split.part_of_key.push_back(static_cast<size_t>(part - parts.begin()));
  }
  for (CommandPart& part : parts) {
    for (const std::string_view word : behind) part.args.push_back(word);
  }
  return split;
}

std::vector<std::string_view> WithOnlyKey(const Command& command, Args args, size_t key) {
  std::vector<size_t> keys;
  KeyIndexesOf(command, args, keys);
  std::vector<std::string_view> one(args.begin(),
                                    args.begin() + static_cast<ptrdiff_t>(keys.front()));
  if (command.keys.count_at != 0) one[static_cast<size_t>(command.keys.count_at)] = "1";
  one.push_back(args[keys[key]]);
  Args rest = args.subspan(keys.back() + 1);
  if (command.keys.streams_at != 0) rest = rest.subspan(key, 1);  // the stream's id
  one.insert(one.end(), rest.begin(), rest.end());
  return one;
}

Reply GatherReplies(const Command& command, std::span<const Reply> replies, resp::Protocol protocol,
                    std::span<const size_t> part_of_key) {
  const auto failed = std::ranges::find_if(replies, &ReplySummary::is_error, &Reply::summary);
  if (failed != replies.end()) {
    if (!command.HasFlag(kWrite) ||
        std::ranges::none_of(replies, &ReplySummary::may_have_written, &Reply::summary))
      return *failed;
    const auto errors = std::ranges::count_if(replies, &ReplySummary::is_error, &Reply::summary);
    return PartlyDoneReply(replies.size() - static_cast<size_t>(errors), replies.size(), *failed);
  }
  if (command.gather == Gather::kOk) return OkReply();
  if (command.gather == Gather::kSum) {
    int64_t sum = 0;
    for (const Reply& reply : replies) sum += reply.summary.integer;
    return IntegerReply(sum);
  }
  std::vector<resp::ReplyValues> values;
  values.reserve(replies.size());
  size_t bytes = 0;
  for (const Reply& reply : replies) {
    values.emplace_back(reply.bytes);
    bytes += reply.bytes.size();
  }
  Reply whole;
  whole.bytes.reserve(bytes);
  resp::ReplyWriter writer(whole.bytes, protocol);
  const size_t keys = std::max(replies.size(), part_of_key.size());
  writer.Array(keys);
  for (size_t key = 0; key < keys; ++key) {
    const size_t part = part_of_key.empty() ? key : part_of_key[key];
    writer.Raw(command.gather == Gather::kElements ? values[part].TakeEncoded()
                                                   : replies[part].bytes);
  }
  return whole;
}

}  // namespace cartwheel::server
