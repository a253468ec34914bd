// Gathers the changes of one command to a JSON document. The document shows none of them until they
// are made, so a command that fails changes nothing. Errors go to the document. A change within a
// value that is gone has no effect.
#pragma once

#include <boost/container/small_vector.hpp>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "server/json/json_document.h"
#include "server/json/json_tree.h"
#include "server/json/sorted_items.h"

namespace cartwheel::server {

class JsonEditor {
 public:
  // Both references must outlive this object. `random` differs for each editor of each node.
  JsonEditor(JsonDocument& document, const JsonRules& rules, uint64_t random)
      : document_(document), rules_(rules), random_(random) {}

  // Returns all items of a document, in the order of their names.
  static std::expected<cluster::ElementsChange, JsonError> NewDocument(const JsonTree& tree,
                                                                       const JsonRules& rules,
                                                                       uint64_t random);

  // These write the same items in slices of about so many bytes, in an editor of a document without
  // items. `tree` must outlive them, and loses its values as they are written, so that the document
  // is not in memory twice.
  void BeginDocument(JsonTree& tree, size_t slice_bytes);
  void WriteMore();
  void GiveUpDocument() { unwritten_.clear(); }
  bool has_written_all() const { return unwritten_.empty(); }
  // Afterwards: does about the work of such a slice. Returns false if nothing is left to free.
  bool FreeIds(size_t bytes);
  // Takes the items that have been written.
  void MoveItemsTo(SortedItems& items);

  void Replace(const JsonNode& node, const JsonTree& tree);
  void ReplaceWithLeaf(const JsonNode& node, std::string_view text);
  // The object has no such member yet.
  void AddMember(const JsonNode& object, std::string_view name, const JsonTree& tree);
  // `index` is at most the array's size.
  void Insert(const JsonNode& array, uint64_t index, std::span<const JsonTree> trees);
  // As RFC 7386 says: only a member of the patch removes by its null.
  void Merge(const JsonNode& node, const JsonTree& patch);
  // Returns false if the value was gone already.
  bool Remove(const JsonNode& node);
  void RemoveChildren(const JsonNode& node);
  bool IsGone(const JsonNode& node) const {
    return !emptied_.empty() && emptied_.contains(JsonIdIn(node.name));
  }

  // Call after the last change. Returns whether there are changes, and no error.
  bool Finish();
  // Ends the validity of the document.
  void MakeIn(cluster::Collection& items);

 private:
  // Why a value is written. A new element holds nothing that another node could create too.
  enum class Purpose : uint8_t { kSet, kElement };

  // The values of an object or array from the index `next` on.
  struct Within {
    const JsonTree* tree;
    JsonId id;
    size_t next;
    int depth;
    Purpose purpose;
  };

  void Write(std::string_view name, uint64_t ordinal, const JsonTree& tree, int depth,
             Purpose purpose);
  bool InsertWithMoves(const JsonNode& array, uint64_t index, std::span<const JsonTree> trees,
                       size_t too_long);
  void SortEdits();
  void WriteWithin(Within within);
  void WriteRun(const Within& at, std::string_view numbers);
  void WriteLeaf(std::string_view name, uint64_t ordinal, std::string_view text);
  JsonId BeginPieces(std::string_view name, uint64_t ordinal);
  void WritePiece(JsonId string, uint64_t index, std::string_view bytes);
  static void FreeWritten(const JsonTree& parent, size_t index);
  JsonId IdForObject(std::string_view name);
  JsonId DrawId(bool is_array);
  // Returns false if the id is taken already.
  bool TakeId(JsonId id);
  void Put(std::string_view name, uint64_t ordinal, std::string_view text);
  void Store(std::string_view name, uint64_t ordinal, std::string_view text);
  void Drop(std::string_view name);
  void Vacate(const JsonNode& node);
  void TakeFromRuns(JsonId array, std::span<const uint64_t> indexes);

  JsonDocument& document_;
  const JsonRules& rules_;
  uint64_t random_;
  uint64_t drawn_ = 0;
  std::string bytes_;
  size_t slice_bytes_ = SIZE_MAX;
  std::vector<Within> unwritten_;                        // left for the next slice
  boost::container::small_vector<ItemInText, 2> edits_;  // in `bytes_`; a removal has no value
  std::map<JsonId, std::pair<uint64_t, std::string_view>>
      anchors_;  // of objects that have got members
  // For each packed array, the indexes of the numbers that leave its runs.
  std::map<JsonId, std::vector<uint64_t>> leaving_;
  std::set<JsonId> emptied_;
  // The ids that this editor has given, without their last bit: the first and last of each run.
  std::map<uint64_t, uint64_t> taken_;
  uint64_t added_bytes_ = 0;
  uint64_t removed_bytes_ = 0;
};

}  // namespace cartwheel::server
