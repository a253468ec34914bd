// The first two messages of a link: which node speaks, what it can do, and the proof of that.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/base/mac.h"
#include "cluster/base/node_id.h"
#include "cluster/base/run.h"

namespace cartwheel::cluster {

// The versions of the protocol that this program speaks. Version 1 had no proof, so a peer could
// use it to avoid one. Version 2 could not move partitions.
inline constexpr uint16_t kOldestProtocol = 3;
inline constexpr uint16_t kNewestProtocol = 3;

// What a node can do that others of the same protocol cannot: a bit each, for Hello::capabilities.
// kTakesSteps: transactions and scripts that are passed on, Together, and what tells of scripts.
// kTakesElements: containers with the elements of collections.
// kTakesPages: roots and pages, reads of them, and deltas.
// kTakesTerms: terms and owner_talk.h. Its writes wait for owners that read alone.
// kTakesUsers: TellUsers, the user of a Forward, and the TLS port at the end of a Hello.
// kTakesPhases: Started, Stopping and Released.
// kTakesDrafts: roots that name drafts (docs/versions.md: R15).
// kTakesStatus: the ReplySummary at the end of a ForwardReply.
// kTakesAnyKeys: blocks on keys of several slots or none, and the received dots in a TellPromise.
// kTakesPipelines: Forward::follows, of plain writes and of decisions.
// kTakesEffects: Replicate::after and is_in_place. It takes the decisions of a Together all or
// none.
// kTakesAudience: TellAudience and the messages behind it in client_news.h.
// kTakesStreams: streams and fields that expire, and AwaitKey for a stream.
// kTakesKeyNews: KeysChanged, TellOption, LongScript, KillScript, and AskReceived::on_disk.
// kTakesReports: ReportTalk, and a topology that plans another N.
inline constexpr uint64_t kTakesSteps = 1;
inline constexpr uint64_t kTakesElements = 2;
inline constexpr uint64_t kTakesPages = 4;
inline constexpr uint64_t kTakesTerms = 8;
inline constexpr uint64_t kTakesUsers = 16;
inline constexpr uint64_t kTakesPhases = 64;
inline constexpr uint64_t kTakesDrafts = 256;
inline constexpr uint64_t kTakesStatus = 512;
inline constexpr uint64_t kTakesAnyKeys = 1024;
inline constexpr uint64_t kTakesPipelines = 2048;
inline constexpr uint64_t kTakesEffects = 4096;
inline constexpr uint64_t kTakesAudience = 8192;
inline constexpr uint64_t kTakesLongWork = 16384;  // work_notice.h, and kMaxLongFrameBytes
inline constexpr uint64_t kTakesStreams = 32768;
inline constexpr uint64_t kTakesKeyNews = 65536;
inline constexpr uint64_t kTakesReports = 131072;
inline constexpr uint64_t kTakesRegions = 262144;
// Of this program.
inline constexpr uint64_t kCapabilities =
    kTakesSteps | kTakesElements | kTakesPages | kTakesTerms | kTakesUsers | kTakesPhases |
    kTakesDrafts | kTakesStatus | kTakesAnyKeys | kTakesPipelines | kTakesEffects | kTakesAudience |
    kTakesLongWork | kTakesStreams | kTakesKeyNews | kTakesReports | kTakesRegions;
// The node places keys by MD5. Both ends of a link have this bit, or neither.
inline constexpr uint64_t kRingOfMd5 = 32;

// What a node makes the other end of a connection prove its knowledge on. Random, so that no two
// connections have the same: what was heard on one is of no use on another.
using Challenge = std::array<uint8_t, 16>;

// The first message in each direction, and the only one whose form never changes but by additions
// at its end, which older versions pass over. Nothing that it says is proven before the Proof.
struct Hello {
  uint16_t oldest_protocol = kOldestProtocol;
  uint16_t newest_protocol = kNewestProtocol;
  uint64_t cluster_id = 0;  // another cluster's messages are never looked at
  NodeId node = kNoNode;
  // New with every start. Two that live at the same time are a cloned data directory.
  uint64_t boot_nonce = 0;
  uint64_t epoch = 0;         // of the topology
  uint64_t capabilities = 0;  // a bit each, for what is not a version of everything
  // Where clients reach the node. An empty host: where the other nodes do; port 0: nowhere.
  uint16_t client_port = 0;
  std::string client_host{};
  Challenge challenge{};
  uint64_t run_number = 0;  // its nonce is the boot nonce; 0: of a version that counts none
  Acquaintance known{};     // what the sender knows of the receiver
  uint16_t client_tls_port = 0;
  bool operator==(const Hello&) const = default;
};

// The second message in each direction. It confirms both Hellos, and shows that the sender knows
// the secret of the cluster (link_proof.h).
struct Proof {
  Mac mac{};
  bool operator==(const Proof&) const = default;
};

// The newest version that both speak; nullopt: none.
std::optional<uint16_t> CommonProtocol(const Hello& a, const Hello& b);

}  // namespace cartwheel::cluster
