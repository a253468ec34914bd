// Answers the JoinRequests (join.h) of other nodes: it tells them which cluster this node is in,
// and whether they may join.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/members/discovery.h"
#include "cluster/members/recovery_driver.h"

namespace cartwheel::cluster {

class JoinService {
 public:
  // `context`, `recovery` and the objects that `parts` refers to must outlive this object.
  JoinService(MembershipContext& context, const Discovery::Parts& parts,
              const RecoveryDriver& recovery)
      : context_(context),
        agreed_(parts.agreed),
        roster_(parts.roster),
        addresses_(parts.addresses),
        own_address_(parts.own_address),
        places_(parts.places),
        admission_(parts.admission),
        joiner_(parts.joiner),
        recovery_(recovery) {}

  // Returns the answer to the request. `from_host` is the host from which the connection comes. The
  // answer can be sent at once, without waiting for the turn's commit.
  JoinReply OnRequest(const JoinRequest& request, const std::string& from_host, int64_t now_us);
  // Handles a request that a member has sent over its link. That is a request to join, meant for
  // the proposer (member_state_table.h), or with boot_nonce 0 the address at which a member was
  // found.
  void OnPassedOn(const JoinRequest& request, int64_t now_us);

 private:
  bool IsBehind(const JoinRequest& request) const;
  std::string EncodedRecord() const;
  void Judge(const JoinRequest& request, const JoinRequest& complete, JoinReply& reply,
             int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const MemberStateTable& roster_;
  AskedAddresses& addresses_;
  OwnAddress& own_address_;
  AddressSpreader& places_;
  Admission& admission_;
  Joiner& joiner_;
  const RecoveryDriver& recovery_;
};

}  // namespace cartwheel::cluster
