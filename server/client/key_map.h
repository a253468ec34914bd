// A map by database and key, which is looked up with a KeyRef.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "cluster/record/key_hash.h"
#include "cluster/record/value.h"

namespace cartwheel::server {

using StoredKey = std::pair<cluster::Database, std::string>;

inline cluster::KeyRef RefOf(const StoredKey& key) {
  return {key.first, key.second};
}

struct KeyBefore {
  using is_transparent = void;
  bool operator()(const auto& a, const auto& b) const { return Tied(a) < Tied(b); }

 private:
  static auto Tied(const cluster::KeyRef& ref) { return std::tuple(ref.database, ref.key); }
  static auto Tied(const StoredKey& key) {
    return std::tuple(key.first, std::string_view(key.second));
  }
};

// For hash tables whose order reaches no output.
struct KeyHash : cluster::KeyHash {
  using cluster::KeyHash::operator();
  size_t operator()(const StoredKey& key) const { return (*this)(RefOf(key)); }
};

template <typename Value>
using KeyMap = std::map<StoredKey, Value, KeyBefore>;

}  // namespace cartwheel::server
