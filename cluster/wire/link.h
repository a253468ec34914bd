// One connection between two nodes, without its socket: fed bytes, it yields what happened.
//
// A node dials every other member and speaks on the connections that it dialled, requests and
// replies alike, so there is one stream of frames per peer and direction. Both ends begin with a
// Hello and a Proof (link_proof.h): the dialler with a Hello, the acceptor with both in answer, and
// then it says nothing more on it; the dialler with its Proof, and messages behind that.
//
// Next gives the peer's Hello and messages only after this node has accepted that Hello and its
// Proof. No event follows a failure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/mac.h"
#include "cluster/wire/frame_stream.h"
#include "cluster/wire/link_proof.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

using Acquaintances = std::map<NodeId, Acquaintance>;

// Both Hellos are accepted, and the peer has proven its Hello. On an outgoing link the peer still
// needs this node's Proof, which TakeOutput gives.
struct Established {
  Hello peer;
};
// A known message that is not of the handshake. It is valid until the next call of the link.
struct Received {
  const Message& message;
};
// The connection is to be closed, once what TakeOutput gives is sent.
struct Failed {
  std::string reason;  // a part of one line for the log, without bytes of the peer's
};
// Instead of a Hello: a node that is no member asks something (join.h). The caller answers, and
// then closes the connection. The bytes are valid until the next call of the link.
struct Asked {
  std::string_view bytes;
};
using LinkEvent = std::variant<Established, Received, Asked, Failed>;

class Link {
 public:
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // The connection's next bytes. They must stay until Next gives nullopt, and come only then.
  void Feed(std::string_view bytes);
  // What the bytes say, one event a call; nullopt: feed more.
  std::optional<LinkEvent> Next();
  // What this node has to say for the handshake, to be sent when Next has given nullopt, and after
  // an event as that says. "": nothing.
  std::string TakeOutput() { return std::exchange(output_, {}); }

  // Of the bytes fed, those that Next has not looked at: whole frames, mostly.
  std::string_view unread() const { return frames_.unread(); }
  // Removes and returns these bytes, to be fed again later. Call it only after an event.
  std::string_view TakeUnread() { return frames_.TakeUnread(); }
  // After Next has given nullopt: the length of the frame that has begun to arrive, if any.
  size_t begun_frame_bytes() const { return frames_.begun_frame_bytes(); }

  // A peer that says nothing must not hold a connection for ever: Failed at the deadline of the
  // handshake.
  std::optional<LinkEvent> OnTime(int64_t now_us);
  // INT64_MAX: OnTime has nothing to do.
  int64_t NextDeadline() const;

  bool established() const { return state_ == State::kEstablished; }
  // There is a good Hello, and not yet its Proof.
  bool awaits_proof() const { return state_ == State::kProof; }
  // How many messages of later releases the link has skipped.
  uint64_t unknown_messages() const { return unknown_messages_; }

 protected:
  // `expected` is the node that this node has dialled, or kNoNode if one of `members` dials.
  Link(Hello own, const Keys& keys, NodeId expected, std::vector<NodeId> members,
       Acquaintances known, int64_t deadline_us);
  ~Link() = default;

 private:
  enum class State : uint8_t { kHello, kProof, kEstablished, kFailed };

  bool incoming() const { return expected_ == kNoNode; }
  std::optional<LinkEvent> OnMessage();
  std::optional<LinkEvent> OnFirst();
  std::optional<LinkEvent> OnHello(const Hello& peer);
  LinkEvent OnSecond();
  std::optional<std::string> WhyNotMember(NodeId peer) const;
  Mac ProofOf(LinkEnd prover) const;
  bool Proves(const Mac& given);
  LinkEvent Fail(std::string reason);

  Hello own_;
  std::string own_frame_;
  Mac key_;                        // the key that both ends prove that they know
  const std::optional<Mac> also_;  // a second key that the peer may prove instead
  const NodeId expected_;
  const std::vector<NodeId> members_;
  const Acquaintances known_;
  const int64_t deadline_us_;
  FrameStream frames_;
  Message message_;         // the last one
  Hello peer_;              // as it says
  std::string peer_bytes_;  // the payload of its Hello
  std::string output_;
  State state_ = State::kHello;
  uint64_t unknown_messages_ = 0;
};

// A link that this node dialled: it has its Hello to send at once, and speaks once established.
class OutgoingLink : public Link {
 public:
  // `own`: its challenge is of this connection alone. `deadline_us`: monotonic, of the whole
  // handshake.
  OutgoingLink(const Hello& own, const Keys& keys, NodeId expected, int64_t deadline_us)
      : Link(own, keys, expected, {}, {}, deadline_us) {}
};

// A link that another node dialled: gives its messages.
class IncomingLink : public Link {
 public:
  // `members`: ascending, this node among them. `known`: what this node's Hello says to the one of
  // them that dials.
  IncomingLink(const Hello& own, const Keys& keys, std::vector<NodeId> members, int64_t deadline_us,
               Acquaintances known = {})
      : Link(own, keys, kNoNode, std::move(members), std::move(known), deadline_us) {}
};

}  // namespace cartwheel::cluster
