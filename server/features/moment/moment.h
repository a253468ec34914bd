// Takes a *moment*: the records of all nodes of this region, frozen at a state that the cluster has
// had (docs/internals/moments.md). The nodes keep it while this object lives. MomentReader reads
// it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/features/moment/mailbox.h"
#include "server/features/moment/moment_sources.h"
#include "server/peers/question.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Moment {
 public:
  // `post` must outlive this object. The moment's number is going to be above `terms.number`.
  Moment(PostOffice& post, const MomentTerms& terms, Now now)
      : post_(post), terms_(terms), began_us_(now.monotonic_us) {}
  // NOLINTNEXTLINE(bugprone-exception-escape): std::visit gets no variant without a value
  ~Moment() { Release(); }
  Moment(const Moment&) = delete;
  Moment& operator=(const Moment&) = delete;

  // Call when there is mail, and every few milliseconds. It tries for ten seconds. Returns nullopt
  // until it is over; then why it has failed, or "".
  std::optional<std::string> Take(Now now);

  PostOffice& post() const { return post_; }
  const MomentTerms& terms() const { return terms_; }
  // These three are for a moment that has been taken.
  int64_t time_ms() const { return time_ms_; }
  uint64_t id() const { return mailbox_->number(); }
  const MomentSources& sources() const { return sources_; }

 private:
  std::string Begin(Now now);
  std::string Continue(Now now);
  std::string End();
  void AskAll(const MomentStep& step);
  void Release();

  PostOffice& post_;
  MomentTerms terms_;
  int64_t began_us_;
  int64_t time_ms_ = 0;
  int64_t patience_us_ = 50'000;    // for which nodes hold their writes at most
  int64_t due_us_ = 0;              // the end of this attempt, or the beginning of the next
  std::optional<Mailbox> mailbox_;  // each attempt has its own
  MomentStep::Kind step_ = MomentStep::Kind::kHold;
  std::vector<cluster::NodeId> nodes_;
  Question<FrozenByNode::mapped_type> question_;  // of `step_`
  MomentSources sources_;
};

// Returns "this node", or "the node at HOST:PORT".
std::string NameOfNode(const Member& member, cluster::NodeId node);

}  // namespace cartwheel::server
