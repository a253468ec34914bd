#include "server/features/transfer/write_queue.h"

#include <algorithm>
#include <ranges>

namespace cartwheel::server {
namespace {

using WriteKind = WriteQueue::Write::Kind;

// A few milliseconds of work, for which other clients wait.
constexpr size_t kMostWritesUnderWay = 512;
constexpr size_t kMostBytesUnderWay = 256UL << 10;
// A transaction is not done in slices, so the clients of its node wait for all of it.
constexpr size_t kMostInGroup = 128;
// A minute in all: longer than a restart of a node.
constexpr int64_t kRepeatWriteUs = 200'000;
constexpr int kMostWriteAttempts = 300;
constexpr size_t kMostDoubts = 1'000'000;
constexpr int64_t kClocksDifferMs = 250;

bool IsRepeatable(WriteKind kind) {
  return kind == WriteKind::kSize || kind == WriteKind::kValue;
}

}  // namespace

bool WriteQueue::has_room() const {
  return error_.empty() && refused_.empty() && commands_ < kMostWritesUnderWay &&
         bytes_ < kMostBytesUnderWay;
}

void WriteQueue::Add(Write write, Args args) {
  Sent sent = Prepare(std::move(write), args);
  if (owners_ && sent.write.kind == WriteKind::kChange) return Gather(std::move(sent));
  SendGathered();
  Send(std::move(sent));
}

WriteQueue::Sent WriteQueue::Prepare(Write write, Args args) {
  constexpr size_t kFraming = 16;  // of an argument, at most
  if (IsRepeatable(write.kind)) ++repeatable_;
  Sent sent{.write = std::move(write)};
  size_t bytes = kFraming;
  for (const std::string_view arg : args) bytes += kFraming + arg.size();
  sent.request.reserve(bytes);
  AppendRequest(args, sent.request);
  Count(sent);
  return sent;
}

void WriteQueue::Count(const Sent& sent) {
  commands_ += sent.commands;
  bytes_ += sent.request.size();
}

// The last request holds the mark, as all others are answered before it.
void WriteQueue::Mark(uint64_t offset) {
  if (!gathered_.empty()) {
    gathered_.back().offset = offset;
  } else {
    (sent_.empty() ? offset_ : sent_.back().offset) = offset;
  }
}

void WriteQueue::Gather(Sent sent) {
  using enum Write::Grouping;
  const Write& write = sent.write;
  if (const auto place = GroupFor(write)) {
    Sent& group = gathered_[*place];
    group.request += sent.request;
    ++group.commands;
    group.write.good_until_ms = std::min(group.write.good_until_ms, write.good_until_ms);
    group.write.replaces = false;
    for (size_t i = 0; write.keys.size() > 1 && i < write.keys.size(); ++i) {
      if (std::exchange(open_groups_.try_emplace(write.keys[i], SIZE_MAX).first->second, *place) !=
          *place)
        group.write.keys.push_back(write.keys[i]);
    }
    return;
  }
  if (write.grouping == kClosesAll) open_groups_.clear();
  for (const StoredKey& key : write.keys) {
    write.grouping == kOpens ? void(open_groups_[key] = gathered_.size())
                             : void(open_groups_.erase(key));
  }
  gathered_.push_back(std::move(sent));
}

// A write overtakes whatever was gathered behind its group. So the group must have all its keys, or
// be the last one.
std::optional<size_t> WriteQueue::GroupFor(const Write& write) const {
  if (write.grouping != Write::Grouping::kJoins && write.grouping != Write::Grouping::kOpens)
    return std::nullopt;
  std::optional<size_t> latest;
  size_t keys_there = 0;
  for (const StoredKey& key : write.keys) {
    const auto open = open_groups_.find(key);
    if (open == open_groups_.end() || open->second < latest) continue;
    keys_there = open->second == latest ? keys_there + 1 : 1;
    latest = open->second;
  }
  if (!latest || gathered_[*latest].commands >= kMostInGroup) return std::nullopt;
  return keys_there == write.keys.size() || *latest + 1 == gathered_.size() ? latest : std::nullopt;
}

void WriteQueue::SendGathered() {
  if (gathered_.empty()) return;
  open_groups_.clear();
  for (Sent& sent : std::exchange(gathered_, {})) Send(std::move(sent));
}

void WriteQueue::Send(Sent sent) {
  if (std::exchange(selected_, sent.write.database) != sent.write.database) {
    const std::string number = std::to_string(selected_);
    const std::string_view select[] = {"select", number};
    Send(Prepare({WriteKind::kSetting, selected_}, select));
  }
  if (sent.commands > 1) AppendRequest({"multi"}, requests_);
  requests_ += sent.request;
  if (sent.commands > 1) AppendRequest({"exec"}, requests_);
  sent_.push_back(std::move(sent));
}

std::string WriteQueue::TakeRequests(int64_t now_us) {
  if (!refused_.empty() && now_us >= repeat_at_us_) {
    repeat_at_us_ = now_us + kRepeatWriteUs;
    for (Sent& sent : std::exchange(refused_, {})) {
      Count(sent);
      Send(std::move(sent));
    }
  }
  if (sent_.empty()) SendProbes(now_us);
  if (sent_.empty()) SendGathered();
  return std::exchange(requests_, {});
}

void WriteQueue::SendProbes(int64_t now_us) {
  constexpr size_t kMostProbes = 32;
  constexpr int64_t kProbeAgainUs = 1'000'000;
  if (std::exchange(has_probe_failed_, false)) probe_at_us_ = now_us + kProbeAgainUs;
  if (now_us < probe_at_us_) return;
  for (const StoredKey& key : uncertain_ | std::views::take(kMostProbes)) {
    const std::string all = std::to_string(owners_.value_or(1));
    const std::string_view read[] = {"dyn.quorum", "r", all, "pr", all, "exists", key.second};
    Send(Prepare({WriteKind::kProbe, key.first, {key}}, read));
  }
}

// A write that is under way already has not seen what the probe has found, and must end no doubt.
void WriteQueue::SettleProbe(const StoredKey& key, bool failed) {
  has_probe_failed_ |= failed;
  const bool is_overtaken = std::ranges::any_of(sent_, [&key](const Sent& each) {
    return each.write.replaces && std::ranges::count(each.write.keys, key) > 0;
  });
  if (!failed && !is_overtaken) doubts_.insert(uncertain_.extract(key));
}

void WriteQueue::OnReplies(std::string_view bytes, int64_t now_ms) {
  replies_.Feed(bytes);
  while (!sent_.empty()) {
    const size_t commands = sent_.front().commands;
    const auto reply = commands == 1 ? replies_.Next() : NextReplyOfGroup(commands);
    if (!reply) return;
    commands_ -= commands;
    bytes_ -= sent_.front().request.size();
    offset_ = std::max(offset_, sent_.front().offset);
    Settle(sent_.front(), *reply, now_ms);
    sent_.pop_front();
  }
}

// MULTI, each command and EXEC have a reply. The group has failed if any of them has an error.
std::optional<FlatReply> WriteQueue::NextReplyOfGroup(size_t commands) {
  for (; group_replies_ < commands + 2; ++group_replies_) {
    const auto reply = replies_.Next();
    if (!reply) return std::nullopt;
    if (group_error_.empty()) group_error_ = reply->is_error ? reply->text : reply->error_inside;
  }
  group_replies_ = 0;
  const bool has_failed = !group_error_.empty();
  return FlatReply{.is_error = has_failed, .text = std::exchange(group_error_, {}), .items = {}};
}

void WriteQueue::Settle(Sent& sent, const FlatReply& reply, int64_t now_ms) {
  const Write& write = sent.write;
  if (write.kind == WriteKind::kProbe) return SettleProbe(write.keys[0], reply.is_error);
  if (reply.is_error && reply.text.starts_with("UNCERTAIN"))
    uncertain_.insert(write.keys.begin(), write.keys.end());
  if (uncertain_.size() > kMostDoubts) return Fail("more than a million writes are uncertain");
  if (reply.is_error && !(write.may_find_other_type && reply.text.starts_with("WRONGTYPE"))) {
    if (IsRepeatable(write.kind) && MayPass(reply.text) && ++sent.attempts < kMostWriteAttempts)
      return refused_.push_back(std::move(sent));
    if (write.keys.empty()) return Fail(reply.text);
    const bool is_full = reply.text.starts_with("OOM") || reply.text.starts_with("MISCONF");
    // After one write of a key is lost, the next ones can fail in any way.
    const bool may_pass = takes_all_doubts_ || MayPass(reply.text) || IsInDoubt(write);
    if (!may_pass || write.kind != WriteKind::kChange || is_full)
      return Fail(NameOfKey(write.database, write.keys[0].second) +
                  " cannot be written: " + reply.text);
  }
  if (IsRepeatable(write.kind)) --repeatable_;
  if (write.kind == WriteKind::kSize && reply.text != "0") found_keys_ = true;
  if (write.kind == WriteKind::kChange) FollowDoubts(write, reply.is_error, now_ms);
}

bool WriteQueue::IsInDoubt(const Write& write) const {
  return std::ranges::any_of(write.keys, [this](const StoredKey& key) {
    return doubts_.contains(key) || (takes_all_doubts_ && uncertain_.contains(key));
  });
}

// In the order of the replies, so a doubt also reaches the writes that were sent before it arose.
void WriteQueue::FollowDoubts(const Write& write, bool failed, int64_t now_ms) {
  if (write.replaces && !failed) {
    for (const StoredKey& key : write.keys) {
      if (!uncertain_.contains(key)) doubts_.erase(key);
    }
  } else if (failed || IsInDoubt(write) ||
             (takes_all_doubts_ && now_ms + kClocksDifferMs >= write.good_until_ms)) {
    doubts_.insert(write.keys.begin(), write.keys.end());
  }
  if (doubts_.size() > kMostDoubts)
    Fail("the commands on more than a million keys could not be followed");
}

}  // namespace cartwheel::server
