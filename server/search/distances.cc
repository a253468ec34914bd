#include "server/search/distances.h"

#include <algorithm>
#include <cstring>

#undef HWY_TARGET_INCLUDE
#define HWY_TARGET_INCLUDE "server/search/distances.cc"
#include <hwy/foreach_target.h>
// It must follow the one above.
#include <hwy/highway.h>

HWY_BEFORE_NAMESPACE();
namespace cartwheel::server::HWY_NAMESPACE {

namespace hn = hwy::HWY_NAMESPACE;

template <typename Tag>
auto SumOf(Tag tag, hn::Vec<Tag> lanes) {
  return hn::GetLane(hn::SumOfLanes(tag, lanes));
}

template <typename Number>
HWY_INLINE VectorSums SumsWith(std::span<const double> query, const char* vector) {
  const hn::ScalableTag<double> tag;
  const hn::Rebind<Number, decltype(tag)> of_vector;
  auto distances = hn::Zero(tag);
  auto products = hn::Zero(tag);
  auto squares = hn::Zero(tag);
  size_t at = 0;
  for (; at + hn::Lanes(tag) <= query.size(); at += hn::Lanes(tag)) {
    const auto a = hn::LoadU(tag, query.data() + at);
    const auto stored = hn::LoadU(of_vector, reinterpret_cast<const Number*>(vector) + at);
    hn::Vec<decltype(tag)> b;
    if constexpr (sizeof(Number) == sizeof(double)) {
      b = stored;
    } else {
      b = hn::PromoteTo(tag, stored);
    }
    distances = hn::MulAdd(hn::Sub(a, b), hn::Sub(a, b), distances);
    products = hn::MulAdd(a, b, products);
    squares = hn::MulAdd(b, b, squares);
  }
  VectorSums sums{SumOf(tag, distances), SumOf(tag, products), SumOf(tag, squares)};
  for (; at < query.size(); ++at) {
    Number stored;
    std::memcpy(&stored, vector + at * sizeof(Number), sizeof(Number));
    const double b = stored;
    sums.distance += (query[at] - b) * (query[at] - b);
    sums.product += query[at] * b;
    sums.square += b * b;
  }
  return sums;
}

VectorSums SumsInLanes(std::span<const double> query, const char* vector, bool has_doubles) {
  return has_doubles ? SumsWith<double>(query, vector) : SumsWith<float>(query, vector);
}

void WidenFloatsInLanes(const char* floats, std::span<double> out) {
  const hn::ScalableTag<double> tag;
  const hn::Rebind<float, decltype(tag)> narrow;
  size_t at = 0;
  for (; at + hn::Lanes(tag) <= out.size(); at += hn::Lanes(tag)) {
    const auto lanes = hn::LoadU(narrow, reinterpret_cast<const float*>(floats) + at);
    hn::StoreU(hn::PromoteTo(tag, lanes), tag, out.data() + at);
  }
  for (; at < out.size(); ++at) {
    float number = 0;
    std::memcpy(&number, floats + at * sizeof(number), sizeof(number));
    out[at] = number;
  }
}

void NarrowDoublesInLanes(std::span<const double> doubles, float* out) {
  const hn::ScalableTag<double> tag;
  const hn::Rebind<float, decltype(tag)> narrow;
  size_t at = 0;
  for (; at + hn::Lanes(tag) <= doubles.size(); at += hn::Lanes(tag))
    hn::StoreU(hn::DemoteTo(narrow, hn::LoadU(tag, doubles.data() + at)), narrow, out + at);
  for (; at < doubles.size(); ++at) out[at] = static_cast<float>(doubles[at]);
}

Quantized QuantizeInLanes(std::span<const float> vector, const float* center, int largest_code,
                          int16_t* codes) {
  const hn::CappedTag<float, kCodeLanes> tag;
  const hn::Rebind<int16_t, decltype(tag)> narrow;
  auto largest = hn::Zero(tag);
  for (size_t at = 0; at < vector.size(); at += hn::Lanes(tag)) {
    const auto offset = hn::Sub(hn::LoadU(tag, vector.data() + at), hn::LoadU(tag, center + at));
    largest = hn::Max(largest, hn::Abs(offset));
  }
  constexpr float kLeastScale = 1e-30F;  // its inverse is finite
  const float scale = std::max(
      hn::GetLane(hn::MaxOfLanes(tag, largest)) / static_cast<float>(largest_code), kLeastScale);
  auto squares = hn::Zero(tag);
  auto errors = hn::Zero(tag);
  auto products = hn::Zero(tag);
  for (size_t at = 0; at < vector.size(); at += hn::Lanes(tag)) {
    const auto of_center = hn::LoadU(tag, center + at);
    const auto offset = hn::Sub(hn::LoadU(tag, vector.data() + at), of_center);
    const auto code = hn::NearestInt(hn::Mul(offset, hn::Set(tag, 1 / scale)));
    hn::StoreU(hn::DemoteTo(narrow, code), narrow, codes + at);
    const auto rounded = hn::Mul(hn::ConvertTo(tag, code), hn::Set(tag, scale));
    squares = hn::MulAdd(rounded, rounded, squares);
    errors = hn::MulAdd(hn::Sub(offset, rounded), hn::Sub(offset, rounded), errors);
    products = hn::MulAdd(offset, of_center, products);
  }
  return {scale, SumOf(tag, squares), SumOf(tag, errors), SumOf(tag, products)};
}

float ProductInLanes(std::span<const int16_t> query, const int8_t* stored) {
  constexpr size_t kAtOnce = 4096;
  static_assert(kAtOnce * kLargestQueryCode * kLargestStoredCode <= INT32_MAX);
  const hn::CappedTag<int16_t, kCodeLanes> tag;
  const hn::Rebind<int8_t, decltype(tag)> narrow;
  const hn::RepartitionToWide<decltype(tag)> wide;
  int64_t product = 0;
  for (size_t begin = 0; begin < query.size(); begin += kAtOnce) {
    auto even = hn::Zero(wide);
    auto odd = hn::Zero(wide);
    const size_t end = std::min(begin + kAtOnce, query.size());
    HWY_UNROLL(8)
    for (size_t at = begin; at < end; at += hn::Lanes(tag)) {
      even = hn::ReorderWidenMulAccumulate(wide, hn::LoadU(tag, query.data() + at),
                                           hn::PromoteTo(tag, hn::LoadU(narrow, stored + at)), even,
                                           odd);
    }
    product += SumOf(wide, hn::Add(even, odd));
  }
  return static_cast<float>(product);
}

void WidenCodesInLanes(const int8_t* stored, std::span<int16_t> out) {
  const hn::CappedTag<int16_t, kCodeLanes> tag;
  const hn::Rebind<int8_t, decltype(tag)> narrow;
  for (size_t at = 0; at < out.size(); at += hn::Lanes(tag))
    hn::StoreU(hn::PromoteTo(tag, hn::LoadU(narrow, stored + at)), tag, out.data() + at);
}

}  // namespace cartwheel::server::HWY_NAMESPACE
HWY_AFTER_NAMESPACE();

#if HWY_ONCE
namespace cartwheel::server {

HWY_EXPORT(SumsInLanes);
HWY_EXPORT(WidenFloatsInLanes);
HWY_EXPORT(NarrowDoublesInLanes);
HWY_EXPORT(QuantizeInLanes);
HWY_EXPORT(ProductInLanes);
HWY_EXPORT(WidenCodesInLanes);

VectorSums SumsOf(std::span<const double> query, const char* vector, bool has_doubles) {
  return HWY_DYNAMIC_DISPATCH(SumsInLanes)(query, vector, has_doubles);
}

void WidenFloats(const char* floats, std::span<double> out) {
  HWY_DYNAMIC_DISPATCH(WidenFloatsInLanes)(floats, out);
}

void NarrowDoubles(std::span<const double> doubles, float* out) {
  HWY_DYNAMIC_DISPATCH(NarrowDoublesInLanes)(doubles, out);
}

Quantized Quantize(std::span<const float> vector, const float* center, int largest_code,
                   int16_t* codes) {
  return HWY_DYNAMIC_DISPATCH(QuantizeInLanes)(vector, center, largest_code, codes);
}

float ProductOfCodes(std::span<const int16_t> query, const int8_t* stored) {
  return HWY_DYNAMIC_DISPATCH(ProductInLanes)(query, stored);
}

void WidenCodes(const int8_t* stored, std::span<int16_t> out) {
  HWY_DYNAMIC_DISPATCH(WidenCodesInLanes)(stored, out);
}

}  // namespace cartwheel::server
#endif
