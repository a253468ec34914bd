#include "server/search/vector_bytes.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <utility>

#include "server/search/distances.h"
#include "server/search/search_limits.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

using VectorType = VectorOptions::Type;
static_assert(std::endian::native == std::endian::little);

template <typename Number>
Number NumberAt(std::string_view bytes, size_t index) {
  Number number;
  std::memcpy(&number, bytes.data() + index * sizeof(Number), sizeof(Number));
  return number;
}

// IEEE 754 binary16: a sign, 5 bits of exponent and 10 of fraction.
float OfHalf(uint16_t bits) {
  const int exponent = (bits >> 10) & 31;
  const int fraction = bits & 1023;
  const float size = exponent == 31
                         ? INFINITY
                         : std::ldexp(static_cast<float>(fraction + (exponent == 0 ? 0 : 1024)),
                                      std::max(exponent, 1) - 25);
  return bits >> 15 == 0 ? size : -size;
}

double RoundedToBits(double number, int bits, int least_exponent) {
  int exponent = 0;
  std::frexp(number, &exponent);
  const int shift = bits - std::max(exponent, least_exponent);
  return std::ldexp(std::nearbyint(std::ldexp(number, shift)), -shift);
}

}  // namespace

size_t BlobBytesOf(const VectorOptions& options) {
  constexpr size_t kBytes[] = {4, 8, 2, 2, 1, 1};
  return options.dimensions * kBytes[std::to_underlying(options.type)];
}

size_t PlainBytesOf(const VectorOptions& options) {
  return options.dimensions * (options.type == VectorType::kFloat64 ? 8 : 4);
}

bool IsPlainVector(const VectorOptions& options) {
  return options.type == VectorType::kFloat32 || options.type == VectorType::kFloat64;
}

std::string PlainVectorOf(const VectorOptions& options, std::string_view blob) {
  storage::Check(blob.size() == BlobBytesOf(options), "a blob has its size");
  if (IsPlainVector(options)) return std::string(blob);
  std::string plain(PlainBytesOf(options), '\0');
  for (size_t i = 0; i < options.dimensions; ++i) {
    float number = 0;
    if (options.type == VectorType::kFloat16) number = OfHalf(NumberAt<uint16_t>(blob, i));
    if (options.type == VectorType::kBrainFloat16)
      number = std::bit_cast<float>(uint32_t{NumberAt<uint16_t>(blob, i)} << 16);
    if (options.type == VectorType::kInt8) number = NumberAt<int8_t>(blob, i);
    if (options.type == VectorType::kUint8) number = NumberAt<uint8_t>(blob, i);
    std::memcpy(plain.data() + i * sizeof(number), &number, sizeof(number));
  }
  return plain;
}

void AppendToPlainVector(const VectorOptions& options, double number, std::string& plain) {
  if (options.type == VectorType::kFloat64)
    return void(plain.append(reinterpret_cast<const char*>(&number), sizeof(number)));
  if (options.type == VectorType::kFloat16) number = RoundedToBits(number, 11, -13);
  if (options.type == VectorType::kBrainFloat16) number = RoundedToBits(number, 8, -125);
  if (options.type == VectorType::kInt8) number = std::clamp(std::trunc(number), -128.0, 127.0);
  if (options.type == VectorType::kUint8) number = std::clamp(std::trunc(number), 0.0, 255.0);
  const auto rounded = static_cast<float>(number);
  plain.append(reinterpret_cast<const char*>(&rounded), sizeof(rounded));
}

std::vector<double> NumbersOf(const VectorOptions& options, std::string_view plain) {
  std::vector<double> numbers(options.dimensions);
  options.type == VectorType::kFloat64
      ? void(std::memcpy(numbers.data(), plain.data(), plain.size()))
      : WidenFloats(plain.data(), numbers);
  return numbers;
}

bool IsFiniteVector(const VectorOptions& options, std::string_view plain) {
  static const std::vector<double> kZeros(kMostDimensions);
  const std::span<const double> zeros = std::span(kZeros).first(options.dimensions);
  return std::isfinite(SumsOf(zeros, plain.data(), options.type == VectorType::kFloat64).square);
}

ExactDistance::ExactDistance(const VectorOptions& options, std::string_view plain_query)
    : options_(options),
      query_(NumbersOf(options, plain_query)),
      length_(std::sqrt(
          SumsOf(query_, plain_query.data(), options.type == VectorType::kFloat64).square)) {}

// The cosine is rounded first, so a vector has the distance 0 from itself.
double ExactDistance::To(std::string_view plain) const {
  const bool has_doubles = options_.type == VectorType::kFloat64;
  const auto rounded = [has_doubles](double number) {
    return has_doubles ? number : static_cast<float>(number);
  };
  const VectorSums sums = SumsOf(query_, plain.data(), has_doubles);
  if (options_.metric == VectorOptions::Metric::kL2) return rounded(sums.distance);
  if (options_.metric == VectorOptions::Metric::kInnerProduct) return rounded(1 - sums.product);
  const double lengths = length_ * std::sqrt(sums.square);
  return lengths == 0 ? 1 : rounded(1 - std::clamp(rounded(sums.product / lengths), -1.0, 1.0));
}

}  // namespace cartwheel::server
