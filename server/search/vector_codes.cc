#include "server/search/vector_codes.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <memory>

#include "server/search/distances.h"

namespace cartwheel::server {
namespace {

using VectorMetric = VectorOptions::Metric;

constexpr size_t kMostDimensionsOfFloats = 64;
// Beyond this, the products of floats could be infinite.
constexpr double kLargestSquare = 1e30;
// The relative errors of a few roundings to floats, and of a long sum of floats.
constexpr double kRoundingError = 3e-7;
constexpr double kSumError = 1e-4;

double SquareOf(std::span<const double> vector) {
  return SumsOf(vector, reinterpret_cast<const char*>(vector.data()), true).square;
}

}  // namespace

// A rounding error points nowhere in particular. So its part along a given direction is about
// 1 / sqrt(dimensions) of its length, and rarely three times that.
VectorCodes::VectorCodes(const VectorOptions& options)
    : metric_(options.metric),
      dimensions_(options.dimensions),
      has_floats_(dimensions_ <= kMostDimensionsOfFloats),
      likely_share_(has_floats_ ? 1 : 3 / std::sqrt(dimensions_)),
      center_((dimensions_ + kCodeLanes - 1) / kCodeLanes * kCodeLanes),
      rows_(dimensions_ * (has_floats_ ? sizeof(float) : 1) + sizeof(Tail)) {}

void VectorCodes::SetCenter(std::span<const double> center) {
  if (!(SquareOf(center) < kLargestSquare)) return;
  std::ranges::transform(center, center_.begin(), [](double it) { return static_cast<float>(it); });
  center_square_ = static_cast<float>(SquareOf(center));
}

void VectorCodes::Normalize(std::vector<double>& vector) const {
  const double square = metric_ == VectorMetric::kCosine ? SquareOf(vector) : 0;
  if (square == 0) return;
  const double factor = 1 / std::sqrt(square);
  for (double& number : vector) number *= factor;
}

// For the inner product, `term` is that of a row.
VectorProbe VectorCodes::Encode(std::span<const double> vector, int largest_code) const {
  VectorProbe probe;
  has_floats_ ? probe.numbers.resize(dimensions_) : probe.codes.resize(center_.size());
  const double square = SquareOf(vector);
  if (!(square < kLargestSquare) || (square == 0 && metric_ == VectorMetric::kCosine)) {
    probe.error = INFINITY;
    return probe;
  }
  probe.length = static_cast<float>(std::sqrt(square));
  probe.error =
      static_cast<float>(kRoundingError * (probe.length + std::sqrt(center_square_)) + 1e-18);
  if (has_floats_) {
    std::ranges::copy(vector, probe.numbers.begin());
    return probe;
  }
  const auto floats = std::make_unique_for_overwrite<float[]>(center_.size());
  NarrowDoubles(vector, floats.get());
  std::fill(floats.get() + dimensions_, floats.get() + center_.size(), 0.0F);
  const Quantized made =
      Quantize({floats.get(), center_.size()}, center_.data(), largest_code, probe.codes.data());
  probe.scale = made.scale;
  probe.term = metric_ == VectorMetric::kInnerProduct ? -made.along_center : made.square;
  probe.error += std::sqrt(made.error_square) * static_cast<float>(1 + kSumError);
  probe.length = std::sqrt(made.square);
  return probe;
}

std::string VectorCodes::RowOf(std::span<const double> vector, DocumentId document) const {
  const VectorProbe made = Encode(vector, kLargestStoredCode);
  std::string row(row_bytes(), '\0');
  if (has_floats_) {
    std::vector<float> floats(dimensions_);
    NarrowDoubles(made.numbers, floats.data());
    std::memcpy(row.data(), floats.data(), dimensions_ * sizeof(float));
  } else {
    std::ranges::transform(made.codes, row.begin(),
                           [](int16_t it) { return static_cast<char>(it); });
  }
  const Tail tail{has_floats_ ? made.length : made.scale, made.term, made.error, document};
  std::memcpy(row.data() + row.size() - sizeof(tail), &tail, sizeof(tail));
  return row;
}

// With q = c + q' and x = c + x', 1 - q.x is (1 - c.c - c.q') - c.x' - q'.x'.
VectorProbe VectorCodes::ProbeOf(std::span<const double> vector) const {
  VectorProbe probe = Encode(vector, kLargestQueryCode);
  if (metric_ == VectorMetric::kInnerProduct) probe.term += 1 - center_square_;
  return probe;
}

void VectorCodes::Put(VectorId id, std::string_view row) {
  rows_.Reach(id);
  std::memcpy(rows_[id], row.data(), row_bytes());
}

void VectorCodes::LoadProbe(VectorId id, VectorProbe& probe) const {
  char* const row = rows_[id];
  if (has_floats_) {
    probe.numbers.resize(dimensions_);
    return WidenFloats(row, probe.numbers);
  }
  probe.codes.resize(center_.size());
  WidenCodes(reinterpret_cast<const int8_t*>(row), probe.codes);
  std::fill(probe.codes.begin() + static_cast<std::ptrdiff_t>(dimensions_), probe.codes.end(), 0);
  probe.scale = TailOf(row).scale;
  probe.term = TailOf(row).term + (metric_ == VectorMetric::kInnerProduct ? 1 - center_square_ : 0);
}

// It is the square of the Euclidean distance, also for the cosine, or 1 minus the inner product.
float VectorCodes::Estimate(const VectorProbe& probe, VectorId id) const {
  char* const row = rows_[id];
  const bool is_product = metric_ == VectorMetric::kInnerProduct;
  if (has_floats_) {
    const VectorSums sums = SumsOf(probe.numbers, row, false);
    return static_cast<float>(is_product ? 1 - sums.product : sums.distance);
  }
  const Tail& tail = TailOf(row);
  const float product = ProductOfCodes(probe.codes, reinterpret_cast<const int8_t*>(row));
  return probe.term + tail.term - (is_product ? 1.0F : 2.0F) * (probe.scale * product) * tail.scale;
}

DistanceBounds VectorCodes::BoundsOf(const VectorProbe& probe, VectorId id, float estimate,
                                     double share) const {
  const Tail& tail = TailOf(rows_[id]);
  const double error = static_cast<double>(probe.error) + tail.error;
  if (std::isinf(error)) return {-INFINITY, INFINITY};
  if (metric_ == VectorMetric::kInnerProduct) {
    const double longest =
        tail.error + tail.scale * (has_floats_ ? 1 : kLargestStoredCode * std::sqrt(dimensions_));
    const double of_sums =
        std::sqrt(center_square_) * (std::sqrt(center_square_) + probe.length + longest);
    const double slack =
        share * (probe.length * tail.error + probe.error * longest + kSumError * of_sums) +
        kRoundingError * (2 + std::abs(estimate) + of_sums + probe.length * longest);
    return {estimate - slack, estimate + slack};
  }
  const double slack =
      (has_floats_ ? kRoundingError * estimate : share * kSumError * (probe.term + tail.term)) +
      (share < 1 ? error * error : 0);
  const double least = std::max(std::sqrt(std::max(estimate - slack, 0.0)) - share * error, 0.0);
  const double most = std::sqrt(std::max(estimate + slack, 0.0)) + share * error;
  if (metric_ == VectorMetric::kL2)
    return {least * least * (1 - kRoundingError), most * most * (1 + kRoundingError)};
  return {least * least / 2 - kRoundingError, most * most / 2 + kRoundingError};
}

}  // namespace cartwheel::server
