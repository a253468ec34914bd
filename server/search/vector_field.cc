#include "server/search/vector_field.h"

#include <algorithm>
#include <string>

#include "server/search/vector_bytes.h"

namespace cartwheel::server {
namespace {

// The mean of so many is within a sixteenth of their spread from the mean of all.
constexpr size_t kVectorsForCenter = 256;

}  // namespace

VectorField::VectorField(const VectorOptions& options) : options_(options) {
  if (options.has_graph) graph_.emplace(options_, codes_, free_);
}

// If the rows stay the same, as after EXPIRE, the graph does too.
void VectorField::Set(DocumentId document, std::span<const std::string_view> vectors,
                      Budget& budget) {
  const std::span<const VectorId> before = vectors_.Of(document);
  std::vector<VectorId> ids(before.begin(), before.end());
  for (; ids.size() > vectors.size(); ids.pop_back()) Remove(ids.back());
  for (size_t i = 0; i < vectors.size(); ++i) {
    budget.Spend(300 + 3 * options_.dimensions);
    std::vector<double> numbers = NumbersOf(options_, vectors[i]);
    codes_.Normalize(numbers);
    const std::string row = codes_.RowOf(numbers, document);
    if (i == ids.size()) {
      ids.push_back(Add(row));
    } else if (!codes_.Has(ids[i], row)) {
      Remove(ids[i]);
      ids[i] = Add(row);
    }
    if (has_center_) continue;
    whole_.resize(end_);
    whole_[ids[i]].assign(numbers.begin(), numbers.end());
  }
  vectors_.Set(document, ids);
  if (!has_center_ && size_ >= kVectorsForCenter) FindCenter(budget);
}

VectorId VectorField::Add(std::string_view row) {
  const VectorId id = free_.empty() ? end_++ : free_.back();
  if (!free_.empty()) free_.pop_back();
  codes_.Put(id, row);
  if (graph_) graph_->Add(id);
  ++size_;
  return id;
}

void VectorField::Remove(VectorId id) {
  codes_.MarkDeleted(id);
  graph_ ? graph_->Remove(id) : free_.push_back(id);
  if (!has_center_) whole_[id] = {};
  --size_;
}

void VectorField::FindCenter(Budget& budget) {
  std::vector<double> center(options_.dimensions);
  for (const std::vector<float>& vector : whole_) {
    for (size_t i = 0; i < vector.size(); ++i) center[i] += vector[i] / static_cast<double>(size_);
  }
  codes_.SetCenter(center);
  for (VectorId id = 0; id < end_; ++id) {
    const std::vector<double> numbers(whole_[id].begin(), whole_[id].end());
    if (!numbers.empty()) codes_.Put(id, codes_.RowOf(numbers, codes_.DocumentOf(id)));
  }
  budget.Spend(4 * size_ * options_.dimensions);
  whole_ = {};
  has_center_ = true;
}

void VectorField::Work(Budget& budget) {
  if (has_work()) graph_->Work(budget);
}

VectorProbe VectorField::ProbeOf(std::span<const double> query) const {
  std::vector<double> numbers(query.begin(), query.end());
  codes_.Normalize(numbers);
  return codes_.ProbeOf(numbers);
}

DistanceBounds VectorField::BoundsOf(const VectorProbe& probe, DocumentId document) const {
  DistanceBounds nearest{INFINITY, INFINITY};
  for (const VectorId id : vectors_.Of(document)) {
    const auto [least, most] = codes_.CertainBounds(probe, id, codes_.Estimate(probe, id));
    nearest = {std::min(nearest.least, least), std::min(nearest.most, most)};
  }
  return nearest;
}

size_t VectorField::memory_bytes() const {
  return size_ * (codes_.row_bytes() + sizeof(VectorId) + (graph_ ? graph_->bytes_of_vector() : 0) +
                  (has_center_ ? 0 : options_.dimensions * sizeof(float)));
}

}  // namespace cartwheel::server
