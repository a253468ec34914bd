#include "server/search/search_reply.h"

#include <algorithm>
#include <utility>

#include "server/search/search_limits.h"

namespace cartwheel::server {
namespace {

bool HasMaps(const resp::ReplyWriter& reply) {
  return reply.protocol() == resp::Protocol::kResp3;
}

// Writes names and values, and at its end the head before them.
class NamedValues {
 public:
  explicit NamedValues(resp::ReplyWriter& reply) : reply_(reply), begin_(reply.size()) {}

  resp::ReplyWriter& Add(std::string_view name) {
    ++count_;
    reply_.Bulk(name);
    return reply_;
  }
  void AddCount(std::string_view name, uint64_t count) {
    Add(name).Integer(static_cast<int64_t>(count));
  }
  void AddMebibytes(std::string_view name, size_t bytes) {
    Add(name).Double(static_cast<double>(bytes) / 0x1p20);
  }
  void AddList(std::string_view name, const auto& texts) {
    Add(name).Array(texts.size());
    for (const auto& text : texts) reply_.Bulk(text);
  }
  // RESP2 has the flags as further elements.
  void End(std::span<const std::string_view> flags = {}) {
    if (!HasMaps(reply_)) {
      for (const std::string_view flag : flags) reply_.Bulk(flag);
    }
    reply_.InsertAt(begin_, [&](resp::ReplyWriter& head) {
      HasMaps(head) ? head.Map(count_) : head.Array(2 * count_ + flags.size());
    });
  }

 private:
  resp::ReplyWriter& reply_;
  size_t begin_;
  size_t count_ = 0;
};

void WriteDefinition(const IndexDefinition& index, resp::ReplyWriter& reply) {
  NamedValues all(reply);
  all.Add("key_type").Bulk(index.is_json ? "JSON" : "HASH");
  all.AddList("prefixes", index.prefixes);
  if (index.filter) all.Add("filter").Bulk(index.filter->text);
  if (index.language != Language::kEnglish)
    all.Add("default_language").Bulk(NameOf(index.language));
  if (index.language_field) all.Add("language_field").Bulk(index.language_field->text());
  all.Add("default_score").Double(index.score);
  if (index.score_field) all.Add("score_field").Bulk(index.score_field->text());
  all.End();
}

void WriteAttribute(const IndexField& field, resp::ReplyWriter& reply) {
  NamedValues all(reply);
  all.Add("identifier").Bulk(field.path.text());
  all.Add("attribute").Bulk(field.name);
  all.Add("type").Bulk(IndexField::kTypeNames[std::to_underlying(field.type)]);
  if (field.type == IndexField::Type::kText) all.Add("WEIGHT").Double(field.weight);
  if (field.type == IndexField::Type::kTag)
    all.Add("SEPARATOR").Bulk({&field.separator, field.separator == 0 ? 0U : 1U});
  if (const VectorOptions& vector = field.vector; field.type == IndexField::Type::kVector) {
    all.Add("algorithm").Bulk(vector.has_graph ? "HNSW" : "FLAT");
    all.Add("data_type").Bulk(VectorOptions::kTypeNames[std::to_underlying(vector.type)]);
    all.AddCount("dim", vector.dimensions);
    all.Add("distance_metric").Bulk(VectorOptions::kMetricNames[std::to_underlying(vector.metric)]);
    if (vector.has_graph) all.AddCount("M", vector.links);
    if (vector.has_graph) all.AddCount("ef_construction", vector.ef_construction);
    if (vector.has_graph) all.AddCount("ef_runtime", vector.ef_runtime);
  }
  const bool is_as_written =
      field.sorts_as_written || !field.has_strings() || field.is_case_sensitive;
  const std::pair<std::string_view, bool> options[] = {{"CASESENSITIVE", field.is_case_sensitive},
                                                       {"SORTABLE", field.is_sortable},
                                                       {"UNF", field.is_sortable && is_as_written},
                                                       {"NOSTEM", field.has_no_stems},
                                                       {"NOINDEX", field.is_unindexed},
                                                       {"WITHSUFFIXTRIE", field.has_suffix_trie},
                                                       {"INDEXEMPTY", field.indexes_empty},
                                                       {"INDEXMISSING", field.indexes_missing}};
  std::vector<std::string_view> flags;
  for (const auto& [name, is_set] : options) {
    if (is_set) flags.push_back(name);
  }
  if (HasMaps(reply)) all.AddList("flags", flags);
  all.End(flags);
}

void AddSizes(const SearchIndex& index, NamedValues& all) {
  const Dictionary& dictionary = index.contents().dictionary();
  const IndexContents::Memory memory = index.contents().memory();
  const auto add_ratio = [&all](std::string_view name, uint64_t part, uint64_t whole) {
    all.Add(name).Double(whole == 0 ? 0 : static_cast<double>(part) / static_cast<double>(whole));
  };
  all.AddCount("max_doc_id", index.end());
  all.AddCount("num_terms", dictionary.size());
  all.AddCount("num_records", dictionary.postings());
  all.AddMebibytes("inverted_sz_mb", memory.terms);
  all.AddMebibytes("vector_index_sz_mb", memory.vectors);
  all.AddCount("total_inverted_index_blocks", dictionary.size());
  all.AddMebibytes("offset_vectors_sz_mb", memory.tokens);
  all.AddMebibytes("doc_table_size_mb", index.memory_of_documents());
  all.AddMebibytes("sortable_values_size_mb", memory.columns);
  for (const char* const name : {"key_table_size_mb", "tag_overhead_sz_mb", "text_overhead_sz_mb"})
    all.AddMebibytes(name, 0);  // they are a part of those above
  all.AddMebibytes("total_index_memory_sz_mb", index.memory_bytes());
  all.AddMebibytes("geoshapes_sz_mb", 0);
  add_ratio("records_per_doc_avg", dictionary.postings(), index.size());
  add_ratio("bytes_per_record_avg", memory.terms, dictionary.postings());
  add_ratio("offsets_per_term_avg", memory.tokens / sizeof(Token), dictionary.postings());
  add_ratio("offset_bits_per_record_avg", 8 * memory.tokens, dictionary.postings());
}

void AddStatistics(const SearchIndex& index, const IndexFigures& figures, NamedValues& all) {
  NamedValues collector(all.Add("gc_stats"));
  collector.AddCount("bytes_collected", 0);  // there is no collector
  collector.End();
  NamedValues cursors(all.Add("cursor_stats"));
  cursors.AddCount("global_idle", figures.all_cursors);
  cursors.AddCount("global_total", figures.all_cursors);
  cursors.AddCount("index_capacity", kMostCursors);
  cursors.AddCount("index_total", figures.cursors);
  cursors.End();
  if (index.definition().stop_words) all.AddList("stopwords_list", *index.definition().stop_words);
  const auto& [key, why] = index.last_unfit();
  NamedValues errors(all.Add("Index Errors"));
  errors.AddCount("indexing failures", figures.unfit);
  errors.Add("last indexing error").Bulk(why.empty() ? "N/A" : why);
  errors.Add("last indexing error key").Bulk(why.empty() ? "N/A" : key);
  errors.End();
  all.AddCount("unlinked_vectors", index.contents().unlinked_vectors());
}

}  // namespace

RowFormat RowFormat::Of(const SearchRequest& request) {
  const bool has_hits = request.setting.kind == SearchKind::kSearch;
  return {has_hits ? std::optional(request.hit.parts()) : std::nullopt, request.shown,
          request.all_fields};
}

void RowFormat::WriteHead(uint64_t total, size_t rows, resp::ReplyWriter& reply) const {
  if (!HasMaps(reply)) {
    reply.Array(1 + rows * parts_of_hit.value_or(1));
    return reply.Integer(static_cast<int64_t>(total));
  }
  reply.Map(5);
  reply.SimpleString("attributes");
  reply.Array(0);
  reply.SimpleString("format");
  reply.SimpleString("STRING");
  reply.SimpleString("results");
  reply.Array(rows);
}

void RowFormat::WriteRow(const SearchRow& row, resp::ReplyWriter& reply) const {
  if (parts_of_hit)
    return reply.Raw(row.back().text() == nullptr ? "" : std::string_view(*row.back().text()));
  if (HasMaps(reply)) {
    reply.Map(2);
    reply.SimpleString("extra_attributes");
  }
  NamedValues values(reply);
  for (const auto& [name, column] : shown) {
    if (!row[column].is_missing()) row[column].Write(values.Add(name));
  }
  const SearchValue::List* const others = all_fields ? row[*all_fields].list() : nullptr;
  for (size_t i = 0; others != nullptr && i + 1 < others->size(); i += 2) {
    const std::string* const name = (*others)[i].text();
    if (name != nullptr && !std::ranges::contains(shown, *name, &NamedColumn::name))
      (*others)[i + 1].Write(values.Add(*name));
  }
  values.End();
  if (!HasMaps(reply)) return;
  reply.SimpleString("values");
  reply.Array(0);
}

void RowFormat::WriteEnd(uint64_t total, resp::ReplyWriter& reply) {
  if (!HasMaps(reply)) return;
  reply.SimpleString("total_results");
  reply.Integer(static_cast<int64_t>(total));
  reply.SimpleString("warning");
  reply.Array(0);
}

void WriteIndexInfo(std::string_view name, const SearchIndex& index, const IndexFigures& figures,
                    resp::ReplyWriter& reply) {
  const IndexDefinition& definition = index.definition();
  NamedValues all(reply);
  all.Add("index_name").Bulk(name);
  all.AddList("index_options", definition.options);
  WriteDefinition(definition, all.Add("index_definition"));
  all.Add("attributes").Array(definition.fields.size());
  for (const IndexField& field : definition.fields) WriteAttribute(field, reply);
  all.AddCount("num_docs", figures.documents);
  AddSizes(index, all);
  all.AddCount("hash_indexing_failures", figures.unfit);
  all.Add("total_indexing_time").Double(0);  // it is not measured
  all.AddCount("indexing", figures.built ? 1 : 0);
  all.Add("percent_indexed").Double(figures.built.value_or(1));
  all.AddCount("number_of_uses", figures.uses);
  all.AddCount("cleaning", 0);
  AddStatistics(index, figures, all);
  all.End();
}

}  // namespace cartwheel::server
