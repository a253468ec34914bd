// The clients of the search world: at each node one that writes documents, and one that searches.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/search_history.h"
#include "tests/sim/world.h"

namespace cartwheel::sim {

class SearchClients {
 public:
  // Few documents change, and the others make searches and builds long.
  static constexpr size_t kDocuments = 300;
  static constexpr size_t kChanging = 40;

  // What holds for the clients of one node.
  struct Lot {
    bool writes = true;
    bool only_decides = false;  // as a plain write could be sloppy
    bool must_be_served = false;
    bool may_be_old = false;
  };

  // Both references must outlive this object.
  SearchClients(Cluster& cluster, Random& random)
      : cluster_(cluster), random_(random), at_(cluster.node_count()) {}

  static Caller::Words Definition();
  WorldResult& result() { return result_; }
  void Note(Violation violation) { result_.violations.push_back(std::move(violation)); }
  Lot& lot(Host host) { return at_[host].lot; }

  void WriteAll(Host host);
  void Pass(int64_t microseconds);
  // Waits for the replies that are missing.
  void Drain();
  // The next search of each node begins at once.
  void Hurry();
  // Call before the node's process ends.
  void Leave(Host host);
  // Searches for all documents, and checks the answer. Returns the error, or "".
  std::string SearchAll(Host host, bool asks_any_owner = false);

 private:
  enum class Shape : uint8_t { kHits, kNearest, kGroups, kInfo };
  struct Asked {
    Caller::Words words;
    Shape shape = Shape::kHits;
    SearchHistory::Question question{};
    bool must_be_served = false;
  };
  struct AtNode {
    Lot lot;
    std::optional<Caller> writer;
    std::vector<size_t> written;  // by the write that is under way
    int64_t write_at_us = 0;
    std::optional<Caller> searcher;
    std::optional<Asked> asked;
    int64_t search_at_us = 0;
  };

  int64_t Upto(int64_t most) {
    return static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most)));
  }
  void TakeReplies(Host host);
  void Write(Host host);
  Caller::Words BeginWrite(std::vector<size_t> documents, bool may_be_plain);
  void EndWrite(AtNode& at, SearchHistory::Outcome outcome);
  Asked DrawSearch();
  void Judge(Host host, const Asked& asked, const resp::Reply& reply);
  void AddRow(const std::string& name, const resp::Reply* fields, SearchHistory::Answer& answer);

  Cluster& cluster_;
  Random& random_;
  std::deque<AtNode> at_;
  SearchHistory history_{kDocuments};
  std::vector<int64_t> idle_from_us_ = std::vector<int64_t>(kDocuments);
  uint64_t last_version_ = 0;
  WorldResult result_;
};

}  // namespace cartwheel::sim
