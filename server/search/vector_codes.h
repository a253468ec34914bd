// The vectors of one field, at one byte a dimension. The exact ones stay in their records alone.
//
// A vector is stored as its offset from a center, with a scale of its own (Aguerrebere et al.,
// "Similarity search in the blink of an eye with compressed indices", 2023). Its row also has the
// length of its rounding error, which bounds the error of a distance. Vectors of few dimensions
// stay floats: they take little room, and many of them would get the same bytes.
#pragma once

#include <boost/align/aligned_allocator.hpp>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "server/search/index_definition.h"
#include "server/search/paged_array.h"
#include "server/search/row_blocks.h"

namespace cartwheel::server {

// The number of a vector in its field.
using VectorId = uint32_t;
inline constexpr VectorId kNoVector = UINT32_MAX;

// A vector from which distances are measured.
struct VectorProbe {
  std::vector<int16_t, boost::alignment::aligned_allocator<int16_t, RowBlocks::kCacheLine>> codes;
  std::vector<double> numbers;  // in their place, if the rows have floats
  float scale = 0;
  float term = 0;  // its own part of an estimate
  float error = 0;
  float length = 0;
};

struct DistanceBounds {
  double least;
  double most;
};

class VectorCodes {
 public:
  explicit VectorCodes(const VectorOptions& options);

  bool has_floats() const { return has_floats_; }
  // Rows and probes of another center are worthless.
  void SetCenter(std::span<const double> center);
  // For the cosine, vectors get the length 1 before anything else.
  void Normalize(std::vector<double>& vector) const;

  // These take normalized vectors. A row is for Put and Has.
  std::string RowOf(std::span<const double> vector, DocumentId document) const;
  VectorProbe ProbeOf(std::span<const double> vector) const;
  void Put(VectorId id, std::string_view row);
  bool Has(VectorId id, std::string_view row) const {
    return row == std::string_view(rows_[id], row.size());
  }
  void LoadProbe(VectorId id, VectorProbe& probe) const;

  // Returns kNoDocument for a vector that is deleted.
  DocumentId DocumentOf(VectorId id) const { return TailOf(rows_[id]).document; }
  void MarkDeleted(VectorId id) { TailOf(rows_[id]).document = kNoDocument; }

  // Returns a number that grows with the distance, and is never NaN.
  float Estimate(const VectorProbe& probe, VectorId id) const;
  // The ExactDistance is always within the first bounds, and nearly always within the second.
  DistanceBounds CertainBounds(const VectorProbe& probe, VectorId id, float estimate) const {
    return BoundsOf(probe, id, estimate, 1);
  }
  DistanceBounds LikelyBounds(const VectorProbe& probe, VectorId id, float estimate) const {
    return BoundsOf(probe, id, estimate, likely_share_);
  }

  void Prefetch(VectorId id) const { rows_.Prefetch(id); }
  void PrefetchBeginning(VectorId id) const { __builtin_prefetch(rows_[id], 0, 2); }
  size_t row_bytes() const { return rows_.row_bytes(); }
  size_t estimate_ns() const { return 30 + row_bytes() / 10; }
  bool Shrink() { return rows_.Shrink(); }

 private:
  // The last bytes of a row. The codes before it are filled up with zeros.
  struct Tail {
    float scale;  // of a row of floats: its length
    float term;
    float error;  // infinite if the codes say nothing
    DocumentId document;
  };

  Tail& TailOf(char* row) const {
    return *reinterpret_cast<Tail*>(row + row_bytes() - sizeof(Tail));
  }
  VectorProbe Encode(std::span<const double> vector, int largest_code) const;
  DistanceBounds BoundsOf(const VectorProbe& probe, VectorId id, float estimate,
                          double share) const;

  VectorOptions::Metric metric_;
  size_t dimensions_;
  bool has_floats_;
  double likely_share_;
  std::vector<float> center_;
  float center_square_ = 0;
  RowBlocks rows_;
};

}  // namespace cartwheel::server
