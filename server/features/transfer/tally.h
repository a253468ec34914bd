// What an import has read, and what of that does not exist here.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/key_map.h"

namespace cartwheel::server {

struct ImportCounts {
  uint64_t keys = 0;  // of the snapshot, with those that are left out
  uint64_t commands = 0;
  std::map<std::string, uint64_t> left_out;  // by "keys_array", "commands_json_set" ...
};

class Tally {
 public:
  // The log names the `first` of each kind.
  void LeaveOut(std::string what, const std::string& first);
  // A key counts once, however often it comes.
  void LeaveOutKey(std::string_view type, const StoredKey& key);
  bool IsLeftOut(const StoredKey& key) const { return left_out_keys_.contains(KeyHash()(key)); }
  // Returns each kind with its count, such as "2 keys_array".
  std::vector<std::string> ListLeftOut() const;

  ImportCounts counts;

 private:
  boost::unordered_flat_set<size_t> left_out_keys_;  // their hashes
};

}  // namespace cartwheel::server
