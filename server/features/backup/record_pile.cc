#include "server/features/backup/record_pile.h"

#include <utility>

#include "cluster/record/container_codec.h"
#include "cluster/record/pages.h"
#include "server/text/crc64.h"

namespace cartwheel::server {
namespace {

constexpr auto kPiled = storage::Keyspace::kData;
constexpr size_t kPlaceBytes = 24;

std::string BytesOfPlace(cluster::ItemPlace place) {
  std::string bytes(kPlaceBytes, '\0');
  cluster::StoreBig<8>(place.coarse, bytes.data());
  cluster::StoreBig<8>(place.fine, &bytes[8]);
  cluster::StoreBig<8>(place.tiebreak, &bytes[16]);
  return bytes;
}

cluster::ItemPlace PlaceInBytes(std::string_view bytes) {
  return cluster::ItemPlace(cluster::LoadBig<8>(bytes.data()), cluster::LoadBig<8>(&bytes[8]),
                            cluster::LoadBig<8>(&bytes[16]));
}

// A page's key is this prefix and its last place. Its value is its first place and its container.
// A second hash stands for the name, since an engine orders very long keys in another way.
std::string PrefixOfPages(std::string_view root) {
  std::string prefix(root.substr(0, cluster::kStoreKeyPrefix));
  prefix[2] = static_cast<char>(cluster::PagesOf(static_cast<cluster::Database>(root[2])));
  cluster::ByteWriter(prefix).U64(Crc64(root));
  return prefix;
}

std::string BytesOfContainer(const cluster::Container& container) {
  std::string bytes;
  if (container.paging || !container.IsDeleted()) cluster::EncodeToMessage(container, bytes);
  return bytes;
}

}  // namespace

bool RecordPile::Add(const Piece& piece) {
  switch (piece.kind) {
    using enum Piece::Kind;
    case kRecord: AddRecord(piece); break;
    case kPage: AddPage(piece); break;
    case kDropDatabase:
    case kDropPartition: Drop(piece); break;
    case kCountedPage:
    case kEndOfPages: return false;
  }
  return is_sound_;
}

void RecordPile::Drop(const Piece& piece) {
  const size_t partition = cluster::PartitionOf(cluster::SlotIn(piece.store_key));
  const std::string end = FirstStoreKeyOf(partition + 1);
  std::vector<std::string> keys;
  auto cursor = engine_.NewCursor(kPiled);
  cursor->StopAt(end);
  for (cursor->Seek(FirstStoreKeyOf(partition)); cursor->Valid() && cursor->key() < end;
       cursor->Next()) {
    if (piece.kind == Piece::Kind::kDropPartition ||
        cursor->key()[2] % cluster::kMaxDatabases == piece.ref().database)
      keys.emplace_back(cursor->key());
  }
  cursor.reset();
  for (const std::string& key : keys) engine_.Delete(kPiled, key);
}

void RecordPile::AddRecord(const Piece& piece) {
  const std::string_view root = piece.store_key;
  if (const auto before = engine_.Get(kPiled, root); !before) {
    if (piece.container.empty()) return;
  } else if (cluster::PeekIsRoot(piece.container)) {
    cluster::PeekIsRoot(*before) ? Sweep(root, *before, piece.container) : MakePaged(root);
  } else if (cluster::PeekIsRoot(*before)) {
    for (const cluster::PageRange range : RangesIn(root, {})) TakePage(root, range);
  }
  piece.container.empty() ? engine_.Delete(kPiled, root)
                          : engine_.Put(kPiled, root, piece.container);
}

void RecordPile::AddPage(const Piece& piece) {
  const std::string_view root = piece.store_key;
  const auto record = engine_.Get(kPiled, root);
  if (!record && piece.container.empty()) return;
  if (!record || !cluster::PeekIsRoot(*record)) MakePaged(root);
  for (const cluster::PageRange range : RangesIn(root, piece.range)) {
    const std::string old = TakePage(root, range);
    const auto keep = [&](cluster::PageRange part) {
      PutPage(root, part, BytesOfContainer(cluster::PartOf(Decode(old), part)));
    };
    if (range.first < piece.range.first) keep({range.first, piece.range.first.previous()});
    if (range.last > piece.range.last) keep({piece.range.last.next(), range.last});
  }
  PutPage(root, piece.range, piece.container);
}

void RecordPile::MakePaged(std::string_view root) {
  const std::string bytes(engine_.Get(kPiled, root).value_or(""));
  cluster::Container paged = cluster::AsPaged(Decode(bytes));
  for (const cluster::Page& page : std::exchange(paged.paging->pages, {}))
    PutPage(root, page.range, BytesOfContainer(page.container));
  engine_.Put(kPiled, root, BytesOfContainer(paged));
}

// An owner forgets cleared dots after it has swept its own pages. The pages here may be those of
// another owner, from before its sweep.
void RecordPile::Sweep(std::string_view root, std::string_view old_record,
                       std::string_view new_record) {
  const auto cleared_in = [this](std::string_view record) {
    const cluster::Container container = Decode(record);
    return container.paging ? cluster::DecodeCleared(container.paging->cleared)
                            : cluster::ClearedDots();
  };
  const cluster::ClearedDots cleared = cleared_in(old_record);
  for (const cluster::PageRange forgotten : cleared_in(new_record).RangesWithNews(cleared)) {
    for (const cluster::PageRange range : RangesIn(root, forgotten)) {
      const std::string bytes = TakePage(root, range);
      cluster::Container page = Decode(bytes);
      cluster::DropCleared(page, cleared);
      PutPage(root, range, BytesOfContainer(page));
    }
  }
}

std::vector<cluster::PageRange> RecordPile::RangesIn(std::string_view root,
                                                     cluster::PageRange range) {
  std::vector<cluster::PageRange> ranges;
  ForEachPage(root, range, [&](cluster::PageRange found, std::string_view) {
    ranges.push_back(found);
    return found.last < range.last;
  });
  return ranges;
}

std::string RecordPile::TakePage(std::string_view root, cluster::PageRange range) {
  const std::string key = PrefixOfPages(root) + BytesOfPlace(range.last);
  std::string value(engine_.Get(kPiled, key).value_or(""));
  engine_.Delete(kPiled, key);
  return value.erase(0, kPlaceBytes);
}

void RecordPile::PutPage(std::string_view root, cluster::PageRange range,
                         std::string_view container) {
  if (!container.empty())
    engine_.Put(kPiled, PrefixOfPages(root) + BytesOfPlace(range.last),
                BytesOfPlace(range.first).append(container));
}

// Returns false as soon as `each` does.
bool RecordPile::ForEachPage(
    std::string_view root, cluster::PageRange range,
    const std::function<bool(cluster::PageRange, std::string_view)>& each) {
  const std::string prefix = PrefixOfPages(root);
  const auto cursor = engine_.NewCursor(kPiled);
  cursor->StopAt(prefix + BytesOfPlace(cluster::kLastPlace) + '\0');
  for (cursor->Seek(prefix + BytesOfPlace(range.first));
       cursor->Valid() && cursor->key().starts_with(prefix); cursor->Next()) {
    const cluster::PageRange found{PlaceInBytes(cursor->value()),
                                   PlaceInBytes(cursor->key().substr(prefix.size()))};
    if (found.first > range.last) break;
    if (!each(found, cursor->value().substr(kPlaceBytes))) return false;
  }
  return true;
}

cluster::Container RecordPile::Decode(std::string_view bytes) {
  cluster::Container container;
  is_sound_ &= DecodeContainer(bytes, container);
  return container;
}

void RecordPile::ForEach(const std::function<bool(const Piece&)>& each) {
  using enum Piece::Kind;
  const auto cursor = engine_.NewCursor(kPiled);
  for (cursor->Seek({}); cursor->Valid(); cursor->Next()) {
    const std::string_view key = cursor->key();
    if (cluster::IsPageKey(key)) continue;
    if (!each({kRecord, key, {}, cursor->value()})) return;
    if (!cluster::PeekIsRoot(cursor->value())) continue;
    for (const Piece::Kind kind : {kCountedPage, kPage}) {
      if (!ForEachPage(key, {}, [&](cluster::PageRange range, std::string_view page) {
            return each({kind, key, range, page});
          }))
        return;
    }
    if (!each({kEndOfPages, key})) return;
  }
}

}  // namespace cartwheel::server
