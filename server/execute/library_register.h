// The libraries of functions that all nodes are to have, as far as this node knows: the latest
// version of each, and which ones were deleted.
//
// They are kept with the data, "library:NAME" in the keyspace kMeta:
//   u8 1, u64 time, u64 node, u8 deleted, bytes code
// Of two versions the later one holds, wherever they meet; so nodes that have told each other what
// they know have the same.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/wire/client_news.h"
#include "storage/engine.h"

namespace cartwheel::server {

class LibraryRegister {
 public:
  // `engine` outlives it; changes go into its batch.
  explicit LibraryRegister(storage::Engine& engine) : engine_(engine) { Read(); }
  // What is stored, in the place of what is known.
  void Read();

  // A client of this node has loaded or deleted one: the version is later than all before.
  void Load(std::string_view name, std::string_view code, int64_t now_ms, cluster::NodeId self);
  void Delete(std::string_view name, int64_t now_ms, cluster::NodeId self);
  // Another node has told. Returns true if it is news.
  bool Take(const cluster::TellLibrary& told);

  // Of one that is known; the views are valid until it changes.
  cluster::TellLibrary Tell(std::string_view name) const;
  // All that is known, deletions too; the earliest version first.
  std::vector<cluster::TellLibrary> TellAll() const;

 private:
  struct Version {
    uint64_t time_ms = 0;
    cluster::NodeId node = cluster::kNoNode;
    bool is_deleted = false;
    std::string code;
  };
  void Put(std::string_view name, Version version);
  uint64_t NextTime(int64_t now_ms) const;

  storage::Engine& engine_;
  std::map<std::string, Version, std::less<>> versions_;
  uint64_t latest_ms_ = 0;  // of any version
};

}  // namespace cartwheel::server
