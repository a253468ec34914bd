// Watches for the versions of the plain SETs that this node has forwarded to a coordinator. Such a
// version is known by its key and by the time that this node gave it. If the
// coordinator is lost before it answers, this class tells whether the version has arrived here.
#pragma once

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <optional>

#include "cluster/record/container.h"
#include "cluster/record/key_hash.h"

namespace cartwheel::cluster {

class ForwardedSetWatch {
 public:
  // What has become of an awaited version.
  struct Fate {
    // Its dot, if a copy has brought it. The merge or its commit may have failed.
    std::optional<Dot> dot;
    // Whether a copy has brought several writes of the key at once, of which a later one may have
    // replaced this version. Also true if the version is not awaited.
    bool may_be_hidden = false;
  };

  void Await(const KeyRef& ref, Hlc time) { keys_[KeyHash()(ref)].push_back({time, {}}); }
  void Forget(const KeyRef& ref, Hlc time) {
    const auto key = keys_.find(KeyHash()(ref));
    if (key == keys_.end()) return;
    const auto awaited = std::ranges::find(key->second, time, &Awaited::time);
    if (awaited != key->second.end()) key->second.erase(awaited);
    if (key->second.empty()) keys_.erase(key);
  }

  Fate FateOf(const KeyRef& ref, Hlc time) const {
    const auto key = keys_.find(KeyHash()(ref));
    if (key == keys_.end()) return {.dot = std::nullopt, .may_be_hidden = true};
    const auto awaited = std::ranges::find(key->second, time, &Awaited::time);
    return awaited == key->second.end() ? Fate{std::nullopt, true} : awaited->fate;
  }

  // Call with the versions of each copy that another node brings, and the number of its dots.
  void Note(std::string_view store_key, const auto& versions, size_t dots) {
    const auto key = keys_.empty() ? keys_.end() : keys_.find(HashOfKeyIn(store_key));
    if (key == keys_.end()) return;
    for (auto& [time, fate] : key->second) {
      fate.may_be_hidden |= dots > 1;
      const auto version = std::ranges::find(versions, time, &Version::hlc);
      if (version != versions.end() && !fate.dot) fate.dot = version->dot;
    }
  }

 private:
  struct Awaited {
    Hlc time;
    Fate fate;
  };

  boost::unordered_flat_map<uint64_t, boost::container::small_vector<Awaited, 1>> keys_;
};

}  // namespace cartwheel::cluster
