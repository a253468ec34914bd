// Reads the fields of one hash or JSON document in this node's replica. All that it returns is
// valid until it opens another key, or the replica changes.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <forward_list>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/record/changing_collection.h"
#include "cluster/replica/replica.h"
#include "server/json/json_document.h"
#include "server/search/budget.h"
#include "server/search/index_definition.h"
#include "server/search/search_value.h"

namespace cartwheel::server {

// What a document has for a field. JSON may have several values.
struct FieldValues {
  // Texts, tags, or vectors in the form of vector_bytes.h.
  boost::container::small_vector<std::string_view, 1> strings;
  // Numbers, or places in the form of NumberOfPlace.
  boost::container::small_vector<double, 1> numbers;

  bool empty() const { return strings.empty() && numbers.empty(); }
};

class DocumentReader {
 public:
  enum class Found : uint8_t { kNothing, kDocument, kDamage };

  // `replica` must outlive this object.
  explicit DocumentReader(cluster::Replica& replica) : replica_(replica) {}

  // Call before each slice. All reading is charged to `budget`, until End.
  void Begin(int64_t now_ms, Budget& budget);
  void End();
  int64_t now_ms() const { return now_ms_; }

  void Prefetch(std::span<const cluster::KeyRef> keys);
  // Takes a stored name. A key of another type is nothing.
  Found Open(std::string_view key, bool is_json);
  // Returns the name of a damaged key that was met since the last call, or nullopt.
  std::optional<std::string> TakeDamage();

  // ---- the open document

  // The error says why the value does not fit the field.
  OrError<> Read(const IndexField& field, FieldValues& out);
  // Returns the first value. A string of JSON has no quotes, and an object or array is its JSON.
  // With `as_numbers`, a number of JSON is a number, and otherwise its text.
  SearchValue Show(const FieldPath& path, bool as_numbers);
  // Returns an array of all that the path matches, as JSON.
  SearchValue ShowAll(const FieldPath& path);
  // Calls `each` for the fields of a hash, or with "$" for the whole of a JSON document.
  void ForEachField(const std::function<void(std::string_view, std::string_view)>& each);
  // Returns when the fields that were read change without a write, or INT64_MAX.
  int64_t Deadline();
  // Whether a page could not be read. The results since Open are worthless then.
  bool HasMetDamage();

 private:
  bool IsLive(const cluster::Item& item) const;
  std::optional<std::string_view> FieldOfHash(std::string_view name);
  OrError<> ReadJson(const IndexField& field, FieldValues& out);
  OrError<> AddJson(const IndexField& field, const JsonNode& node, FieldValues& out);
  OrError<> AddJsonVector(const VectorOptions& options, const JsonNode& array, FieldValues& out);
  OrError<> AddText(const IndexField& field, std::string_view text, FieldValues& out);
  JsonNodes Find(const FieldPath& path);
  std::string JsonOf(const JsonNode& node);

  cluster::Replica& replica_;
  int64_t now_ms_ = 0;
  Budget* budget_ = nullptr;
  std::optional<std::string> damaged_;

  std::string key_;
  cluster::Loaded loaded_;
  std::unique_ptr<cluster::ChangingCollection> items_;  // nullptr while no document is open
  bool is_json_ = false;
  std::optional<JsonDocument> json_;
  std::forward_list<std::string> converted_;
  int64_t deadline_ms_ = INT64_MAX;
  bool has_lasting_field_ = false;
};

}  // namespace cartwheel::server
