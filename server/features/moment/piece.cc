#include "server/features/moment/piece.h"

#include <utility>

#include "cluster/record/container_codec.h"

namespace cartwheel::server {

void AppendPiece(const Piece& piece, std::string& out) {
  cluster::ByteWriter writer(out);
  writer.U8(std::to_underlying(piece.kind)).Bytes(piece.store_key);
  if (piece.is_page()) cluster::PutRange(piece.range, [&](uint64_t word) { writer.U64(word); });
  writer.Bytes(piece.container);
}

std::optional<Piece> TakePiece(cluster::ByteReader& in) {
  if (in.empty()) return std::nullopt;
  Piece piece{.kind = Piece::Kind{in.U8()}, .store_key = in.Bytes()};
  if (piece.is_page()) piece.range = cluster::TakeRange([&in] { return in.U64(); });
  piece.container = in.Bytes();
  const auto parts = cluster::DecodeStoreKey(piece.store_key);
  in.Require(piece.kind >= Piece::Kind::kRecord && piece.kind <= Piece::Kind::kEndOfPages &&
             parts && !parts->page && piece.range.first <= piece.range.last);
  return in.ok() ? std::optional(piece) : std::nullopt;
}

bool DecodeContainer(std::string_view bytes, cluster::Container& out) {
  if (bytes.empty()) bytes = cluster::kEmptyContainer;
  return cluster::TakeFromMessage(bytes, out) && bytes.empty();
}

std::string FirstStoreKeyOf(size_t partition, cluster::Database database) {
  return cluster::StoreKeyPrefix(
      static_cast<cluster::Slot>(partition * cluster::kSlotsPerPartition), database, 0);
}

}  // namespace cartwheel::server
