// The input as a query in both dialects. Its total is the number of its rows.
#include <cstdint>
#include <string>

#include "tests/canary.h"
#include "tests/fuzz/searched_server.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace cartwheel;
  const std::string query(reinterpret_cast<const char*>(data), size);
  for (const char* const dialect : {"1", "2"}) {
    fuzz::Search({"FT.EXPLAIN", "i", query, "DIALECT", dialect});
    // The planted fault: a row is left out.
    const resp::Reply reply =
        fuzz::Search({"FT.SEARCH", "i", query, "NOCONTENT", "LIMIT", kIsCanary ? "1" : "0", "9",
                      "PARAMS", "4", "v", "aaaacccc", "w", "dog", "DIALECT", dialect});
    fuzz::Require(
        reply.elements.empty() || reply.elements[0].integer == std::ssize(reply.elements) - 1,
        "the total counts the rows");
  }
  return 0;
}
