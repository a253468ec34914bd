// The requests of one kind that are under way, with their deadlines. A request is *reported* to the
// caller once, when its outcome is known. It stays in the table until its quorum waits for no node
// any more, so that late answers can still be handled.
#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "cluster/base/deadline_queue.h"
#include "cluster/wire/message.h"
#include "storage/check.h"

namespace cartwheel::cluster {

// The fields that all kinds of request have in common.
struct RequestHead {
  static constexpr int kAttemptShift = 48;
  static constexpr uint64_t kMostAttempts = 1U << 13;

  // Returns the id that the request's messages carry: `id` with the number of the attempt in its
  // upper bits. So an answer to an earlier attempt can be recognized.
  RequestId wire_id() const {
    return RequestId{static_cast<uint64_t>(id) | (attempt % kMostAttempts) << kAttemptShift};
  }
  static RequestId IdIn(RequestId wire_id) {
    return RequestId{static_cast<uint64_t>(wire_id) & ((uint64_t{1} << kAttemptShift) - 1)};
  }
  // Begins a new attempt of the request under the given epoch. Answers to earlier attempts no
  // longer count.
  void BeginAttempt(uint64_t under_epoch) {
    ++attempt;
    epoch = under_epoch;
    scheduled_us = 0;
  }

  enum class Stage : uint8_t { kWaits, kDone, kReported };
  RequestId id{};
  Stage stage = Stage::kWaits;
  uint64_t epoch = 0;  // the epoch of the request's partition; for a listing, the largest epoch
  uint64_t attempt = 0;
  int64_t scheduled_us = 0;  // when TakeDue is to return this request; 0 if it is not scheduled
};

// `Request` must derive from RequestHead, and have a member `quorum` and a function IsOver.
template <typename Request>
class RequestTable {
 public:
  Request& Add(RequestId id, std::unique_ptr<Request> request) {
    request->id = id;
    const auto [at, is_new] = by_id_.emplace(id, std::move(request));
    storage::Check(is_new, "a request has an id of its own");
    return *at->second;
  }
  void Erase(RequestId id) { by_id_.erase(id); }
  size_t size() const { return by_id_.size(); }
  // Whether a request that began before `id` has no outcome yet.
  bool HasWaitingBefore(RequestId id) const {
    return std::ranges::any_of(by_id_, [id](const auto& each) {
      return each.first < id && each.second->stage == RequestHead::Stage::kWaits;
    });
  }

  Request* Find(RequestId id) {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? nullptr : found->second.get();
  }
  // Returns the request to which an answer with this id belongs. Returns nullptr if the request no
  // longer exists, or has begun another attempt since.
  Request* FindByWire(RequestId wire_id) {
    Request* const request = Find(RequestHead::IdIn(wire_id));
    return request != nullptr && request->wire_id() == wire_id ? request : nullptr;
  }
  // Visits the requests in the order of their ids. The visitor may add and remove any request.
  void ForEach(const auto& visit) {
    std::vector<RequestId> ids;
    ids.reserve(by_id_.size());
    for (const auto& [id, request] : by_id_) ids.push_back(id);
    std::ranges::sort(ids);
    for (const RequestId id : ids) {
      if (Request* const request = Find(id)) visit(*request);
    }
  }

  // ---- time

  void Schedule(Request& request) {
    const auto deadline = request.quorum.NextDeadline();
    if (!deadline || (request.scheduled_us != 0 && request.scheduled_us <= *deadline)) return;
    request.scheduled_us = *deadline;
    WakeAt(request, *deadline);
  }
  void WakeAt(const Request& request, int64_t at_us) { deadlines_.Add(at_us, request.id); }
  // Returns a request whose deadline has come, or nullptr if there is none.
  Request* TakeDue(int64_t now_us) {
    while (const auto id = deadlines_.TakeDue(now_us)) {
      Request* const request = Find(*id);
      if (request == nullptr) continue;
      request->scheduled_us = 0;
      return request;
    }
    return nullptr;
  }
  int64_t NextDeadline() const { return deadlines_.Next().value_or(INT64_MAX); }
  void DropNeedlessDeadlines() {
    deadlines_.DropWhile([this](RequestId id) { return !by_id_.contains(id); });
  }
  void Postpone(int64_t by_us, NodeId node) {
    for (const auto& [id, request] : by_id_) request->quorum.Postpone(by_us, node);
  }

  // ---- the end of a request

  // Queues the request for TakeDone, because its outcome is known. Further calls for the same
  // request do nothing.
  void NoteDone(Request& request) {
    if (request.stage != RequestHead::Stage::kWaits) return;
    request.stage = RequestHead::Stage::kDone;
    done_.push_back(request.id);
  }
  // Returns the next request whose outcome is to be reported, or nullptr if there is none. MayErase
  // is false for that request until TakeLastReported is called, so the caller can still use its
  // data.
  Request* TakeDone() {
    while (!done_.empty()) {
      Request* const request = Find(done_.front());
      done_.pop_front();
      if (request == nullptr) continue;
      storage::Check(request->stage == RequestHead::Stage::kDone, "a request is reported once");
      request->stage = RequestHead::Stage::kReported;
      last_reported_ = request->id;
      return request;
    }
    return nullptr;
  }
  Request* TakeLastReported() {
    return last_reported_ == RequestId{} ? nullptr : Find(std::exchange(last_reported_, {}));
  }
  bool MayErase(const Request& request) const {
    return request.stage == RequestHead::Stage::kReported && request.id != last_reported_ &&
           request.IsOver();
  }

 private:
  boost::unordered_flat_map<RequestId, std::unique_ptr<Request>> by_id_;
  DeadlineQueue<RequestId> deadlines_;
  std::deque<RequestId> done_;
  RequestId last_reported_{};
};

}  // namespace cartwheel::cluster
