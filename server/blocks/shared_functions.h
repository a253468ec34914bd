// Functions that clients have loaded: kept with the data, and the same at all nodes of a cluster.
//
// A library that one client changes is told to all linked nodes, which pass the news on. Each node
// that comes to be linked is told all. Should two nodes have given one function to two libraries at
// the same time, the earlier library keeps it, everywhere.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/node_id.h"
#include "server/blocks/block_runner.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/script/function_libraries.h"
#include "server/text/now.h"
#include "server/text/replicated_register.h"

namespace cartwheel::server {

class SharedFunctions final : public TurnPart {
 public:
  using Policy = FunctionLibraries::Policy;

  // All arguments outlive it. Loads what is stored.
  SharedFunctions(storage::Engine& engine, Member& member, BlockRunner& blocks);

  // FUNCTION LOAD; returns the library's name. The error is Redis's, without its code.
  std::expected<std::string, std::string> Load(std::string_view code, bool replaces, Now now);
  std::expected<void, std::string> Restore(std::span<const std::string> codes, Policy policy,
                                           Now now);
  bool Delete(std::string_view library, Now now);  // returns false if there is none
  void DeleteAll(Now now);

  // --- Other nodes

  void On(cluster::NodeId from, const cluster::TellLibrary& told, Now now);
  void PeerUp(cluster::NodeId peer, Now now) override;
  // Tells the peer the library of that function. Returns false if there is none.
  bool TellOf(std::string_view function, cluster::NodeId peer);

  // Nothing can be loaded while a script is paused: what came meanwhile is loaded now.
  void OnBlockEnded();
  // A failed commit takes back the changes of this node's clients. What other nodes have told holds
  // all the same, and Inspect stores it once the disk has room.
  void AfterCommit(const storage::Error* failure, Now now) override;
  void Inspect(Now now) override;

 private:
  std::vector<const LatestValue*> EarliestFirst() const;
  void Build();
  void Change(const std::string& library, std::optional<std::string_view> code, Now now);
  void Store();

  storage::Engine& engine_;
  Member& member_;
  BlockRunner& blocks_;
  ReplicatedRegister<LatestValue> register_;  // the code of each library, deleted ones too
  std::map<std::string, LatestValue> told_;   // by other nodes, and not committed yet
  bool has_staged_ = false;                   // in this turn
  bool is_outdated_ = false;                  // the loaded libraries are not those of the register
  bool has_left_out_ = false;                 // Build could not load a library
};

// Returns the payload of FUNCTION DUMP.
std::string DumpOfFunctions(const BlockRunner& blocks);

}  // namespace cartwheel::server
