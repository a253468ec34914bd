// The options of FT.SEARCH.
#include <algorithm>
#include <utility>

#include "server/search/search_limits.h"
#include "server/search/search_parser.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

class SearchOptions {
 public:
  explicit SearchOptions(SearchParser& parser) : parser_(parser) {}

  void Parse() {
    while (!in_.empty()) {
      if (!parser_.TakeCommonOption() && !TakeFlag() && !TakeRestriction()) TakeOption();
    }
    parser_.ParseText();
    if (!in_.ok()) return;
    for (QueryNode& node : restrictions_) request_.query.Restrict(std::move(node));
    ChooseOrder();
    ChooseFields();
  }

 private:
  using Source = SearchColumn::Source;

  bool TakeFlag() {
    const auto flag = [this](std::string_view name, bool& option, bool value = true) {
      return in_.Take(name) && (option = value, true);
    };
    return flag("NOCONTENT", hit_.has_fields, false) || flag("WITHSCORES", hit_.has_score) ||
           flag("WITHSORTKEYS", hit_.has_sort_key) || flag("WITHPAYLOADS", hit_.has_payload) ||
           flag("INORDER", parser_.options.is_in_order);
  }

  bool TakeRestriction() {
    using Kind = QueryNode::Kind;
    if (in_.Take("INKEYS")) {
      const Args keys = in_.Counted("INKEYS");
      restrictions_.push_back({.kind = Kind::kKeys, .names = {keys.begin(), keys.end()}});
      std::ranges::sort(restrictions_.back().names);
    } else if (in_.Take("FILTER")) {
      const FieldId field = TakeField("FILTER", IndexField::Type::kNumeric);
      const std::string_view least = in_.Word("FILTER");
      const auto range = ParseNumberRange(least, in_.Word("FILTER"));
      if (!range) in_.Fail("Bad arguments for FILTER: no range of numbers");
      restrictions_.push_back(
          {.kind = Kind::kNumbers, .field = field, .numbers = range.value_or(NumberRange())});
    } else if (in_.Take("GEOFILTER")) {
      const FieldId field = TakeField("GEOFILTER", IndexField::Type::kGeo);
      std::string_view words[4];
      for (std::string_view& word : words) word = in_.Word("GEOFILTER");
      const auto circle = ParseCircle(words);
      if (!circle) return in_.FailWith(circle.error()), true;
      restrictions_.push_back({.kind = Kind::kPlace,
                               .field = field,
                               .numbers = NumberRange::Around(*circle),
                               .circle = *circle});
    } else {
      return false;
    }
    if (std::cmp_greater(restrictions_.size(), kMostQueryLevels))
      in_.Fail("a query can have at most 128 levels");
    return true;
  }

  FieldId TakeField(std::string_view option, IndexField::Type type) {
    const std::string_view name = in_.Word(option);
    const auto field = parser_.index.FieldNamed(name);
    if (!field || parser_.index.fields[*field].type != type)
      in_.Fail("Bad arguments for " + std::string(option) + ": `" + Cited(name) +
               "` is no field of its type");
    return field.value_or(0);
  }

  void TakeOption() {
    if (in_.Take("LIMIT")) {
      offset_ = in_.Integer("LIMIT", 0, kMostRows);
      count_ = in_.Integer("LIMIT", 0, kMostRows);
      if (count_ == 0 && offset_ != 0)
        in_.Fail("The `offset` of the LIMIT must be 0 when `num` is 0");
    } else if (in_.Take("SORTBY")) {
      sort_by_ = in_.Word("SORTBY");
      is_descending_ = !in_.Take("ASC") && in_.Take("DESC");
    } else if (in_.Take("RETURN")) {
      returned_ = in_.Counted("RETURN");
    } else if (in_.Take("INFIELDS")) {
      std::vector<FieldId>& fields = parser_.options.text_fields.emplace();
      for (const std::string_view name : in_.Counted("INFIELDS")) {
        if (const auto field = parser_.index.FieldNamed(name)) fields.push_back(*field);
      }
      std::ranges::sort(fields);
    } else if (in_.Take("SLOP")) {
      parser_.options.slop =
          in_.Take("-1") ? std::nullopt : std::optional(in_.Integer("SLOP", 0, UINT32_MAX));
    } else {
      for (const char* const name :
           {"HIGHLIGHT", "SUMMARIZE", "EXPLAINSCORE", "EXPANDER", "PAYLOAD", "NOSTOPWORDS"}) {
        if (in_.Take(name)) return in_.FailAsMissing(name);
      }
      in_.FailAsUnknown("FT.SEARCH");
    }
  }

  // Without SORTBY the nearest vectors come first, or else the highest scores.
  void ChooseOrder() {
    const std::optional<NearestClause>& nearest = request_.query.nearest;
    ArrangeStep::Key key{request_.ranking ? request_.ranking->column : 0};
    if (sort_by_) {
      auto source = parser_.SourceOf(*sort_by_, /*prefers_index=*/true, /*may_be_path=*/false);
      if (!source && sort_by_->starts_with('@'))
        source = parser_.SourceOf(*(sort_by_ = sort_by_->substr(1)), true, false);
      if (!source) return in_.Fail("Property `" + Cited(*sort_by_) + "` not loaded nor in schema");
      key = {*(hit_.sort_key = request_.ColumnFor(*source)), is_descending_};
    } else if (!nearest) {
      key = {request_.ColumnFor({Source::kScore}), true};
    }
    if (!nearest || (key.column == request_.ranking->column && !key.is_descending)) {
      if (nearest) count_ = std::min(count_, nearest->count - std::min(nearest->count, offset_));
      if (count_ == 0) offset_ = 0;
      request_.ranking = {key.column, key.is_descending, offset_, count_};
      request_.steps.clear();
    }
    request_.steps.emplace_back(ArrangeStep{{key, {SearchRequest::kColumnOfKey}}, offset_, count_});
    if (hit_.has_score) request_.ColumnFor({Source::kScore});
    request_.ColumnFor({Source::kHit});
  }

  void ChooseFields() {
    const auto add = [this](std::string_view name, std::string_view shown_as) {
      const auto source = parser_.SourceOf(name, /*prefers_index=*/false, /*may_be_path=*/true);
      const auto has_name = [shown_as](const auto& field) { return field.first == shown_as; };
      if (hit_.fields.size() == kMostFields)
        return in_.Fail("a search can load at most 1024 fields");
      if (source && std::ranges::none_of(hit_.fields, has_name))
        hit_.fields.emplace_back(shown_as, *source);
    };
    if (!returned_) {
      for (const QueryVector& vector : request_.query.vectors) {
        if (!vector.name.empty()) add(vector.name, vector.name);
      }
      if (sort_by_) add(*sort_by_, *sort_by_);
      return;
    }
    hit_.has_all_fields = false;
    hit_.has_fields &= !returned_->empty();
    for (ArgumentReader names(*returned_); !names.empty() && in_.ok();) {
      const std::string_view name = names.Word("RETURN");
      add(name, names.Take("AS") ? names.Word("RETURN") : name);
      if (!names.ok()) in_.FailWith(names.error());
    }
  }

  SearchParser& parser_;
  ArgumentReader& in_ = parser_.in;
  SearchRequest& request_ = parser_.request;
  HitFormat& hit_ = request_.hit;
  std::vector<QueryNode> restrictions_;
  std::optional<std::string_view> sort_by_;
  bool is_descending_ = false;
  std::optional<Args> returned_;
  uint64_t offset_ = 0;
  uint64_t count_ = 10;
};

}  // namespace

void ParseSearchOptions(SearchParser& parser) {
  SearchOptions(parser).Parse();
}

}  // namespace cartwheel::server
