#include "server/features/moment/piece_maker.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/stored_name.h"
#include "cluster/record/block_record.h"
#include "cluster/record/container_codec.h"
#include "server/text/text.h"

namespace cartwheel::server {

Pieces PieceMaker::Make(const AskPieces& ask, const ChangesOf& changes_of) {
  constexpr uint64_t kMostBytes = 4UL << 20;
  out_ = {.next = ask.from};
  budget_ = std::clamp<uint64_t>(ask.bytes, 1, kMostBytes);
  spent_ = 0;
  MomentCursor& at = out_.next;
  while (at.partition < cluster::kPartitions) {
    const bool is_done =
        !HasPartition(ask.partitions, at.partition) ||
        (!is_full() && (ask.reading == Reading::kChanges ? AddChanges(changes_of(at.partition))
                                                         : AddAll(ask.reading)));
    if (!is_done) break;
    at = {.partition = static_cast<cluster::Partition>(at.partition + 1)};
  }
  return std::move(out_);
}

bool PieceMaker::Fail(std::string error) {
  out_.error = std::move(error);
  return false;
}

bool PieceMaker::AddAll(Reading reading) {
  if (records_.reader() == nullptr) return Fail("has no snapshot");
  MomentCursor& at = out_.next;
  const bool by_keys = reading == Reading::kKeys;
  if (at.store_key.empty()) {
    at.store_key = FirstStoreKeyOf(at.partition);
    if (!by_keys) AddDrop(cluster::kMaxDatabases);
  }
  const std::string end = FirstStoreKeyOf(at.partition + 1);
  const auto cursor = records_.reader()->NewCursor(storage::Keyspace::kData);
  cursor->StopAt(end);
  cursor->Seek(at.store_key);
  if (at.pass != 0 &&
      (!cursor->Valid() || cursor->key() != at.store_key || !cluster::PeekIsRoot(cursor->value())))
    return Fail("has another form of the collection that was being read");
  while (cursor->Valid() && cursor->key() < end) {
    const std::string_view key = cursor->key();
    at.store_key = key;
    if (is_full()) return false;
    if (by_keys && key.size() >= cluster::kStoreKeyPrefix && cluster::IsPageKey(key)) {
      cursor->Seek(cluster::StoreKeyPrefix(cluster::SlotIn(key) + 1, 0, 0));
      continue;
    }
    if (at.pass == 0) {
      const auto piece = PieceOf(key, cursor->value());
      if (piece && !piece->container.empty()) AppendPiece(*piece, out_.bytes);
      if (piece && by_keys && cluster::PeekIsRoot(cursor->value())) at.pass = 1;
    }
    if (at.pass != 0 && !AddPagesOf(key)) return false;
    cursor->Next();
  }
  return true;
}

// The first page may begin before the cursor, if another owner has sent the earlier ones.
bool PieceMaker::AddPagesOf(std::string_view root) {
  if (root != root_of_directory_) LoadDirectory(root);
  MomentCursor& at = out_.next;
  std::string page_key;
  for (; at.pass <= 2; ++at.pass, at.set_place(cluster::kFirstPlace)) {
    for (const auto* page = directory_->From(at.place()); page != nullptr;
         page = directory_->Behind(page->range)) {
      if (is_full()) return false;
      cluster::EncodePageKey(root, page->range, page_key);
      auto piece = PieceOf(page_key, records_.Get(page_key).value_or(""));
      if (!piece) return false;
      piece->range.first = std::max(page->range.first, at.place());
      if (at.pass == 1) piece->kind = Piece::Kind::kCountedPage;
      AppendPiece(*piece, out_.bytes);
      at.set_place(page->range.last.next());
    }
  }
  AppendPiece({Piece::Kind::kEndOfPages, root}, out_.bytes);
  at.pass = 0;
  return true;
}

// After damage no directory is stored, until a command uses the key.
void PieceMaker::LoadDirectory(std::string_view root) {
  root_of_directory_ = root;
  if (directory_.emplace().Load(*records_.reader(), root, 0)) return;
  const cluster::StoreKeyParts wanted = *cluster::DecodeStoreKey(root);
  const std::string first =
      cluster::StoreKeyPrefix(wanted.slot, cluster::PagesOf(wanted.database), 0);
  const auto cursor = records_.reader()->NewCursor(storage::Keyspace::kData);
  for (cursor->Seek(first); cursor->Valid() && cursor->key().starts_with(first.substr(0, 3));
       cursor->Next()) {
    const auto parts = cluster::DecodeStoreKey(cursor->key());
    if (!parts || parts->key != wanted.key) continue;
    const auto* const next = directory_->From(parts->page->first);
    if (next != nullptr && next->range.Overlaps(*parts->page))
      return void(Fail("has pages that overlap"));
    directory_->Set({*parts->page, 1, 1, 0});
  }
}

// The first pass has the flushes and the pages that are gone, and the second one all else. So a
// page that was split does not erase its parts.
bool PieceMaker::AddChanges(std::optional<std::string_view> entries) {
  MomentCursor& at = out_.next;
  if (!entries || at.offset > entries->size()) return Fail("has forgotten the changes");
  for (; at.pass < 2; ++at.pass, at.offset = 0) {
    while (at.offset < entries->size()) {
      if (is_full()) return false;
      cluster::ByteReader in(entries->substr(at.offset));
      AddChange(in.Bytes());
      at.offset = entries->size() - in.Rest().size();
    }
  }
  return true;
}

void PieceMaker::AddChange(std::string_view entry) {
  const bool erases = out_.next.pass == 0;
  ++spent_;
  if (entry.size() == 1 && erases) AddDrop(static_cast<cluster::Database>(entry[0]));
  if (entry.size() < cluster::kStoreKeyPrefix || (erases && !cluster::IsPageKey(entry))) return;
  const auto record = records_.Get(entry);
  spent_ += entry.size();
  if (cluster::IsPageKey(entry) && erases == record.has_value()) return;
  if (const auto piece = PieceOf(entry, record)) AppendPiece(*piece, out_.bytes);
}

void PieceMaker::AddDrop(cluster::Database database) {
  const bool is_all = database >= cluster::kMaxDatabases;
  const std::string first = FirstStoreKeyOf(out_.next.partition, is_all ? 0 : database);
  AppendPiece({is_all ? Piece::Kind::kDropPartition : Piece::Kind::kDropDatabase, first},
              out_.bytes);
}

// Returns nullopt for a block record, and after a failure. The piece is valid until the next call.
std::optional<Piece> PieceMaker::PieceOf(std::string_view store_key,
                                         std::optional<std::string_view> record) {
  spent_ += store_key.size() + record.value_or("").size();
  const auto parts = cluster::DecodeStoreKey(store_key);
  if (!parts) Fail("has a record with a damaged name");
  if (!parts || cluster::IsBlockRecord(parts->key)) return std::nullopt;
  encoded_.clear();
  if (record) {
    const auto& actors = vnodes_.ActorsOf(cluster::PartitionOf(parts->slot));
    if (!cluster::DecodeStored(store_key, *record, actors, container_)) {
      Fail(fmt::format("has a damaged record of the key {} of database {}",
                       Quoted(cluster::ClientNameOf(parts->key).substr(0, 128)), parts->database));
      return std::nullopt;
    }
    if (container_.paging || !container_.IsDeleted())
      cluster::EncodeToMessage(container_, encoded_);
  }
  if (!parts->page) return Piece{Piece::Kind::kRecord, store_key, {}, encoded_};
  cluster::EncodeStoreKey({parts->database, parts->key}, root_);
  return Piece{Piece::Kind::kPage, root_, *parts->page, encoded_};
}

}  // namespace cartwheel::server
