// A command on the whole keyspace, as a value: it goes through the keyspace page by page, asks
// about the keys on which replicas differ, and, where it flushes, deletes what it finds.
//
// A flush is as many deletions as there are keys, each like a client's: what a quorum knows goes,
// what is written at the same time stays, and an owner gets what it missed. Only a node without
// peers deletes everything at once.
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
  // What it waits for: a page of about `count` keys from one place to before another (0: how many
  // there are in the database, and no more), ...
  struct List {
    cluster::Database database = 0;
    cluster::ScanPlace from = 0;
    cluster::ScanPlace until = cluster::kEndPlace;
    size_t count = 0;
  };
  // ... or the replies to EXISTS, TYPE or DEL of each of these keys. It is over with a reply.
  struct Ask {
    std::string_view command;
    cluster::Database database = 0;
    std::vector<std::string> keys;
  };
  // ... or that a node without peers has deleted all keys of a database, or of all if there is
  // none.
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
  // The page it waits for, which was answered.
  Step Listed(Page page);
  Step Deleted() { return End(); }
  // The replies it waits for, in the order of the keys.
  Step Answered(std::span<const Reply> replies);
  // It ends with this error reply, unless a flush has deleted keys already.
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
  // RANDOMKEY: the slot of a key is sought first, from a place of choice on, then the key in it:
  // else a database with few slots would nearly always give the first key of one.
  cluster::ScanPlace random_place_;
  enum class Sought : uint8_t { kSlot, kSlotFromTheStart, kKey };
  Sought sought_ = Sought::kSlot;
};

}  // namespace cartwheel::server
