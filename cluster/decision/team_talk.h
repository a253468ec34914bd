// The messages between the owners of a team. A TeamTalk (wire/owner_talk.h) carries these bytes:
//
//   u8 number of owners, of each: u64 id; varint epoch; u8 kind, by its place in TeamWord; then
//   the fields of that kind as varints, in their order. Entries: varint number, of each: bytes.
//   A TellReceived: its frame. Other lists: varint number, then the numbers of each element. The
//   leases of a promise are left out if they are not told.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "cluster/members/peers.h"
#include "cluster/ring/team_table.h"
#include "cluster/team/log_messages.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

// Announces that the sender wants to take over (election.h). The answer is a Sounded. A coordinator
// answers only when its decisions are over and it has resigned.
struct Sounding {
  uint64_t round = 0;

  bool operator==(const Sounding&) const = default;
};

struct Sounded {
  enum class Vote : uint8_t {
    kCounts,
    // The sender has lost data and is complete again, so it follows only a term that all owners
    // have promised.
    kNeedsAll,
    kRebuilds,
  };

  uint64_t round = 0;
  Term highest_term = kNoTerm;
  Vote vote = Vote::kCounts;

  bool operator==(const Sounded&) const = default;
};

// A coordinator asks a follower for its received dots (Holdings). The follower sends those of all
// the team's partitions at once. Later it sends those of a partition again whenever it stores a
// write there that another node has coordinated.
struct AskHoldings {
  Term term = kNoTerm;

  bool operator==(const AskHoldings&) const = default;
};

// A follower that is only behind does not say here that it rebuilds, since it has lost no write.
struct Holdings {
  Term term = kNoTerm;
  bool is_of_all = false;
  TellReceived words{};

  bool operator==(const Holdings&) const = default;
};

// Tells a new owner that the sender's team no longer decides on the partitions in `words`, and that
// the sender's received dots there include every write that the team has decided (hand_over.h).
struct HandOver {
  TellReceived words{};

  bool operator==(const HandOver&) const = default;
};

// The remaining words are sent only while all members speak kExactProtocol.

// Asks for a lease under `term` (own_lease.h). The answer is a LeaseGrant.
struct AskLease {
  Term term = kNoTerm;
  uint64_t round = 0;                  // the time of the question on the sender's monotonic clock
  std::vector<Partition> unsettled{};  // the partitions whose dots the holder is to name

  bool operator==(const AskLease&) const = default;
};

struct LeaseGrant {
  uint64_t round = 0;
  bool is_granted = false;
  // The remaining fields are set only by the holder. Its grant counts once the receiver has applied
  // the log up to `end`. `words` has the dots that the holder had there.
  bool is_of_holder = false;
  LogIndex end = 0;
  TellReceived words{};

  bool operator==(const LeaseGrant&) const = default;
};

// The holder's entries wait for the receiver, which is to give its lease up. The answer is a
// LeaseEnded.
struct RevokeLease {
  Term term = kNoTerm;

  bool operator==(const RevokeLease&) const = default;
};

// The sender has promised `term`, has no lease, and ignores the grants for its questions up to
// `round`.
struct LeaseEnded {
  Term term = kNoTerm;
  uint64_t round = 0;

  bool operator==(const LeaseEnded&) const = default;
};

// A read at the sender waits until the entry `index` is released. The holder then answers with a
// ReleasedUpTo.
struct AskRelease {
  LogIndex index = 0;

  bool operator==(const AskRelease&) const = default;
};

struct ReleasedUpTo {
  LogIndex index = 0;

  bool operator==(const ReleasedUpTo&) const = default;
};

// Asks the receiver to send this HandOver to `heir`, which the sender may not reach.
struct PassHandOver {
  NodeId heir = kNoNode;
  TellReceived words{};

  bool operator==(const PassHandOver&) const = default;
};

using TeamWord = std::variant<LogPrepare, LogPromise, LogAppend, LogAck, LogRefusal, Sounding,
                              Sounded, AskHoldings, Holdings, HandOver, AskLease, LeaseGrant,
                              RevokeLease, LeaseEnded, AskRelease, ReleasedUpTo, PassHandOver>;

struct TeamMessage {
  TeamId team;
  uint64_t epoch = 0;  // Ring::epoch at the sender
  TeamWord word;

  bool operator==(const TeamMessage&) const = default;
};

void AppendTeamMessage(const TeamId& team, uint64_t epoch, const TeamWord& word, std::string& out);
// Returns the message, or nullopt if the bytes are ill-formed. The message has views into `bytes`.
std::optional<TeamMessage> DecodeTeamMessage(std::string_view bytes);

// Sends messages of any length in parts that fit into frames, and joins such parts.
class TeamMessageFramer {
 public:
  // `peers` must outlive this object.
  explicit TeamMessageFramer(Peers& peers, size_t most_bytes_of_part = 64UL << 20)
      : peers_(peers), most_bytes_of_part_(most_bytes_of_part) {}

  // Sends the message to the peer `to`. Drops it silently if the outbox for that peer has no room.
  void Send(NodeId to, const TeamId& team, uint64_t epoch, const TeamWord& word);
  // Collects the parts of a message. Returns the message with its last part, or nullopt before that
  // or if it is ill-formed. The message is valid until the next Take or Trim.
  std::optional<TeamMessage> Take(NodeId from, const TeamTalk& part);
  void PeerDown(NodeId peer) { parts_.erase(peer); }
  void Trim();

 private:
  Peers& peers_;
  size_t most_bytes_of_part_;
  std::map<NodeId, std::string> parts_;
  std::string joined_;
  std::string encoded_;  // scratch, reused
};

}  // namespace cartwheel::cluster
