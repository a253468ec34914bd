#include "server/search/matcher.h"

#include <algorithm>
#include <array>
#include <boost/container/flat_map.hpp>
#include <cmath>
#include <numeric>
#include <tuple>
#include <utility>

namespace cartwheel::server {
namespace {

using NodeKind = QueryNode::Kind;

// So many are listed at once, which takes well under a slice.
constexpr size_t kCandidatesAtOnce = 32'768;
// With more terms, a look at a document's tokens is quicker than one into each term's documents.
constexpr size_t kFewTerms = 4;

// `part` is a subsequence of `all`.
void RemovePart(Matcher::Documents& all, const Matcher::Documents& part) {
  auto next = part.begin();
  std::erase_if(all, [&](DocumentId each) {
    const bool is_of_part = next != part.end() && *next == each;
    next += is_of_part ? 1 : 0;
    return is_of_part;
  });
}

// No look at a document depends on an earlier one, so their waits for memory overlap.
void KeepIf(Matcher::Documents& documents, const auto& holds) {
  std::array<uint16_t, 256> hold;
  size_t kept = 0;
  for (size_t first = 0; first < documents.size(); first += hold.size()) {
    DocumentId* const all = documents.data();
    const size_t count = std::min(hold.size(), documents.size() - first);
    for (size_t i = 0; i < count; ++i) hold[i] = holds(all[first + i]) ? 1 : 0;
    for (size_t i = 0; i < count; ++i) {
      all[kept] = all[first + i];
      kept += hold[i];
    }
  }
  documents.resize(kept);
}

bool NeedsPositions(const QueryNode& query) {
  return query.kind == NodeKind::kAnd && (query.slop || query.is_in_order.value_or(false));
}

// Whether one position of each list can be chosen with at most `slop` others between them.
bool HaveWindow(std::span<const std::vector<uint32_t>> lists, uint64_t slop, bool is_in_order) {
  std::vector<size_t> at(lists.size());
  for (;;) {
    size_t first = 0;
    uint32_t last = 0;
    for (size_t i = 0; i < lists.size(); ++i) {
      while (is_in_order && i > 0 && at[i] < lists[i].size() && lists[i][at[i]] <= last) ++at[i];
      if (at[i] == lists[i].size()) return false;
      last = std::max(last, lists[i][at[i]]);
      if (lists[i][at[i]] < lists[first][at[first]]) first = i;
    }
    const uint32_t span = last - lists[first][at[first]];
    if (span > 0 && span < lists.size() + slop) return true;
    ++at[first];
  }
}

// Both lists are sorted.
uint32_t LeastGapBetween(std::span<const uint32_t> one, std::span<const uint32_t> other) {
  uint32_t least = UINT32_MAX;
  while (!one.empty() && !other.empty()) {
    if (other.front() < one.front()) std::swap(one, other);
    least = std::min(least, other.front() - one.front());
    one = one.subspan(1);
  }
  return least;
}

}  // namespace

Matcher::Matcher(const SearchIndex& index, const Query& query, DocumentReader& reader)
    : index_(index),
      query_(query),
      reader_(reader),
      root_(Bind(query.root)),
      knows_until_(index.now()),
      probes_(query.vectors.size()) {
  ListTerms(root_);
}

// ---- the terms of the query

Matcher::Node Matcher::Bind(const QueryNode& query) {
  constexpr size_t kManyChildren = 16;
  Node node{&query};
  for (const QueryNode& child : query.children) node.children.push_back(Bind(child));
  has_words_ |= query.is_text;
  is_slow_ |= query.kind == NodeKind::kVectorRange || NeedsPositions(query) || query.pattern ||
              !query.text_fields.empty() || query.children.size() > kManyChildren;
  return node;
}

void Matcher::ListTerms(Node& node) {
  if (node.query->kind == NodeKind::kTerms) with_terms_.push_back(&node);
  for (Node& child : node.children) ListTerms(child);
}

bool Matcher::Prepare(Budget& budget) {
  for (; expanded_ < with_terms_.size(); ++expanded_) {
    if (budget.is_spent() || !Expand(*with_terms_[expanded_], budget)) return false;
  }
  if (knows_until_ != index_.now()) AddNewTerms(budget);
  if (!std::exchange(is_prepared_, true)) Estimate(root_, SIZE_MAX);
  return true;
}

bool Matcher::Expand(Node& node, Budget& budget) {
  const Dictionary& dictionary = contents_.dictionary();
  for (const std::string& name : node.query->names) {
    budget.Spend(100);
    if (const auto term = dictionary.Find(name)) node.terms.push_back(*term);
  }
  if (const std::optional<TermPattern>& pattern = node.query->pattern) {
    const std::string beginning = pattern->Beginning();
    dictionary.ForEachFrom(std::exchange(go_on_at_, std::nullopt).value_or(beginning),
                           [&](TermId term) {
                             const std::string& name = dictionary.NameOf(term);
                             if (!name.starts_with(beginning)) return false;
                             if (budget.is_spent()) return go_on_at_ = name, false;
                             budget.Spend(200 + name.size() * (1 + pattern->text.size() / 8));
                             if (pattern->Fits(name)) node.terms.push_back(term);
                             return true;
                           });
    if (go_on_at_) return false;
  }
  std::ranges::sort(node.terms);
  node.terms.erase(std::ranges::unique(node.terms).begin(), node.terms.end());
  return true;
}

void Matcher::AddNewTerms(Budget& budget) {
  const Dictionary& dictionary = contents_.dictionary();
  dictionary.ForEachNewer(std::exchange(knows_until_, index_.now()), [&](TermId term) {
    const std::string& name = dictionary.NameOf(term);
    for (Node* const node : with_terms_) {
      const QueryNode& query = *node->query;
      budget.Spend(20 + 5 * query.names.size());
      if (query.pattern ? !query.pattern->Fits(name) : !std::ranges::contains(query.names, name))
        continue;
      const auto at = std::ranges::lower_bound(node->terms, term);
      if (at == node->terms.end() || *at != term) node->terms.insert(at, term);
    }
  });
}

// ---- candidates

// An estimate above `enough` may be too low, but is of no use.
void Matcher::Estimate(Node& node, size_t enough) {
  const QueryNode& query = *node.query;
  size_t estimate = query.kind == NodeKind::kNothing ? 0 : index_.size();
  if (query.kind == NodeKind::kTerms) {
    estimate = 0;
    for (const TermId term : node.terms)
      estimate += contents_.dictionary().DocumentsOf(term).size();
  } else if (query.kind == NodeKind::kNumbers || query.kind == NodeKind::kPlace) {
    estimate = contents_.NumbersOf(query.field).Estimate(query.numbers, enough);
  } else if (query.kind == NodeKind::kAnd) {
    const auto is_number = [&](size_t i) {
      return node.children[i].query->kind == NodeKind::kNumbers;
    };
    node.order.resize(node.children.size());
    std::iota(node.order.begin(), node.order.end(), 0);
    std::ranges::sort(node.order, {}, [&](size_t i) { return std::pair(is_number(i), i); });
    for (const size_t i : node.order) {
      Estimate(node.children[i], std::min(enough, estimate));
      estimate = std::min(estimate, node.children[i].estimate);
    }
    std::ranges::sort(node.order, {}, [&](size_t i) {
      return std::tuple(node.children[i].query->kind, node.children[i].estimate, i);
    });
  } else {
    for (Node& child : node.children) Estimate(child, enough);
    if (query.kind == NodeKind::kOr) {
      estimate = 0;
      for (const Node& child : node.children) estimate += child.estimate;
    }
  }
  node.estimate = std::min(estimate, index_.size());
}

// A range of numbers and a list of terms are gone through anew for each range of documents.
bool Matcher::ListsQuickly(const Node& node) const {
  constexpr size_t kManyTerms = 1024;
  switch (node.query->kind) {
    case NodeKind::kNothing: return true;
    case NodeKind::kTerms:
      return node.terms.size() <= kManyTerms || node.estimate <= kCandidatesAtOnce;
    case NodeKind::kNumbers:
    case NodeKind::kPlace:
      return node.estimate <= 4 * kCandidatesAtOnce && node.estimate < index_.size() / 4;
    case NodeKind::kOr:
      return std::ranges::all_of(node.children,
                                 [this](const Node& it) { return ListsQuickly(it); });
    case NodeKind::kAnd:
      return std::ranges::any_of(node.children,
                                 [this](const Node& it) { return ListsQuickly(it); });
    default: return false;
  }
}

// Returns whether all that it appends meet the node.
bool Matcher::AppendCandidates(const Node& node, DocumentRange range, Documents& out) const {
  const QueryNode& query = *node.query;
  if (query.kind == NodeKind::kAnd) {
    AppendCandidates(DriverOf(node), range, out);
    return false;
  }
  if (query.kind == NodeKind::kNumbers || query.kind == NodeKind::kPlace)
    contents_.NumbersOf(query.field).AppendTo(out, query.numbers, range);
  for (const TermId term : node.terms)
    contents_.dictionary().DocumentsOf(term).AppendTo(out, range);
  bool is_exact = query.kind != NodeKind::kPlace && query.text_fields.empty();
  for (const Node& child : node.children) is_exact &= AppendCandidates(child, range, out);
  return is_exact;
}

// A range of numbers lists its documents in no order, so each look at one waits for memory.
const Matcher::Node& Matcher::DriverOf(const Node& node) const {
  constexpr size_t kCostOfRange = 6;
  if (node.query->kind != NodeKind::kAnd)
    return node;  // NOLINT(bugprone-return-const-ref-from-parameter): all nodes are members
  return DriverOf(*std::ranges::min_element(node.children, {}, [this](const Node& child) {
    return std::pair(!ListsQuickly(child),
                     child.estimate * (child.query->kind == NodeKind::kNumbers ? kCostOfRange : 1));
  }));
}

DocumentId Matcher::FindCandidates(DocumentId begin, Documents& out, Budget& budget) {
  const Node& driver = DriverOf(root_);
  const bool lists = ListsQuickly(driver);
  const size_t ranges =
      lists
          ? std::max(driver.estimate + kCandidatesAtOnce - 1, kCandidatesAtOnce) / kCandidatesAtOnce
          : 1;
  const size_t width = lists ? index_.end() / ranges + 1 : kCandidatesAtOnce / 4;
  const DocumentRange range{begin,
                            static_cast<DocumentId>(std::min<size_t>(begin + width, index_.end()))};
  out.clear();
  given_ = nullptr;
  given_at_ = index_.now();
  if (lists) {
    if (AppendCandidates(driver, range, out)) given_ = &driver;
    const bool is_one_list = driver.query->kind == NodeKind::kNumbers
                                 ? !contents_.NumbersOf(driver.query->field).values().has_several()
                                 : driver.terms.size() == 1;
    if (!is_one_list) DropRepeats(out, range);
  } else {
    out.resize(range.end - begin);
    std::iota(out.begin(), out.end(), begin);
    KeepIf(out, [this](DocumentId document) { return index_.IsLive(document); });
  }
  budget.Spend(200 + 50 * driver.terms.size() + (lists ? 4 * out.size() : 2 * width));
  return range.end;
}

void Matcher::DropRepeats(Documents& documents, DocumentRange range) {
  constexpr size_t kNumbersForSorting = 4096;
  if (documents.size() * kNumbersForSorting < range.end - range.begin) {
    std::ranges::sort(documents);
    documents.erase(std::ranges::unique(documents).begin(), documents.end());
    return;
  }
  seen_.assign(range.end - range.begin, false);
  KeepIf(documents, [&](DocumentId document) {
    const bool is_new = !seen_[document - range.begin];
    seen_[document - range.begin] = true;
    return is_new;
  });
}

// ---- judging

void Matcher::KeepMatches(Documents& candidates, Budget& budget) {
  skipped_ = given_at_ == index_.now() ? given_ : nullptr;
  Keep(root_, candidates, budget);
  skipped_ = nullptr;
}

bool Matcher::Matches(DocumentId document, Budget& budget) {
  one_.assign(1, document);
  Keep(root_, one_, budget);
  return !one_.empty();
}

bool Matcher::Holds(const Node& node, DocumentId document, Budget& budget) {
  Documents one = {document};
  Keep(node, one, budget);
  return !one.empty();
}

void Matcher::Keep(const Node& node, Documents& documents, Budget& budget) {
  if (&node == skipped_ || documents.empty()) return;
  const QueryNode& query = *node.query;
  budget.Spend(20 + 8 * documents.size());
  switch (query.kind) {
    case NodeKind::kNothing: return documents.clear();
    case NodeKind::kAll:
    case NodeKind::kOptional: return;
    case NodeKind::kTerms: return KeepWithTerms(node, documents, budget);
    case NodeKind::kNumbers:
    case NodeKind::kPlace: return KeepWithNumbers(query, documents, budget);
    case NodeKind::kKeys:
      return KeepIf(documents, [&](DocumentId it) {
        return std::ranges::binary_search(query.names, index_.KeyOf(it), std::less());
      });
    case NodeKind::kVectorRange:
      return KeepIf(documents, [&](DocumentId it) { return IsWithinRadius(query, it, budget); });
    case NodeKind::kNot:
    case NodeKind::kOr: return KeepAnyOrNone(node, documents, budget);
    case NodeKind::kAnd: break;
  }
  for (const size_t child : node.order) Keep(node.children[child], documents, budget);
  if (NeedsPositions(query))
    KeepIf(documents, [&](DocumentId it) { return AreNear(node, it, budget); });
}

void Matcher::KeepAnyOrNone(const Node& node, Documents& documents, Budget& budget) {
  Documents unmatched = documents;
  Documents matched;
  for (const Node& child : node.children) {
    matched = unmatched;
    Keep(child, matched, budget);
    RemovePart(unmatched, matched);
  }
  node.query->kind == NodeKind::kNot ? documents.swap(unmatched) : RemovePart(documents, unmatched);
}

void Matcher::KeepWithNumbers(const QueryNode& query, Documents& documents, Budget& budget) const {
  const NumberColumn& column = contents_.NumbersOf(query.field);
  const ValuesByDocument<double>& values = column.values();
  if (query.kind == NodeKind::kNumbers && !values.has_several())
    return documents.resize(column.KeepWithFirstIn(query.numbers, documents));
  const auto fits = [&](double number) {
    if (!query.numbers.Has(number)) return false;
    budget.Spend(60);
    return query.kind == NodeKind::kNumbers || DistanceWithin(query.circle, PlaceOfNumber(number));
  };
  KeepIf(documents, [&](DocumentId it) { return std::ranges::any_of(values.Of(it), fits); });
}

void Matcher::ForEachHit(const Node& node, DocumentId document, Budget& budget,
                         const auto& each) const {
  const std::span<const Token> tokens = contents_.TokensOf(document);
  const std::vector<FieldId>& fields = node.query->text_fields;
  budget.Spend(100 + 4 * tokens.size());
  ForEachTerm(tokens, [&](TermId term, FieldId field, uint32_t position) {
    const bool is_sought = node.terms.size() <= kFewTerms
                               ? std::ranges::contains(node.terms, term)
                               : std::ranges::binary_search(node.terms, term);
    if (is_sought && (fields.empty() || std::ranges::binary_search(fields, field)))
      each(term, field, position);
  });
}

void Matcher::KeepWithTerms(const Node& node, Documents& documents, Budget& budget) const {
  if (node.terms.size() <= kFewTerms) {
    budget.Spend(25 * node.terms.size() * documents.size());
    KeepIf(documents, [&](DocumentId document) {
      return std::ranges::any_of(node.terms, [&](TermId term) {
        return contents_.dictionary().DocumentsOf(term).Has(document);
      });
    });
    if (node.query->text_fields.empty()) return;
  }
  KeepIf(documents, [&](DocumentId document) {
    bool has_hit = false;
    ForEachHit(node, document, budget, [&](auto&&...) { has_hit = true; });
    return has_hit;
  });
}

// ---- vectors

const VectorProbe& Matcher::ProbeOf(size_t vector) {
  const VectorField& field = contents_.VectorsOf(query_.vectors[vector].field);
  std::optional<Probe>& probe = probes_[vector];
  if (!probe || probe->had_center != field.has_center())
    probe = {field.ProbeOf(query_.vectors[vector].distance.query()), field.has_center()};
  return probe->probe;
}

std::optional<double> Matcher::DistanceOf(DocumentId document, size_t vector) {
  const QueryVector& sought = query_.vectors[vector];
  const IndexDefinition& definition = index_.definition();
  FieldValues values;
  if (reader_.Open(index_.StoredNameOf(document), definition.is_json) !=
          DocumentReader::Found::kDocument ||
      !reader_.Read(definition.fields[sought.field], values) || reader_.HasMetDamage() ||
      values.empty())
    return std::nullopt;
  double least = INFINITY;
  for (const std::string_view plain : values.strings)
    least = std::min(least, sought.distance.To(plain));
  return least;
}

bool Matcher::IsWithinRadius(const QueryNode& query, DocumentId document, Budget& budget) {
  const VectorField& field = contents_.VectorsOf(query.field);
  if (field.vectors().FirstOf(document) == kNoVector) return false;
  budget.Spend(field.codes().estimate_ns());
  const double radius = query_.vectors[query.vector].radius;
  const auto [least, most] = field.BoundsOf(ProbeOf(query.vector), document);
  return least <= radius &&
         (most <= radius || DistanceOf(document, query.vector).value_or(NAN) <= radius);
}

// ---- positions

void Matcher::AppendPositions(const Node& node, DocumentId document, Positions& out,
                              Budget& budget) {
  if (node.query->is_text) {
    ForEachHit(node, document, budget,
               [&](TermId, FieldId, uint32_t position) { out.push_back(position); });
  } else if (node.query->kind == NodeKind::kOr ||
             (node.query->kind == NodeKind::kAnd && Holds(node, document, budget))) {
    for (const Node& child : node.children) AppendPositions(child, document, out, budget);
  }
}

// A child that is no word, such as a tag, has no position and is left out.
bool Matcher::AreNear(const Node& node, DocumentId document, Budget& budget) {
  std::vector<Positions> lists;
  for (const Node& child : node.children) {
    AppendPositions(child, document, lists.emplace_back(), budget);
    std::ranges::sort(lists.back());
    if (lists.back().empty()) lists.pop_back();
  }
  return lists.size() < 2 || HaveWindow(lists, node.query->slop.value_or(UINT32_MAX),
                                        node.query->is_in_order.value_or(false));
}

// ---- scores

// Only words have scores. The query `*` counts as a word that each document has once.
double Matcher::ScoreOf(DocumentId match, Scorer scorer, Budget& budget) {
  using enum Scorer;
  if (scorer == kPayloads) return 0;
  if (scorer == kDocument || (!has_words_ && root_.query->kind != NodeKind::kAll))
    return index_.ScoreOf(match);
  const double score = has_words_ ? ScoreOf(root_, match, scorer, budget)
                                  : ScoreOfWord(1, std::nullopt, match, scorer);
  if (scorer == kFrequency) return score;
  if (scorer == kBm25) return index_.ScoreOf(match) * score;
  const double divisor = scorer == kTfIdf           ? contents_.TopFrequencyOf(match)
                         : scorer == kTfIdfByLength ? contents_.LengthOf(match)
                                                    : 1;
  return index_.ScoreOf(match) * score / (divisor > 0 ? divisor : 1) /
         DistanceOfWords(match, budget);
}

// The node's conditions hold, unless it is a list of terms.
double Matcher::ScoreOf(const Node& node, DocumentId document, Scorer scorer, Budget& budget) {
  const QueryNode& query = *node.query;
  const bool takes_largest = scorer == Scorer::kFrequency && query.kind != NodeKind::kAnd;
  double score = 0;
  const auto add = [&](double part) {
    score = takes_largest ? std::max(score, part) : score + part;
  };
  if (query.is_text) {
    boost::container::small_flat_map<TermId, double, kFewTerms> frequencies;
    ForEachHit(node, document, budget, [&](TermId term, FieldId field, uint32_t /*position*/) {
      frequencies[term] += index_.definition().fields[field].weight;
    });
    for (const auto& [term, frequency] : frequencies)
      add(ScoreOfWord(frequency, contents_.dictionary().DocumentsOf(term).size(), document,
                      scorer));
  }
  for (const Node& child : node.children) {
    if (query.kind == NodeKind::kAnd ||
        (query.kind != NodeKind::kNot &&
         (child.children.empty() || Holds(child, document, budget))))
      add(ScoreOf(child, document, scorer, budget));
  }
  return query.weight * score;
}

double Matcher::ScoreOfWord(double frequency, std::optional<size_t> documents, DocumentId document,
                            Scorer scorer) const {
  if (scorer == Scorer::kFrequency || frequency == 0) return frequency;
  const auto all = static_cast<double>(index_.size());
  const auto with_word = static_cast<double>(documents.value_or(0));
  if (scorer == Scorer::kBm25) {
    constexpr double kSaturation = 1.2;      // k1
    constexpr double kShareOfLength = 0.75;  // b
    const double rarity = documents ? std::log(1 + (all - with_word + 0.5) / (with_word + 0.5)) : 1;
    const double own_length = contents_.LengthOf(document);
    const double length =
        own_length == 0 ? 1 : own_length * all / std::max(contents_.total_length(), own_length);
    return rarity * frequency * (kSaturation + 1) /
           (frequency + kSaturation * (1 - kShareOfLength + kShareOfLength * length));
  }
  const double score = frequency * (documents ? std::logb(1 + (all + 1) / with_word) : 1);
  if (scorer != Scorer::kBm25WithoutLength) return score;
  constexpr double kSaturation = 1.2F;  // Redis's last digits are those of a float
  return score / (frequency + kSaturation * (1 + contents_.total_length() / all) / 2);
}

// Returns how far the document has the query's words apart: the root of the squares of the least
// distances between neighbours, rounded down, and at least 1.
double Matcher::DistanceOfWords(DocumentId document, Budget& budget) {
  if (root_.query->kind != NodeKind::kAnd && root_.query->kind != NodeKind::kOr) return 1;
  double squares = 0;
  Positions before;
  Positions positions;
  for (const Node& child : root_.children) {
    positions.clear();
    const bool is_optional = child.query->kind == NodeKind::kOptional;
    AppendPositions(is_optional ? child.children.front() : child, document, positions, budget);
    if (positions.empty()) continue;
    std::ranges::sort(positions);
    if (!before.empty()) squares += std::pow(LeastGapBetween(before, positions), 2);
    before.swap(positions);
  }
  return std::max(std::floor(std::sqrt(squares)), 1.0);
}

}  // namespace cartwheel::server
