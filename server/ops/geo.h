// Operations on places: a sorted set holds them as scores, see geohash.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/ops/geohash.h"
#include "server/ops/op.h"

namespace cartwheel::server {

struct GeoAddOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  enum class Condition : uint8_t { kNone, kNew, kExisting };
  Condition condition = Condition::kNone;
  bool counts_changed = false;  // CH: the reply counts members that moved, too
  std::vector<cluster::Item> members;
};

struct GeoDistOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  std::string_view from;
  std::string_view to;
  double unit = 1;  // in meters
};

// GEOPOS, GEOHASH.
struct GeoPosOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  Args members;
  bool as_geohash = false;
};

// What the commands that search have in common. Redis reads their options with the key at hand, so
// that most errors come behind those that depend on it.
struct GeoSearch {
  enum class Order : uint8_t { kNone, kNearestFirst, kFarthestFirst };

  GeoArea area;
  // FROMMEMBER, which may be given more than once: all are looked up, the last is the center.
  std::vector<std::string_view> from_members;
  double unit = 1;     // in meters
  uint64_t count = 0;  // 0: all
  bool any = false;    // the first that are found, instead of the nearest
  Order order = Order::kNone;
  bool with_distance = false;
  bool with_score = false;
  bool with_place = false;
  std::string error_if_found;  // the reply if the key exists
  std::string error;           // the reply otherwise
};

// GEOSEARCH; GEORADIUS and GEORADIUSBYMEMBER, unless they store.
struct GeoSearchOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  GeoSearch search;
};

// GEOSEARCHSTORE, and the others that store. Keys: source, destination.
struct GeoStoreOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kSortedSet;
  GeoSearch search;
  bool stores_distances = false;  // as scores, in the unit of the search; else places
  bool is_by_radius = false;      // GEORADIUS and GEORADIUSBYMEMBER
};

void Apply(const GeoAddOp& op, const OpInput& in, OpOutput& out);
void Apply(const GeoDistOp& op, const OpInput& in, OpOutput& out);
void Apply(const GeoPosOp& op, const OpInput& in, OpOutput& out);
void Apply(const GeoSearchOp& op, const OpInput& in, OpOutput& out);
void Apply(const GeoStoreOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
