// The restore or import that runs in the cluster, as its block record has it
// (docs/internals/restores.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/node_id.h"

namespace cartwheel::server {

struct Job {
  // The numbers are stored.
  enum class Kind : uint8_t { kImport = 0, kRestore = 1 };
  enum class Stage : uint8_t {
    kLoads = 0,
    kHasDeleted = 1,   // it still loads, but has deleted the present keys to make room
    kHasSwitched = 2,  // its keys are the present ones, or are being put in place
  };

  Kind kind = Kind::kImport;
  uint64_t id = 0;
  cluster::NodeId runner = cluster::kNoNode;
  Stage stage = Stage::kLoads;
  bool is_cancelled = false;  // it never switches, and is as good as gone
  uint64_t load = 0;          // names its parcels; each runner that has to load draws another one
  std::string plan{};         // the id of a restore's plan

  std::string Encode() const;
  // Returns nullopt if there are no bytes, or if they are ill-formed.
  static std::optional<Job> Decode(std::string_view bytes);
};

}  // namespace cartwheel::server
