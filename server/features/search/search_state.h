// The objects that make up search. Each refers only to those before it.
#pragma once

#include <cstdint>

#include "server/features/search/definition_waits.h"
#include "server/features/search/index_room.h"
#include "server/features/search/search_calls.h"
#include "server/features/search/served_shares.h"

namespace cartwheel::server {

struct SearchState {
  SearchState(Server& server, const CoreParts& core);

  // Runs `work` as a slice: the indexes know which keys are stale, and the reader is ready.
  void InSlice(Budget& budget, Now now, const auto& work) {
    indexer.ReadFeed();
    indexer.reader().Begin(now.unix_ms(), budget);
    work();
    indexer.reader().End();
  }

  Clients& clients;
  Indexer indexer;
  const SearchParts parts;
  SharedIndexes definitions;
  LaterReplies replies;
  DefinitionWaits waits;
  SearchCalls calls;
  ServedShares shares;
  DocumentEraser eraser;
  IndexRoom room;

  int64_t slice_ns = 1'000'000;
  int64_t spent_by_commands_ns = 0;  // in this turn
};

}  // namespace cartwheel::server
