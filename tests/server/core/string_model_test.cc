// Random string and bit commands answer as on a std::string, in every form of a string and across
// the borders of its chunks and pages.
#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"
#include "tests/server/one_line.h"

namespace cartwheel::server::string_model_test {
namespace {

constexpr uint64_t kChunkBytes = 1920;

struct Step {
  std::string line;
  std::string reply;
};

// Chooses commands, and works out their replies.
class Model {
 public:
  explicit Model(uint64_t seed) : random_(seed) {}

  Step Next() {
    const std::string key = AnyKey();
    const uint64_t at = AnyOffset();
    const uint64_t bit = 8 * at + random_.Below(8);
    switch (random_.Below(17)) {
      case 0:
      case 1: return SetBit(key, bit, random_.Percent(70));
      case 2: return {fmt::format("GETBIT {} {}", key, bit), std::to_string(BitOf(key, bit))};
      case 3:
      case 4: return Write(fmt::format("SETRANGE {} {}", key, at), key, at);
      case 5: return Write("APPEND " + key, key, Of(key).size());
      case 6: return AddToField(key, bit);
      case 7: return GetRange(key, at, at + random_.Below(5 * kChunkBytes));
      case 8: return CountBits(key, bit, bit + random_.Below(60 * kChunkBytes));
      case 9: return FindBit(key, at, random_.Percent(50));
      case 10: return {"STRLEN " + key, std::to_string(Of(key).size())};
      case 11: return {"GET " + key, Shown(key)};
      case 12: return {"MGET a b", fmt::format("[{} {}]", Shown("a"), Shown("b"))};
      case 13: return {"TYPE " + key, keys_.contains(key) ? "string" : "none"};
      case 14: return {"PEXPIRE " + key + " 900000000", keys_.contains(key) ? "1" : "0"};
      default: return Replace(key, key == "a" ? "b" : "a");
    }
  }
  std::string Shown(const std::string& key) const {
    return keys_.contains(key) ? '"' + keys_.at(key) + '"' : "nil";
  }

 private:
  std::string AnyKey() { return random_.Percent(70) ? "a" : "b"; }
  uint64_t AnyOffset() {
    const uint64_t chunk = random_.Below(random_.Percent(30) ? 2 : 20);
    return random_.Percent(50) ? (chunk + 1) * kChunkBytes - 4 + random_.Below(8)
                               : chunk * kChunkBytes + random_.Below(kChunkBytes);
  }
  std::string_view Of(const std::string& key) const {
    return keys_.contains(key) ? std::string_view(keys_.at(key)) : "";
  }
  std::string& Grown(const std::string& key, uint64_t length) {
    std::string& string = keys_[key];
    string.resize(std::max<uint64_t>(string.size(), length));
    return string;
  }
  int BitOf(const std::string& key, uint64_t bit) const {
    const std::string_view string = Of(key);
    return bit / 8 < string.size() ? string[bit / 8] >> (7 - bit % 8) & 1 : 0;
  }

  Step SetBit(const std::string& key, uint64_t bit, bool is_one) {
    const int old = BitOf(key, bit);
    char& byte = Grown(key, bit / 8 + 1)[bit / 8];
    if ((old == 1) != is_one) byte = static_cast<char>(byte ^ 0x80 >> bit % 8);
    return {fmt::format("SETBIT {} {} {:d}", key, bit, is_one), std::to_string(old)};
  }
  Step Write(const std::string& command, const std::string& key, uint64_t at) {
    std::string bytes(1 + random_.Below(random_.Percent(70) ? 9 : 3 * kChunkBytes), 'a');
    for (char& byte : bytes) byte = static_cast<char>('a' + random_.Below(26));
    const std::string& string = Grown(key, at + bytes.size()).replace(at, bytes.size(), bytes);
    return {command + ' ' + bytes, std::to_string(string.size())};
  }
  Step AddToField(const std::string& key, uint64_t first) {
    constexpr uint64_t kBits = 45;
    uint64_t number = 0;
    for (uint64_t i = 0; i < kBits; ++i) number = 2 * number + (BitOf(key, first + i) == 1 ? 1 : 0);
    const uint64_t more = random_.Below(uint64_t{1} << kBits);
    number = (number + more) % (uint64_t{1} << kBits);
    for (uint64_t i = 0; i < kBits; ++i)
      SetBit(key, first + i, (number >> (kBits - 1 - i) & 1) != 0);
    return {fmt::format("BITFIELD {} INCRBY u{} {} {}", key, kBits, first, more),
            fmt::format("[{}]", number)};
  }
  Step GetRange(const std::string& key, uint64_t first, uint64_t last) const {
    return {
        fmt::format("GETRANGE {} {} {}", key, first, last),
        fmt::format("\"{}\"", Of(key).substr(std::min(first, Of(key).size()), last + 1 - first))};
  }
  Step CountBits(const std::string& key, uint64_t first, uint64_t last) const {
    const std::string_view string = Of(key);
    int ones = 0;
    for (uint64_t bit = first; bit <= last && bit / 8 < string.size(); ++bit)
      ones += string[bit / 8] >> (7 - bit % 8) & 1;
    return {fmt::format("BITCOUNT {} {} {} BIT", key, first, last), std::to_string(ones)};
  }
  Step FindBit(const std::string& key, uint64_t from, bool is_one) const {
    const std::string_view string = Of(key);
    uint64_t bit = 8 * from;
    while (bit / 8 < string.size() && ((string[bit / 8] >> (7 - bit % 8) & 1) == 1) != is_one)
      ++bit;
    const bool is_found = is_one ? bit / 8 < string.size() : from < string.size();
    const std::string otherwise = string.empty() && !is_one ? "0" : "-1";
    return {fmt::format("BITPOS {} {:d} {}", key, is_one, from),
            is_found ? std::to_string(bit) : otherwise};
  }
  Step Replace(const std::string& key, const std::string& other) {
    const bool has_other = keys_.contains(other);
    const uint64_t kind = random_.Below(has_other ? 6 : 3);
    if (kind == 0) return {"DEL " + key, std::to_string(keys_.erase(key))};
    if (kind == 1) {
      const std::string old = Shown(key);
      return {fmt::format("SET {} {} GET", key, keys_[key] = std::string(1 + AnyOffset(), 's')),
              old};
    }
    if (kind == 2) return {"EXISTS " + other, has_other ? "1" : "0"};
    if (kind == 3) {
      std::string& string = Grown(key, Of(other).size());
      for (size_t i = 0; i < Of(other).size(); ++i) string[i] ^= keys_[other][i];
      return {fmt::format("BITOP XOR {0} {0} {1}", key, other), std::to_string(string.size())};
    }
    keys_[key] = keys_[other];
    if (kind == 4) return {fmt::format("COPY {} {} REPLACE", other, key), "1"};
    keys_.erase(other);
    return {fmt::format("RENAME {} {}", other, key), "OK"};
  }

  Random random_;
  std::map<std::string, std::string> keys_;
};

// On five nodes the keys have different owners.
class StringModel : public testing::TestWithParam<std::tuple<size_t, uint64_t>> {};

TEST_P(StringModel, AnswersAlikeAloneAndInTransactions) {
  const auto [nodes, page_bytes] = GetParam();
  std::optional<ServerTester> alone;
  std::optional<ClusterTester> cluster;
  nodes == 1 ? void(alone.emplace(WithPagesOf(page_bytes)))
             : void(cluster.emplace(nodes, cluster::Levels{}, WithPagesOf(page_bytes)));
  const auto say = [&](size_t node, const std::string& line) {
    if (cluster) return InOneLine(cluster->Ask(node, "client", line));
    std::string reply;
    alone->Receive("client", line + "\r\n");
    for (int turn = 0; reply.empty() && turn < 1000; ++turn) {
      alone->EndTurn();
      alone->Advance(1000);
      reply = alone->Take("client");
    }
    return InOneLine(resp::ReadReplies(reply).value().at(0));
  };
  const uint64_t seed = nodes * page_bytes;
  Model model(seed);
  Random random(seed + 1);
  for (int i = 0; i < 1500; ++i) {
    const size_t node = random.Below(nodes);
    Step step = model.Next();
    if (random.Percent(25)) {
      say(node, "MULTI");
      say(node, step.line);
      for (uint64_t left = random.Below(12); left > 0; --left) {
        const Step more = model.Next();
        say(node, more.line);
        step.reply += ' ' + more.reply;
      }
      step = {"EXEC", '[' + step.reply + ']'};
    }
    ASSERT_TRUE(say(node, step.line) == step.reply) << i << ": " << step.line.substr(0, 60);
  }
  for (size_t node = 0; node < nodes; ++node)
    EXPECT_TRUE(say(node, "DYN.QUORUM R 1 GET a") == model.Shown("a")) << node;
}

INSTANTIATE_TEST_SUITE_P(NodesAndPages, StringModel,
                         testing::Combine(testing::Values(1, 3, 5), testing::Values(32, 1024)));

}  // namespace
}  // namespace cartwheel::server::string_model_test
