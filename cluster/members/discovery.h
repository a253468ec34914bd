// Sends JoinRequests (join.h) to find out which node and which cluster are at an address. It keeps
// asking while this node is in no cluster, is alone in its cluster, or lacks the link to some
// member. At other times it checks only single addresses, such as those of nodes that want to join.
#pragma once

#include <cstdint>

#include "cluster/members/address_spreader.h"
#include "cluster/members/admission.h"
#include "cluster/members/asked_addresses.h"
#include "cluster/members/joiner.h"
#include "cluster/members/own_address.h"

namespace cartwheel::cluster {

class Discovery {
 public:
  struct Parts {
    AgreedTopology& agreed;
    const MemberStateTable& roster;
    AskedAddresses& addresses;
    OwnAddress& own_address;
    AddressSpreader& places;
    Admission& admission;
    Joiner& joiner;
  };
  // `context` and the objects that `parts` refers to must outlive this object.
  Discovery(MembershipContext& context, const Parts& parts)
      : context_(context),
        agreed_(parts.agreed),
        roster_(parts.roster),
        addresses_(parts.addresses),
        own_address_(parts.own_address),
        places_(parts.places),
        admission_(parts.admission),
        joiner_(parts.joiner) {}

  void ChooseTargets();
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  // The caller reports the result of each MembershipContext::Ask with one of these two.
  void Replied(const NodeAddress& to, const JoinReply& reply, int64_t now_us);
  void NotAnswered(const NodeAddress& to, int64_t now_us);

 private:
  bool IsLookedFor() const;
  bool IsAsked(const NodeAddress& address, bool looked_for) const;
  void OnCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  AskedAddresses& addresses_;
  OwnAddress& own_address_;
  AddressSpreader& places_;
  Admission& admission_;
  Joiner& joiner_;
};

}  // namespace cartwheel::cluster
