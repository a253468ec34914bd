// Begins the calls of this node's clients, each connection's in their order
// (docs/internals/pipelines.md).
//
// A call that may not begin yet (pipeline_order.h) waits here. So does one that comes back refused
// while others are under way. Waiting calls that change their team often go as one *batch*: a
// spanning block, or a validated read. The calls of a client that has gone still run.
#pragma once

#include <boost/container/deque.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

#include "server/calls/router.h"
#include "server/client/clients.h"

namespace cartwheel::server {

class Pipelines final : PipelineOrder::View {
 public:
  // All references must outlive this object.
  Pipelines(cluster::Node& node, Clients& clients, Router& router, CallResults& results)
      : node_(node), clients_(clients), router_(router), results_(results) {}

  // Whether this replica may answer the read now, as far as the client's other calls go.
  bool MayReadHere(const Session& session, const Command& command, Args args) {
    return (session.order.is_idle() && !session.order.has_waiting) ||
           FollowsHere(session, command, args);
  }
  // Call for such a read if its reply has to wait. Returns where that reply goes.
  ReplyPlace AddDelayedRead(Session& session, ReplyPlace place, cluster::Partition partition,
                            size_t reply_bytes);
  // Begins the call, or keeps it until it may. Returns false if the client has so much waiting that
  // its next request should not be read. The keys in `args` have their stored names.
  bool Begin(Session& session, ReplyPlace place, const Command& command, Args args,
             CallOptions options, cluster::Time now);

  // Call when a call has run that had waited at this node.
  void NoteHasRun(const ReplyPlace& place);
  // Call with each final reply. `session` is nullptr if the client has gone.
  void End(Session* session, const ReplyPlace& place, const Reply& reply);
  void End(const ForBatch& batch, const Reply& reply);
  // These two take a call that has to go again. The first returns false if the kept call may do so
  // at once, as the client has no other one.
  bool SetAside(uint64_t decision, const Reply& refusal);
  void SetAside(Forwarder::Lost lost, cluster::Time now);

  // Begins the waiting calls that may. Returns false if there was none.
  bool Resume(cluster::Time now);
  int64_t NextDeadline() const { return stalled_.empty() ? INT64_MAX : look_us_; }
  // Until this time a call waits for a paused key (stored_args.h), and does not fail.
  void AwaitPausedKeys(int64_t until_us) { awaits_keys_until_us_ = until_us; }
  // Call before the session is destroyed.
  void Forget(const Session& session);

  bool empty() const { return pipelines_.empty(); }
  uint64_t batches() const { return batches_; }

 private:
  struct Waiting {
    ReplyPlace place;
    const Command* command;
    KeptCommand args;
    CallOptions options;
    // If it may have run: its reply, should a later call forbid another attempt.
    std::optional<Reply> failure{};
  };
  // It exists while calls wait, and while calls of a client that has gone are under way.
  struct Pipeline {
    std::optional<PipelineOrder> of_gone_client;
    // A std::deque would allocate for each call.
    boost::container::deque<Waiting, void,
                            boost::container::deque_options_t<boost::container::block_size<16>>>
        waiting;
    size_t bytes = 0;            // of their arguments
    size_t in_batch = 0;         // the first ones
    size_t singly = 0;           // the first ones are known to make no batch
    bool has_set_aside = false;  // since no call was last under way
  };
  struct Planned {
    CallPlan plan;
    PipelineOrder::Call call;
  };

  cluster::NodeId self() const override { return node_.self(); }
  bool AreOfOneTeam(cluster::Partition one, cluster::Partition other) const override {
    return node_.routing().HaveOneTeam(one, other);
  }
  bool HoldsTerm(cluster::Partition partition) const override {
    return node_.teams().HeldTerm(partition) != cluster::kNoTerm;
  }
  bool TakesFollower(cluster::NodeId node, bool is_detour) const override;

  bool FollowsHere(const Session& session, const Command& command, Args args);
  bool MayLeadBatch(const Session& session, const Command& command) const;
  PipelineOrder* OrderOf(SessionId session);
  Planned Plan(const PipelineOrder& order, const Command& command, Args args,
               const CallOptions& options, cluster::Time now);
  bool TryToBegin(PipelineOrder& order, ReplyPlace place, const Command& command, Args args,
                  CallOptions& options, cluster::Time now);
  void Keep(PipelineOrder& order, Waiting call);
  bool IsAlone(const PipelineOrder& order, const ReplyPlace& place, bool may_have_run) const;
  void SetAside(PipelineOrder& order, Waiting call);

  bool Resume(SessionId session, Pipeline& pipeline, PipelineOrder& order, cluster::Time now);
  void FailOvertaken(Pipeline& pipeline, const PipelineOrder& order);
  bool BeginFirst(Pipeline& pipeline, PipelineOrder& order, cluster::Time now);
  bool BeginBatch(Pipeline& pipeline, PipelineOrder& order, cluster::Time now);
  static void DropFirst(Pipeline& pipeline);

  cluster::Node& node_;
  Clients& clients_;
  Router& router_;
  CallResults& results_;
  StoredArgs stored_{router_.tagging()};
  std::unordered_map<SessionId, Pipeline> pipelines_;
  std::vector<SessionId> due_;   // one of their calls has run or ended
  std::set<SessionId> stalled_;  // they have no call under way, and yet their first one waits
  int64_t look_us_ = 0;
  int64_t awaits_keys_until_us_ = 0;
  uint64_t batches_ = 0;
  std::vector<size_t> key_indexes_;      // scratch, reused
  std::vector<std::string_view> words_;  // scratch, reused
};

}  // namespace cartwheel::server
