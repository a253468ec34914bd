// Makes the pieces of this node's frozen records, a few at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/replica/page_directory.h"
#include "cluster/replica/vnodes.h"
#include "server/features/moment/frozen_records.h"
#include "server/features/moment/moment_messages.h"
#include "server/features/moment/piece.h"

namespace cartwheel::server {

class PieceMaker {
 public:
  // Returns a partition's entries in the ChangeJournal, or nullopt if they are not known.
  using ChangesOf = std::function<std::optional<std::string_view>(cluster::Partition)>;

  // Both references must outlive this object.
  PieceMaker(const FrozenRecords& records, cluster::Vnodes& vnodes)
      : records_(records), vnodes_(vnodes) {}

  Pieces Make(const AskPieces& ask, const ChangesOf& changes_of);

 private:
  // These return false if they stop before their end.
  bool AddAll(Reading reading);
  bool AddPagesOf(std::string_view root);
  bool AddChanges(std::optional<std::string_view> entries);
  bool Fail(std::string error);

  void AddChange(std::string_view entry);
  void AddDrop(cluster::Database database);
  std::optional<Piece> PieceOf(std::string_view store_key, std::optional<std::string_view> record);
  void LoadDirectory(std::string_view root);
  bool is_full() const { return spent_ >= budget_ || !out_.error.empty(); }

  const FrozenRecords& records_;
  cluster::Vnodes& vnodes_;
  Pieces out_;
  uint64_t budget_ = 0;
  uint64_t spent_ = 0;  // the bytes that were looked at
  std::string root_of_directory_;
  std::optional<cluster::PageDirectory> directory_;
  cluster::Container container_;  // a reused buffer, as are the next two
  std::string encoded_;
  std::string root_;
};

}  // namespace cartwheel::server
