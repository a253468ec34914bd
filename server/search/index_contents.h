// What an index knows of the fields of its documents: their terms, numbers, sort keys and vectors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "server/search/document_reader.h"
#include "server/search/number_column.h"
#include "server/search/tokens.h"
#include "server/search/vector_field.h"

namespace cartwheel::server {

class IndexContents {
 public:
  // `definition` must outlive this object.
  explicit IndexContents(const IndexDefinition& definition);

  const Dictionary& dictionary() const { return dictionary_; }
  Dictionary& dictionary() { return dictionary_; }
  std::span<const Token> TokensOf(DocumentId document) const { return texts_.Get(document).tokens; }
  // The number of its words, each with the weight of its field.
  double LengthOf(DocumentId document) const { return texts_.Get(document).length; }
  // How often it has its most frequent word, counted likewise.
  double TopFrequencyOf(DocumentId document) const { return texts_.Get(document).top_frequency; }
  double total_length() const { return total_length_; }
  // Each of these is for fields of its type. The last is for those with strings that are SORTABLE.
  const NumberColumn& NumbersOf(FieldId field) const { return *fields_[field].numbers; }
  const VectorField& VectorsOf(FieldId field) const { return *fields_[field].vectors; }
  const std::optional<std::string>& SortKeyOf(FieldId field, DocumentId document) const {
    return fields_[field].sort_keys.Get(document);
  }

  // `values` has one element for each field.
  void Set(DocumentId document, std::span<const FieldValues> values, Language language,
           IndexTime now, Budget& budget);
  void Clear(DocumentId document, IndexTime now, Budget& budget);

  // Whether a graph has vectors to link or to sweep.
  bool has_work() const;
  void Work(Budget& budget);
  size_t unlinked_vectors() const;

  struct Memory {
    size_t terms = 0;
    size_t tokens = 0;
    size_t columns = 0;
    size_t vectors = 0;
  };
  Memory memory() const;
  // As NameTable::Shrink.
  bool Shrink();

 private:
  struct Text {
    std::vector<Token> tokens;
    double length = 0;
    double top_frequency = 0;
  };
  struct Field {
    std::unique_ptr<NumberColumn> numbers;
    std::unique_ptr<VectorField> vectors;
    PagedArray<std::optional<std::string>> sort_keys;
  };

  void AddWords(FieldId field, std::string_view text, Language language, IndexTime now);
  void AddTags(FieldId field, std::string_view text, IndexTime now);
  void SetOthers(DocumentId document, FieldId field, const FieldValues& values, Budget& budget);
  double TopFrequencyIn(std::span<const Token> tokens);
  void TakeNewText(DocumentId document, IndexTime now, Budget& budget);

  const IndexDefinition& definition_;
  Dictionary dictionary_;
  PagedArray<Text> texts_;
  std::vector<Field> fields_;
  Stemmers stemmers_;
  double total_length_ = 0;
  size_t tokens_ = 0;
  size_t sort_key_bytes_ = 0;
  // Scratch, reused.
  Text new_;
  std::string word_;
  std::string name_;
  std::vector<Token> kept_;
  PagedArray<float> frequencies_;  // by term; all 0 between two documents
};

}  // namespace cartwheel::server
