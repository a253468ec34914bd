// One search at its gateway. It gets a share for each partition from some owner, asks another for
// what is refused or lost, and merges the rows. It ends with the rows of all partitions, or with an
// error.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "server/features/search/owner_choice.h"
#include "server/features/search/share.h"

namespace cartwheel::server {

class Gathering {
 public:
  struct Options {
    uint64_t id = 0;
    SearchRequest::Setting setting{};
    bool is_exact = true;
    bool is_in_block = false;
    // How long it waits for owners that are not ready.
    int64_t patience_us = 5'000'000;
  };

  // `parts` must outlive this object. `words` are those behind the index's name.
  Gathering(const SearchParts& parts, const NamedIndex& named, Args words, const Options& options,
            Now now);
  ~Gathering();

  // Returns true when it has ended. The reader must have begun its slice with this budget.
  bool Step(Budget& budget, Now now);
  void On(cluster::NodeId from, const TellShare& piece);
  void PeerDown(cluster::NodeId peer);
  // Whether another step would do nothing before time has passed or a message has come.
  bool waits() const;

  const std::string& index() const { return index_; }
  // Empty unless it has ended with an error.
  const std::string& error() const { return error_; }
  // These are for one that has ended without.
  const SearchRequest& request() const { return *request_; }
  uint64_t total() const { return aggregation_->total(); }
  uint64_t unfit() const { return unfit_; }
  RowQueue& rows() { return aggregation_->rows(); }

 private:
  struct Asked {
    cluster::NodeId node;
    cluster::PartitionSet partitions;
    int64_t since_us;
    std::unique_ptr<Share> own{};  // if the node is this one
    RowQueue rows{};
  };

  void Begin(const NamedIndex& named, Args words);
  void BeginAgainIfOutdated();
  void Cancel();
  void Ask(Now now);
  void WatchOwners(Budget& budget, Now now);
  void Take(uint64_t share, ShareAnswer answer);
  void GiveUpIfDue(Now now);
  bool Merge(Budget& budget);

  const SearchParts& parts_;
  const Options options_;
  const std::string index_;
  const std::string words_;
  const int64_t began_us_;

  IndexVersion version_;
  uint64_t tagging_epoch_ = 0;
  uint64_t failed_commits_ = 0;
  std::optional<SearchRequest> request_;
  std::optional<Aggregation> aggregation_;

  cluster::PartitionSet unasked_;
  PartitionsByNode refused_;
  int64_t ask_again_us_ = 0;  // when the refusals are forgotten; 0 while some owner is left to ask
  std::string last_refusal_;
  std::map<uint64_t, Asked> asked_;
  uint64_t next_share_ = 0;
  std::deque<RowQueue> unmerged_;
  uint64_t total_ = 0;
  uint64_t unfit_ = 0;
  std::string error_;
};

}  // namespace cartwheel::server
