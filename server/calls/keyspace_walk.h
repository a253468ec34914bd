// Runs a command on the whole keyspace as a state machine, which returns steps for its caller to
// do. The walk lists the keys page by page, and asks again about the keys on which replicas differ.
// For FLUSHDB and FLUSHALL, here called a flush, it deletes the keys that it finds.
//
// A node without peers deletes everything at once. In a cluster a flush is a spanning block, and a
// walk only if it is sloppy. It then deletes each key as a client's DEL would, and walks a second
// time: a sloppy DEL removes only what R nodes know, and a key may lie at others.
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
  // A List step asks the caller to list about `count` keys, from the place `from` to before
  // `until`, and to call Listed. If `count` is 0, the caller only counts the keys of the database.
  struct List {
    cluster::Database database = 0;
    cluster::ScanPlace from = 0;
    cluster::ScanPlace until = cluster::kEndPlace;
    size_t count = 0;
  };
  // An Ask step asks the caller to run `command` (EXISTS, TYPE or DEL) on each of these keys, and
  // to call Answered. The read of a key that is not `agreed` must ask R replicas.
  struct Ask {
    std::string_view command;
    cluster::Database database = 0;
    std::vector<cluster::ListQuorum::Key> keys;
    bool is_at_each_member = false;  // if the command is sloppy. Answered gets all their replies
  };
  // A DeleteAll step asks the caller to delete all keys of `database`, or of all databases if that
  // is nullopt, and to call Deleted. Only a node without peers gets this step.
  struct DeleteAll {
    std::optional<cluster::Database> database;
  };
  struct Done {
    Reply reply;
  };
  using Step = std::variant<List, Ask, DeleteAll, Done>;

  // The result of a List step: the keys that were found, the place at which the next page begins,
  // and, if the step only counts, the number of keys in the whole database.
  struct Page {
    std::vector<cluster::ListQuorum::Key> keys;
    cluster::ScanPlace next = 0;
    uint64_t database_keys = 0;
    bool is_estimate = false;  // so DBSIZE has to list the keys

    // Corrects the result of `list` by a key that a block has created or deleted, and not yet
    // written.
    void ShowUnwritten(const List& list, std::string_view key, bool is_created);
  };

  // `random` decides where RANDOMKEY looks for a key.
  KeyspaceWalk(const KeyspaceRequest& request, cluster::Database database, resp::Protocol protocol,
               uint64_t random);

  const KeyspaceRequest& request() const { return request_; }
  // Returns the first step. `has_peers` says whether other nodes may hold keys too.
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
  List list_;                                   // the List step that is under way, or the last one
  std::vector<cluster::ListQuorum::Key> page_;  // the keys of the present page that still match
  std::vector<std::string> found_;
  size_t pages_ = 0;
  size_t looked_at_ = 0;
  uint64_t counted_ = 0;  // the keys that DBSIZE has listed
  size_t deleted_ = 0;    // the number of keys that a flush may have deleted
  bool is_second_walk_ = false;
  // RANDOMKEY first looks for a slot that has a key, from this random place on. It then looks for a
  // key from a random place inside that slot. Without the second step, a database with few used
  // slots would nearly always give the first key of a slot.
  cluster::ScanPlace random_place_;
  enum class Sought : uint8_t { kSlot, kSlotFromTheStart, kKey };
  Sought sought_ = Sought::kSlot;
};

}  // namespace cartwheel::server
