// The order of a large sorted set as a command or an atomic block sees it: the set's order index,
// together with the insertions and removals that are not stored yet.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <functional>

#include "cluster/record/order_index.h"

namespace cartwheel::cluster {

class OrderIndexOverlay {
 public:
  // Insert and Erase only note the change, since most commands do not read the order afterwards. So
  // the member's name must stay valid until the next call of CountBefore or Range.
  void Insert(const Scored& member) { edits_.push_back({member, true}); }
  void Erase(const Scored& member) { edits_.push_back({member, false}); }

  // These work like the functions of the same names in OrderIndex, on `stored` with the changes
  // applied. `stored` must be the same index in each call.
  uint64_t CountBefore(const OrderIndex& stored, const Scored& member);
  void Range(const OrderIndex& stored, uint64_t first, uint64_t count,
             const std::function<void(const Scored&)>& each);

 private:
  struct Edited {
    Scored member;
    bool comes;
  };
  void TakeEdits();
  Scored At(const OrderIndex& stored, uint64_t rank);

  boost::container::small_vector<Edited, 2> edits_;
  OrderIndex gone_;  // stored members that were erased
  OrderIndex come_;
};

}  // namespace cartwheel::cluster
