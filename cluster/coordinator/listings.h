// Lists of keys, for SCAN, KEYS and DBSIZE. This class gathers such lists from the members of this
// node's region. It also answers other nodes that ask for this node's keys.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "cluster/coordinator/epoch_gate.h"
#include "cluster/coordinator/list_quorum.h"
#include "cluster/coordinator/node_context.h"
#include "cluster/coordinator/read_leases.h"
#include "cluster/coordinator/request_table.h"
#include "cluster/coordinator/routing.h"

namespace cartwheel::cluster {

struct ListDone {
  RequestId id{};
  ReadOutcome outcome;
  const ListQuorum* list = nullptr;  // the listed keys; valid until the next Node::NextEvent
};

// Which members a listing asks.
enum class ListedBy : uint8_t {
  kAllMembers,  // also stand-ins and former owners, which can have keys that the owners lack
  kNextOwners,  // the owners of the next few partitions; the page ends within these partitions
  kOneOwner,    // the same, unless one owner of all these partitions answers under its leases
};

// Whether the replica's keys in the database are those of whole, chosen writes. A follower lists a
// deleted large collection until its sweep ends.
bool ListsOnlyChosenKeys(Replica& store, Database database);

class Listings {
 public:
  // Everything that the arguments refer to must outlive this object.
  Listings(const NodeContext& context, const Routing& routing, EpochGate& epochs,
           ReadLeases& leases, const ReadQuorum::Options& options)
      : context_(context), routing_(routing), epochs_(epochs), leases_(leases), options_(options) {}

  // Begins a listing. Node::BeginList describes the arguments.
  RequestId Begin(Database database, ScanPlace from, ScanPlace until, size_t count,
                  const Levels& levels, ListedBy by, Time now);
  std::optional<ListDone> TakeDone();
  size_t size() const { return table_.size(); }

  void On(NodeId from, const ListKeys& message, Time now);
  void On(NodeId from, const KeyList& message, Time now);
  void PeerDown(NodeId peer, Time now);
  void RingChanged(Time now);
  void OnTime(Time now);
  void Postpone(int64_t by_us, NodeId node) { table_.Postpone(by_us, node); }
  int64_t NextDeadline() const { return table_.NextDeadline(); }
  void Committed(bool committed, Time now);

 private:
  struct Request : RequestHead {
    Request(ListQuorum its_quorum, const ListKeys& its_question, ListedBy its_by)
        : quorum(std::move(its_quorum)), question(its_question), by(its_by) {}
    bool IsOver() const { return failed || quorum.IsOver(); }

    ListQuorum quorum;
    ListKeys question;
    ListedBy by;
    NodeId only_lister = kNoNode;  // while it is the only one that was asked
    // Set if this node's own answer showed changes whose commit failed, or if this node is no
    // longer in a cluster.
    bool failed = false;
  };

  ScanPlace ProbableEndOfPage(Database database, ScanPlace from, size_t count) const;
  std::vector<NodeId> Listers(const ListKeys& question, ListedBy by) const;
  NodeId OneOwnerOf(const ListKeys& question) const;
  uint64_t EpochOf(const ListKeys& question) const;
  void Ask(Request& request, std::span<const NodeId> listers, Time now);
  ListQuorum::Answer Answer(const ListKeys& asked, Time now) const;
  void Take(Request& request, NodeId from, ListQuorum::Answer answer, Time now);
  void AskAll(Request& request, Time now);
  void Pump(Request& request);
  void Restart(Request& request, Time now);

  NodeContext context_;
  const Routing& routing_;
  EpochGate& epochs_;
  ReadLeases& leases_;
  ReadQuorum::Options options_;
  RequestTable<Request> table_;
  // The listings whose answer from this node may show changes that this turn has not committed yet.
  std::vector<RequestId> listed_in_turn_;
};

}  // namespace cartwheel::cluster
