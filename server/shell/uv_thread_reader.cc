#include "server/shell/uv_thread_reader.h"

#include <span>
#include <utility>

#include "server/core/thread_reads.h"
#include "server/shell/uv_clock.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_relay.h"

namespace cartwheel::server {

UvThreadReader::UvThreadReader(UvLoop& main_loop)
    : main_loop_(main_loop), reads_(main_loop.server().NewThreadReads()) {}

UvThreadReader::~UvThreadReader() = default;

bool UvThreadReader::Answer() {
  for (UvRelay* const relay : with_input_) {
    if (count_ == inputs_.size()) inputs_.emplace_back();
    Input& input = inputs_[count_];
    if (!input.requests.Parse(relay->input(), parser_)) {
      relay->PassOnInput();
      continue;
    }
    input.relay = relay;
    input.answered_bytes = 0;
    ++count_;
  }
  with_input_.clear();
  bool wants_turn = false;
  if (UvTurnLock& lock = main_loop_.turn_lock(); count_ > 0 && lock.TryToBeginReading()) {
    wants_turn = AnswerBetweenTurns() && !std::exchange(has_asked_for_turn_, true);
    lock.EndReading();
  }
  for (const Input& input : std::span(inputs_).first(count_))
    input.relay->PassOnInput(input.answered_bytes);
  return wants_turn;
}

// As on the main thread, the clock is read after the requests, and the peers were heard lately.
bool UvThreadReader::AnswerBetweenTurns() {
  const Now now = ReadClocks();
  const int64_t left_us = main_loop_.must_hear_peers_us() - now.monotonic_us;
  if (left_us <= 0) return true;
  for (Input& input : std::span(inputs_).first(count_)) {
    if (Session* const session = input.relay->SessionInStep())
      input.answered_bytes = reads_->Answer(*session, input.requests, now, input.replies);
  }
  return left_us < UvLoop::kHearPeersEveryUs / 4 || reads_->wants_hand_over();
}

void UvThreadReader::SendReplies() {
  constexpr size_t kKeptInputs = 256;
  constexpr size_t kKeptRequests = 256;
  constexpr size_t kKeptReplyBytes = 32UL << 10;
  for (Input& input : std::span(inputs_).first(std::exchange(count_, 0))) {
    if (!input.replies.empty()) input.relay->SendOwn(input.replies);
    if (input.requests.all().size() > kKeptRequests) input.requests = {};
    if (input.replies.capacity() > kKeptReplyBytes) input.replies.shrink_to_fit();
  }
  if (inputs_.size() > kKeptInputs) inputs_.resize(kKeptInputs);
}

void UvThreadReader::HandOver() {
  has_asked_for_turn_ = false;
  reads_->HandOver();
}

}  // namespace cartwheel::server
