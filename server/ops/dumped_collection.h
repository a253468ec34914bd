// Lists, sets, sorted sets and hashes in the form in which Redis dumps them.
#pragma once

#include <string>

#include "cluster/record/collection.h"
#include "server/ops/encoding_limits.h"
#include "server/ops/payload_budget.h"
#include "server/ops/rdb_objects.h"

namespace cartwheel::server {

// Appends the type and the content as a Redis 7.0 writes them for the same items, added in the same
// order. Redis's tables of larger hashes and sets have no order; here it is the collection's.
void AppendDumped(cluster::Collection& collection, const EncodingLimits& limits, std::string& out);

// The forms that have one item after the other, behind their number. A stream has none.
class TableDump {
 public:
  // `first_expiry` is that of a hash's fields. With kNoExpiry, their expiries are left out.
  TableDump(cluster::Type type, cluster::ExpireAt first_expiry, const EncodingLimits& limits);

  void Begin(uint64_t items, std::string& out) const;
  void Append(const cluster::Item& item, std::string& out);

 private:
  RdbObject object_ = RdbObject::kHash;
  cluster::ExpireAt first_expiry_;
  PayloadBudget budget_;
};

}  // namespace cartwheel::server
