// What owners say to each other about a team, and its bytes in a TeamTalk (wire/owner_talk.h):
//
//   u8 number of owners, of each: u64 id; varint epoch; u8 kind, by its place in TeamWord; then
//   the fields of that kind as varints, in their order. Entries: varint number, of each: bytes.
//   A TellReceived: its frame.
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

// The sender wants to take over. A coordinator answers once its decisions are over.
struct Sounding {
  uint64_t round = 0;

  bool operator==(const Sounding&) const = default;
};

struct Sounded {
  enum class Vote : uint8_t {
    kCounts,
    kNeedsAll,  // it has lost data and is complete again, so it follows a unanimous term
    kRebuilds,
  };

  uint64_t round = 0;
  Term highest_term = kNoTerm;
  Vote vote = Vote::kCounts;

  bool operator==(const Sounded&) const = default;
};

// A coordinator asks for Holdings, the receiver's received dots: of all partitions now, and later
// of each partition in which the receiver takes a write that another node has coordinated.
struct AskHoldings {
  Term term = kNoTerm;

  bool operator==(const AskHoldings&) const = default;
};

struct Holdings {
  Term term = kNoTerm;
  bool is_of_all = false;
  TellReceived words{};

  bool operator==(const Holdings&) const = default;
};

// The team decides on these partitions no more, and the sender has all that it has decided.
struct HandOver {
  TellReceived words{};

  bool operator==(const HandOver&) const = default;
};

using TeamWord = std::variant<LogPrepare, LogPromise, LogAppend, LogAck, LogRefusal, Sounding,
                              Sounded, AskHoldings, Holdings, HandOver>;

struct TeamMessage {
  TeamId team;
  uint64_t epoch = 0;  // Ring::epoch at the sender
  TeamWord word;

  bool operator==(const TeamMessage&) const = default;
};

void AppendTeamMessage(const TeamId& team, uint64_t epoch, const TeamWord& word, std::string& out);
// Returns nullopt if the bytes are ill-formed. The message borrows from them.
std::optional<TeamMessage> DecodeTeamMessage(std::string_view bytes);

// Sends messages of any length in parts that fit into frames, and joins such parts.
class TeamWire {
 public:
  // `peers` outlives it.
  explicit TeamWire(Peers& peers, size_t most_bytes_of_part = 64UL << 20)
      : peers_(peers), most_bytes_of_part_(most_bytes_of_part) {}

  // Drops the message if the outbox for the peer has no room, or the peer is of release 0.3.
  void Send(NodeId to, const TeamId& team, uint64_t epoch, const TeamWord& word);
  // Returns the message if this is its last part. It is valid until the next Take or Trim.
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
