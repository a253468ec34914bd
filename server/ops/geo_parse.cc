#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/ops/parsers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// How many arguments an option takes, with its name; 0: this is none.
using TakenArgs = std::expected<size_t, std::string>;

// Longitude and latitude.
std::expected<GeoPlace, std::string> ParsePlace(Args words) {
  const auto longitude = ParseDouble(words[0]);
  const auto latitude = ParseDouble(words[1]);
  if (!longitude || !latitude) return Fail(kNotFloat);
  const GeoPlace place{.longitude = *longitude, .latitude = *latitude};
  if (!IsOnMap(place)) {
    return Fail(fmt::format("ERR invalid longitude,latitude pair {:f},{:f}", place.longitude,
                            place.latitude));
  }
  return place;
}

// In meters.
std::expected<double, std::string> ParseGeoUnit(std::string_view text) {
  if (EqualsIgnoreCase(text, "m")) return 1;
  if (EqualsIgnoreCase(text, "km")) return 1000;
  if (EqualsIgnoreCase(text, "ft")) return 0.3048;
  if (EqualsIgnoreCase(text, "mi")) return 1609.34;
  return Fail("ERR unsupported unit provided. please use M, KM, FT, MI");
}

// Radius and unit. The error, or empty.
std::string ParseCircle(Args words, GeoSearch& search) {
  const auto radius = ParseDouble(words[0]);
  if (!radius) return "ERR need numeric radius";
  if (*radius < 0) return "ERR radius cannot be negative";
  const auto unit = ParseGeoUnit(words[1]);
  if (!unit) return unit.error();
  search.unit = *unit;
  search.area.is_box = false;
  search.area.half_width = search.area.half_height = *radius * *unit;
  return {};
}

// Width, height and unit. The error, or empty.
std::string ParseBox(Args words, GeoSearch& search) {
  const auto width = ParseDouble(words[0]);
  if (!width) return "ERR need numeric width";
  const auto height = ParseDouble(words[1]);
  if (!height) return "ERR need numeric height";
  if (*width < 0 || *height < 0) return "ERR height or width cannot be negative";
  const auto unit = ParseGeoUnit(words[2]);
  if (!unit) return unit.error();
  search.unit = *unit;
  search.area.is_box = true;
  search.area.half_width = *width * *unit / 2;
  search.area.half_height = *height * *unit / 2;
  return {};
}

// The options of a search, in any order and as often as one likes.
class GeoOptions {
 public:
  enum class Form : uint8_t { kRadius, kRadiusRo, kSearch, kSearchStore };

  GeoOptions(Form form, GeoSearch& search) : form_(form), search_(search) {}

  std::optional<std::string_view> destination() const { return destination_; }
  bool stores_distances() const { return stores_distances_; }

  // `name` is the command's, as sent. The error, or empty.
  std::string Parse(Args words, std::string_view name) {
    while (!words.empty()) {
      TakenArgs taken = TakeCommon(words);
      if (taken == 0 && form_ == Form::kRadius) taken = TakeStore(words);
      if (taken == 0 && IsSearch()) taken = TakeArea(words);
      if (!taken) return taken.error();
      if (taken == 0) return std::string(kSyntaxError);
      words = words.subspan(*taken);
    }
    return Check(name);
  }

 private:
  bool IsSearch() const { return form_ == Form::kSearch || form_ == Form::kSearchStore; }

  TakenArgs TakeCommon(Args words) {
    const auto is = [&](std::string_view option) { return EqualsIgnoreCase(words[0], option); };
    const auto take = [](bool& flag) {
      flag = true;
      return size_t{1};
    };
    if (is("withdist")) return take(search_.with_distance);
    if (is("withhash")) return take(search_.with_score);
    if (is("withcoord")) return take(search_.with_place);
    if (is("any")) return take(search_.any);
    if (is("asc") || is("desc")) {
      search_.order =
          is("asc") ? GeoSearch::Order::kNearestFirst : GeoSearch::Order::kFarthestFirst;
      return 1;
    }
    if (!is("count") || words.size() < 2) return 0;
    const auto count = ParseInteger(words[1]);
    if (!count) return Fail(kNotInteger);
    if (*count <= 0) return Fail("ERR COUNT must be > 0");
    search_.count = static_cast<uint64_t>(*count);
    return 2;
  }

  TakenArgs TakeStore(Args words) {
    const bool distances = EqualsIgnoreCase(words[0], "storedist");
    if (words.size() < 2 || (!distances && !EqualsIgnoreCase(words[0], "store"))) return 0;
    destination_ = words[1];
    stores_distances_ = distances;
    return 2;
  }

  // What Redis does not expect, such as a second kind of area, is no option for it.
  TakenArgs TakeArea(Args words) {
    const auto is = [&](std::string_view option, size_t values) {
      return words.size() > values && EqualsIgnoreCase(words[0], option);
    };
    const auto taken = [](std::string error, size_t count) {
      return error.empty() ? TakenArgs(count) : std::unexpected(std::move(error));
    };
    if (is("frommember", 1) && !from_place_) {
      search_.from_members.push_back(words[1]);
      return 2;
    }
    if (is("fromlonlat", 2) && search_.from_members.empty()) {
      const auto place = ParsePlace(words.subspan(1));
      if (!place) return std::unexpected(place.error());
      search_.area.center = *place;
      from_place_ = true;
      return 3;
    }
    if (is("byradius", 2) && (!has_area_ || !search_.area.is_box)) {
      has_area_ = true;
      return taken(ParseCircle(words.subspan(1), search_), 3);
    }
    if (is("bybox", 3) && (!has_area_ || search_.area.is_box)) {
      has_area_ = true;
      return taken(ParseBox(words.subspan(1), search_), 4);
    }
    if (!is("storedist", 0) || form_ != Form::kSearchStore) return 0;
    stores_distances_ = true;
    return 1;
  }

  std::string Check(std::string_view name) const {
    const bool stores = form_ == Form::kSearchStore || destination_;
    if (stores && (search_.with_distance || search_.with_score || search_.with_place)) {
      return fmt::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                         IsSearch() ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
    }
    if (IsSearch() && !from_place_ && search_.from_members.empty()) {
      return fmt::format("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}",
                         name);
    }
    if (IsSearch() && !has_area_) {
      return fmt::format("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", name);
    }
    if (search_.any && search_.count == 0) return "ERR the ANY argument requires COUNT argument";
    return {};
  }

  Form form_;
  GeoSearch& search_;
  bool from_place_ = false;
  bool has_area_ = false;
  std::optional<std::string_view> destination_;
  bool stores_distances_ = false;
};

// GEORADIUS and GEORADIUSBYMEMBER behind their area. With STORE the destination is a key, too.
ParseResult FinishRadius(GeoOptions::Form form, Args options, GeoSearch search,
                         OperationRequest& request) {
  GeoOptions parsed(form, search);
  if (search.error.empty()) search.error = parsed.Parse(options, {});
  if (!parsed.destination()) {
    request.operation = GeoSearchOp{.search = std::move(search)};
    return {};
  }
  // The row of the command has found it among the options.
  if (request.keys.size() == 1) {
    request.keys.push_back({request.keys[0].database, *parsed.destination()});
  }
  request.operation = GeoStoreOp{.search = std::move(search),
                                 .stores_distances = parsed.stores_distances(),
                                 .is_by_radius = true};
  return {};
}

ParseResult ParseRadius(GeoOptions::Form form, Args args, OperationRequest& request) {
  GeoSearch search;
  if (const auto place = ParsePlace(args.subspan(2))) {
    search.area.center = *place;
    search.error = ParseCircle(args.subspan(4), search);
  } else {
    search.error = place.error();
  }
  return FinishRadius(form, args.subspan(6), std::move(search), request);
}

// Of a key that does not exist Redis does not look at the radius.
ParseResult ParseRadiusByMember(GeoOptions::Form form, Args args, OperationRequest& request) {
  GeoSearch search;
  search.from_members = {args[2]};
  search.error_if_found = ParseCircle(args.subspan(3), search);
  return FinishRadius(form, args.subspan(5), std::move(search), request);
}

}  // namespace

// GEOADD key [NX | XX] [CH] longitude latitude member [longitude latitude member ...]
ParseResult ParseGeoAdd(Args args, const ParseContext&, OperationRequest& request) {
  GeoAddOp op;
  bool only_new = false;
  bool only_existing = false;
  Args words = args.subspan(2);
  for (; !words.empty(); words = words.subspan(1)) {
    if (EqualsIgnoreCase(words[0], "nx")) {
      only_new = true;
    } else if (EqualsIgnoreCase(words[0], "xx")) {
      only_existing = true;
    } else if (EqualsIgnoreCase(words[0], "ch")) {
      op.counts_changed = true;
    } else {
      break;
    }
  }
  if (words.empty() || words.size() % 3 != 0 || (only_new && only_existing)) {
    return Fail(kSyntaxError);
  }
  if (only_new) op.condition = GeoAddOp::Condition::kNew;
  if (only_existing) op.condition = GeoAddOp::Condition::kExisting;
  for (; !words.empty(); words = words.subspan(3)) {
    const auto place = ParsePlace(words);
    if (!place) return std::unexpected(place.error());
    op.members.push_back({.name = words[2], .score = ScoreOfPlace(*place)});
  }
  request.operation = std::move(op);
  return {};
}

ParseResult ParseGeoDist(Args args, const ParseContext&, OperationRequest& request) {
  if (args.size() > 5) return Fail(kSyntaxError);
  GeoDistOp op{.from = args[2], .to = args[3]};
  if (args.size() == 5) {
    const auto unit = ParseGeoUnit(args[4]);
    if (!unit) return std::unexpected(unit.error());
    op.unit = *unit;
  }
  request.operation = op;
  return {};
}

ParseResult ParseGeoHash(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = GeoPosOp{.members = args.subspan(2), .as_geohash = true};
  return {};
}

ParseResult ParseGeoPos(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = GeoPosOp{.members = args.subspan(2)};
  return {};
}

ParseResult ParseGeoSearch(Args args, const ParseContext&, OperationRequest& request) {
  GeoSearch search;
  search.error = GeoOptions(GeoOptions::Form::kSearch, search).Parse(args.subspan(2), args[0]);
  request.operation = GeoSearchOp{.search = std::move(search)};
  return {};
}

// GEOSEARCHSTORE destination source ...
ParseResult ParseGeoSearchStore(Args args, const ParseContext&, OperationRequest& request) {
  GeoSearch search;
  GeoOptions options(GeoOptions::Form::kSearchStore, search);
  search.error = options.Parse(args.subspan(3), args[0]);
  std::swap(request.keys[0], request.keys[1]);
  request.operation =
      GeoStoreOp{.search = std::move(search), .stores_distances = options.stores_distances()};
  return {};
}

ParseResult ParseGeoRadius(Args args, const ParseContext&, OperationRequest& request) {
  return ParseRadius(GeoOptions::Form::kRadius, args, request);
}

ParseResult ParseGeoRadiusRo(Args args, const ParseContext&, OperationRequest& request) {
  return ParseRadius(GeoOptions::Form::kRadiusRo, args, request);
}

ParseResult ParseGeoRadiusByMember(Args args, const ParseContext&, OperationRequest& request) {
  return ParseRadiusByMember(GeoOptions::Form::kRadius, args, request);
}

ParseResult ParseGeoRadiusByMemberRo(Args args, const ParseContext&, OperationRequest& request) {
  return ParseRadiusByMember(GeoOptions::Form::kRadiusRo, args, request);
}

}  // namespace cartwheel::server
