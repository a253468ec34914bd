#include "server/client/reply_queue.h"

#include <utility>

#include "storage/check.h"

namespace cartwheel::server {

std::string ReplyQueue::Take(size_t begin) {
  std::string bytes = output_.substr(begin);
  output_.resize(begin);
  return bytes;
}

const ReplyQueue::Pending& ReplyQueue::At(ReplyId id) const {
  storage::Check(id >= first_id() && id < next_id_, "the reply is pending");
  return pending_[id - first_id()];
}

ReplyQueue::Pending& ReplyQueue::At(ReplyId id) {
  return const_cast<Pending&>(std::as_const(*this).At(id));
}

ReplyId ReplyQueue::Add(Pending pending) {
  pending_.push_back(std::move(pending));
  return next_id_++;
}

ReplyId ReplyQueue::Reserve(bool is_silent) {
  ++awaited_;
  pending_.emplace_back().is_silent = is_silent;
  return next_id_++;
}

void ReplyQueue::OpenArray(size_t elements, resp::Protocol protocol, bool is_silent) {
  open_array_ = Add({.is_filled = elements == 0, .is_silent = is_silent, .missing = elements});
  resp::ReplyWriter(pending_.back().bytes, protocol).Array(elements);
}

ReplyId ReplyQueue::ReserveElement() {
  ++awaited_;
  return Add({.is_silent = At(open_array_).is_silent, .array = open_array_});
}

ReplyId ReplyQueue::ReserveBarrierInArray() {
  storage::Check(At(open_array_).missing++ > 0, "the array is open");
  return barrier_ = ReserveElement();
}

void ReplyQueue::Fill(ReplyId id, std::string bytes, Position position) {
  Pending& reply = At(id);
  storage::Check(!std::exchange(reply.is_filled, true), "a reply is filled once");
  reply.bytes = std::move(bytes);
  reply.position = position;
  --awaited_;
  if (reply.array == kNoReply) return;
  Pending& head = At(reply.array);
  head.is_filled = --head.missing == 0;
  // The array's header must wait for the latest commit that an element depends on. It takes only
  // the turn, not `rests_on`, so that a failed commit does not turn the header into an error.
  if (position.rests_on == Position::RestsOn::kChanges) head.position.turn = position.turn;
}

PendingCall* ReplyQueue::CallOf(ReplyId id) {
  if (id < first_id() || id >= next_id_) return nullptr;
  Pending& reply = At(id);
  return reply.is_filled ? nullptr : &reply.call;
}

// ---- bytes that answer no request

std::string& ReplyQueue::PushOutput(bool looks_like_reply) {
  if (holds_pushes_) return pushes_;
  if (pending_.empty() || (!looks_like_reply && !has_barrier())) return output_;
  return At(Add({.is_filled = true})).bytes;
}

void ReplyQueue::Append(std::string_view bytes) {
  if (pending_.empty()) {
    output_ += bytes;
  } else if (!bytes.empty()) {
    Add({.is_filled = true, .bytes = std::string(bytes)});
  }
}

void ReplyQueue::AppendPushes() {
  Append(std::exchange(pushes_, {}));
}

// ---- the commit

bool ReplyQueue::Advance(uint64_t turn) {
  using enum Position::RestsOn;
  for (; !pending_.empty() && pending_.front().is_filled; pending_.pop_front()) {
    const Pending& reply = pending_.front();
    if (reply.is_silent || reply.bytes.empty()) continue;
    if (reply.position.turn > turn && reply.position.rests_on != kStoredData) return false;
    const size_t begin = output_.size();
    output_ += reply.bytes;
    if (reply.position.turn == turn && reply.position.rests_on != kNothing)
      on_data_.push_back({begin, output_.size(), reply.position.rests_on});
  }
  return true;
}

size_t ReplyQueue::Fail(uint64_t turn, bool of_read, std::string_view error) {
  const auto fails = [of_read](Position::RestsOn rests_on) {
    return rests_on == Position::RestsOn::kChanges ||
           (of_read && rests_on == Position::RestsOn::kStoredData);
  };
  size_t failed = 0;
  std::string kept;
  size_t at = 0;
  for (const OnData& reply : std::exchange(on_data_, {})) {
    if (!fails(reply.rests_on)) continue;
    kept.append(output_, at, reply.begin - at).append(error);
    at = reply.end;
    ++failed;
  }
  if (failed > 0) output_ = std::move(kept.append(output_, at));
  for (Pending& reply : pending_) {
    if (reply.bytes.empty() || reply.position.turn != turn || !fails(reply.position.rests_on))
      continue;
    reply.bytes = error;
    ++failed;
  }
  return failed;
}

}  // namespace cartwheel::server
