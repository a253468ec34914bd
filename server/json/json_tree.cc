#include "server/json/json_tree.h"

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/monotonic_resource.hpp>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include "server/json/json_item.h"

namespace cartwheel::server {
namespace {

// The names are those that boost::json::basic_parser calls.
// NOLINTBEGIN(readability-identifier-naming, readability-convert-member-functions-to-static)
class TreeBuilder {
 public:
  using Error = boost::system::error_code;
  using Text = boost::json::string_view;
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;

  TreeBuilder(JsonTree& root, uint64_t most_bytes) : root_(root), most_bytes_(most_bytes) {}

  bool on_document_begin(Error&) { return true; }
  bool on_document_end(Error&) { return true; }
  bool on_comment_part(Text, Error&) { return true; }
  bool on_comment(Text, Error&) { return true; }
  bool on_array_begin(Error& error) {
    open_.emplace_back(&NextValue())->emplace_array();
    return Count(kOfContainer, error);
  }
  bool on_object_begin(Error& error) {
    open_.emplace_back(&NextValue())->emplace_object();
    return Count(kOfContainer, error);
  }
  bool on_array_end(size_t, Error&) { return Close(); }
  bool on_object_end(size_t, Error&) { return Close(); }
  bool on_key_part(Text part, size_t, Error& error) { return AddPart(part, key_, error); }
  bool on_key(Text part, size_t, Error& error) { return AddPart(part, key_, error); }
  bool on_string_part(Text part, size_t, Error& error) { return AddPart(part, text_, error); }
  bool on_string(Text part, size_t, Error& error) { return AddLeaf("\"", part, error); }
  bool on_number_part(Text part, Error& error) { return AddPart(part, text_, error); }
  bool on_int64(int64_t, Text part, Error& error) { return AddLeaf("", part, error); }
  bool on_uint64(uint64_t, Text part, Error& error) { return AddLeaf("", part, error); }
  bool on_double(double roughly, Text part, Error& error) {
    if (std::fabs(roughly) < 1e300 || std::isfinite(JsonDoubleIn(text_ + std::string(part))))
      return AddLeaf("", part, error);
    error = boost::json::error::exponent_overflow;
    return false;
  }
  bool on_bool(bool value, Error& error) { return AddLeaf("", value ? "true" : "false", error); }
  bool on_null(Error& error) { return AddLeaf("", "null", error); }

 private:
  static constexpr size_t kOfItem = kMemberNameAt + kBesideJsonItem;
  static constexpr size_t kOfContainer = 2 * kOfItem;

  JsonTree& NextValue() {
    if (open_.empty()) return root_;
    if (auto* const array = open_.back()->if_array()) return array->emplace_back(nullptr);
    JsonTree& member = open_.back()->get_object()[key_];
    key_.clear();
    return member;
  }
  bool Close() {
    open_.pop_back();
    return true;
  }
  bool AddPart(Text part, std::string& whole, Error& error) {
    whole += part;
    return Count(part.size(), error);
  }
  bool AddLeaf(Text mark, Text last_part, Error& error) {
    if (!Count(kOfItem + last_part.size(), error)) return false;
    NextValue().emplace_string().append(mark).append(text_).append(last_part);
    text_.clear();
    return true;
  }
  bool Count(size_t bytes, Error& error) {
    bytes_ += bytes;
    if (bytes_ > most_bytes_) error = boost::json::error::object_too_large;
    return bytes_ <= most_bytes_;
  }

  JsonTree& root_;
  uint64_t most_bytes_;
  uint64_t bytes_ = 0;
  std::vector<JsonTree*> open_;
  std::string key_;
  std::string text_;
};
// NOLINTEND(readability-identifier-naming, readability-convert-member-functions-to-static)

}  // namespace

std::expected<JsonTree, JsonError> ParseJsonTree(std::string_view json, const JsonRules& rules) {
  constexpr size_t kShortText = 64;
  JsonTree tree(json.size() <= kShortText
                    ? boost::json::storage_ptr()
                    : boost::json::make_shared_resource<boost::json::monotonic_resource>(4096));
  boost::json::parse_options options;
  options.max_depth = static_cast<size_t>(rules.most_depth) + 1;  // an empty array adds no level
  boost::json::basic_parser<TreeBuilder> parser(options, tree, rules.most_bytes);
  boost::system::error_code error;
  const size_t read = parser.write_some(false, json.empty() ? "" : json.data(), json.size(), error);
  if (!error && read == json.size()) return tree;
  if (error == boost::json::error::too_deep) return std::unexpected(JsonError::TooDeep(rules));
  if (error == boost::json::error::object_too_large)
    return std::unexpected(JsonError::TooLarge(rules));
  return std::unexpected(
      JsonError{"SYNTAXERR", "expected value in JSON: " + (error ? error.message() : "extra data") +
                                 " at byte " + std::to_string(read + 1)});
}

std::string_view TextOfTree(const JsonTree& tree) {
  if (const auto* const leaf = tree.if_string()) return {leaf->data(), leaf->size()};
  return tree.is_object() ? "{" : "[";
}

// The object is built anew, since each erasure that keeps the order would move all later members.
void MergeIntoTree(JsonTree& tree, const JsonTree& patch) {
  if (!patch.is_object()) return void(tree = patch);
  const boost::json::object& changes = patch.get_object();
  boost::json::object merged(tree.storage());
  if (auto* const old = tree.if_object()) {
    for (auto& member : *old) {
      const JsonTree* const change = changes.if_contains(member.key());
      if (change == nullptr || TextOfTree(*change) != "null")
        merged.emplace(member.key(), std::move(member.value()));
    }
  }
  for (const auto& change : changes) {
    if (TextOfTree(change.value()) != "null") MergeIntoTree(merged[change.key()], change.value());
  }
  tree = std::move(merged);
}

bool RoundArrays(JsonTree& tree, FloatFormat format) {
  if (auto* const object = tree.if_object())
    return std::ranges::all_of(*object,
                               [=](auto& member) { return RoundArrays(member.value(), format); });
  if (!tree.is_array()) return true;
  const bool are_numbers = std::ranges::all_of(tree.get_array(), [](const JsonTree& each) {
    return JsonNode{.text = TextOfTree(each)}.kind() == JsonKind::kNumber;
  });
  return std::ranges::all_of(tree.get_array(), [=](JsonTree& each) {
    if (!are_numbers) return RoundArrays(each, format);
    each.get_string() = format.JsonOf(JsonDoubleIn(TextOfTree(each)));
    return TextOfTree(each) != "null";
  });
}

}  // namespace cartwheel::server
