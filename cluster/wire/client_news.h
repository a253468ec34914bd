// What clients of one node have done that other nodes are to know: messages published, scripts and
// libraries of functions loaded, keys that they wait for.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/base/node_id.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

// A client has published it at the sender: to the subscribers at the receiver. A node that is not
// linked at that moment misses it, as Redis's subscribers do.
struct Published {
  bool shard = false;  // by SPUBLISH, whose channels are apart from the others
  std::string_view channel{};
  std::string_view message{};

  bool operator==(const Published&) const = default;
};

// Asks whether the receiver knows a script. The answer is a TellScript.
struct AskScript {
  std::string_view name{};  // its SHA-1 in lower case, or "fcall:" and the name of a function

  bool operator==(const AskScript&) const = default;
};

// A script that the sender knows, unasked once a client has loaded it; or that it does not know it.
// Of a function its library was told before.
struct TellScript {
  std::string_view name{};
  bool is_known = false;
  std::string_view body{};

  bool operator==(const TellScript&) const = default;
};

// A client has had all scripts forgotten.
struct ForgetScripts {
  bool operator==(const ForgetScripts&) const = default;
};

// The latest that the sender knows of a library of functions. To all when a client has changed it,
// and to each node that comes to be linked.
struct TellLibrary {
  std::string_view name{};
  // Its version: the larger one holds. Unix milliseconds, about, and the node where it was made.
  uint64_t time_ms = 0;
  NodeId node = kNoNode;
  bool is_deleted = false;
  std::string_view code{};

  bool operator==(const TellLibrary&) const = default;
};

// A client of the sender waits for something to take from a key that the receiver coordinates, or
// it waits no longer.
struct AwaitKey {
  uint64_t wait = 0;  // its name at the sender
  KeyRef ref{};
  uint64_t since_ms = 0;  // Unix time: the client that has waited longest comes first
  bool is_over = false;
  Type type = Type::kList;  // that the client takes from; or a sorted set

  bool operator==(const AwaitKey&) const = default;
};

// The key has something to take, for the client of this wait.
struct KeyReady {
  uint64_t wait = 0;
  KeyRef ref{};

  bool operator==(const KeyReady&) const = default;
};

// Records of users, as the server's register encodes them. A new link begins with all of them.
struct TellUsers {
  std::string_view records{};

  bool operator==(const TellUsers&) const = default;
};

}  // namespace cartwheel::cluster
