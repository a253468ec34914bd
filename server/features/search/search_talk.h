// What nodes say to each other about indexes and searches: the bytes of a cluster::SearchTalk. The
// first one is the index of its kind in SearchMessage.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cluster/base/slot.h"
#include "server/search/search_request.h"
#include "server/text/replicated_register.h"

namespace cartwheel::server {

class Member;

// Tells one definition of an index from all others.
struct IndexVersion {
  uint64_t time_ms = 0;
  cluster::NodeId node = cluster::kNoNode;

  bool operator==(const IndexVersion&) const = default;
};

// A record of SharedIndexes. Unless `question` is 0, it is answered with DefinitionKnown.
struct TellDefinition {
  LatestValue record{};
  uint64_t question = 0;
};
struct DefinitionKnown {
  uint64_t question = 0;
};

// What a gateway wants of an owner.
struct ShareOrder {
  std::string index{};
  IndexVersion version{};
  cluster::PartitionSet partitions{};
  bool is_exact = true;  // otherwise any complete owner may answer
  uint64_t tagging_epoch = 0;
};
struct AskShare {
  uint64_t search = 0;
  uint64_t share = 0;
  ShareOrder order{};
  SearchRequest::Setting setting{};
  std::string words{};  // see JoinWords
};
// An answer comes in pieces. All but the last have only rows.
struct TellShare {
  enum class Kind : uint8_t {
    kMoreFollows,
    kServed,
    kRefused,  // another owner may answer, or this one later
    kFailed
  };

  uint64_t search = 0;
  uint64_t share = 0;
  Kind kind = Kind::kMoreFollows;
  std::string rows{};
  std::string why{};  // an error for the client
  cluster::PartitionSet served{};
  uint64_t total = 0;
  uint64_t skipped = 0;
  uint64_t unfit = 0;
};
struct CancelSearch {
  uint64_t search = 0;
};
// The sender gets no lease, and the receiver is to hold the team's term.
struct WantTerm {
  cluster::Partition partition = 0;
};

// FT.CURSOR, for the node that has the cursor.
struct AskCursor {
  uint64_t question = 0;
  std::string index{};
  uint64_t cursor = 0;
  bool deletes = false;
  uint64_t count = 0;  // 0: as before
  resp::Protocol protocol = resp::Protocol::kResp2;
};
struct TellCursor {
  uint64_t question = 0;
  std::string reply{};
};

using SearchMessage = std::variant<TellDefinition, DefinitionKnown, AskShare, TellShare,
                                   CancelSearch, WantTerm, AskCursor, TellCursor>;

std::string EncodeSearchMessage(SearchMessage message);
// Returns nullopt if the bytes are ill-formed, or of a later release.
std::optional<SearchMessage> DecodeSearchMessage(std::string_view bytes);

// Whether the node has no peers, or all members know these messages.
bool AllKnowSearch(const Member& member);
// Returns false, and sends nothing, unless the peer is linked and AllKnowSearch.
bool SendSearchMessage(const Member& member, cluster::NodeId peer, SearchMessage message);

// Several words as one string. The results of SplitWords are views.
std::string JoinWords(Args words);
std::vector<std::string_view> SplitWords(std::string_view joined);

}  // namespace cartwheel::server
