#include "server/json/json_tree.h"

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/monotonic_resource.hpp>
#include <cmath>
#include <optional>
#include <utility>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "server/json/json_item.h"

namespace cartwheel::server {
namespace {

void AppendNumbersOfRun(std::string_view run, boost::json::array& array) {
  for (TakeFirstNumber(run); !run.empty();) array.emplace_back(TakeFirstNumber(run));
}

// A value is its first byte, and then its text, or the number of its values and those. A member has
// its name before it.
void AppendFolded(const JsonTree& tree, cluster::ByteWriter& out) {
  if (const auto* const object = tree.if_object()) {
    out.U8('{').Varint(object->size());
    for (const auto& member : *object) AppendFolded(member.value(), out.Bytes(member.key()));
  } else if (const auto* const array = tree.if_array()) {
    out.U8('[').Varint(array->size());
    for (const JsonTree& element : *array) AppendFolded(element, out);
  } else {
    out.U8('"').Bytes(TextOfTree(tree));
  }
}

void TakeFolded(cluster::ByteReader& in, JsonTree& tree) {
  const uint8_t kind = in.U8();
  if (kind == '"') return void(tree = in.Bytes());
  const uint64_t size = in.Varint();
  if (kind == '[') {
    tree.emplace_array().resize(size);
    for (JsonTree& element : tree.get_array()) TakeFolded(in, element);
    return;
  }
  tree.emplace_object().reserve(size);
  for (uint64_t i = 0; i < size; ++i) {
    JsonTree& member = tree.get_object()[in.Bytes()];
    TakeFolded(in, member);
  }
}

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

  TreeBuilder(JsonTree& root, const JsonRules& rules, bool is_in_parts)
      : root_(root),
        most_bytes_(rules.most_bytes),
        folds_(is_in_parts),
        makes_pieces_(is_in_parts && rules.packs_arrays) {}

  bool on_document_begin(Error&) { return true; }
  bool on_document_end(Error&) { return true; }
  bool on_comment_part(Text, Error&) { return true; }
  bool on_comment(Text, Error&) { return true; }
  bool on_array_begin(Error& error) {
    Open().emplace_array();
    has_only_numbers_ = true;
    return Count(kOfContainer, error);
  }
  bool on_object_begin(Error& error) {
    Open().emplace_object();
    return Count(kOfContainer, error);
  }
  bool on_array_end(size_t size, Error& error) {
    constexpr size_t kLeastPacked = 64;
    has_only_numbers_&& size >= kLeastPacked ? EndRun() : EndNumbers();
    has_only_numbers_ = false;
    numbers_ = 0;
    return Close() && Count(0, error);
  }
  bool on_object_end(size_t, Error&) { return Close(); }
  bool on_key_part(Text part, size_t, Error& error) { return AddPart(part, key_, error); }
  bool on_key(Text part, size_t, Error& error) { return AddPart(part, key_, error); }
  bool on_string_part(Text part, size_t size, Error& error) {
    if (!AddPart(part, text_, error)) return false;
    if (IsInPieces(size)) CutPieces(JsonRules::kPieceBytes);
    return true;
  }
  bool on_string(Text part, size_t size, Error& error) {
    if (!IsInPieces(size)) return AddLeaf("\"", part, error);
    if (!AddPart(part, text_, error)) return false;
    CutPieces(1);
    pieces_ = nullptr;
    return true;
  }
  bool on_number_part(Text part, Error& error) { return AddPart(part, text_, error); }
  bool on_int64(int64_t, Text part, Error& error) { return AddNumber(part, error); }
  bool on_uint64(uint64_t, Text part, Error& error) { return AddNumber(part, error); }
  bool on_double(double roughly, Text part, Error& error) {
    if (std::fabs(roughly) < 1e300 || std::isfinite(JsonDoubleIn(text_ + std::string(part))))
      return AddNumber(part, error);
    error = boost::json::error::exponent_overflow;
    return false;
  }
  bool on_bool(bool value, Error& error) { return AddLeaf("", value ? "true" : "false", error); }
  bool on_null(Error& error) { return AddLeaf("", "null", error); }

 private:
  static constexpr size_t kOfItem = kMemberNameAt + kBesideJsonItem;
  static constexpr size_t kOfContainer = 2 * kOfItem;
  static constexpr size_t kLongText = 64UL << 10;

  JsonTree& NextValue() {
    if (open_.empty()) return root_;
    EndNumbers();
    if (auto* const array = open_.back()->if_array()) return array->emplace_back(nullptr);
    JsonTree& member = open_.back()->get_object()[key_];
    key_.clear();
    return member;
  }
  JsonTree& Open() {
    JsonTree& value = NextValue();
    open_.push_back(&value);
    if (folds_) opened_at_.push_back(bytes_);
    return value;
  }

  bool Close() {
    if (folds_) FoldIfWorthwhile();
    open_.pop_back();
    return true;
  }

  // A value that is one of the first in its parent waits to be folded with that.
  void FoldIfWorthwhile() {
    constexpr uint64_t kLeastOfParent = 4UL << 10;
    constexpr uint64_t kMostFolded = 256UL << 10;
    const uint64_t bytes = bytes_ - opened_at_.back();
    opened_at_.pop_back();
    if (opened_at_.empty() || bytes > kMostFolded || bytes_ - opened_at_.back() < kLeastOfParent)
      return;
    folded_.assign(1, kMarkOfFolded);
    cluster::ByteWriter out(folded_);
    AppendFolded(*open_.back(), out);
    *open_.back() = std::string_view(folded_);
  }

  bool AddPart(Text part, std::string& whole, Error& error) {
    whole += part;
    return Count(part.size(), error);
  }
  bool AddLeaf(Text mark, Text last_part, Error& error) {
    if (!Count(kOfItem + last_part.size(), error)) return false;
    boost::json::string& leaf = NextValue().emplace_string();
    leaf.reserve(mark.size() + text_.size() + last_part.size());
    leaf.append(mark).append(text_).append(last_part);
    text_.clear();
    if (text_.capacity() > kLongText) text_.shrink_to_fit();
    return true;
  }
  bool IsInPieces(size_t size) const {
    return makes_pieces_ && size > JsonRules::kLongestWholeString;
  }

  // Makes pieces of `text_` while it has at least so many bytes.
  void CutPieces(size_t least) {
    if (pieces_ == nullptr) pieces_ = &NextValue().emplace_array();
    size_t at = 0;
    for (; at + least <= text_.size(); at += JsonRules::kPieceBytes)
      pieces_->emplace_back(kMarkOfPiece + text_.substr(at, JsonRules::kPieceBytes));
    text_.erase(0, at);
  }

  bool AddNumber(Text last_part, Error& error) {
    if (!has_only_numbers_) return AddLeaf("", last_part, error);
    (run_ += ',').append(text_).append(last_part);
    text_.clear();
    if (++numbers_ % kNumbersInRun == 0) EndRun();
    return Count(1 + last_part.size(), error);
  }
  void EndRun() {
    if (!run_.empty()) open_.back()->get_array().emplace_back(std::string_view(run_));
    run_.clear();
  }
  // The numbers of the innermost array get a leaf each, unless that passes the limit.
  void EndNumbers() {
    has_only_numbers_ = false;
    if (numbers_ == 0) return;
    bytes_ += kOfItem * std::exchange(numbers_, 0);
    if (bytes_ > most_bytes_) return;
    UnpackRuns(*open_.back());
    AppendNumbersOfRun(run_, open_.back()->get_array());
    run_.clear();
  }
  bool Count(size_t bytes, Error& error) {
    bytes_ += bytes;
    if (bytes_ > most_bytes_) error = boost::json::error::object_too_large;
    return bytes_ <= most_bytes_;
  }

  JsonTree& root_;
  uint64_t most_bytes_;
  bool folds_;
  bool makes_pieces_;
  boost::json::array* pieces_ = nullptr;  // of the string that is being read
  uint64_t bytes_ = 0;
  std::vector<JsonTree*> open_;
  std::vector<uint64_t> opened_at_;  // `bytes_` at the beginning of each of these, if it folds
  std::string folded_;               // scratch, reused
  std::string key_;
  std::string text_;
  bool has_only_numbers_ = false;  // the innermost value is an array that has got nothing else
  uint64_t numbers_ = 0;           // in its runs, and in `run_`
  std::string run_;
};
// NOLINTEND(readability-identifier-naming, readability-convert-member-functions-to-static)

}  // namespace

class JsonTreeParser::Parser {
 public:
  Parser(const JsonRules& rules, bool has_arena, bool is_in_parts)
      : tree(has_arena ? boost::json::make_shared_resource<boost::json::monotonic_resource>(4096)
                       : boost::json::storage_ptr()),
        rules_(rules),
        parser_(OptionsOf(rules), tree, rules, is_in_parts) {}

  std::expected<void, JsonError> Parse(std::string_view part, bool is_last) {
    boost::system::error_code error;
    const size_t read =
        parser_.write_some(!is_last, part.empty() ? "" : part.data(), part.size(), error);
    read_ += read;
    if (!error && read == part.size()) return {};
    if (error == boost::json::error::too_deep) return std::unexpected(JsonError::TooDeep(rules_));
    if (error == boost::json::error::object_too_large)
      return std::unexpected(JsonError::TooLarge(rules_));
    return std::unexpected(JsonError{
        "SYNTAXERR", "expected value in JSON: " + (error ? error.message() : "extra data") +
                         " at byte " + std::to_string(read_ + 1)});
  }

  JsonTree tree;

 private:
  static boost::json::parse_options OptionsOf(const JsonRules& rules) {
    boost::json::parse_options options;
    options.max_depth = static_cast<size_t>(rules.most_depth) + 1;  // an empty array adds no level
    return options;
  }

  const JsonRules& rules_;
  boost::json::basic_parser<TreeBuilder> parser_;
  size_t read_ = 0;
};

std::expected<JsonTree, JsonError> ParseJsonTree(std::string_view json, const JsonRules& rules) {
  constexpr size_t kShortText = 64;
  JsonTreeParser::Parser parser(rules, json.size() > kShortText, /*is_in_parts=*/false);
  return parser.Parse(json, /*is_last=*/true).transform([&] { return std::move(parser.tree); });
}

JsonTreeParser::JsonTreeParser(const JsonRules& rules)
    : parser_(std::make_unique<Parser>(rules, /*has_arena=*/false, /*is_in_parts=*/true)) {}

JsonTreeParser::~JsonTreeParser() = default;

// No part ends within a character or an escape: Boost.JSON 1.81 overflows a buffer when it goes on
// from there.
std::expected<void, JsonError> JsonTreeParser::ParseSome(std::string_view& rest, size_t bytes) {
  constexpr size_t kEscapeBytes = 6;
  const auto is_within = [rest](size_t at) {
    return (rest[at] & 0xc0) == 0x80 || rest[at - 1] == '\\' ||
           rest.substr(at - kEscapeBytes, kEscapeBytes).contains("\\u");
  };
  size_t end = std::max(bytes, kEscapeBytes);
  while (end < rest.size() && is_within(end)) ++end;
  const std::string_view part = rest.substr(0, end);
  rest.remove_prefix(part.size());
  return parser_->Parse(part, /*is_last=*/rest.empty());
}

JsonTree& JsonTreeParser::tree() {
  return parser_->tree;
}

std::string_view TextOfTree(const JsonTree& tree) {
  if (const auto* const leaf = tree.if_string()) return {leaf->data(), leaf->size()};
  return tree.is_object() ? "{" : "[";
}

bool HasRuns(const JsonTree& tree) {
  const boost::json::array* const array = tree.if_array();
  return array != nullptr && !array->empty() && TextOfTree(array->front()).starts_with(',');
}

bool HasPieces(const JsonTree& tree) {
  const boost::json::array* const array = tree.if_array();
  return array != nullptr && !array->empty() &&
         TextOfTree(array->front()).starts_with(kMarkOfPiece);
}

void Unfold(JsonTree& leaf) {
  const JsonTree folded = std::move(leaf);
  cluster::ByteReader in(TextOfTree(folded).substr(1));
  TakeFolded(in, leaf);
}

void UnpackRuns(JsonTree& tree) {
  if (!HasRuns(tree)) return;
  boost::json::array numbers(tree.storage());
  for (const JsonTree& run : tree.get_array()) AppendNumbersOfRun(TextOfTree(run), numbers);
  tree = std::move(numbers);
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
    std::string rounded;
    for (std::string_view rest = TextOfTree(each); !rest.empty();) {
      const std::string_view number = TakeFirstNumber(rest);  // a run begins with a comma
      if (!number.empty()) rounded += format.JsonOf(JsonDoubleIn(number));
      if (!rest.empty()) rounded += ',';
    }
    each.get_string() = rounded;
    return !rounded.contains("null");
  });
}

}  // namespace cartwheel::server
