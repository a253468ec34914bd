#include "server/search/document_reader.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "cluster/replica/prefetcher.h"
#include "server/execute/stored_items.h"
#include "server/json/json_number.h"
#include "server/json/json_printer.h"
#include "server/json/json_search.h"
#include "server/search/argument_reader.h"
#include "server/search/expression_functions.h"
#include "server/search/number_column.h"
#include "server/search/vector_bytes.h"
#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

constexpr size_t kOpenDocumentNs = 900;
constexpr size_t kFindFieldNs = 100;
constexpr size_t kJsonValueNs = 60;
const JsonRules kRulesOfReader;

int64_t DeadlineOf(cluster::ExpireAt expire_at) {
  return expire_at == cluster::kNoExpiry ? INT64_MAX : expire_at;
}

}  // namespace

void DocumentReader::Begin(int64_t now_ms, Budget& budget) {
  End();
  now_ms_ = now_ms;
  budget_ = &budget;
}

void DocumentReader::End() {
  json_.reset();
  items_.reset();
  converted_.clear();
  budget_ = nullptr;
}

void DocumentReader::Prefetch(std::span<const cluster::KeyRef> keys) {
  replica_.prefetcher().Prefetch(keys);
}

DocumentReader::Found DocumentReader::Open(std::string_view key, bool is_json) {
  storage::Check(budget_ != nullptr, "a slice has begun");
  if (items_ != nullptr && key == key_ && is_json == is_json_) return Found::kDocument;
  budget_->Spend(kOpenDocumentNs);
  HasMetDamage();
  json_.reset();
  items_.reset();
  converted_.clear();
  key_ = key;
  is_json_ = is_json;
  items_ = LoadItems(replica_, {0, key_}, now_ms_, loaded_);
  if (!loaded_.shown) {
    damaged_ = key_;
    return Found::kDamage;
  }
  if (items_ != nullptr &&
      items_->type() != (is_json ? cluster::Type::kJson : cluster::Type::kHash))
    items_.reset();
  if (items_ == nullptr) return Found::kNothing;
  deadline_ms_ = DeadlineOf((*loaded_.shown)->expire_at);
  has_lasting_field_ = is_json;
  return Found::kDocument;
}

std::optional<std::string> DocumentReader::TakeDamage() {
  HasMetDamage();
  return std::exchange(damaged_, std::nullopt);
}

bool DocumentReader::HasMetDamage() {
  if (items_ == nullptr || !items_->is_damaged()) return false;
  damaged_ = key_;
  return true;
}

bool DocumentReader::IsLive(const cluster::Item& item) const {
  return now_ms_ <= DeadlineOf(item.expire_at);
}

std::optional<std::string_view> DocumentReader::FieldOfHash(std::string_view name) {
  const std::optional<cluster::Item> item = items_->Find(name);
  budget_->Spend(kFindFieldNs + (item ? item->value.size() / 16 : 0));
  if (!item || !IsLive(*item)) return std::nullopt;
  has_lasting_field_ |= item->expire_at == cluster::kNoExpiry;
  deadline_ms_ = std::min(deadline_ms_, DeadlineOf(item->expire_at));
  return item->value;
}

// A hash goes with its last field, whichever that is.
int64_t DocumentReader::Deadline() {
  constexpr size_t kFieldsAtOnce = 16;
  int64_t last_ms = 0;
  for (cluster::ScanPlace place = 0; !has_lasting_field_;) {
    place = items_->Scan(place, kFieldsAtOnce, [&](const cluster::Item& item) {
      last_ms = std::max(last_ms, DeadlineOf(item.expire_at));
    });
    budget_->Spend(kFieldsAtOnce * kFindFieldNs);
    has_lasting_field_ = last_ms == INT64_MAX;
    if (place == 0) return std::min(deadline_ms_, last_ms);
  }
  return deadline_ms_;
}

// Each path gets a JsonDocument of its own, since that bounds the work of one command.
JsonNodes DocumentReader::Find(const FieldPath& path) {
  json_.emplace(*items_);
  const uint64_t steps = json_->steps_left();
  JsonNodes nodes = JsonSearch(*json_, kRulesOfReader).Find(*path.json());
  budget_->Spend(4 * kFindFieldNs + kJsonValueNs * (steps - std::min(steps, json_->steps_left())));
  return nodes;
}

std::string DocumentReader::JsonOf(const JsonNode& node) {
  std::string json = JsonOfNode(*json_, node);
  budget_->Spend(4 * json.size());
  return json;
}

OrError<> DocumentReader::Read(const IndexField& field, FieldValues& out) {
  out.strings.clear();
  out.numbers.clear();
  if (is_json_) return ReadJson(field, out);
  const auto text = FieldOfHash(field.path.text());
  return text ? AddText(field, *text, out) : OrError<>();
}

OrError<> DocumentReader::AddText(const IndexField& field, std::string_view text,
                                  FieldValues& out) {
  if (field.type == IndexField::Type::kNumeric) {
    const auto number = ParseDouble(text);
    if (!number) return std::unexpected("Invalid numeric value: '" + Cited(text) + '\'');
    out.numbers.push_back(*number);
  } else if (field.type == IndexField::Type::kGeo) {
    const auto place = ParsePlace(text);
    if (!place) return std::unexpected("Invalid geo string: '" + Cited(text) + '\'');
    out.numbers.push_back(NumberOfPlace(*place));
  } else if (field.type != IndexField::Type::kVector) {
    out.strings.push_back(text);
  } else if (text.size() != BlobBytesOf(field.vector)) {
    return std::unexpected(fmt::format("Could not add vector with blob size {} (expected size {})",
                                       text.size(), BlobBytesOf(field.vector)));
  } else {
    out.strings.push_back(IsPlainVector(field.vector)
                              ? text
                              : converted_.emplace_front(PlainVectorOf(field.vector, text)));
  }
  return {};
}

OrError<> DocumentReader::ReadJson(const IndexField& field, FieldValues& out) {
  const JsonNodes matches = Find(field.path);
  OrError<> added;
  for (size_t i = 0; i < matches.size() && added; ++i) {
    const JsonNode& node = matches[i];
    const auto first =
        node.is_array() && !node.is_packed() ? json_->Element(node, 0) : std::nullopt;
    const bool is_one_vector =
        field.type == IndexField::Type::kVector && !(first && first->is_array());
    JsonNodes values;
    node.is_array() && !is_one_vector ? json_->Children(node, values) : values.push_back(node);
    budget_->Spend(kJsonValueNs * values.size());
    for (size_t j = 0; j < values.size() && added; ++j) added = AddJson(field, values[j], out);
  }
  return json_->ok() ? added : std::unexpected(json_->error().text);
}

OrError<> DocumentReader::AddJson(const IndexField& field, const JsonNode& node, FieldValues& out) {
  using enum IndexField::Type;
  const JsonKind kind = node.kind();
  if (kind == JsonKind::kNull) return {};
  if (kind == JsonKind::kArray && field.type == kVector)
    return AddJsonVector(field.vector, node, out);
  if (kind == JsonKind::kBoolean && field.type == kTag) return AddText(field, node.text, out);
  if (kind == JsonKind::kString && field.type != kNumeric && field.type != kVector)
    return AddText(
        field,
        node.is_in_pieces() ? converted_.emplace_front(json_->Whole(node).string()) : node.string(),
        out);
  if (kind != JsonKind::kNumber || field.type != kNumeric) {
    return std::unexpected(fmt::format("Invalid JSON type for a {} field",
                                       IndexField::kTypeNames[std::to_underlying(field.type)]));
  }
  out.numbers.push_back(JsonDoubleIn(node.text));
  return {};
}

OrError<> DocumentReader::AddJsonVector(const VectorOptions& options, const JsonNode& array,
                                        FieldValues& out) {
  if (const uint64_t size = json_->SizeOf(array); size != options.dimensions) {
    return std::unexpected(
        fmt::format("Invalid vector length. Expected {}, got {}", options.dimensions, size));
  }
  budget_->Spend(kJsonValueNs * options.dimensions);
  JsonNodes runs;
  json_->HasOnlyRuns(array) ? json_->ItemsWithin(array, runs) : json_->Children(array, runs);
  std::string& bytes = converted_.emplace_front();
  for (const JsonNode& run : runs) {
    if (run.kind() != JsonKind::kNumber) return std::unexpected("Invalid vector element");
    for (std::string_view numbers = run.text; !numbers.empty();)
      AppendToPlainVector(options, JsonDoubleIn(TakeFirstNumber(numbers)), bytes);
  }
  if (bytes.size() != PlainBytesOf(options)) return std::unexpected("Invalid vector element");
  out.strings.push_back(bytes);
  return {};
}

SearchValue DocumentReader::Show(const FieldPath& path, bool as_numbers) {
  if (!is_json_) {
    const auto text = FieldOfHash(path.text());
    return text ? SearchValue(std::string(*text)) : SearchValue();
  }
  const JsonNodes matches = Find(path);
  if (matches.empty()) return {};
  const JsonNode& node = matches[0];
  switch (node.kind()) {
    case JsonKind::kNull: return SearchValue::Null{};
    case JsonKind::kBoolean: return node.text[0] == 't' ? 1.0 : 0.0;
    case JsonKind::kString: return std::string(json_->Whole(node).string());
    case JsonKind::kNumber:
      if (as_numbers) return JsonDoubleIn(node.text);
      [[fallthrough]];
    default: return JsonOf(node);
  }
}

SearchValue DocumentReader::ShowAll(const FieldPath& path) {
  std::string json;
  for (const JsonNode& node : Find(path))
    json.append(json.empty() ? "[" : ",").append(JsonOf(node));
  return json.empty() ? SearchValue() : SearchValue(json + ']');
}

void DocumentReader::ForEachField(
    const std::function<void(std::string_view, std::string_view)>& each) {
  if (is_json_) return each("$", JsonOf(json_.emplace(*items_).Root()));
  items_->ForEach([&](const cluster::Item& item) {
    budget_->Spend(kFindFieldNs + item.value.size() / 8);
    if (IsLive(item)) each(item.name, item.value);
  });
}

}  // namespace cartwheel::server
