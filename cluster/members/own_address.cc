#include "cluster/members/own_address.h"

#include <utility>

#include "cluster/members/register_codec.h"
#include "storage/check.h"

namespace cartwheel::cluster {

namespace {

// How long a node with a new address may lack a majority of the voters before it logs a warning.
// Members that start together find each other much sooner.
constexpr int64_t kApartForUs = 5'000'000;

}  // namespace

void OwnAddress::FoundSelf(const NodeAddress& at) {
  if (addresses_.WasGiven(at)) self_found_ = at;
}

void OwnAddress::NoteAskedAt(const NodeAddress& at) {
  if (self_found_.host.empty()) self_found_ = at;
}

void OwnAddress::NoteSeenHost(const std::string& host) {
  if (!host.empty()) seen_host_ = host;
}

const NodeAddress& OwnAddress::Recorded() const {
  storage::Check(agreed_.is_member(), "only a member has an address in the record");
  return FindMember(agreed_.known().topology, context_.options.self)->address;
}

// A node that has reached itself at its address in the topology keeps that address. A cluster of
// one node is an exception: its topology may have a host name that other nodes cannot use.
NodeAddress OwnAddress::Best() const {
  const MembershipContext::Options& options = context_.options;
  if (!options.address.host.empty()) return options.address;
  if (agreed_.is_member() && !agreed_.IsSingle()) {
    const AskedAddresses::Target* const target = addresses_.Find(Recorded());
    if (target != nullptr && target->found == AskedAddresses::Found::kSelf) return Recorded();
  }
  if (!self_found_.host.empty()) return self_found_;
  return {.host = options.listens_at.empty() ? seen_host_ : options.listens_at,
          .port = options.address.port};
}

std::optional<NodeAddress> OwnAddress::New() const {
  if (!agreed_.is_member()) return std::nullopt;
  if (context_.options.address.host.empty() && !agreed_.IsSingle()) {
    const AskedAddresses::Target* const target = addresses_.Find(Recorded());
    if (target == nullptr || !target->tried) return std::nullopt;
  }
  NodeAddress own = Best();
  if (own.host.empty() || own == Recorded()) return std::nullopt;
  return own;
}

bool OwnAddress::IsLost() const {
  // A shortcut: with either host known, Best has a host too, and need not be called.
  if (!self_found_.host.empty() || !seen_host_.empty()) return false;
  if (!agreed_.is_member() || agreed_.IsSingle() || !Best().host.empty()) return false;
  const AskedAddresses::Target* const target = addresses_.Find(Recorded());
  return target != nullptr && target->tried;
}

void OwnAddress::TellProposer(int64_t now_us) {
  const auto own = New();
  if (!own || agreed_.topology() == nullptr || roster_.ReachesMajority()) {
    apart_since_us_ = -1;
    said_apart_ = false;
    const NodeId proposer = roster_.Proposer();
    if (own && proposer != kNoNode && proposer != context_.options.self) {
      context_.Add(MembershipContext::PassOn{.to = proposer, .request = RequestTo(*own, 0)});
    }
    return;
  }
  if (apart_since_us_ < 0) apart_since_us_ = now_us;
  if (now_us - apart_since_us_ < kApartForUs || std::exchange(said_apart_, true)) return;
  context_.Say("the new address " + Text(*own) +
                   " of this node cannot be agreed on yet: " + roster_.WhyNoMajority(),
               true);
}

JoinRequest OwnAddress::RequestTo(const NodeAddress& to, uint64_t nonce) const {
  NodeAddress address = Best();
  // A member of a cluster of several nodes that has no configured host and no new address sends an
  // empty host. The asked node then uses the host from which the request came.
  const bool is_sure =
      !agreed_.is_member() || agreed_.IsSingle() || !context_.options.address.host.empty() || New();
  if (!is_sure) address.host.clear();
  return {.nonce = nonce,
          .node = context_.options.self,
          .boot_nonce = IsInvited(to) ? 0 : context_.options.boot_nonce,
          .cluster_id = agreed_.is_member() ? agreed_.known().topology.cluster_id : 0,
          .holds_keys = roster_.HoldsKeys(),
          .asked = to,
          .address = address,
          .zone = context_.options.zone,
          .weight = context_.options.weight,
          .record = agreed_.topology() == nullptr
                        ? std::string()
                        : EncodeRegisterMessage(Chosen{agreed_.stored().record}),
          .ring_hash = context_.options.ring_hash,
          .region = context_.options.region};
}

bool OwnAddress::IsInvited(const NodeAddress& address) const {
  return addresses_.WasMet(address) && agreed_.is_member() && !agreed_.IsSingle() &&
         FindMember(agreed_.known().topology, addresses_.all().at(address).node) == nullptr;
}

}  // namespace cartwheel::cluster
