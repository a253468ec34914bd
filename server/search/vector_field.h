// The vectors of one field, by document. The first ones are also kept whole, until they are enough
// to find the center from.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/search/vector_graph.h"

namespace cartwheel::server {

class VectorField {
 public:
  explicit VectorField(const VectorOptions& options);
  VectorField(const VectorField&) = delete;
  VectorField& operator=(const VectorField&) = delete;

  // Takes plain vectors (vector_bytes.h) of finite numbers.
  void Set(DocumentId document, std::span<const std::string_view> vectors, Budget& budget);
  bool has_work() const { return graph() != nullptr && graph_->has_work(); }
  void Work(Budget& budget);

  const VectorCodes& codes() const { return codes_; }
  const ValuesByDocument<VectorId>& vectors() const { return vectors_; }
  // Returns nullptr for FLAT, and while there is no center.
  const VectorGraph* graph() const { return graph_ && has_center_ ? &*graph_ : nullptr; }
  // A probe is worthless once this has changed.
  bool has_center() const { return has_center_; }
  VectorProbe ProbeOf(std::span<const double> query) const;
  // For the nearest of the document's vectors. It must have one.
  DistanceBounds BoundsOf(const VectorProbe& probe, DocumentId document) const;

  size_t size() const { return size_; }
  VectorId end() const { return end_; }  // all ids are below it
  size_t memory_bytes() const;
  bool Shrink() { return codes_.Shrink() || (graph_ && graph_->Shrink()); }

 private:
  VectorId Add(std::string_view row);
  void Remove(VectorId id);
  void FindCenter(Budget& budget);

  VectorOptions options_;
  VectorCodes codes_{options_};
  ValuesByDocument<VectorId> vectors_{kNoVector};
  std::vector<VectorId> free_;
  VectorId end_ = 0;
  size_t size_ = 0;
  std::optional<VectorGraph> graph_;
  bool has_center_ = codes_.has_floats();
  std::vector<std::vector<float>> whole_;  // by id; normalized
};

}  // namespace cartwheel::server
