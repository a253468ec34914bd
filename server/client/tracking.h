// CLIENT TRACKING: tells clients when a key changes that they may have cached.
//
// Invariant: once a key has changed in this replica, each client that has read it gets an
// invalidation after the reply to that read. An invalidation too many does no harm. As in Redis, a
// key is known by its name, whatever its database.
//
// An invalidation waits until the client's calls that are under way at other nodes have their
// replies. A read among them may bring the old value, and a write may be the change itself.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/replica/change_feed.h"
#include "server/client/session.h"
#include "server/config/config.h"

namespace cartwheel::server {

class Tracking {
 public:
  // The source of a change, as far as that is known: a client of this node, or a write by its dots.
  struct Writer {
    SessionId session = 0;
    cluster::Context::Interval write{};
  };

  // `find` returns a session or nullptr, and `touch` hears of each session that has got output.
  Tracking(const Config& config, const cluster::ChangeFeed& feed,
           std::function<Session*(SessionId)> find, std::function<void(Session&)> touch)
      : config_(config), feed_(feed), find_(std::move(find)), touch_(std::move(touch)) {}

  // Call after session.tracking has got its modes. The prefixes are added to those that it has.
  void Enable(Session& session, std::span<const std::string_view> prefixes);
  void Disable(Session& session);
  bool has_clients() const { return !clients_.empty(); }

  // The session reads the keys of this command. It is called only while has_clients().
  void NoteRead(Session& session, const Command& command, Args args);
  // The same for a read by a script, whose client had tracks_reads() when it sent the script.
  void NoteLaterRead(SessionId reader, const Command& command, Args args);
  // The session's blocked command has just got its reply. A client does not keep that in its cache.
  void NoteServed(Session& session, const Command& command);
  // Invalidates the keys that have changed since the last call. `writer` has changed them, or is 0.
  void ReadFeed(SessionId writer = 0);
  // Both invalidate a key: for the clients that have read it, and for those with BCAST.
  void TellReaders(std::string_view key, const Writer& writer);
  void TellPrefixes(std::string_view key, const Writer& writer);
  bool HasPrefixOf(std::string_view key) const;
  // Tells all clients that their whole caches are void.
  void VoidAll();
  // Any key may have changed. It names those that it knows: some clients take no VoidAll.
  void InvalidateAll();
  // Call in every turn, after the commit.
  void EndTurn();

  size_t client_count() const { return clients_.size(); }
  size_t key_count() const { return keys_.size(); }
  size_t item_count() const { return items_; }
  size_t prefix_count() const { return prefixes_.size(); }

 private:
  using Keys = std::map<std::string, boost::container::small_vector<SessionId, 1>, std::less<>>;
  struct Prefix {
    std::set<SessionId> clients;
    // In this turn, each with its only writer.
    std::map<std::string, Writer, std::less<>> changed;
  };
  struct Change {
    std::string key;
    cluster::Context::Interval write;
  };
  // One message. Without changes it says that the whole cache is void.
  using Changes = std::vector<Change>;
  // The messages that wait for a client's replies.
  struct Waiting {
    struct Message {
      ReplyId behind;
      Changes changes;
    };
    std::deque<Message> messages;
    size_t keys = 0;
  };

  void RememberKeys(SessionId reader, const Command& command, Args args);
  void Remember(std::string_view name, SessionId reader);
  void Forget(Keys::iterator key, const Writer& writer);
  void Broadcast(Prefix& prefix);
  void Tell(Session& session, Changes changes);
  bool SendDue(Session& session, Waiting& waiting);
  void Send(Session& session, Changes changes);

  const Config& config_;
  const cluster::ChangeFeed& feed_;
  std::function<Session*(SessionId)> find_;
  std::function<void(Session&)> touch_;
  cluster::ChangeFeed::Position position_ = 0;
  std::set<SessionId> clients_;
  Keys keys_;  // a client that is gone stays here until its key changes
  size_t items_ = 0;
  std::string evicted_;  // the last key that made room; the next one follows it
  std::map<std::string, Prefix, std::less<>> prefixes_;
  std::map<SessionId, Waiting> waiting_;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
