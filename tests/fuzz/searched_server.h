// A server with an index that has a field of each type, for the fuzzers of search.
#pragma once

#include <string>

#include "tests/fuzz/fuzzing.h"
#include "tests/server/search/search_tester.h"

namespace cartwheel::fuzz {

inline constexpr int64_t kSearchedDocuments = 3;

inline server::SearchTester& SearchedServer() {
  static auto* const tester = [] {
    auto* const it = new server::SearchTester();
    it->Say(
        "FT.CREATE i SCHEMA t TEXT SORTABLE u TEXT NOSTEM g TAG INDEXEMPTY INDEXMISSING n NUMERIC "
        "p GEO v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE");
    it->Say("HSET a t 'running dogs' u é g x,y n 1 p 1,2 v aaaabbbb");
    it->Say("HSET b t 'dogs run far' g '' n -inf v bbbbaaaa");
    it->Say("HSET c u dogs");
    return it;
  }();
  return *tester;
}

// Returns the reply, after which the index must be as it was.
inline resp::Reply Search(const server::SearchTester::Words& words) {
  resp::Reply reply = SearchedServer().Call(words);
  Require(reply.text != "(no reply)", "each request gets a reply");
  Require(SearchedServer().Find("*") == "a b c", "a request leaves the index alone");
  return reply;
}

}  // namespace cartwheel::fuzz
