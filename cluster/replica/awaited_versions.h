// The versions of the plain SETs that this node has forwarded, by their keys and times
// (record/retraction.h). If a coordinator is lost, this says which of them have come here anyway.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>

#include "cluster/record/container.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {

class AwaitedVersions {
 public:
  void Await(const KeyRef& ref, Hlc time) { has_come_[IdOf(UseHashOf(ref), time)] = false; }
  void Forget(const KeyRef& ref, Hlc time) { has_come_.erase(IdOf(UseHashOf(ref), time)); }
  bool HasCome(const KeyRef& ref, Hlc time) const {
    const auto found = has_come_.find(IdOf(UseHashOf(ref), time));
    return found != has_come_.end() && found->second;
  }

  // Call with each copy that another node brings.
  void Note(std::string_view store_key, const Container& copy) {
    if (has_come_.empty()) return;
    for (const Version& version : copy.versions) {
      const auto found = has_come_.find(IdOf(UseHashOf(store_key), version.hlc));
      if (found != has_come_.end()) found->second = true;
    }
  }

 private:
  static uint64_t IdOf(uint64_t hash_of_key, Hlc time) { return hash_of_key ^ time.bits; }

  boost::unordered_flat_map<uint64_t, bool> has_come_;
};

}  // namespace cartwheel::cluster
