// Keeps the indexes within search-max-memory. Past it, maxmemory-policy chooses documents to
// delete. If it finds none, commands that add to a document are refused.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/features/search/document_eraser.h"
#include "server/features/search/share.h"
#include "server/invoke/space_limits.h"

namespace cartwheel::server {

class IndexRoom {
 public:
  // All references must outlive this object.
  IndexRoom(const SearchParts& parts, SpaceLimits& space, Statistics& statistics,
            DocumentEraser& eraser, uint64_t seed)
      : parts_(parts),
        space_(space),
        statistics_(statistics),
        eraser_(eraser),
        random_state_(seed) {}

  // 0 means that there is none.
  uint64_t limit() const;
  // Call ten times a second.
  void Inspect(Now now);

 private:
  std::vector<std::string> ChooseVictims(uint64_t bytes, int64_t now_ms);
  std::optional<DocumentId> ChooseVictim(const SearchIndex& index, int64_t now_ms);

  const SearchParts& parts_;
  SpaceLimits& space_;
  Statistics& statistics_;
  DocumentEraser& eraser_;
  uint64_t random_state_;
  bool is_evicting_ = false;
};

}  // namespace cartwheel::server
