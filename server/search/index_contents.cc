#include "server/search/index_contents.h"

#include <algorithm>
#include <utility>

#include "storage/check.h"

namespace cartwheel::server {

IndexContents::IndexContents(const IndexDefinition& definition)
    : definition_(definition), fields_(definition.fields.size()) {
  for (size_t i = 0; i < fields_.size(); ++i) {
    const IndexField& field = definition.fields[i];
    if (field.type == IndexField::Type::kVector) {
      fields_[i].vectors = std::make_unique<VectorField>(field.vector);
    } else if (!field.has_strings()) {
      fields_[i].numbers = std::make_unique<NumberColumn>();
    }
  }
}

void IndexContents::Set(DocumentId document, std::span<const FieldValues> values, Language language,
                        IndexTime now, Budget& budget) {
  storage::Check(values.size() == fields_.size(), "each field has its values");
  for (size_t i = 0; i < fields_.size(); ++i) {
    const auto id = static_cast<FieldId>(i);
    const IndexField& field = definition_.fields[id];
    SetOthers(document, id, values[id], budget);
    if (field.indexes_missing && values[id].empty())
      new_.tokens.push_back(TokenOf(TokenKind::kTag, dictionary_.Use(TermOfMissing(id), now)));
    if (!field.has_strings() || field.is_unindexed) continue;
    for (const std::string_view text : values[id].strings) {
      field.type == IndexField::Type::kText ? AddWords(id, text, language, now)
                                            : AddTags(id, text, now);
    }
  }
  TakeNewText(document, now, budget);
}

void IndexContents::Clear(DocumentId document, IndexTime now, Budget& budget) {
  for (size_t i = 0; i < fields_.size(); ++i)
    SetOthers(document, static_cast<FieldId>(i), {}, budget);
  TakeNewText(document, now, budget);
}

void IndexContents::AddWords(FieldId field, std::string_view text, Language language,
                             IndexTime now) {
  constexpr size_t kShortestWithStem = 4;
  const IndexField& options = definition_.fields[field];
  new_.tokens.push_back(TokenOf(TokenKind::kField, field));
  if (text.empty() && options.indexes_empty)
    new_.tokens.push_back(TokenOf(TokenKind::kWord, dictionary_.Use(kSpaceOfWords, now)));
  while (TakeWord(text, word_)) {
    if (definition_.IsStopWord(word_)) continue;
    const TermId word = dictionary_.Use(name_.assign(kSpaceOfWords).append(word_), now);
    new_.tokens.push_back(TokenOf(TokenKind::kWord, word));
    new_.length += options.weight;
    if (options.has_no_stems || word_.size() < kShortestWithStem) continue;
    std::optional<TermId> stem;
    if (language == definition_.language) {
      stem = dictionary_.UseStemOf(word, stemmers_, language, now);
    } else if (const std::string_view foreign = stemmers_.StemOf(word_, language);
               foreign != word_) {
      stem = dictionary_.Use(name_.assign(kSpaceOfStems).append(foreign), now);
    }
    if (stem) new_.tokens.push_back(TokenOf(TokenKind::kStem, *stem));
  }
}

void IndexContents::AddTags(FieldId field, std::string_view text, IndexTime now) {
  const IndexField& options = definition_.fields[field];
  for (size_t end = 0; end != std::string_view::npos; text.remove_prefix(end + 1)) {
    end = options.separator == 0 ? std::string_view::npos : text.find(options.separator);
    word_ = Trimmed(text.substr(0, end));
    if (word_.empty() && !options.indexes_empty) continue;
    if (!options.is_case_sensitive) MakeLowerCase(word_);
    name_ = SpaceOfTags(field);
    new_.tokens.push_back(TokenOf(TokenKind::kTag, dictionary_.Use(name_.append(word_), now)));
  }
}

void IndexContents::SetOthers(DocumentId document, FieldId id, const FieldValues& values,
                              Budget& budget) {
  const IndexField& options = definition_.fields[id];
  Field& field = fields_[id];
  budget.Spend(20 + 300 * values.numbers.size());
  if (field.numbers != nullptr)
    return field.numbers->Set(document, {values.numbers.data(), values.numbers.size()});
  if (field.vectors != nullptr)
    return field.vectors->Set(document, {values.strings.data(), values.strings.size()}, budget);
  if (!options.is_sortable || (values.empty() && document >= field.sort_keys.size())) return;
  std::optional<std::string>& key = field.sort_keys.Reach(document);
  sort_key_bytes_ -= key ? sizeof(key) + key->size() : 0;
  key.reset();
  if (values.empty()) return;
  key.emplace(values.strings[0]);
  if (!options.sorts_as_written && !options.is_case_sensitive) MakeLowerCase(*key);
  sort_key_bytes_ += sizeof(key) + key->size();
}

double IndexContents::TopFrequencyIn(std::span<const Token> tokens) {
  float top = 0;
  float weight = 0;
  for (const Token token : tokens) {
    if (KindOfToken(token) == TokenKind::kField)
      weight = static_cast<float>(definition_.fields[NumberInToken(token)].weight);
    if (KindOfToken(token) == TokenKind::kWord)
      top = std::max(top, frequencies_.Reach(NumberInToken(token)) += weight);
  }
  for (const Token token : tokens) {
    if (KindOfToken(token) == TokenKind::kWord) frequencies_[NumberInToken(token)] = 0;
  }
  return top;
}

// Replaces the document's tokens with `new_`. New terms come first, so that none which stays is
// released.
void IndexContents::TakeNewText(DocumentId document, IndexTime now, Budget& budget) {
  constexpr size_t kTokenNs = 120;
  budget.Spend(kTokenNs * (new_.tokens.size() + TokensOf(document).size()));
  if (!std::ranges::equal(new_.tokens, TokensOf(document))) {
    Text& text = texts_.Reach(document);
    kept_.clear();
    ForEachTerm(new_.tokens, [&](TermId term, FieldId /*field*/, uint32_t /*position*/) {
      dictionary_.Add(term, document);
      if (!text.tokens.empty()) kept_.push_back(term);
    });
    std::ranges::sort(kept_);
    ForEachTerm(text.tokens, [&](TermId term, FieldId /*field*/, uint32_t /*position*/) {
      if (!std::ranges::binary_search(kept_, term)) dictionary_.Remove(term, document, now);
    });
    tokens_ += new_.tokens.size() - text.tokens.size();
    total_length_ += new_.length - text.length;
    new_.top_frequency = TopFrequencyIn(new_.tokens);
    text = Text(new_);
  }
  new_.tokens.clear();
  new_.length = 0;
}

bool IndexContents::has_work() const {
  return std::ranges::any_of(fields_, [](const Field& field) {
    return field.vectors != nullptr && field.vectors->has_work();
  });
}

void IndexContents::Work(Budget& budget) {
  for (Field& field : fields_) {
    if (field.vectors != nullptr) field.vectors->Work(budget);
  }
}

size_t IndexContents::unlinked_vectors() const {
  size_t unlinked = 0;
  for (const Field& field : fields_) {
    if (field.vectors != nullptr && field.vectors->graph() != nullptr)
      unlinked += field.vectors->graph()->unlinked().size();
  }
  return unlinked;
}

IndexContents::Memory IndexContents::memory() const {
  Memory memory{.terms = dictionary_.memory_bytes() + frequencies_.size() * sizeof(float),
                .tokens = tokens_ * sizeof(Token),
                .columns = sort_key_bytes_};
  for (const Field& field : fields_) {
    if (field.numbers != nullptr) memory.columns += field.numbers->memory_bytes();
    if (field.vectors != nullptr) memory.vectors += field.vectors->memory_bytes();
  }
  return memory;
}

bool IndexContents::Shrink() {
  if (dictionary_.Shrink() || texts_.Shrink() || frequencies_.Shrink()) return true;
  if (fields_.empty()) return false;
  Field& last = fields_.back();
  if (!last.sort_keys.Shrink() && (last.vectors == nullptr || !last.vectors->Shrink()))
    fields_.pop_back();
  return true;
}

}  // namespace cartwheel::server
