#include "cluster/members/agreed_topology.h"

#include "cluster/members/recovery.h"
#include "cluster/members/register_codec.h"
#include "storage/check.h"

namespace cartwheel::cluster {

AgreedTopology::AgreedTopology(MembershipContext& context,
                               const std::optional<PaxosRegister::State>& stored,
                               FormerMembers former)
    : context_(context), former_(std::move(former)) {
  if (!stored) return;
  register_.emplace(context_.options.self, *stored, context_.options.reg, context_.Random());
  storage::Check(Decode(), "what is stored is a topology");
  stored_ = known_;
}

const AgreedTopology::Known& AgreedTopology::known() const {
  storage::Check(known_.has_value(), "the node knows a record");
  return *known_;
}

const AgreedTopology::Known& AgreedTopology::stored() const {
  storage::Check(stored_.has_value(), "the node has stored a record");
  return *stored_;
}

// ---- changes

void AgreedTopology::Begin(Record record) {
  register_.emplace(context_.options.self,
                    PaxosRegister::State{
                        .chosen = std::move(record), .promised = {}, .accepted = {}, .record = {}},
                    context_.options.reg, context_.Random());
  changed_ = true;
  storage::Check(Decode(), "a node begins with a record that it can read");
}

void AgreedTopology::Abandon() {
  register_.reset();
  known_.reset();
  former_ = {};
  changed_ = has_abandoned_ = true;
}

std::vector<NodeId> AgreedTopology::VotersAfter(const Topology& next,
                                                const std::set<NodeId>& answering) const {
  std::set<NodeId> away;
  for (const TopologyMember& member : known_->topology.members) {
    if (!answering.contains(member.node)) away.insert(member.node);
  }
  return VotersOf(next, known_->record.voters, away);
}

void AgreedTopology::Propose(Topology next, const std::set<NodeId>& answering, int64_t now_us) {
  storage::Check(IsReadyToPropose(), "a proposal builds on the stored record");
  const uint64_t epoch = register_->chosen().epoch + 1;
  StampEpochs(known_->topology, next, epoch);
  register_->Propose(
      {.epoch = epoch, .voters = VotersAfter(next, answering), .bytes = EncodeTopology(next)},
      now_us);
}

void AgreedTopology::Impose(const Record& record, int64_t now_us) {
  storage::Check(is_member(), "a member recovers its cluster");
  register_->On(context_.options.self, RegisterMessage(Chosen{record}), now_us);
  Drain();
}

void AgreedTopology::Learn(NodeId from, const std::string& bytes, int64_t now_us) {
  if (!register_) return;
  const auto record = DecodeChosen(bytes);
  if (!record || record->epoch <= register_->chosen().epoch) return;
  const auto topology = DecodeTopology(record->bytes);
  if (!topology || topology->cluster_id != known_->topology.cluster_id) return;
  register_->On(from, RegisterMessage(Chosen{*record}), now_us);
  Drain();
}

void AgreedTopology::HeardOf(NodeId node, uint64_t epoch) {
  if (register_) register_->HeardOf(node, epoch);
}

void AgreedTopology::HeardOfLater(NodeId node) {
  if (register_) register_->HeardOf(node, register_->chosen().epoch + 1);
}

void AgreedTopology::On(NodeId from, const RegisterMessage& message, int64_t now_us) {
  if (register_) register_->On(from, message, now_us);
}

void AgreedTopology::NoteFormerAnswer(const NodeAddress& at, const JoinReply& reply) {
  if (!former_.by_address().contains(at)) return;
  const auto record = DecodeChosen(reply.record);
  if (former_.Answered(at, reply.node, record && record->epoch >= epoch())) changed_ = true;
}

void AgreedTopology::SetRoundTrip(int64_t round_trip_us) {
  if (register_) register_->SetRoundTrip(round_trip_us);
}

void AgreedTopology::OnTime(int64_t now_us) {
  if (register_) register_->OnTime(now_us);
}

AgreedTopology::Events AgreedTopology::Settle() {
  if (register_) Drain();
  return std::exchange(events_, {});
}

void AgreedTopology::Drain() {
  for (PaxosRegister::Output& output : register_->TakeOutputs()) {
    if (auto* const send = std::get_if<PaxosRegister::Send>(&output)) {
      context_.Add(MembershipContext::Talk{.to = send->to, .message = std::move(send->message)});
    } else if (std::get<PaxosRegister::Outcome>(output) == PaxosRegister::Outcome::kUnknown) {
      events_.has_lost_proposal = true;
    }
  }
  Decode();
}

// Makes the register's chosen record the known one. Returns false if this release cannot decode
// that record. The earlier known record then stays in use.
bool AgreedTopology::Decode() {
  const Record& record = register_->chosen();
  if (known_ && known_->record == record) return true;
  auto topology = DecodeTopology(record.bytes);
  if (!topology) {
    if (std::exchange(undecodable_epoch_, record.epoch) != record.epoch) {
      context_.Say("the cluster's topology of epoch " + std::to_string(record.epoch) +
                       " cannot be read: " + topology.error(),
                   true);
    }
    return false;
  }
  if (known_) FollowRecovery(*topology, record.epoch);
  known_ = Known{.record = record, .topology = *std::move(topology), .number = ++records_known_};
  return true;
}

// Called before `next`, the topology of `epoch`, replaces the known one. After a recovery it notes
// the members that were given up, or that this node is one of them.
void AgreedTopology::FollowRecovery(const Topology& next, uint64_t epoch) {
  const auto stays_in = [this](const Topology& topology) {
    const TopologyMember* const self = FindMember(topology, context_.options.self);
    return self != nullptr && !self->gone;
  };
  const bool has_recovered = stays_in(known_->topology) && IsRecovery(known_->record.epoch, epoch);
  if (stays_in(next)) {
    if (has_recovered) former_.Note(known_->topology, next);
    former_.DropTaken(next);
    events_.has_joined_again |= std::exchange(joins_again_, false);
  } else if (has_recovered) {
    former_ = {};
    joins_again_ = context_.options.is_cache;
    context_.Say("the cluster has recovered without this node", true);
  }
}

// ---- the end of a turn

bool AgreedTopology::TakeChanged() {
  const bool changed = changed_ || (register_ && register_->TakeChanged());
  changed_ = changed;  // until it is stored
  return changed;
}

std::optional<PaxosRegister::State> AgreedTopology::TakeState() const {
  if (!register_) return std::nullopt;
  return register_->state();
}

bool AgreedTopology::Committed() {
  changed_ = false;
  const bool same =
      stored_.has_value() == known_.has_value() && (!known_ || stored_->number == known_->number);
  if (!std::exchange(has_abandoned_, false) && same) return false;
  stored_ = known_;
  return true;
}

}  // namespace cartwheel::cluster
