// Clients that wait until there is something to take from a key: BLPOP and its kind, on a node
// without peers.
//
// The client that has waited longest for a key is served first. Keys are served in the order in
// which they changed, once the command that changed them has ended.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/record/value.h"
#include "server/client/changed_keys.h"
#include "server/client/key_map.h"
#include "server/client/session.h"
#include "server/text/args.h"

namespace cartwheel::server {

class WaitingClients {
 public:
  struct Request {
    const Command* command = nullptr;
    std::vector<std::string> args;
  };

  // It says which keys have changed, and outlives this.
  explicit WaitingClients(ChangedKeys& changed) : changed_(changed) {}

  // Keys may be named twice.
  void Add(SessionId session, const Command& command, Args args,
           std::span<const cluster::KeyRef> keys);
  // It waits no longer, if it did.
  void Remove(SessionId session);
  const Request* Find(SessionId session) const;

  // Returns the client that has waited longest for the key, of those with a ticket above `ticket`,
  // and sets `ticket` to that client's. Begin with 0.
  std::optional<SessionId> NextFor(const StoredKey& key, uint64_t& ticket) const;

 private:
  struct Waiting {
    Request request;
    uint64_t ticket = 0;
    std::set<StoredKey> keys;
  };

  ChangedKeys& changed_;
  std::map<SessionId, Waiting> waiting_;
  KeyMap<std::map<uint64_t, SessionId>> by_key_;  // by ticket
  uint64_t next_ticket_ = 1;
};

}  // namespace cartwheel::server
