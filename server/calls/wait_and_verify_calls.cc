#include "server/calls/wait_and_verify_calls.h"

#include <algorithm>
#include <utility>

#include "server/peers/cluster_errors.h"
#include "server/peers/verify_report.h"

namespace cartwheel::server {
namespace {

// Makes the reply to WAIT, or to WAITAOF if `is_on_disk`. This node syncs its own copy only with
// the commit of the turn, so the reply to WAITAOF depends on that commit.
Reply CopiesReply(bool is_on_disk, bool has_copy, size_t replicas) {
  if (!is_on_disk) return IntegerReply(static_cast<int64_t>(replicas));
  Reply reply = IntegerPairReply(has_copy ? 1 : 0, static_cast<int64_t>(replicas));
  reply.uncommitted = true;
  return reply;
}

}  // namespace

// ---- WAIT and WAITAOF

void WaitAndVerifyCalls::BeginWait(ReplyPlace place, const cluster::SessionContext& session,
                                   const cluster::CopiesWait::Terms& terms, cluster::Time now) {
  if (!session.writes().complete())
    return results_.push_back({place, CopiesReply(terms.on_disk, false, 0)});
  const auto request = node_.BeginWait(session.writes(), terms, now);
  if (!request) return results_.push_back({place, ErrorReply(kTooManyRequests)});
  waits_.emplace(*request, Wait{place, &session, terms.on_disk});
}

bool WaitAndVerifyCalls::EndWait(SessionId session, std::string_view error) {
  const auto wait = std::ranges::find_if(
      waits_, [session](const auto& each) { return each.second.place.session == session; });
  if (wait == waits_.end()) return false;
  const size_t replicas = node_.waits().End(wait->first);
  results_.push_back({wait->second.place,
                      error.empty() ? CopiesReply(wait->second.is_on_disk, replicas > 0, replicas)
                                    : ErrorReply(error)});
  waits_.erase(wait);
  return true;
}

void WaitAndVerifyCalls::On(const cluster::WaitDone& done) {
  const auto wait = waits_.extract(done.id);
  if (wait.empty()) return;
  results_.push_back(
      {wait.mapped().place, CopiesReply(wait.mapped().is_on_disk, done.has_copy, done.replicas)});
}

void WaitAndVerifyCalls::Forget(const cluster::SessionContext& session) {
  std::erase_if(waits_, [&](const auto& wait) {
    if (wait.second.session != &session) return false;
    node_.waits().End(wait.first);
    return true;
  });
}

// ---- CLUSTER VERIFY

void WaitAndVerifyCalls::BeginVerify(ReplyPlace place, resp::Protocol protocol, bool with_keys,
                                     cluster::Time now) {
  verifying_.emplace(node_.verifier().Begin(with_keys, now), Verifying{place, protocol});
}

void WaitAndVerifyCalls::On(const cluster::ClusterVerifyService::Done& done) {
  const auto verifying = verifying_.extract(done.id);
  if (verifying.empty()) return;
  Reply reply;
  resp::ReplyWriter(reply.bytes, verifying.mapped().protocol)
      .Verbatim(VerifyReport(done.verified, done.keys), "txt");
  results_.push_back({verifying.mapped().place, std::move(reply)});
}

}  // namespace cartwheel::server
