// One owner's *share* of a search: its answer for some partitions
// (docs/internals/search-design.md).
//
// It waits until its replica has each acknowledged write of these, and its index has what the
// replica has. Afterwards it waits until all that it may have seen is released. It refuses if it
// cannot, or if a partition has changed hands meanwhile. It may serve fewer partitions than it is
// asked for.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/decision/teams.h"
#include "server/features/search/indexer.h"
#include "server/peers/member.h"
#include "server/search/search_run.h"

namespace cartwheel::server {

// The parts of the server that searches use.
struct SearchParts {
  const Config& config;
  Member& member;
  cluster::Replica& replica;
  Indexer& indexer;
};

struct ShareAnswer {
  TellShare::Kind kind = TellShare::Kind::kRefused;
  std::string why{};
  cluster::PartitionSet served{};
  SearchResult result{};
};

inline constexpr std::string_view kOtherDefinition =
    "TRYAGAIN the nodes do not have the same definition of the index yet";
inline constexpr std::string_view kIndexIsBuilt = "TRYAGAIN the index is being built";

// Makes this node take the term of the partition's team if it is the one to hold that. Otherwise it
// returns the node that is, or kNoNode.
cluster::NodeId AwaitTermIfChosen(Member& member, cluster::Partition partition, Now now);

class Share {
 public:
  // `parts` and `request` must outlive this object. In an atomic block, the block's own checks
  // vouch for the replica.
  Share(const SearchParts& parts, const SearchRequest& request, ShareOrder order, bool is_in_block,
        Now now);

  // Returns the answer once it has one. The reader must have begun its slice with this budget.
  std::optional<ShareAnswer> Step(Budget& budget, Now now);
  // Whether the last step has ended for another reason than its budget.
  bool waits() const {
    return phase_ == Phase::kAwaitsLease || phase_ == Phase::kAwaitsIntents ||
           phase_ == Phase::kAwaitsRelease;
  }

 private:
  enum class Phase : uint8_t { kAwaitsLease, kAwaitsIntents, kCatchesUp, kRuns, kAwaitsRelease };

  // The counts whose growth makes an answer worthless.
  struct Upsets {
    uint64_t failed_commits = 0;
    uint64_t losses = 0;
    uint64_t taken_back = 0;

    bool operator==(const Upsets&) const = default;
  };

  Upsets CountUpsets() const;
  std::string WhyNot(const NamedIndex* named) const;
  cluster::PartitionSet Readable(Now now);
  void AskForTerms(const cluster::PartitionSet& partitions, Now now);
  void Admit(NamedIndex& named, const cluster::PartitionSet& served);
  std::optional<ShareAnswer> AwaitIntents(Now now);
  std::optional<ShareAnswer> Run(Budget& budget, Now now);
  std::optional<ShareAnswer> AwaitRelease(Now now);
  bool HasWaitedTooLong(Now now) const;

  const SearchParts& parts_;
  const SearchRequest& request_;
  const ShareOrder order_;
  const bool has_peers_to_mind_;
  const Now began_;
  Phase phase_ = Phase::kAwaitsLease;
  int64_t waits_since_us_;
  int64_t next_ask_us_ = 0;

  NamedIndex* named_ = nullptr;  // once it is admitted; it may be gone, so WhyNot comes first
  uint64_t ring_epoch_ = 0;
  Upsets upsets_;
  std::vector<std::string> intents_;
  uint64_t marks_ = 0;
  std::optional<SearchRun> run_;
  std::vector<cluster::ShownEntry> shown_;
  ShareAnswer answer_;
};

}  // namespace cartwheel::server
