#include "server/features/transfer/inspector.h"

#include <utility>

namespace cartwheel::server {

std::string Inspector::Begin(std::unique_ptr<Inspection> inspection, Session& caller) {
  constexpr size_t kMostAtOnce = 4;
  if (jobs_.size() >= kMostAtOnce)
    return "too many checks and comparisons run on this node; try again later";
  jobs_.push_back({std::move(inspection), Caller(clients_, caller)});
  Wake();
  return "";
}

void Inspector::Work(Now now) {
  constexpr int64_t kLookUs = 5'000;
  jobs_.remove_if([&](Job& job) {
    const Session* const session = job.caller.Find(clients_);
    if (session == nullptr) return true;
    const auto is_over = job.inspection->Work(now);
    if (!is_over) {
      job.caller.Answer(clients_, is_over.error(), now);
    } else if (*is_over) {
      std::string bytes;
      resp::ReplyWriter reply(bytes, session->protocol);
      job.inspection->Reply(reply);
      job.caller.AnswerWith(clients_, std::move(bytes), now);
    }
    return is_over != false;
  });
  due_us_ = jobs_.empty() ? INT64_MAX : now.monotonic_us + kLookUs;
}

}  // namespace cartwheel::server
