// One server with an index, and short forms for the replies of searches.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tests/server/one_line.h"

namespace cartwheel::server {

inline std::string BlobOf(std::span<const float> numbers) {
  return {reinterpret_cast<const char*>(numbers.data()), numbers.size_bytes()};
}

class SearchTester : public ServerTester {
 public:
  using Words = std::vector<std::string>;
  using ServerTester::ServerTester;

  // A search may take many turns.
  resp::Reply Await(std::string_view client = "client") {
    constexpr int kMostTurns = 100'000;
    for (int turn = 0; turn < kMostTurns; ++turn) {
      EndTurn();
      if (auto replies = TakeReplies(client); !replies.empty()) return std::move(replies.front());
      Advance(10);
    }
    return {.text = "(no reply)"};
  }
  void Begin(const Words& words, std::string_view client = "client") {
    std::string request = '*' + std::to_string(words.size()) + "\r\n";
    for (const std::string& word : words)
      request += '$' + std::to_string(word.size()) + "\r\n" + word + "\r\n";
    Receive(client, request);
  }
  resp::Reply Call(const Words& words) { return Begin(words), Await(); }
  resp::Reply Ask(const std::string& line) { return Receive("client", line + "\r\n"), Await(); }
  std::string Say(const std::string& line) { return InOneLine(Ask(line)); }

  // Returns the keys that the index "i" finds, in their order, or the error.
  std::string Find(const std::string& query, const Words& options = {"DIALECT", "2"}) {
    Words words = {"FT.SEARCH", "i", query, "NOCONTENT"};
    words.append_range(options);
    const resp::Reply reply = Call(words);
    std::string keys = reply.text;
    for (size_t i = 1; i < reply.elements.size(); ++i)
      keys += (i == 1 ? "" : " ") + reply.elements[i].text;
    return keys;
  }

  // Until the indexes have no work left.
  void Rest() {
    do Advance(1000);
    while (server().NextDeadline() <= now().monotonic_us);
  }
};

}  // namespace cartwheel::server
