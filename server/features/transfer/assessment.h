// Says from what a source has told of itself whether its application will work here.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "server/client/key_map.h"
#include "server/config/config.h"

namespace cartwheel::server {

// Of all primaries together.
struct SourceFacts {
  struct OfType {
    uint64_t keys = 0;
    uint64_t largest_bytes = 0;
    StoredKey largest{};
  };

  // Takes the reply of one primary to INFO everything.
  void AddInfo(std::string_view text);
  void AddKey(const StoredKey& key, const std::string& type, uint64_t bytes);

  std::string server;  // "Redis 7.0.15"
  uint64_t primaries = 0;
  uint64_t keys = 0;
  uint64_t memory = 0;
  uint64_t highest_database = 0;
  std::map<std::string, uint64_t> calls;  // by command, since its start or CONFIG RESETSTAT
  std::set<std::string> modules;
  std::map<std::string, std::string> options;  // empty if it forbids CONFIG
  std::map<std::string, OfType> types;         // of a sample
};

// `is_one_team`: commands on several keys are atomic, whatever their slots.
std::string Assess(const SourceFacts& source, const Config& config, bool is_one_team);

}  // namespace cartwheel::server
