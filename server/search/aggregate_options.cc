// The options of FT.AGGREGATE. Steps may name the distances of the query, whose parameters stand
// behind them. So the steps are only cut apart at first, and parsed after the query.
#include <algorithm>
#include <utility>

#include "server/search/search_limits.h"
#include "server/search/search_parser.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

class AggregateOptions {
 public:
  explicit AggregateOptions(SearchParser& parser) : parser_(parser) {}

  void Parse() {
    while (!in_.empty()) {
      if (!parser_.TakeCommonOption()) TakeOption();
    }
    parser_.ParseText();
    if (request_.ranking) order_ = std::get<ArrangeStep>(request_.steps[0]).keys;
    for (const QueryVector& vector : request_.query.vectors) {
      if (!vector.name.empty())
        Show(vector.name, request_.ColumnFor(*parser_.SourceOf(vector.name, false, false)));
    }
    if (adds_scores_) Show("__score", request_.ColumnFor({Source::kScore}));
    for (size_t i = 0; i < steps_.size() && in_.ok(); ++i) {
      ArgumentReader step(steps_[i]);
      ParseStep(step);
      if (!step.ok()) in_.FailWith(step.error());
    }
    EndArrangement();
    RankIfFirstStepArranges();
  }

 private:
  using Source = SearchColumn::Source;

  void TakeOption() {
    constexpr uint64_t kLongestIdleMs = 300'000;
    const Args begin = in_.rest();
    if (in_.Take("ADDSCORES")) {
      adds_scores_ = true;
    } else if (in_.Take("WITHCURSOR")) {
      request_.cursor = SearchRequest::Cursor();
    } else if (request_.cursor && in_.Take("COUNT")) {
      request_.cursor->count = in_.Integer("COUNT", 1);
    } else if (request_.cursor && in_.Take("MAXIDLE")) {
      request_.cursor->most_idle_ms = std::min(in_.Integer("MAXIDLE", 1), kLongestIdleMs);
    } else if (!SkipStep()) {
      in_.Take("WITHSCHEMA") ? in_.FailAsMissing("WITHSCHEMA") : in_.FailAsUnknown("FT.AGGREGATE");
    } else if (steps_.size() == kMostSteps) {
      in_.Fail("FT.AGGREGATE can have at most 1024 steps");
    } else {
      steps_.push_back(begin.first(begin.size() - in_.rest().size()));
    }
  }

  bool SkipStep() {
    if (in_.Take("LOAD")) {
      if (!in_.Take("*")) in_.Counted("LOAD");
    } else if (in_.Take("GROUPBY")) {
      in_.Counted("GROUPBY");
      while (in_.Take("REDUCE")) {
        in_.Word("REDUCE");
        in_.Counted("REDUCE");
        if (in_.Take("AS")) in_.Word("AS");
      }
    } else if (in_.Take("SORTBY")) {
      in_.Counted("SORTBY");
      if (in_.Take("MAX")) in_.Word("MAX");
    } else if (in_.Take("APPLY")) {
      in_.Word("APPLY");
      if (in_.Take("AS")) in_.Word("AS");
    } else if (in_.Take("LIMIT")) {
      in_.Word("LIMIT");
      in_.Word("LIMIT");
    } else {
      return in_.Take("FILTER") && (in_.Word("FILTER"), true);
    }
    return true;
  }

  void ParseStep(ArgumentReader& step) {
    if (step.Take("LOAD")) return Load(step);
    if (step.Take("GROUPBY")) return Group(step);
    if (step.Take("SORTBY")) return SortBy(step);
    if (step.Take("LIMIT")) return Limit(step);
    const bool applies = step.Take("APPLY") || !step.Take("FILTER");
    const std::string_view text = step.Word("APPLY");
    auto expression =
        Expression::Parse(text, [this](std::string_view name) { return ColumnOf(name); });
    if (!expression) return step.FailWith(expression.error());
    if (!applies) return void(request_.steps.emplace_back(FilterStep{*std::move(expression)}));
    const std::string name(step.Take("AS") ? step.Word("AS") : text);
    request_.steps.emplace_back(
        ApplyStep{*std::move(expression), Show(name, request_.ColumnFor({})), name});
  }

  // ---- properties

  static std::string_view WithoutAt(std::string_view name) {
    return name.substr(name.starts_with('@') ? 1 : 0);
  }

  size_t Show(std::string_view name, size_t column) {
    std::vector<NamedColumn>& shown = request_.shown;
    const auto known = std::ranges::find(shown, name, &NamedColumn::name);
    known != shown.end() ? void(known->column = column)
                         : shown.push_back({std::string(name), column});
    if (request_.columns.size() > 4 * kMostFields)
      in_.Fail("FT.AGGREGATE can have at most 4096 properties");
    return column;
  }

  // A field of the schema needs no LOAD, and behind LOAD * no field of a hash does.
  OrError<size_t> ColumnOf(std::string_view name) {
    const auto known = std::ranges::find(request_.shown, name, &NamedColumn::name);
    if (known != request_.shown.end()) return known->column;
    const bool has_all = request_.all_fields.has_value();
    const auto source = is_grouped_ ? std::nullopt : SourceOf(name, !has_all, has_all);
    if (source) return Show(name, request_.ColumnFor(*source));
    return std::unexpected("ERR Property `" + Cited(name) + "` not loaded nor in " +
                           (is_grouped_ ? "pipeline" : "schema"));
  }

  size_t ColumnOf(std::string_view name, ArgumentReader& step) {
    const OrError<size_t> column = ColumnOf(WithoutAt(name));
    if (!column) step.FailWith(column.error());
    return column.value_or(0);
  }

  std::optional<SearchColumn> SourceOf(std::string_view name, bool prefers_index,
                                       bool may_be_path) {
    return name == "__key" ? SearchColumn{Source::kKey}
                           : parser_.SourceOf(name, prefers_index, may_be_path);
  }

  void Load(ArgumentReader& step) {
    if (is_grouped_) return step.Fail("LOAD cannot follow GROUPBY");
    if (step.Take("*")) return void(request_.all_fields = request_.ColumnFor({Source::kAllFields}));
    ArgumentReader names(step.Counted("LOAD"));
    while (!names.empty() && in_.ok()) {
      const std::string_view name = WithoutAt(names.Word("LOAD"));
      const std::string_view shown_as = names.Take("AS") ? names.Word("LOAD") : name;
      if (std::ranges::contains(request_.shown, shown_as, &NamedColumn::name)) continue;
      Show(shown_as, request_.ColumnFor(SourceOf(name, false, true).value_or(SearchColumn())));
    }
    if (!names.ok()) step.FailWith(names.error());
  }

  // ---- groups

  void Group(ArgumentReader& step) {
    EndArrangement();
    GroupStep group;
    std::vector<NamedColumn> shown;
    for (const std::string_view name : step.Counted("GROUPBY")) {
      if (!name.starts_with('@'))
        return step.Fail("Bad arguments for GROUPBY: Unknown property `" + Cited(name) +
                         "`. Did you mean `@" + Cited(name) + "`?");
      shown.push_back({std::string(name.substr(1)), group.by.emplace_back(ColumnOf(name, step))});
    }
    while (step.Take("REDUCE")) {
      const std::string function = ToLower(step.Word("REDUCE"));
      const Args arguments = step.Counted("REDUCE");
      group.reducers.push_back(ParseReducer(function, arguments, step));
      std::string name = "__generated_alias" + function;
      for (size_t i = 0; i < arguments.size(); ++i)
        name += (i == 0 ? "" : ",") + ToLower(WithoutAt(arguments[i]));
      if (step.Take("AS")) name = step.Word("AS");
      if (std::ranges::contains(shown, name, &NamedColumn::name))
        step.Fail("Property `" + Cited(name) + "` specified more than once");
      if (shown.size() > kMostFields) step.Fail("GROUPBY can have at most 1024 properties");
      shown.push_back({std::move(name), group.reducers.back().result});
    }
    request_.shown = std::move(shown);
    request_.all_fields.reset();
    is_grouped_ = true;
    order_.clear();
    for (const size_t column : group.by) order_.push_back({column});
    request_.steps.emplace_back(std::move(group));
  }

  Reducer ParseReducer(std::string_view function, Args arguments, ArgumentReader& step) {
    using Kind = Reducer::Kind;
    constexpr uint64_t kLargestSample = 1000;
    const auto* const named = std::ranges::find(Reducer::kNames, function);
    if (named == std::end(Reducer::kNames))
      return step.FailAsMissing("reducer " + Cited(function)), Reducer();
    Reducer reducer{.kind = static_cast<Kind>(named - Reducer::kNames),
                    .result = request_.ColumnFor({})};
    ArgumentReader in(arguments);
    if (reducer.kind != Kind::kCount) reducer.input = ColumnOf(in.Word(function), in);
    reducer.by = order_.empty() ? reducer.input : order_[0].column;
    reducer.is_descending =
        reducer.kind == Kind::kFirst && !order_.empty() && order_[0].is_descending;
    if (reducer.kind == Kind::kFirst && in.Take("BY")) {
      reducer.by = ColumnOf(in.Word("BY"), in);
      reducer.is_descending = !in.Take("ASC") && in.Take("DESC");
    } else if (reducer.kind == Kind::kFirst && !is_grouped_ && order_.size() == 1) {
      reducer.by = request_.ColumnFor({Source::kArrival});  // no step has ordered the rows
    } else if (reducer.kind == Kind::kSample) {
      reducer.amount = static_cast<double>(in.Integer(function, 0, kLargestSample));
    } else if (reducer.kind == Kind::kQuantile) {
      reducer.amount = in.Number(function);
      if (reducer.amount < 0 || reducer.amount > 1)
        in.Fail("Percentage must be between 0.0 and 1.0");
    }
    if (!in.empty()) in.FailAsUnknown(function);
    if (!in.ok()) step.FailWith(in.error());
    return reducer;
  }

  // ---- SORTBY and LIMIT. Between two GROUPBYs they are one step, which stands where the first
  // does.

  struct Arrangement {
    size_t step;
    std::optional<uint64_t> count{};
  };

  ArrangeStep& Arranged() {
    if (!arrangement_) {
      arrangement_ = {request_.steps.size()};
      request_.steps.emplace_back(ArrangeStep());
    }
    return std::get<ArrangeStep>(request_.steps[arrangement_->step]);
  }

  // A key may have been computed behind the LIMIT, so the step moves there.
  void SortBy(ArgumentReader& step) {
    if (!Arranged().keys.empty()) EndArrangement();
    Arranged();
    const auto at = request_.steps.begin() + static_cast<std::ptrdiff_t>(arrangement_->step);
    std::rotate(at, at + 1, request_.steps.end());
    arrangement_->step = request_.steps.size() - 1;
    for (ArgumentReader keys(step.Counted("SORTBY")); !keys.empty() && step.ok();) {
      const std::string_view name = keys.Word("SORTBY");
      if (!name.starts_with('@'))
        return step.Fail("Bad arguments for SORTBY: MISSING ASC or DESC after sort field (" +
                         Cited(name) + ')');
      const size_t column = ColumnOf(name, step);
      Arranged().keys.push_back({column, !keys.Take("ASC") && keys.Take("DESC")});
    }
    if (const uint64_t most = step.Take("MAX") ? step.Integer("MAX") : 0; most > 0)
      arrangement_->count = most;
  }

  void Limit(ArgumentReader& step) {
    ArrangeStep& arrange = Arranged();
    arrange.offset = step.Integer("LIMIT");
    arrangement_->count = step.Integer("LIMIT");
    if (arrangement_->count == 0U && arrange.offset != 0)
      step.Fail("The `offset` of the LIMIT must be 0 when `num` is 0");
  }

  // As in Redis, SORTBY without MAX or LIMIT gives ten rows.
  void EndArrangement() {
    constexpr uint64_t kRowsWithoutLimit = 10;
    if (!arrangement_) return;
    ArrangeStep& arrange = Arranged();
    arrange.count = arrangement_->count.value_or(kRowsWithoutLimit);
    arrange.keys.append_range(order_);
    order_ = arrange.keys;
    arrangement_.reset();
  }

  // The owners then read only the documents of the result.
  void RankIfFirstStepArranges() {
    const auto* const first =
        request_.steps.empty() ? nullptr : std::get_if<ArrangeStep>(request_.steps.data());
    if (!in_.ok() || request_.ranking || first == nullptr || first->keys.size() > 2) return;
    const auto [column, is_descending] = first->keys[0];
    const Source source = request_.columns[column].source;
    const bool is_of_one_kind =
        source == Source::kKey || source == Source::kScore || source == Source::kSortKey;
    if (is_of_one_kind && first->offset + first->count <= kMostRows)
      request_.ranking = {
          .column = column, .is_descending = is_descending, .count = first->offset + first->count};
  }

  SearchParser& parser_;
  ArgumentReader& in_ = parser_.in;
  SearchRequest& request_ = parser_.request;
  std::vector<Args> steps_;
  bool adds_scores_ = false;
  bool is_grouped_ = false;
  // The order of the rows so far, which tells all of them apart.
  std::vector<ArrangeStep::Key> order_ = {{SearchRequest::kColumnOfKey}};
  std::optional<Arrangement> arrangement_;
};

}  // namespace

void ParseAggregateOptions(SearchParser& parser) {
  AggregateOptions(parser).Parse();
}

}  // namespace cartwheel::server
