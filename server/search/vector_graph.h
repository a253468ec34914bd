// A graph over the vectors of one field, in which a walk finds near ones without looking at most
// (Malkov and Yashunin, "Efficient and robust approximate nearest neighbor search using
// Hierarchical Navigable Small World graphs", 2018).
//
// No write waits for the graph: a new vector is *unlinked*, and searches scan it, until a slice has
// linked it. A deleted vector stays as a bridge. When a tenth are deleted, a *sweep* links their
// neighbours anew (Singh et al., "FreshDiskANN", 2021). When half are, the graph is made anew.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "server/search/budget.h"
#include "server/search/document_set.h"
#include "server/search/vector_codes.h"

namespace cartwheel::server {

struct NearVector {
  float estimate;
  VectorId id;

  friend bool operator<(const NearVector& a, const NearVector& b) {
    return a.estimate < b.estimate;
  }
  friend bool operator>(const NearVector& a, const NearVector& b) { return b < a; }
};

class VectorGraph {
 public:
  // Both references must outlive this object. It adds the ids that it has done with to `free`.
  VectorGraph(const VectorOptions& options, const VectorCodes& codes, std::vector<VectorId>& free);

  void Add(VectorId id);
  // The vector must be marked as deleted.
  void Remove(VectorId id);
  bool has_work() const { return sweep_ != Sweep::kNone || !unlinked_.empty(); }
  void Work(Budget& budget);

  const DocumentSet& unlinked() const { return unlinked_; }
  // Whether each vector is either unlinked or in the graph. That is not so while all links are
  // being dropped. The generation grows when that begins, and a walk of another one is worthless.
  bool is_whole() const { return sweep_ != Sweep::kUnlinksAll; }
  uint64_t generation() const { return generation_; }
  size_t bytes_of_vector() const { return lowest_.row_bytes() + 10; }
  bool Shrink() { return lowest_.Shrink(); }

 private:
  friend class GraphWalk;

  enum class State : uint8_t { kFree, kUnlinked, kLinked, kDeleted, kSwept };
  enum class Sweep : uint8_t { kNone, kMarks, kMends, kFrees, kUnlinksAll };

  // A list of links ends with its room, or with kNoVector. It is empty above the vector's level.
  std::span<VectorId> RoomOf(VectorId id, size_t level) const;
  std::span<const VectorId> LinksOf(VectorId id, size_t level) const;
  size_t LevelOf(VectorId id) const;
  void Link(VectorId id, Budget& budget);
  void LinkBack(VectorId from, VectorId to, size_t level, Budget& budget);
  void SetLinks(VectorId id, size_t level, std::vector<NearVector>& near, size_t most,
                Budget& budget);
  void LinkToBest(VectorId id, size_t level, std::span<const VectorId> candidates, Budget& budget);
  void BeginSweepIfDue();
  void SweepOne(VectorId id, Budget& budget);
  void Mend(VectorId id, Budget& budget);
  void Unlink(VectorId id, State state);

  const VectorCodes& codes_;
  std::vector<VectorId>& free_;
  size_t links_;
  size_t ef_construction_;
  uint64_t random_state_ = 0;

  PagedArray<State> states_;
  RowBlocks lowest_;  // the links of level 0
  mutable boost::unordered_flat_map<VectorId, std::vector<VectorId>> upper_;  // those of the others
  VectorId entry_ = kNoVector;
  DocumentSet unlinked_;
  size_t linked_ = 0;
  size_t deleted_ = 0;
  uint64_t generation_ = 0;

  Sweep sweep_ = Sweep::kNone;
  VectorId swept_until_ = 0;
  VectorId next_entry_ = kNoVector;

  mutable std::vector<std::vector<uint64_t>> spare_bits_;  // for walks; all are 0
  VectorProbe of_new_;                                     // scratch, reused
  VectorProbe of_other_;
};

// One search of the graph, which can pause. The graph may change meanwhile.
class GraphWalk {
 public:
  // Says whether a vector that is not deleted may be a result. Without one, all may.
  using Filter = std::function<bool(DocumentId)>;

  // Goes down to `level`. The graph and the probe must outlive this object.
  GraphWalk(const VectorGraph& graph, const VectorProbe& probe, size_t width, size_t level = 0);
  ~GraphWalk();
  GraphWalk(const GraphWalk&) = delete;
  GraphWalk& operator=(const GraphWalk&) = delete;

  // Returns true when it has ended.
  bool Step(const Filter& filter, Budget& budget);
  size_t visited() const { return visited_.size(); }
  // At most `width`, in no order.
  std::vector<NearVector>& results() { return results_; }

 private:
  bool Visit(VectorId id);
  void ForgetVisits();
  void ForEachNewNeighbour(VectorId id, size_t level, const auto& each);
  void Consider(VectorId id, const Filter& filter);

  const VectorGraph& graph_;
  const VectorProbe& probe_;
  size_t width_;
  size_t level_;
  VectorId start_;
  std::vector<NearVector> frontier_;  // a heap, the nearest first
  std::vector<NearVector> results_;   // a heap, the farthest first
  std::vector<uint64_t> bits_;
  std::vector<VectorId> visited_;
};

}  // namespace cartwheel::server
