// The lines of the input as the words of FT.SEARCH, of FT.AGGREGATE with its expressions, and of
// FT.CREATE. A definition that is accepted must come back from FT.INFO as one that is.
#include <cstdint>
#include <ranges>
#include <string>

#include "server/features/transfer/source_indexes.h"
#include "tests/canary.h"
#include "tests/fuzz/searched_server.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace cartwheel;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const auto words = input | std::views::split('\n') | std::ranges::to<std::vector<std::string>>();
  const auto send = [](std::vector<std::string> command, const std::vector<std::string>& rest) {
    command.append_range(rest);
    return fuzz::Search(command);
  };
  send({"FT.SEARCH", "i"}, words);
  send({"FT.AGGREGATE", "i"}, words);
  server::DefinitionInInfo(input);
  if (send({"FT.CREATE", "j"}, words).text != "OK") return 0;
  fuzz::Search({"FT.AGGREGATE", "j", "*", "LOAD", "*"});
  std::vector<std::string> shown =
      server::DefinitionInInfo(fuzz::SearchedServer().Exchange("client", "FT.INFO j\r\n"));
  fuzz::Search({"FT.DROPINDEX", "j"});
  if (kIsCanary) shown.emplace_back("more");  // the planted fault
  fuzz::Require(send({"FT.CREATE", "j"}, shown).text == "OK", "FT.INFO shows a definition");
  fuzz::Search({"FT.DROPINDEX", "j"});
  return 0;
}
