#include "server/ops/geo.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "server/ops/collection_value.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Collection;
using cluster::Item;

struct Met {
  Item item;
  double distance = 0;  // in meters
  size_t number = 0;    // in the order in which they were met, which equal distances keep
};

// Redis rounds the ten thousandth part, not the decimal digits, which differs in a few cases.
void ReplyDistance(double distance, OpOutput& out) {
  constexpr int64_t kParts = 10000;
  const int64_t parts = std::llrint(distance * kParts);
  out.reply.Bulk(fmt::format("{}.{:04}", parts / kParts, parts % kParts));
}

// With more digits than other numbers have.
void ReplyDegrees(double degrees, OpOutput& out) {
  const std::string text = FormatLongDouble(degrees);
  if (out.reply.protocol() == resp::Protocol::kResp2) return out.reply.Bulk(text);
  out.reply.Raw("," + text + "\r\n");
}

void ReplyPosition(const GeoPlace& place, OpOutput& out) {
  out.reply.Array(2);
  ReplyDegrees(place.longitude, out);
  ReplyDegrees(place.latitude, out);
}

// Adds what lies in the area; at most `most`, unless it is 0.
void MeetIn(Collection& places, const GeoArea& area, const CellRange& scores, uint64_t most,
            std::vector<Met>& met) {
  constexpr uint64_t kAtOnce = 256;  // looked at when a few may do
  const uint64_t end = places.CountBelow(scores.end, false);
  uint64_t rank = places.CountBelow(scores.first, false);
  const auto is_enough = [&] { return most != 0 && met.size() >= most; };
  while (rank < end && !is_enough()) {
    const uint64_t count = most == 0 ? end - rank : std::min(end - rank, kAtOnce);
    places.Range(rank, count, [&](const Item& item) {
      if (is_enough()) return;
      const auto distance = DistanceWithin(area, PlaceOfScore(item.score));
      if (distance) met.push_back({item, *distance});
    });
    rank += count;
  }
}

std::vector<Met> MeetAll(const GeoSearch& search, const GeoArea& area, Collection& places) {
  std::vector<Met> met;
  for (const CellRange& scores : ScoresAround(area)) {
    MeetIn(places, area, scores, search.any ? search.count : 0, met);
  }
  auto order = search.order;
  if (order == GeoSearch::Order::kNone && search.count != 0 && !search.any) {
    order = GeoSearch::Order::kNearestFirst;
  }
  if (order != GeoSearch::Order::kNone) {
    for (size_t i = 0; i < met.size(); ++i) met[i].number = i;
    const double sign = order == GeoSearch::Order::kNearestFirst ? 1 : -1;
    std::ranges::sort(
        met, {}, [sign](const Met& each) { return std::pair(sign * each.distance, each.number); });
  }
  if (search.count != 0 && search.count < met.size()) met.resize(search.count);
  return met;
}

// nullopt with the error replied.
std::optional<std::vector<Met>> RunSearch(const GeoSearch& search, const OpInput& in,
                                          OpOutput& out) {
  const auto fail = [&](std::string_view error) {
    out.reply.Error(error);
    return std::nullopt;
  };
  if (!CheckType(in.values[0], cluster::Type::kSortedSet, out)) return std::nullopt;
  Collection& places = *in.collections[0];
  GeoArea area = search.area;
  if (in.values[0]) {
    for (const std::string_view member : search.from_members) {
      const std::optional<Item> item = places.Find(member);
      if (!item) return fail("ERR could not decode requested zset member");
      area.center = PlaceOfScore(item->score);
    }
    if (!search.error_if_found.empty()) return fail(search.error_if_found);
  }
  if (!search.error.empty()) return fail(search.error);
  return in.values[0] ? MeetAll(search, area, places) : std::vector<Met>();
}

}  // namespace

void Apply(const GeoAddOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kSortedSet, out)) return;
  Collection& places = *in.collections[0];
  int64_t counted = 0;
  for (const Item& member : op.members) {
    const std::optional<Item> old = places.Find(member.name);
    if (op.condition == (old ? GeoAddOp::Condition::kNew : GeoAddOp::Condition::kExisting)) {
      continue;
    }
    if (old && old->score == member.score) continue;
    if (!old || op.counts_changed) ++counted;
    places.Put(member);
    out.TellOnce(kZAddEvent);
  }
  out.reply.Integer(counted);
}

void Apply(const GeoDistOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kSortedSet, out)) return;
  const std::optional<Item> from = in.collections[0]->Find(op.from);
  const std::optional<Item> to = in.collections[0]->Find(op.to);
  if (!from || !to) return out.reply.Null();
  ReplyDistance(DistanceBetween(PlaceOfScore(from->score), PlaceOfScore(to->score)) / op.unit, out);
}

void Apply(const GeoPosOp& op, const OpInput& in, OpOutput& out) {
  if (!CheckType(in.values[0], cluster::Type::kSortedSet, out)) return;
  out.reply.Array(op.members.size());
  for (const std::string_view member : op.members) {
    const std::optional<Item> item = in.collections[0]->Find(member);
    if (!item) {
      op.as_geohash ? out.reply.Null() : out.reply.NullArray();
    } else if (op.as_geohash) {
      out.reply.Bulk(GeohashOf(PlaceOfScore(item->score)));
    } else {
      ReplyPosition(PlaceOfScore(item->score), out);
    }
  }
}

void Apply(const GeoSearchOp& op, const OpInput& in, OpOutput& out) {
  const GeoSearch& search = op.search;
  const auto met = RunSearch(search, in, out);
  if (!met) return;
  const int extras = search.with_distance + search.with_score + search.with_place;
  out.reply.Array(met->size());
  for (const auto& [item, distance, number] : *met) {
    if (extras != 0) out.reply.Array(1 + static_cast<size_t>(extras));
    out.reply.Bulk(item.name);
    if (search.with_distance) ReplyDistance(distance / search.unit, out);
    if (search.with_score) out.reply.Integer(static_cast<int64_t>(item.score));
    if (search.with_place) ReplyPosition(PlaceOfScore(item.score), out);
  }
}

void Apply(const GeoStoreOp& op, const OpInput& in, OpOutput& out) {
  const auto met = RunSearch(op.search, in, out);
  if (!met) return;
  auto result = cluster::ElementsChange::Replacing(cluster::Type::kSortedSet);
  for (const auto& [item, distance, number] : *met) {
    const double score = op.stores_distances ? distance / op.search.unit : item.score;
    result.Append({.name = item.name, .score = score});
  }
  PutOrDelete(std::move(result), 1,
              {kSortedSetEvents, op.is_by_radius ? "georadiusstore" : "geosearchstore"}, in, out);
  out.reply.Integer(static_cast<int64_t>(met->size()));
}

}  // namespace cartwheel::server
