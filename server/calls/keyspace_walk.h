// A command on the whole keyspace, as a state machine: it lists the keyspace page by page, asks
// about the keys on which replicas differ, and, for a flush, deletes the keys that it finds.
//
// A flush deletes each key as a client's DEL would: the versions that a quorum knows go, concurrent
// writes stay, and an owner that misses a deletion gets it later. Only a node without peers deletes
// everything at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "cluster/coordinator/list_quorum.h"
#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/peers/keyspace_request.h"

namespace cartwheel::server {

class KeyspaceWalk {
 public:
  // The steps that the caller does for the walk: list about `count` keys from `from` to before
  // `until` (with a count of 0, only count the keys of the database), ...
  struct List {
    cluster::Database database = 0;
    cluster::ScanPlace from = 0;
    cluster::ScanPlace until = cluster::kEndPlace;
    size_t count = 0;
  };
  // ... or run EXISTS, TYPE or DEL on each of these keys, ...
  struct Ask {
    std::string_view command;
    cluster::Database database = 0;
    std::vector<std::string> keys;
  };
  // ... or, on a node without peers, delete all keys of `database`, or of all databases if that is
  // nullopt.
  struct DeleteAll {
    std::optional<cluster::Database> database;
  };
  struct Done {
    Reply reply;
  };
  using Step = std::variant<List, Ask, DeleteAll, Done>;

  // A page of a listing: its keys, where to go on, and how many keys the whole database has.
  struct Page {
    std::vector<cluster::ListQuorum::Key> keys;
    cluster::ScanPlace next = 0;
    uint64_t database_keys = 0;
  };

  // `random` decides where RANDOMKEY looks.
  KeyspaceWalk(const KeyspaceRequest& request, cluster::Database database, resp::Protocol protocol,
               uint64_t random);

  // `has_peers`: other nodes may hold keys.
  Step Begin(bool has_peers);
  // Takes the result of a List step.
  Step Listed(Page page);
  Step Deleted() { return End(); }
  // Takes the replies to an Ask step, in the order of its keys.
  Step Answered(std::span<const Reply> replies);
  // Ends the walk with this error reply, or with UNCERTAIN if a flush may have deleted keys.
  Done Failed(Reply reply) const;

 private:
  Step NextPage();
  Step TakePage();
  Step TakeRandomKey();
  Step End();
  template <typename Write>
  Done Answer(Write write) const;

  KeyspaceRequest request_;
  resp::Protocol protocol_;
  List list_;                                   // the page it waits for, or had last
  std::vector<cluster::ListQuorum::Key> page_;  // keys that it looks at
  std::vector<std::string> found_;
  size_t pages_ = 0;
  size_t looked_at_ = 0;
  size_t deleted_ = 0;  // keys that a flush may have deleted
  // RANDOMKEY first seeks a slot with a key, from this random place on, and then a key in that
  // slot. Otherwise a database with few used slots would nearly always give a slot's first key.
  cluster::ScanPlace random_place_;
  enum class Sought : uint8_t { kSlot, kSlotFromTheStart, kKey };
  Sought sought_ = Sought::kSlot;
};

}  // namespace cartwheel::server
