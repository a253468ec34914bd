// Watches for the versions of the plain SETs that this node has forwarded to a coordinator. Such a
// version is known by its key and by the time that this node gave it (record/retraction.h). If the
// coordinator is lost before it answers, this class tells whether the version has arrived here.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <optional>

#include "cluster/record/container.h"
#include "cluster/record/store_key.h"

namespace cartwheel::cluster {

class AwaitedVersions {
 public:
  void Await(const KeyRef& ref, Hlc time) { dots_[IdOf(UseHashOf(ref), time)].reset(); }
  void Forget(const KeyRef& ref, Hlc time) { dots_.erase(IdOf(UseHashOf(ref), time)); }
  // Returns the dot of the awaited version, or nullopt if no copy has brought that version. A dot
  // does not prove that the version is stored here: the merge or its commit may have failed.
  std::optional<Dot> DotOf(const KeyRef& ref, Hlc time) const {
    const auto found = dots_.find(IdOf(UseHashOf(ref), time));
    return found == dots_.end() ? std::nullopt : found->second;
  }

  // Call with each copy that another node brings.
  void Note(std::string_view store_key, const Container& copy) {
    if (dots_.empty()) return;
    for (const Version& version : copy.versions) {
      const auto found = dots_.find(IdOf(UseHashOf(store_key), version.hlc));
      if (found != dots_.end() && !found->second) found->second = version.dot;
    }
  }

 private:
  static uint64_t IdOf(uint64_t hash_of_key, Hlc time) { return hash_of_key ^ time.bits; }

  boost::unordered_flat_map<uint64_t, std::optional<Dot>> dots_;
};

}  // namespace cartwheel::cluster
