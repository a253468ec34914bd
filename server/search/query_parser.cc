// ParseQuery. The dialects differ in how far an operator reaches:
//
//                 dialect 1       dialect 2
//   a | "b" c     (a | "b") c     a | ("b" c)
//   -a b          -(a b)          (-a) b
//   @f:a b        @f:(a b)        (@f:a) b
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/search/argument_reader.h"
#include "server/search/dictionary.h"
#include "server/search/query.h"
#include "server/search/query_scanner.h"
#include "server/search/search_limits.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

class QueryParser {
 public:
  QueryParser(std::string_view text, const IndexDefinition& index, const Query::Options& options)
      : in_(text, options), index_(index), options_(options) {
    for (size_t i = 0; i < index.fields.size(); ++i) {
      if (index.fields[i].type == Type::kText) text_fields_.push_back(static_cast<FieldId>(i));
    }
  }

  OrError<Query> Whole() {
    if (in_.Peek() != 0) query_.root = Any(options_.text_fields).value_or(QueryNode());
    if (in_.Take("=>")) Nearest();
    if (in_.Peek() != 0) in_.Fail();
    if (!in_.ok()) return std::unexpected(in_.error());
    return std::move(query_);
  }

 private:
  using Kind = QueryNode::Kind;
  using Type = IndexField::Type;
  using Parsed = std::optional<QueryNode>;             // a stop word is no node
  using Fields = std::optional<std::vector<FieldId>>;  // in which words are sought; nullopt for all

  bool is_dialect_1() const { return options_.dialect == 1; }

  // ---- operators

  Parsed Any(const Fields& fields) { return is_dialect_1() ? Intersection(fields) : Union(fields); }

  Parsed Union(const Fields& fields) {
    QueryNode node{.kind = Kind::kOr};
    do Adopt(node, is_dialect_1() ? Unary(fields) : Intersection(fields));
    while (in_.Take("|"));
    return Simplified(std::move(node));
  }

  Parsed Intersection(const Fields& fields, std::string_view ends = {}) {
    QueryNode node = NewIntersection();
    do Adopt(node, is_dialect_1() ? Union(fields) : Unary(fields));
    while (in_.Peek() != 0 && !std::string_view(")|=").contains(in_.Peek()) &&
           !ends.contains(in_.Peek()));
    return Simplified(std::move(node));
  }

  Parsed Unary(const Fields& fields) {
    if (++depth_ > kMostQueryLevels) in_.FailWith("ERR a query can have at most 128 levels");
    Parsed node;
    if (const bool is_not = in_.Take("-"); is_not || in_.Take("~")) {
      node = {.kind = is_not ? Kind::kNot : Kind::kOptional};
      Adopt(*node, is_dialect_1() ? Intersection(fields, "-~\"") : Unary(fields));
      if (node->children.empty()) node.reset();
    } else if (in_.ok()) {
      node = Primary(fields);
      while (TakeArrowOfAttributes()) Attributes(node ? &*node : nullptr);
    }
    --depth_;
    return node;
  }

  Parsed Primary(const Fields& fields) {
    if (in_.Take("(")) {
      Parsed inner = Any(fields);
      in_.Expect(")");
      return inner;
    }
    if (in_.Take("@")) return OfField();
    if (!is_dialect_1() && in_.Take("ismissing(")) return Missing();
    if (in_.Peek() == '"' || in_.Peek() == '\'') return Phrase(in_.TakeQuotation(), fields);
    if (!is_dialect_1()) return Word(fields);
    QueryNode words = NewIntersection();
    do Adopt(words, Word(fields));
    while (in_.IsAtWord());
    return Simplified(std::move(words));
  }

  QueryNode NewIntersection() const {
    return {.kind = Kind::kAnd, .slop = options_.slop, .is_in_order = options_.is_in_order};
  }

  void Adopt(QueryNode& parent, Parsed child) {
    if (++parts_ > kMostQueryParts) in_.FailWith("ERR a query can have at most 65536 parts");
    if (child) parent.children.push_back(*std::move(child));
  }

  static Parsed Simplified(QueryNode node) {
    if (node.children.size() > 1) return node;
    return node.children.empty() ? Parsed() : Parsed(std::move(node.children[0]));
  }

  // ---- words

  Parsed Word(const Fields& fields) {
    using enum TermPattern::Kind;
    if (!is_dialect_1() && in_.IsAt("w'") && in_.Take("w"))
      return Pattern(kWildcard, std::string(in_.TakeQuotation()), 0, fields);
    const bool has_star_before = in_.Take("*");
    size_t edits = 0;
    while (!has_star_before && edits < 3 && in_.Take("%")) ++edits;
    std::string word = in_.TakeAdjacent('$') ? std::string(in_.TakeParameter()) : in_.TakeName();
    if (word.empty() && has_star_before && (depth_ == 1 || !is_dialect_1()))
      return QueryNode{.kind = Kind::kAll};
    if (word.empty()) in_.Fail();
    for (size_t i = 0; i < edits; ++i) in_.Expect("%");
    if (edits > 0) return Pattern(kFuzzy, std::move(word), edits, fields);
    if (in_.TakeAdjacent('*'))
      return Pattern(has_star_before ? kInfix : kPrefix, std::move(word), 0, fields);
    if (has_star_before) return Pattern(kSuffix, std::move(word), 0, fields);
    MakeLowerCase(word);
    if (index_.IsStopWord(word)) return std::nullopt;
    return options_.is_verbatim ? Exact(word, fields) : Stemmed(word, fields);
  }

  QueryNode Pattern(TermPattern::Kind kind, std::string text, size_t edits,
                    const Fields& fields) const {
    MakeLowerCase(text);
    return InFields(
        {.pattern = TermPattern{kind, std::string(kSpaceOfWords), std::move(text), edits}}, fields);
  }

  QueryNode Exact(std::string_view word, const Fields& fields) const {
    return InFields({.names = {std::string(kSpaceOfWords).append(word)}}, fields);
  }

  // A word that is its own stem has no term for the stem, so the stem is sought as a word too.
  QueryNode Stemmed(const std::string& word, const Fields& fields) {
    std::vector<FieldId> with_stems = fields.value_or(text_fields_);
    const bool have_all = std::erase_if(with_stems, [this](FieldId id) {
                            return index_.fields[id].has_no_stems;
                          }) == 0;
    if (with_stems.empty()) return Exact(word, fields);
    const std::string_view stem =
        stemmers_.StemOf(word, options_.language.value_or(index_.language));
    QueryNode others = InFields({.names = {std::string(kSpaceOfStems).append(stem)}}, with_stems);
    if (stem != word) others.names.push_back(std::string(kSpaceOfWords).append(stem));
    if (!have_all) return {.kind = Kind::kOr, .children = {Exact(word, fields), others}};
    others.names.insert(others.names.begin(), std::string(kSpaceOfWords).append(word));
    return others;
  }

  Parsed Phrase(std::string_view text, const Fields& fields) {
    if (text.empty()) {
      RequireEmptyIn(fields.value_or(text_fields_));
      return Exact("", fields);
    }
    QueryNode node{.kind = Kind::kAnd, .slop = 0, .is_in_order = true};
    for (std::string word; in_.ok() && TakeWord(text, word);)
      Adopt(node, index_.IsStopWord(word) ? Parsed() : Exact(word, fields));
    return Simplified(std::move(node));
  }

  QueryNode InFields(QueryNode node, const Fields& fields) const {
    if (fields && fields->empty()) return {};
    node.kind = Kind::kTerms;
    node.is_text = true;
    if (fields && *fields != text_fields_) node.text_fields = *fields;
    return node;
  }

  void RequireEmptyIn(const std::vector<FieldId>& fields) {
    if (std::ranges::none_of(fields,
                             [this](FieldId id) { return index_.fields[id].indexes_empty; }))
      in_.FailWith(
          "ERR Use `INDEXEMPTY` in field creation in order to index and query for empty strings");
  }

  // ---- fields

  // Dialect 1 finds nothing in a field that the schema lacks. LangChain does not escape dots.
  std::optional<FieldId> TakeField() {
    std::string name = in_.TakeName();
    while (in_.TakeAdjacent('.')) name += '.' + in_.TakeName();
    const auto field = index_.FieldNamed(name);
    if (name.empty()) in_.Fail();
    if (!field && !is_dialect_1()) in_.Fail("Syntax error: Unknown field `" + Cited(name) + '`');
    return field;
  }

  // Returns whether the field can have matches.
  bool Has(std::optional<FieldId> id, Type type) {
    if (id && index_.fields[*id].type != type && !is_dialect_1()) {
      in_.Fail(fmt::format("Syntax error: Expected a {} field, and not `{}`,",
                           IndexField::kTypeNames[std::to_underlying(type)],
                           Cited(index_.fields[*id].name)));
    }
    return id && index_.fields[*id].type == type && !index_.fields[*id].is_unindexed;
  }

  Parsed OfField() {
    std::optional<FieldId> field = TakeField();
    if (const Parsed compared = is_dialect_1() ? Parsed() : Comparison(field)) return compared;
    std::vector<FieldId> fields;
    while (in_.TakeNext("|")) {
      if (Has(field, Type::kText)) fields.push_back(*field);
      in_.TakeNext("@");
      field = TakeField();
    }
    in_.Expect(":");
    if (fields.empty() && in_.Take("{")) return Tags(field);
    if (fields.empty() && in_.Take("({")) return TagsInParentheses(field);
    if (fields.empty() && in_.Take("[")) return Bracket(field);
    if (Has(field, Type::kText)) fields.push_back(*field);
    std::ranges::sort(fields);
    if (options_.text_fields)
      std::erase_if(
          fields, [this](FieldId id) { return !std::ranges::contains(*options_.text_fields, id); });
    return is_dialect_1() ? Union(fields) : Unary(fields);
  }

  QueryNode Missing() {
    in_.Expect("@");
    const FieldId field = TakeField().value_or(0);
    in_.Expect(")");
    if (!index_.fields[field].indexes_missing) {
      in_.FailWith(
          fmt::format("ERR 'ismissing' requires field '{}' to be defined with 'INDEXMISSING'",
                      Cited(index_.fields[field].name)));
    }
    return {.kind = Kind::kTerms, .field = field, .names = {TermOfMissing(field)}};
  }

  QueryNode Tags(std::optional<FieldId> id) {
    const bool may_match = Has(id, Type::kTag);
    const FieldId field = id.value_or(0);
    QueryNode any{.kind = Kind::kOr};
    QueryNode exact{.kind = Kind::kTerms, .field = field};
    do {
      auto [text, kind] = in_.TakeTag();
      if (!index_.fields[field].is_case_sensitive) MakeLowerCase(text);
      if (text.empty() && !kind) RequireEmptyIn({field});
      if (!kind) exact.names.push_back(SpaceOfTags(field) + text);
      Adopt(any, !kind ? Parsed()
                       : QueryNode{.kind = Kind::kTerms,
                                   .field = field,
                                   .pattern = TermPattern{*kind, SpaceOfTags(field), text}});
    } while (in_.TakeNext("|"));
    if (!in_.TakeNext("}")) in_.Fail();
    if (!exact.names.empty()) Adopt(any, std::move(exact));
    return may_match ? *Simplified(std::move(any)) : QueryNode();
  }

  Parsed TagsInParentheses(std::optional<FieldId> field) {
    QueryNode any{.kind = Kind::kOr};
    do Adopt(any, Tags(field));
    while (in_.TakeNext("|") && (in_.Expect("{"), in_.ok()));
    in_.Expect(")");
    return Simplified(std::move(any));
  }

  Parsed Comparison(std::optional<FieldId> field) {
    constexpr std::string_view kSigns[] = {"==", "!=", ">=", "<=", ">", "<"};
    const auto* const sign =
        std::ranges::find_if(kSigns, [this](auto each) { return in_.TakeNext(each); });
    if (sign == std::end(kSigns)) return std::nullopt;
    const std::string bound = (sign->size() == 1 ? "(" : "") + in_.TakeValue();
    QueryNode node =
        Numbers(field, sign->front() == '<' ? "-inf" : bound, sign->front() == '>' ? "inf" : bound);
    return sign->front() == '!' ? QueryNode{.kind = Kind::kNot, .children = {node}} : node;
  }

  QueryNode Numbers(std::optional<FieldId> field, std::string_view least, std::string_view most) {
    const auto range = ParseNumberRange(least, most);
    if (!range)
      in_.Fail(
          fmt::format("Syntax error: `{} {}` is no range of numbers,", Cited(least), Cited(most)));
    if (!range || !Has(field, Type::kNumeric)) return {};
    return {.kind = Kind::kNumbers, .field = *field, .numbers = *range};
  }

  QueryNode Bracket(std::optional<FieldId> field) {
    const std::vector<std::string> words = in_.TakeBracket();
    if (words.size() == 2 || (words.size() == 1 && !is_dialect_1()))
      return Numbers(field, words.front(), words.back());
    if (words.size() == 3 && EqualsIgnoreCase(words[0], "VECTOR_RANGE") && !is_dialect_1()) {
      const auto radius = ParseDouble(words[1]);
      if (!radius || *radius < 0)
        in_.FailWith("ERR Error parsing vector similarity query: a radius is a number from 0 on");
      if (!AddVector(field, words[2])) return {};
      query_.vectors.back().radius = *radius;
      return {.kind = Kind::kVectorRange, .field = *field, .vector = query_.vectors.size() - 1};
    }
    if (words.size() != 4) in_.Fail();
    const auto circle = ParseCircle(std::vector<std::string_view>(words.begin(), words.end()));
    if (!circle) in_.FailWith(circle.error());
    if (!circle || !Has(field, Type::kGeo)) return {};
    return {.kind = Kind::kPlace,
            .field = *field,
            .numbers = NumberRange::Around(*circle),
            .circle = *circle};
  }

  // ---- vectors

  bool AddVector(std::optional<FieldId> field, std::string_view blob) {
    constexpr size_t kMostVectors = 128;
    if (query_.vectors.size() == kMostVectors)
      in_.FailWith("ERR a query can have at most 128 vectors");
    if (!Has(field, Type::kVector) || !in_.ok()) return false;
    const VectorOptions& options = index_.fields[*field].vector;
    if (blob.size() != BlobBytesOf(options)) {
      in_.FailWith(
          fmt::format("ERR Error parsing vector similarity query: query vector blob size ({}) does "
                      "not match index's expected size ({}).",
                      blob.size(), BlobBytesOf(options)));
      return false;
    }
    const std::string plain = PlainVectorOf(options, blob);
    if (!IsFiniteVector(options, plain))
      in_.FailWith("ERR Error parsing vector similarity query: a vector must have finite numbers");
    query_.vectors.push_back({*field, ExactDistance(options, plain)});
    return in_.ok();
  }

  void Nearest() {
    if (is_dialect_1()) return in_.Fail("Syntax error: KNN needs DIALECT 2,");
    in_.Expect("[");
    const std::vector<std::string> words = in_.TakeBracket();
    if (words.size() < 4 || words.size() % 2 == 1 || !EqualsIgnoreCase(words[0], "KNN") ||
        !words[2].starts_with('@'))
      return in_.Fail();
    const auto field = index_.FieldNamed(words[2].substr(1));
    if (!field) in_.Fail("Syntax error: Unknown field `" + Cited(words[2].substr(1)) + '`');
    if (!AddVector(field, words[3])) return;
    query_.vectors.back().name = "__" + index_.fields[*field].name + "_score";
    query_.nearest = {.vector = query_.vectors.size() - 1, .count = IntegerOf("KNN", words[1], 0)};
    for (size_t i = 4; i < words.size(); i += 2)
      SetAttribute(nullptr, ToLower(words[i]), words[i + 1]);
    if (TakeArrowOfAttributes()) Attributes(nullptr);
  }

  // ---- attributes

  bool TakeArrowOfAttributes() {
    if (!in_.IsAt("=>")) return false;
    QueryScanner ahead = in_;
    return ahead.Take("=>") && ahead.Take("{") && in_.Take("=>") && in_.Take("{");
  }

  // Without a node they are those of KNN, or of a stop word.
  void Attributes(QueryNode* node) {
    QueryNode unused;
    if (node == nullptr && !query_.nearest) node = &unused;
    while (in_.ok() && !in_.TakeNext("}")) {
      in_.Expect("$");
      const std::string name = ToLower(in_.TakeName());
      in_.Expect(":");
      SetAttribute(node, name, in_.TakeValue());
      in_.TakeNext(";");
    }
  }

  void SetAttribute(QueryNode* node, std::string_view name, const std::string& value) {
    const bool is_of_vector = node == nullptr || node->kind == Kind::kVectorRange;
    const double number = ParseDouble(value).value_or(-1);
    if (is_of_vector && (name == "as" || name == "yield_distance_as")) {
      if (index_.FieldNamed(value))
        in_.FailWith("ERR Property `" + Cited(value) + "` already exists in schema");
      query_.vectors[node == nullptr ? query_.nearest->vector : node->vector].name = value;
    } else if (node == nullptr && name == "ef_runtime") {
      query_.nearest->ef = IntegerOf("EF_RUNTIME", value, 1);
    } else if (node == nullptr && name == "hybrid_policy") {
      query_.nearest->scans = EqualsIgnoreCase(value, "ADHOC_BF");
      if (!query_.nearest->scans && !EqualsIgnoreCase(value, "BATCHES")) FailAttribute(name, value);
    } else if (is_of_vector &&
               (name == "epsilon" || name == "batch_size" || name == "shard_k_ratio")) {
      if (number <= 0) FailAttribute(name, value);  // they trade exactness that is never given up
      const QueryVector& of =
          query_.vectors[node == nullptr ? query_.nearest->vector : node->vector];
      if (name == "epsilon" && !index_.fields[of.field].vector.has_graph)
        in_.FailWith("ERR Invalid option: EPSILON is only for HNSW");
    } else if (name == "phonetic") {
      in_.FailWith("ERR Cartwheel has no PHONETIC matching");
    } else if (node != nullptr && name == "weight" && number >= 0 && number <= 1e9) {
      node->weight = number;
    } else if (node != nullptr && name == "slop") {
      node->slop = value == "-1" ? std::nullopt : std::optional(IntegerOf("$slop", value, 0));
    } else if (node != nullptr && name == "inorder") {
      node->is_in_order = value == "1" || EqualsIgnoreCase(value, "true");
      if (!*node->is_in_order && value != "0" && !EqualsIgnoreCase(value, "false"))
        FailAttribute(name, value);
    } else {
      FailAttribute(name, value);
    }
  }

  uint64_t IntegerOf(std::string_view option, std::string_view value, uint64_t least) {
    ArgumentReader reader({&value, 1});
    const uint64_t integer = reader.Integer(option, least, kMostRows);
    if (!reader.ok()) in_.FailWith(reader.error());
    return integer;
  }

  void FailAttribute(std::string_view name, std::string_view value) {
    in_.FailWith(
        fmt::format("ERR Invalid attribute `{}` or value `{}`", Cited(name), Cited(value)));
  }

  QueryScanner in_;
  const IndexDefinition& index_;
  const Query::Options& options_;
  Query query_;
  Stemmers stemmers_;
  int depth_ = 0;
  size_t parts_ = 0;
  std::vector<FieldId> text_fields_;
};

}  // namespace

OrError<Query> ParseQuery(std::string_view text, const IndexDefinition& index,
                          const Query::Options& options) {
  return QueryParser(text, index, options).Whole();
}

}  // namespace cartwheel::server
