// What the main thread and an I/O thread tell each other about a client's socket.
//
// The main thread has a UvRelayedStream for the socket, and the I/O thread a UvRelay. Each names
// the other in its letters. Only UvRelay::SessionInStep looks at the other one. The last order is
// Close, and the last report Closed: so no letter reaches an object that is gone.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "server/shell/uv_stream.h"

namespace cartwheel::server {

class UvRelay;
class UvRelayedStream;

// An I/O thread reads so far ahead of what a session has taken, and at most one read more.
inline constexpr int64_t kReadAheadBytes = 128 << 10;

struct IoOrder {
  struct Adopt {
    UvStream::Detached socket;
  };
  // Bytes follow only after the report that the last Send is complete. An empty Send asks for a
  // report.
  struct Send {
    std::string bytes;
  };
  // The session has taken so many bytes, so as many more may be read.
  struct Allow {
    size_t bytes;
  };
  // Asks for an empty Input, so that the main thread comes back to input that it has kept.
  struct Remind {};
  struct GiveBack {};
  struct Close {};

  UvRelay* to;  // nullptr: the thread ends
  std::variant<Adopt, Send, Allow, Remind, GiveBack, Close> what;
};

struct IoReport {
  struct Secured {};
  struct Input {
    std::string bytes;
  };
  struct EndOfInput {};
  // How far the socket's output has come: the last Send, or replies of the thread's own.
  struct Sent {
    uint64_t sends;  // how many orders Send have arrived
    size_t unsent_bytes;
    bool is_complete;
  };
  struct Broken {
    std::string reason;
  };
  struct Ended {
    std::string reason;
  };
  // The answers to GiveBack.
  struct GivenBack {
    UvStream::Detached socket;
  };
  struct Stays {};
  struct Closed {};
  // The last two are about no stream.
  struct WantsTurn {};
  // A line for the log.
  struct Refused {
    std::string address;
    std::string reason;
  };

  UvRelayedStream* to;
  std::variant<Secured, Input, EndOfInput, Sent, Broken, Ended, GivenBack, Stays, Closed, WantsTurn,
               Refused>
      what;
};

}  // namespace cartwheel::server
