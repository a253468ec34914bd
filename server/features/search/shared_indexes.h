// The definitions of indexes, and their aliases: kept with the data, and the same at all nodes. Of
// two changes of one name the later one wins. Each node passes news on, and tells all to a new
// link.
//
//   "index:" 'i' name    u8 format, u64 time, u64 node, u8 deleted, bytes the definition's words
//   "index:" 'a' alias   the same, with the name of an index
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/features/search/indexer.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class SharedIndexes {
 public:
  // All arguments must outlive this object. It loads what is stored into the indexer.
  SharedIndexes(storage::Engine& engine, Member& member, Indexer& indexer);

  // Takes a name or an alias. Returns nullptr if there is no such index.
  NamedIndex* Resolve(std::string_view name) const;
  // Returns each alias with its index.
  std::map<std::string_view, std::string_view> Aliases() const;
  bool IsAlias(std::string_view name) const;

  // ---- a client's changes. Other nodes are told after the commit.

  void Define(std::string_view name, std::string words, Now now);
  // Its aliases go too.
  void Drop(std::string_view name, Now now);
  // Without an index it removes the alias.
  void SetAlias(std::string_view alias, std::optional<std::string_view> index, Now now);
  // Call after the commit. Tells the changes of its turn, with `question` in the last message, and
  // returns the nodes that got that. After a failed commit the changes are taken back.
  std::vector<cluster::NodeId> Committed(bool has_failed, uint64_t question);
  bool has_uncommitted() const { return has_staged_; }

  // ---- other nodes

  void On(cluster::NodeId from, const TellDefinition& told);
  void TellAll(cluster::NodeId peer) const;
  void Inspect();

 private:
  void Change(std::string name, std::optional<std::string> value, Now now);
  void Load();
  void Follow(const LatestValue& record);
  void Store();

  storage::Engine& engine_;
  Member& member_;
  Indexer& indexer_;
  ReplicatedRegister<LatestValue> register_;
  std::set<std::string> changed_;            // by clients, in this turn
  std::map<std::string, LatestValue> told_;  // by other nodes, and not committed yet
  bool has_staged_ = false;
  bool have_all_known_ = AllKnowSearch(member_);
};

}  // namespace cartwheel::server
