// One connection between two nodes, without its socket: the caller feeds it bytes, and gets events.
//
// A node dials every other member, and sends both its requests and its replies on the connections
// that it has dialled. So there is one stream of frames for each peer and direction. In the
// handshake (link_proof.h) the dialler sends a Hello. The acceptor answers with a Hello and a
// Proof, and sends nothing more. The dialler then sends its Proof, followed by its messages.
//
// Next returns the peer's Hello and messages only after this node has accepted that Hello and its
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
// A message of a known kind has arrived after the handshake. `message` is valid until the next call
// of the link.
struct Received {
  const Message& message;
};
// The link has failed. The caller sends what TakeOutput returns, and then closes the connection.
struct Failed {
  std::string reason;  // a phrase for a log line; it contains no raw bytes from the peer
};
// A node that is not a member has sent a question (join.h) instead of a Hello. The caller answers,
// and then closes the connection. `bytes` is valid until the next call of the link.
struct Asked {
  std::string_view bytes;
};
using LinkEvent = std::variant<Established, Received, Asked, Failed>;

class Link {
 public:
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Gives the link the connection's next bytes. They must stay valid until Next has returned
  // nullopt, and Feed must not be called again before that.
  void Feed(std::string_view bytes);
  // Returns the next event from the fed bytes, or nullopt if more bytes are needed.
  std::optional<LinkEvent> Next();
  // Returns the handshake bytes that this node has to send, or "" if there are none. Call it when
  // Next has returned nullopt, and after the events Established and Failed.
  std::string TakeOutput() { return std::exchange(output_, {}); }

  // Returns the fed bytes that Next has not read yet. They are mostly complete frames.
  std::string_view unread() const { return frames_.unread(); }
  // Removes and returns the unread() bytes, so that the caller can feed them again later. Call it
  // only after Next has returned an event.
  std::string_view TakeUnread() { return frames_.TakeUnread(); }
  // After Next has given nullopt: the length of the frame that has begun to arrive, if any.
  size_t begun_frame_bytes() const { return frames_.begun_frame_bytes(); }

  // Returns Failed if the handshake is not finished at its deadline, and otherwise nullopt. So a
  // silent peer cannot keep a connection open for ever.
  std::optional<LinkEvent> OnTime(int64_t now_us);
  // Returns the time at which OnTime is due, or INT64_MAX if the handshake is over.
  int64_t NextDeadline() const;

  bool established() const { return state_ == State::kEstablished; }
  // Whether the peer's Hello is accepted, and its Proof has not arrived yet.
  bool awaits_proof() const { return state_ == State::kProof; }
  // How many messages of later releases the link has skipped.
  uint64_t unknown_messages() const { return unknown_messages_; }

 protected:
  // For an outgoing link, `expected` is the node that this node has dialled. For an incoming link
  // it is kNoNode, and the peer must be one of `members`.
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
  Mac key_;  // the key with which this node makes its Proof, and checks the peer's
  const std::optional<Mac> also_;  // a second key that the peer may use for its Proof instead
  const NodeId expected_;
  const std::vector<NodeId> members_;
  const Acquaintances known_;
  const int64_t deadline_us_;
  FrameStream frames_;
  Message message_;         // the message that was decoded last
  Hello peer_;              // the peer's Hello; it is not proven before the link is established
  std::string peer_bytes_;  // the payload of the peer's Hello, as it arrived
  std::string output_;
  State state_ = State::kHello;
  uint64_t unknown_messages_ = 0;
};

// A link that this node has dialled. TakeOutput has this node's Hello at once. When the link is
// established, this node sends its messages on the connection.
class OutgoingLink : public Link {
 public:
  // `own` is this node's Hello, whose challenge must not be used on any other connection.
  // `deadline_us` is the monotonic time by which the whole handshake must be finished.
  OutgoingLink(const Hello& own, const Keys& keys, NodeId expected, int64_t deadline_us)
      : Link(own, keys, expected, {}, {}, deadline_us) {}
};

// A link that another node has dialled. Next returns the messages of that node.
class IncomingLink : public Link {
 public:
  // `members` are the nodes that may dial, sorted by id, and include this node. `known` has what
  // this node knows of each member. The entry for the dialler goes into this node's Hello.
  IncomingLink(const Hello& own, const Keys& keys, std::vector<NodeId> members, int64_t deadline_us,
               Acquaintances known = {})
      : Link(own, keys, kNoNode, std::move(members), std::move(known), deadline_us) {}
};

}  // namespace cartwheel::cluster
