// One command's work on one JSON document. After an error it changes nothing, and its reply becomes
// that error.
#pragma once

#include <optional>
#include <string_view>

#include "server/json/json_editor.h"
#include "server/json/json_search.h"
#include "server/ops/json.h"

namespace cartwheel::server {

class JsonCall {
 public:
  // The references must outlive this object. `turn` differs for the calls of one command.
  JsonCall(const JsonOp& of, const OpInput& input, OpOutput& output, size_t key, uint64_t turn = 0)
      : op(of),
        in(input),
        out(output),
        reply(output.reply),
        document(*input.collections[key]),
        search(document, of.rules),
        key_(key),
        random_(input.random + turn) {}

  bool ok() const { return document.ok(); }
  bool exists() const { return in.values[key_].has_value(); }
  bool is_of_valkey() const { return op.rules.is_of_valkey; }
  bool is_resp3() const { return reply.protocol() == resp::Protocol::kResp3 && !is_of_valkey(); }
  void Fail(std::string_view code, std::string_view text) {
    document.Fail({code, std::string(text)});
  }
  // Returns false, with an error, if the key does not exist.
  bool NeedKey();

  // The key is argument 0. A path that is left out is the root.
  JsonPath PathAt(size_t index) const {
    return {index < op.args.size() ? op.args[index] : ".", op.rules};
  }
  int64_t IntegerAt(size_t index, int64_t otherwise = 0);
  // After an error it returns null.
  JsonTree TreeAt(size_t index);

  // Returns the matches, for a write each only once. It is an error if a legacy path has none of
  // this kind.
  JsonNodes Matches(const JsonPath& path, std::optional<JsonKind> kind);
  // Calls `answer` for each match of this kind, which writes one reply. A JSONPath gets an array of
  // these, with null for other kinds. A legacy path gets the first reply of a read, or the last one
  // of a write.
  void AnswerEach(const JsonPath& path, std::optional<JsonKind> kind, const auto& answer) {
    const JsonNodes matches = Matches(path, kind);
    if (!path.is_legacy) reply.Array(matches.size());
    const size_t began = reply.size();
    for (size_t i = 0; i < matches.size() && HasRoom(began); ++i) {
      if (kind && matches[i].kind() != kind) {
        if (!path.is_legacy) reply.Null();
        continue;
      }
      if (path.is_legacy) reply.TakeBack(began, reply.size());
      answer(matches[i]);
      if (path.is_legacy && op.access == Access::kRead) return;
    }
  }
  // Returns ok(). It is an error if the reply has grown too much since it had this size.
  bool HasRoom(size_t began);

  JsonEditor& editor() { return editor_ ? *editor_ : editor_.emplace(document, op.rules, random_); }
  // This needs no look at the old values. The key keeps its expiry.
  void ReplaceDocument(const JsonTree& tree);
  // The same for a text that is too long for one turn. Its errors come with its slices.
  void ReplaceDocumentInSlices(std::string_view json, std::string_view event);
  void DeleteDocument() { whole_ = cluster::Change::Delete(); }
  // Checks the changes against the limits. Returns whether there are any, and no error.
  bool Check() { return ok() && (whole_ || (editor_ && editor_->Finish())); }
  // Makes the changes. `event` is a literal.
  void Commit(std::string_view event);

  const JsonOp& op;
  const OpInput& in;
  OpOutput& out;
  resp::ReplyWriter& reply;
  JsonDocument document;
  JsonSearch search;

 private:
  void Tell(std::string_view event) const;

  size_t key_;
  uint64_t random_;
  std::optional<JsonEditor> editor_;
  std::optional<cluster::Change> whole_;
};

// As JSON.TYPE says it.
std::string_view NameOfJsonType(const JsonNode& node);

}  // namespace cartwheel::server
