#include "server/peers/membership_driver.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "cluster/members/join.h"
#include "cluster/members/membership_store.h"
#include "cluster/members/register_codec.h"
#include "cluster/wire/link_pair.h"
#include "server/peers/cluster_errors.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

using cluster::Membership;
using cluster::MemberStateTable;

// Over a link, whose ends know each other.
constexpr std::array<uint8_t, 32> kBetweenMembers{};

}  // namespace

Membership::Options MembershipOptionsOf(const ClusterConfig& config, cluster::NodeId self,
                                        uint64_t boot_nonce) {
  Membership::Options options;
  options.self = self;
  options.boot_nonce = boot_nonce;
  options.seeds = config.join;
  const int port = config.announced_port != 0 ? config.announced_port : config.port;
  options.address = {.host = config.announced_host, .port = static_cast<uint16_t>(port)};
  // Where it listens is where it is found, unless it listens everywhere. First it looks for itself
  // in the list.
  const bool anywhere = config.bind == "*" || config.bind == "0.0.0.0" || config.bind == "::";
  const bool listed = std::ranges::any_of(
      config.join, [port](const auto& address) { return address.port == port; });
  const bool known = !options.address.host.empty() || anywhere || listed;
  if (!known) options.address.host = config.bind;
  if (!anywhere) options.listens_at = config.bind;
  options.zone = config.zone;
  options.region = config.region;
  options.weight = config.weight;
  options.n = config.levels.n;
  options.auto_commit = config.auto_commit;
  options.levels = config.levels;
  return options;
}

MembershipDriver::MembershipDriver(const MembershipOptions& options, uint64_t seed,
                                   cluster::Replica& store, NodeDriver& node)
    : membership_(options.membership, options.stored, seed,
                  cluster::LoadFormerMembers(store.engine())),
      store_(store),
      node_(node) {}

std::string MembershipDriver::WhyUnformed() const {
  if (membership_.agreed().is_taken_out()) return std::string(kTakenOut);
  std::string awaited;
  for (const cluster::NodeAddress& address : membership_.addresses().Unanswered()) {
    awaited += (awaited.empty() ? "" : ", ") + cluster::Text(address);
  }
  return awaited.empty() ? std::string(kUnformed) : DescribeAwaited(awaited);
}

bool MembershipDriver::HoldsKeys() const {
  for (cluster::Database database = 0; database < cluster::kMaxDatabases; ++database) {
    if (store_.counts(database).keys > 0) return true;
  }
  return false;
}

void MembershipDriver::TellWhoIsSilent() {
  const cluster::Peers& peers = node_.node().peers();
  std::set<cluster::NodeId> silent;
  for (const cluster::NodeId peer : peers.health().Linked()) {
    if (!peers.IsHealthy(peer)) silent.insert(peer);
  }
  membership_.roster().SetSilent(std::move(silent));
}

// ---- inputs

MembershipDriver::~MembershipDriver() = default;

std::string MembershipDriver::Meet(const cluster::NodeAddress& address) {
  membership_.roster().SetHoldsKeys(HoldsKeys());
  std::string why_not = membership_.joiner().WhyNotMeet(address);
  if (why_not.empty()) membership_.addresses().Meet(address);
  return why_not;
}

std::string MembershipDriver::WhyNotJoin() {
  membership_.roster().SetHoldsKeys(HoldsKeys());
  return membership_.joiner().WhyNotJoin();
}

std::string MembershipDriver::Request(const cluster::MemberChange& change, Now now) {
  membership_.roster().SetHoldsKeys(HoldsKeys());
  TellWhoIsSilent();
  return membership_.Request(change, now.monotonic_us);
}

std::expected<std::vector<std::string>, std::string> MembershipDriver::LossesOfRecovery(Now now) {
  TellWhoIsSilent();
  return membership_.recovery().Losses(now.monotonic_us);
}

std::string MembershipDriver::Recover(Now now) {
  TellWhoIsSilent();
  return membership_.Recover(now.monotonic_us);
}

// Each time with what the turn has changed so far: a node that holds keys gives up nothing.
cluster::JoinReply MembershipDriver::OnRequest(const cluster::JoinRequest& request,
                                               const std::string& from_host, Now now) {
  if (const cluster::Topology* const topology = membership_.topology();
      topology != nullptr && IsOfTwin(request, now)) {
    return {.nonce = request.nonce,
            .node = node_.options().self,
            .boot_nonce = node_.options().boot_nonce,
            .cluster_id = topology->cluster_id,
            .members = topology->members.size(),
            .verdict = cluster::JoinReply::Verdict::kRefused,
            .seen_host = from_host,
            .reason = DescribeTwin(""),
            .record = {}};
  }
  membership_.roster().SetHoldsKeys(HoldsKeys());
  return membership_.OnRequest(request, from_host, now.monotonic_us);
}

// Another process of that node is linked. Where this one is, and what it knows, is of no interest.
bool MembershipDriver::IsOfTwin(const cluster::JoinRequest& request, Now now) const {
  const cluster::Peers& peers = node_.node().peers();
  const cluster::Run known = store_.incarnations().runs().Of(request.node);
  return peers.health().IsLinked(request.node) && known.number != 0 &&
         known.nonce != request.boot_nonce &&
         now.monotonic_us - peers.health().HeardAt(request.node) < cluster::LinkPair::kAliveUs;
}

void MembershipDriver::Replied(const cluster::NodeAddress& to, const cluster::JoinReply& reply,
                               Now now) {
  membership_.roster().SetHoldsKeys(HoldsKeys());
  membership_.Replied(to, reply, now.monotonic_us);
}

void MembershipDriver::NotAnswered(const cluster::NodeAddress& to, Now now) {
  membership_.NotAnswered(to, now.monotonic_us);
}

void MembershipDriver::OnMessage(cluster::NodeId from, const cluster::Message& message, Now now) {
  if (const auto* news = std::get_if<cluster::MemberNews>(&message)) {
    membership_.OnNews(from, *news, now.monotonic_us);
  } else if (const auto* talk = std::get_if<cluster::RegisterTalk>(&message)) {
    const auto decoded = cluster::DecodeRegisterMessage(talk->bytes);
    if (decoded) membership_.OnRegister(from, *decoded, now.monotonic_us);
    if (!decoded) LogWarning("a member sent " + decoded.error());
  } else if (const auto* passed = std::get_if<cluster::JoinTalk>(&message)) {
    membership_.roster().SetHoldsKeys(HoldsKeys());
    const auto decoded = cluster::DecodeJoin(passed->bytes, kBetweenMembers);
    const auto* const request = decoded ? std::get_if<cluster::JoinRequest>(&*decoded) : nullptr;
    if (request != nullptr && !IsOfTwin(*request, now)) {
      membership_.OnPassedOn(*request, now.monotonic_us);
    }
  }
}

void MembershipDriver::OnTime(Now now) {
  TellWhoIsSilent();
  membership_.SetLongestRoundTrip(node_.node().peers().latency().LongestRoundTrip());
  membership_.OnTime(now.monotonic_us);
}

int64_t MembershipDriver::NextDeadline() const {
  return wants_turn_ ? 0 : membership_.NextDeadline();
}

// ---- the end of a turn

void MembershipDriver::Stage(Now now) {
  wants_turn_ = false;
  membership_.roster().SetHoldsKeys(HoldsKeys());
  const bool changed = membership_.TakeChanged();
  const bool is_full = node_.node().peers().status().IsFull(node_.options().self);
  if (std::exchange(was_full_, is_full) && !is_full) stage_not_before_us_ = 0;
  held_back_ = changed && now.monotonic_us < stage_not_before_us_;
  has_staged_ = changed && !held_back_;
  if (!has_staged_) return;
  cluster::StageMembership(membership_.TakeState(), store_.engine());
  cluster::StageFormerMembers(membership_.agreed().former(), store_.engine());
  // What was promised has to outlive the machine.
  store_.SyncNextCommit();
}

cluster::MemberStateTable::Report MembershipDriver::ReportOf(Now now) {
  cluster::Node& node = node_.node();
  const auto is_self_that_left = [&](const cluster::TopologyMember& member) {
    return member.node == node.self() && cluster::HasLeft(*membership_.topology(), member);
  };
  const bool is_leaving = membership_.topology() != nullptr &&
                          std::ranges::any_of(membership_.topology()->members, is_self_that_left);
  node_.availability().SetLeaving(is_leaving);
  const bool owes_replies = is_leaving && !node_.availability().Awaited().empty();
  MemberStateTable::Report report{.drained = node.repair().cleanup().IsDrained() && !owes_replies,
                                  .keys = 0,
                                  .bytes = 0,
                                  .arrived = node.Arrived(),
                                  .trouble = node.repair().fetcher().Trouble(now.monotonic_us)};
  for (cluster::Database database = 0; database < cluster::kMaxDatabases; ++database) {
    report.keys += store_.counts(database).keys;
  }
  if (now.monotonic_us >= next_bytes_us_) {
    constexpr int64_t kBytesEveryUs = 2'000'000;
    next_bytes_us_ = now.monotonic_us + kBytesEveryUs;
    const storage::Usage usage = store_.engine().usage();
    bytes_ = usage.bytes_on_disk > 0 ? usage.bytes_on_disk : usage.bytes_in_memory;
  }
  report.bytes = bytes_;
  // Writes wait for the end of a hand-over, so another voter has to propose that.
  if (stage_pause_us_ != 0 && report.trouble.empty() && membership_.agreed().has_record() &&
      cluster::IsHandingOver(membership_.agreed().known().topology))
    report.trouble = "it cannot store anything";
  return report;
}

bool MembershipDriver::Committed(bool committed, Now now) {
  // The first commit on a full disk fails as a whole, and the next one may use the reserve.
  constexpr int64_t kFirstPauseUs = 20'000;
  constexpr int64_t kLongestPauseUs = 1'000'000;
  if (has_staged_) {
    stage_pause_us_ =
        committed ? 0 : std::clamp(8 * stage_pause_us_, kFirstPauseUs, kLongestPauseUs);
    stage_not_before_us_ = now.monotonic_us + stage_pause_us_;
  }
  if (const uint64_t changes = node_.node().peers().health().changes();
      std::exchange(peer_changes_, changes) != changes)
    TellWhoIsSilent();
  // Writes wait for the proposer during a hand-over.
  if (membership_.topology() != nullptr && cluster::IsHandingOver(*membership_.topology()))
    node_.node().peers().Probe(membership_.roster().Proposer(), 0, now.monotonic_us);
  MemberStateTable::Report report = ReportOf(now);
  // What has been moved is told once it is here for good.
  if (!committed) report.arrived = arrived_;
  arrived_ = report.arrived;
  membership_.roster().SetReport(report);
  for (const cluster::NodeId node : node_.node().TakeAhead())
    membership_.KnowsMore(node, now.monotonic_us);
  membership_.Committed(committed && !held_back_);
  node_.node().gossip().SetEpoch(membership_.agreed().epoch());
  bool adopted = false;
  for (Membership::Output& output : membership_.TakeOutputs()) {
    adopted = adopted || std::holds_alternative<Membership::Adopt>(output);
    Carry(std::move(output), now);
  }
  return adopted;
}

void MembershipDriver::Carry(Membership::Output&& output, Now now) {
  cluster::Peers& peers = node_.node().peers();
  if (auto* const ask = std::get_if<Membership::Ask>(&output)) {
    asks_.push_back(std::move(*ask));
  } else if (const auto* const talk = std::get_if<Membership::Talk>(&output)) {
    const std::string bytes = cluster::EncodeRegisterMessage(talk->message);
    peers.Send(talk->to, cluster::RegisterTalk{bytes});
  } else if (const auto* const tell = std::get_if<Membership::Tell>(&output)) {
    if (!tell->news.of || peers.version().AllSpeak(cluster::kExactProtocol))
      peers.Send(tell->to, tell->news);
  } else if (const auto* const passed = std::get_if<Membership::PassOn>(&output)) {
    const std::string bytes = cluster::EncodeJoin(passed->request, kBetweenMembers);
    peers.Send(passed->to, cluster::JoinTalk{bytes});
  } else if (const auto* const adopt = std::get_if<Membership::Adopt>(&output)) {
    node_.SetTopology(adopt->topology ? &*adopt->topology : nullptr, now);
    if (adopt->drops_keys) store_.FlushAll();
    adopted_ = wants_turn_ = true;
  } else if (const auto* const notice = std::get_if<Membership::Notice>(&output)) {
    notice->warning ? LogWarning(notice->text) : LogNotice(notice->text);
  }
}

}  // namespace cartwheel::server
