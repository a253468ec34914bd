// This node's indexes, which follow its replica. The feed says which keys are stale, and a *build*
// walks the database once for the keys that were there before.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/flat_set.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/features/search/search_talk.h"
#include "server/search/search_index.h"

namespace cartwheel::server {

struct NamedIndex {
  NamedIndex(std::string_view named, IndexVersion of, std::string_view joined,
             IndexDefinition definition)
      : name(named), version(of), words(joined), index(std::move(definition)) {}

  bool is_built() const { return built_until == cluster::kEndPlace; }
  double share_built() const {
    return static_cast<double>(built_until) / static_cast<double>(cluster::kEndPlace);
  }

  const std::string name;
  const IndexVersion version;
  const std::string words;  // of its definition, joined
  SearchIndex index;
  cluster::ScanPlace built_until = 0;
  uint64_t marks_of_build = 0;  // SearchIndex::marks() behind the build's last step
  bool is_of_start = false;     // it was stored when this process began
  bool has_answered = false;    // a search of all partitions has, at this gateway
  bool is_busy = false;
  uint64_t uses = 0;
};

class Indexer {
 public:
  using ByName = std::map<std::string, std::unique_ptr<NamedIndex>, std::less<>>;

  // Beyond so many stale keys in an index, clients' writes to it wait.
  static constexpr size_t kMostStaleKeys = 10'000;

  // `replica` must outlive this object.
  explicit Indexer(cluster::Replica& replica) : replica_(replica), reader_(replica) {}

  const ByName& all() const { return indexes_; }
  // Both return nullptr if there is none. An index that is dropped lives on until its searches end.
  NamedIndex* Find(std::string_view name) const;
  NamedIndex* Find(std::string_view name, IndexVersion version) const;
  // Replaces an index of that name. A definition that is not understood is logged, and left out.
  void Define(std::string_view name, IndexVersion version, std::string_view words);
  void Drop(std::string_view name);
  // Whether an index covers the client name, and whether one does that has too many stale keys.
  bool Covers(std::string_view key) const;
  bool IsBehindWith(std::string_view key) const;
  bool is_behind() const { return is_behind_; }

  // Call before each look into an index, and after each commit.
  void ReadFeed();
  void AfterCommit(bool has_failed);
  uint64_t failed_commits() const { return failed_commits_; }

  // Work needs a reader that has begun its slice.
  DocumentReader& reader() { return reader_; }
  bool has_work() const { return !busy_.empty() || may_free_; }
  void Work(Budget& budget);
  void Build(NamedIndex& named, Budget& budget);
  // Looks for work that no change of a key has brought. Returns the memory of all indexes.
  uint64_t Inspect(int64_t now_ms);

 private:
  void ForEachCovering(std::string_view key, const auto& each) const;
  void ListPrefixes();
  void Take(const cluster::KeyEvent& event);
  void MarkBusy(NamedIndex& named);
  void FreeDropped(Budget& budget);

  cluster::Replica& replica_;
  DocumentReader reader_;
  ByName indexes_;
  boost::container::flat_multimap<std::string_view, NamedIndex*> by_prefix_;
  boost::container::flat_set<size_t> prefix_sizes_;
  std::deque<NamedIndex*> busy_;  // they take turns
  std::vector<std::unique_ptr<NamedIndex>> dropped_;
  bool may_free_ = false;
  bool is_behind_ = false;
  cluster::ChangeFeed::Position position_ = 0;
  cluster::ChangeFeed::Position turn_began_ = 0;
  uint64_t failed_commits_ = 0;
};

}  // namespace cartwheel::server
