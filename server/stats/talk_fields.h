// Writes and reads numbers, strings, vectors, and structs for which a function TalkFields returns a
// tuple of references to their fields.
#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "cluster/base/byte_fields.h"

namespace cartwheel::server {

template <typename A, typename B>
auto TalkFields(std::pair<A, B>& it) {
  return std::tie(it.first, it.second);
}

template <typename T>
void PutTalk(T& value, cluster::ByteWriter& out) {
  if constexpr (std::integral<T> || std::is_enum_v<T>) {
    out.Varint(static_cast<uint64_t>(value));
  } else if constexpr (std::same_as<T, std::string>) {
    out.Bytes(value);
  } else if constexpr (requires { value.size(); }) {
    out.Varint(value.size());
    for (auto& each : value) PutTalk(each, out);
  } else {
    std::apply([&](auto&... fields) { (PutTalk(fields, out), ...); }, TalkFields(value));
  }
}

template <typename T>
void TakeTalk(T& value, cluster::ByteReader& in) {
  if constexpr (std::integral<T> || std::is_enum_v<T>) {
    value = static_cast<T>(in.Varint());
  } else if constexpr (std::same_as<T, std::string>) {
    value = in.Bytes();
  } else if constexpr (requires { value.size(); }) {
    constexpr uint64_t kMostItems = 4096;
    uint64_t left = in.Varint();
    in.Require(left <= kMostItems);
    for (; left > 0 && in.ok(); --left) TakeTalk(value.emplace_back(), in);
  } else {
    std::apply([&](auto&... fields) { (TakeTalk(fields, in), ...); }, TalkFields(value));
  }
}

template <typename T>
std::string EncodeFields(T value) {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  PutTalk(value, out);
  return bytes;
}

// Returns nullopt if the bytes are ill-formed. Further ones may follow the fields.
template <typename T>
std::optional<T> DecodeFields(std::string_view bytes) {
  T value;
  cluster::ByteReader in(bytes);
  TakeTalk(value, in);
  return in.ok() ? std::optional(std::move(value)) : std::nullopt;
}

}  // namespace cartwheel::server
