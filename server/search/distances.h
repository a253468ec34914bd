// The loops over the dimensions of vectors. Highway compiles each for several kinds of processors,
// and the first call chooses the best one that this machine has.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace cartwheel::server {

// Codes, and the floats that become codes, are filled up with zeros to a multiple of this.
inline constexpr size_t kCodeLanes = 32;
// A query's codes go so far. Those of stored vectors fit a byte.
inline constexpr int kLargestQueryCode = 4095;
inline constexpr int kLargestStoredCode = 127;

struct VectorSums {
  double distance;  // of (query - vector)^2
  double product;   // of query * vector
  double square;    // of vector^2
};
// `vector` has as many floats or doubles as the query, and need not be aligned.
VectorSums SumsOf(std::span<const double> query, const char* vector, bool has_doubles);
void WidenFloats(const char* floats, std::span<double> out);
void NarrowDoubles(std::span<const double> doubles, float* out);

// The *offset* of a vector is the vector minus the center. It is about scale * codes.
struct Quantized {
  float scale;
  float square;        // of scale * codes
  float error_square;  // of offset - scale * codes
  float along_center;  // the inner product of offset and center
};
Quantized Quantize(std::span<const float> vector, const float* center, int largest_code,
                   int16_t* codes);

float ProductOfCodes(std::span<const int16_t> query, const int8_t* stored);
void WidenCodes(const int8_t* stored, std::span<int16_t> out);

}  // namespace cartwheel::server
