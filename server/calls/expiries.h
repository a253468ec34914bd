// Begins the calls with which a coordinator removes the collections and fields that have expired.
#pragma once

#include "cluster/replica/field_reaper.h"
#include "cluster/replica/reaper.h"
#include "server/calls/router.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class Expiries {
 public:
  // All references must outlive this object.
  Expiries(Member& member, cluster::Replica& replica, Router& router)
      : member_(member), replica_(replica), router_(router) {}

  // See Calls::DeleteExpired and Calls::DeleteExpiredFields.
  void Delete(const cluster::Reaper::ExpiredCollection& expired, cluster::Time now);
  void DeleteFields(const cluster::FieldReaper::Expired& expired, cluster::Time now);

 private:
  cluster::Levels LevelsOf(cluster::Partition partition) const;

  Member& member_;
  cluster::Replica& replica_;
  Router& router_;
};

}  // namespace cartwheel::server
