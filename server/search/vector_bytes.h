// The forms of a vector. A *blob* is what clients send: numbers of the field's type, little-endian.
// A *plain* vector has doubles if that type is FLOAT64, and otherwise floats. It need not be
// aligned.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/search/index_definition.h"

namespace cartwheel::server {

size_t BlobBytesOf(const VectorOptions& options);
size_t PlainBytesOf(const VectorOptions& options);
// Whether a blob is a plain vector as it is.
bool IsPlainVector(const VectorOptions& options);
// The blob must have its size.
std::string PlainVectorOf(const VectorOptions& options, std::string_view blob);
// Rounds the number as the field's type does.
void AppendToPlainVector(const VectorOptions& options, double number, std::string& plain);
std::vector<double> NumbersOf(const VectorOptions& options, std::string_view plain);
bool IsFiniteVector(const VectorOptions& options, std::string_view plain);

// The distance that clients see: the square of the Euclidean one, 1 minus the inner product, or 1
// minus the cosine. Unless the type is FLOAT64, it is rounded to a float.
class ExactDistance {
 public:
  ExactDistance(const VectorOptions& options, std::string_view plain_query);

  double To(std::string_view plain) const;
  std::span<const double> query() const { return query_; }

 private:
  VectorOptions options_;
  std::vector<double> query_;
  double length_;
};

}  // namespace cartwheel::server
