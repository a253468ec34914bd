#include "server/search/query.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "server/search/argument_reader.h"
#include "server/search/dictionary.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::optional<double> ParseBound(std::string_view word, double inwards) {
  const bool is_excluded = word.starts_with('(');
  const auto number = ParseDouble(word.substr(is_excluded ? 1 : 0));
  return number && is_excluded ? std::nextafter(*number, inwards) : number;
}

class QueryDescription {
 public:
  QueryDescription(const Query& query, const IndexDefinition& index)
      : query_(query), index_(index) {}

  std::string Whole() {
    if (!query_.nearest) return Add(query_.root, 0), std::move(text_);
    const QueryVector& vector = query_.vectors[query_.nearest->vector];
    Line(0, "VECTOR {");
    Add(query_.root, 1);
    Line(0, fmt::format("}} => {{K={} nearest vectors in @{}, yields distance as `{}`}}",
                        query_.nearest->count, index_.fields[vector.field].name, vector.name));
    return std::move(text_);
  }

 private:
  void Add(const QueryNode& node, size_t depth) {
    using enum QueryNode::Kind;
    const std::string& field = index_.fields[node.field].name;
    switch (node.kind) {
      case kNothing: return Line(depth, "<empty>");
      case kAll: return Line(depth, "<WILDCARD>");
      case kKeys: return Line(depth, fmt::format("IDS {{{} keys}}", node.names.size()));
      case kNumbers:
        return Line(depth, fmt::format("NUMERIC {{{:f} <= @{} <= {:f}}}", node.numbers.least, field,
                                       node.numbers.most));
      case kPlace:
        return Line(depth,
                    fmt::format("GEO {}:{{{},{} --> {} m}}", field, node.circle.center.longitude,
                                node.circle.center.latitude, node.circle.half_width));
      case kVectorRange:
        return Line(depth,
                    fmt::format("VECTOR {{Vectors that are within {} distance radius in @{}}}",
                                query_.vectors[node.vector].radius, field));
      case kTerms: return AddTerms(node, depth);
      case kNot: Line(depth, "NOT{"); break;
      case kOptional: Line(depth, "OPTIONAL{"); break;
      case kOr: Line(depth, "UNION {"); break;
      case kAnd:
        Line(depth, node.slop == 0U && node.is_in_order == true ? "EXACT {" : "INTERSECT {");
    }
    for (const QueryNode& child : node.children) Add(child, depth + 1);
    Line(depth, "}");
  }

  void AddTerms(const QueryNode& node, size_t depth) {
    const std::string& field = index_.fields[node.field].name;
    if (!node.pattern && node.names[0] == TermOfMissing(node.field))
      return Line(depth, "ISMISSING{" + field + '}');
    std::string fields;
    for (const FieldId each : node.text_fields)
      fields.append(fields.empty() ? "@" : "|").append(index_.fields[each].name);
    if (!fields.empty()) fields += ':';
    const bool has_braces = !node.is_text || node.names.size() > 1;
    if (has_braces) Line(depth, node.is_text ? fields + "UNION {" : "TAG:@" + field + " {");
    const size_t inner = depth + (has_braces ? 1 : 0);
    for (const std::string& name : node.names) {
      const std::string term = name.substr(node.is_text ? 1 : SpaceOfTags(0).size());
      const bool is_expanded = node.is_text && &name != node.names.data();
      Line(inner, fmt::format("{}{}{}{}", fields, name.starts_with(kSpaceOfStems) ? "+" : "", term,
                              (is_expanded ? "(expanded)" : "")));
    }
    if (node.pattern) {
      constexpr std::string_view kNames[] = {"PREFIX", "SUFFIX", "INFIX", "WILDCARD", "FUZZY"};
      Line(inner, fmt::format("{}{}{{{}}}", fields, kNames[std::to_underlying(node.pattern->kind)],
                              node.pattern->text));
    }
    if (has_braces) Line(depth, "}");
  }

  void Line(size_t depth, std::string_view line) {
    text_.append(2 * depth, ' ').append(line) += '\n';
  }

  const Query& query_;
  const IndexDefinition& index_;
  std::string text_;
};

}  // namespace

std::string TermPattern::Beginning() const {
  if (kind == Kind::kPrefix) return space + text;
  return kind == Kind::kWildcard ? space + text.substr(0, text.find_first_of("*?\\")) : space;
}

bool TermPattern::Fits(std::string_view name) const {
  if (!name.starts_with(space)) return false;
  name.remove_prefix(space.size());
  switch (kind) {
    case Kind::kPrefix: return name.starts_with(text);
    case Kind::kSuffix: return name.ends_with(text);
    case Kind::kInfix: return name.contains(text);
    case Kind::kWildcard: return FitsWildcard(text, name);
    case Kind::kFuzzy: break;
  }
  return AreWithinEdits(text, name, edits);
}

void Query::Restrict(QueryNode node) {
  QueryNode both{.kind = QueryNode::Kind::kAnd};
  both.children.push_back(std::move(root));
  both.children.push_back(std::move(node));
  root = std::move(both);
}

std::string Query::Describe(const IndexDefinition& index) const {
  return QueryDescription(*this, index).Whole();
}

std::optional<NumberRange> ParseNumberRange(std::string_view least, std::string_view most) {
  const auto from = ParseBound(least, INFINITY);
  const auto to = ParseBound(most, -INFINITY);
  return from && to ? std::optional(NumberRange{*from, *to}) : std::nullopt;
}

OrError<GeoArea> ParseCircle(Args words) {
  constexpr std::pair<std::string_view, double> kUnits[] = {
      {"m", 1}, {"km", 1000}, {"mi", 1609.34}, {"ft", 0.3048}};
  ArgumentReader in(words);
  GeoArea circle{.center = {in.Number("longitude"), in.Number("latitude")}};
  const double radius = in.Number("radius");
  const auto* const unit =
      std::ranges::find_if(kUnits, [&in](const auto& each) { return in.Take(each.first); });
  if (unit == std::end(kUnits) || !in.empty()) in.Fail("Invalid GeoFilter unit");
  if (!IsOnMap(circle.center)) in.Fail("Invalid GeoFilter lat/lon");
  if (radius <= 0) in.Fail("Invalid GeoFilter radius");
  if (!in.ok()) return std::unexpected(in.error());
  circle.half_width = circle.half_height = radius * unit->second;
  return circle;
}

}  // namespace cartwheel::server
