#include "server/calls/forwarded_lines.h"

#include <algorithm>

#include "cluster/wire/message_codec.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {

ForwardedLines::Turn ForwardedLines::TurnOf(const Line& line) {
  if (line.is_broken || line.reply_bytes >= kLineCreditBytes) return {Start::kRefused};
  return {Start::kNow, IsPlanted(Mutation::kFollowsAcrossTerms) ? cluster::kNoTerm : line.term};
}

// A gateway begins a line anew only when it waits for none of its earlier calls.
ForwardedLines::Turn ForwardedLines::Add(cluster::NodeId gateway, const cluster::Forward& message,
                                         int64_t now_us) {
  const cluster::LinePlace& place = message.place;
  storage::Check(place.line != 0, "the call is in a line");
  if (lines_.size() >= forget_at_) ForgetOld(now_us);
  Line& line = lines_[{gateway, place.line}];
  if (place.before == 0) {
    if (!line.behind.empty()) return {Start::kRefused};
    line = {};
  }
  line.used_us = now_us;
  if (place.before != line.last) return {Start::kRefused};
  line.last = place.number;
  if ((line.waits == 0 && line.behind.empty()) || IsPlanted(Mutation::kOvertakesWaiting))
    return TurnOf(line);
  storage::Check(cluster::AppendFrame(message, line.behind.emplace_back()), "it came as a frame");
  return {Start::kWaits};
}

std::optional<ForwardedLines::Due> ForwardedLines::TakeDue() {
  for (; !due_.empty(); due_.pop_back()) {
    const auto found = lines_.find(due_.back());
    if (found == lines_.end()) continue;
    Line& line = found->second;
    if (line.behind.empty() || (line.waits != 0 && !line.is_broken)) continue;
    Due due{due_.back().first, std::move(line.behind.front()), TurnOf(line)};
    line.behind.pop_front();
    return due;
  }
  return std::nullopt;
}

void ForwardedLines::NoteWaits(const ForPeer& call) {
  storage::Check(call.line != 0, "the call is in a line");
  lines_.at({call.gateway, call.line}).waits = call.sequence;
}

void ForwardedLines::NoteRun(const ForPeer& call, const Run& run) {
  const auto found = lines_.find({call.gateway, call.line});
  if (found == lines_.end()) return;
  Line& line = found->second;
  if (line.waits != 0 && line.waits != call.sequence) return;
  line.reply_bytes += run.reply_bytes;
  if (run.term != cluster::kNoTerm) line.term = run.term;
  Unblock(found->first, line);
}

void ForwardedLines::End(const ForPeer& call, const Reply& reply) {
  const auto found = lines_.find({call.gateway, call.line});
  if (found == lines_.end()) return;
  Line& line = found->second;
  const Status status = reply.summary.status;
  const bool breaks =
      (status == Status::kUncertain || status == Status::kRetry || status == Status::kSpans) &&
      !IsPlanted(Mutation::kOvertakesRefused);
  line.is_broken |= breaks;
  if (line.waits == call.sequence) line.reply_bytes += reply.bytes.size();
  if (breaks || line.waits == call.sequence) Unblock(found->first, line);
}

void ForwardedLines::Unblock(const Key& key, Line& line) {
  line.waits = 0;
  if (!line.behind.empty() && (due_.empty() || due_.back() != key)) due_.push_back(key);
}

void ForwardedLines::PeerDown(cluster::NodeId gateway) {
  boost::unordered::erase_if(lines_, [=](const auto& each) { return each.first.first == gateway; });
}

// The next call of a line that is forgotten too early is only refused, and sent again.
void ForwardedLines::ForgetOld(int64_t now_us) {
  constexpr int64_t kOldUs = 1'000'000;
  constexpr size_t kFewLines = 1024;
  boost::unordered::erase_if(lines_, [=](const auto& each) {
    const Line& line = each.second;
    return line.waits == 0 && line.behind.empty() && now_us > line.used_us + kOldUs;
  });
  forget_at_ = std::max(2 * lines_.size(), kFewLines);
}

}  // namespace cartwheel::server
