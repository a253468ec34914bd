// What a replica has to show of one key, by all commands that it knows of. The oracle keeps whole
// causal histories, where the replica keeps dots and contexts and forgets.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/record/type.h"

namespace cartwheel::sim {

class ItemOracle {
 public:
  // A value of an item, an increment of it, a string, or an expiry.
  struct Effect {
    cluster::Type type = cluster::Type::kString;
    std::string name{};
    int64_t number = 0;
    bool is_increment = false;
  };
  struct Shown {
    std::optional<cluster::Type> type;     // nullopt: the key does not exist
    std::map<std::string, int64_t> items;  // a string is one item without a name
    int64_t expire_at = INT64_MAX;
  };

  // `id` is larger than that of every effect before it.
  void Add(uint64_t id, const Effect& effect) { live_.emplace(id, effect); }
  void Remove(cluster::Type type, const std::string& name);
  void RemoveAll();
  void Join(const ItemOracle& other);

  // R12, P32 and P34.
  Shown Show(int64_t now_ms) const;

 private:
  std::map<uint64_t, Effect> live_;
  std::set<uint64_t> removed_;
};

}  // namespace cartwheel::sim
