// Answers the nodes that ask this one for its cluster.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/members/discovery.h"
#include "cluster/members/recovery_driver.h"

namespace cartwheel::cluster {

class JoinService {
 public:
  // All outlive it.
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

  // `from_host` is where the connection comes from. The answer can be sent at once.
  JoinReply OnRequest(const JoinRequest& request, const std::string& from_host, int64_t now_us);
  // A member passes on a request, or the place at which it has found another member.
  void OnPassedOn(const JoinRequest& request, int64_t now_us);

 private:
  bool IsBehind(const JoinRequest& request) const;
  std::string EncodedRecord() const;
  void Judge(const JoinRequest& request, const JoinRequest& complete, JoinReply& reply,
             int64_t now_us);

  MembershipContext& context_;
  AgreedTopology& agreed_;
  const Roster& roster_;
  AskedAddresses& addresses_;
  OwnAddress& own_address_;
  MemberPlaces& places_;
  Admission& admission_;
  Joiner& joiner_;
  const RecoveryDriver& recovery_;
};

}  // namespace cartwheel::cluster
