// Nodes whose keys can be compared, and commands that make keys of every kind.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/features/backup/backups.h"
#include "tests/random.h"
#include "tests/server/cluster_tester.h"

namespace cartwheel::server {

using Contents = std::map<std::string, std::string>;

// A cluster, or a node without peers.
class Nodes {
 public:
  explicit Nodes(size_t count, const std::string& backup = "") {
    Config config = ServerTester::InMemory();
    config.backup = backup;
    config.collection_page_bytes = 256;
    config.hash_max_listpack_entries = 4;
    count == 1 ? void(alone_.emplace(config))
               : void(cluster_.emplace(count, cluster::Levels{}, config));
  }

  ClusterTester& cluster() { return *cluster_; }
  ServerTester& at(size_t node) { return alone_ ? *alone_ : cluster_->at(node); }
  Moments& MomentsAt(size_t node) { return at(node).server().parts().backups.parts.moments; }
  void Hop() { alone_ ? alone_->EndTurn() : void(cluster_->Hop()); }
  void Advance(int64_t us) { alone_ ? alone_->Advance(us) : cluster_->Advance(us); }
  resp::Reply Ask(size_t node, const std::string& line) {
    if (cluster_) return cluster_->Ask(node, "client", line);
    alone_->Receive("client", line + "\r\n");
    alone_->EndTurn();
    std::vector<resp::Reply> replies;
    while ((replies = alone_->TakeReplies("client")).empty()) alone_->Advance(1000);
    return replies[0];
  }

  Contents Show(size_t node) {
    Contents contents;
    for (const std::string database : {"1", "0"}) {
      Ask(node, "SELECT " + database);
      for (const resp::Reply keys = Ask(node, "KEYS *"); const resp::Reply& key : keys.elements)
        contents[database + key.text] =
            ValueOf(node, key.text) + ToString(Ask(node, "PEXPIRETIME " + key.text));
    }
    return contents;
  }

 private:
  std::string ValueOf(size_t node, const std::string& key) {
    const std::string type = Ask(node, "TYPE " + key).text;
    if (type != "hash" && type != "set") return Ask(node, "DUMP " + key).text;
    const resp::Reply all = Ask(node, (type == "set" ? "SMEMBERS " : "HGETALL ") + key);
    const size_t step = type == "set" ? 1 : 2;
    std::vector<std::string> items;
    for (size_t i = 0; i < all.elements.size(); i += step)
      items.push_back(all.elements[i].text + '=' + all.elements[i + step - 1].text);
    std::ranges::sort(items);
    return fmt::format("{} {}", fmt::join(items, " "),
                       ToString(Ask(node, "HPEXPIRETIME " + key + " FIELDS 2 1 2")));
  }

  std::optional<ServerTester> alone_;
  std::optional<ClusterTester> cluster_;
};

inline std::string RandomCommand(Random& random) {
  const uint64_t n = random.Below(60);
  const uint64_t key = random.Below(2);
  std::string items;
  for (uint64_t left = 2 + 2 * random.Below(random.Percent(30) ? 150 : 3); left > 0; --left)
    items += fmt::format(" {}", random.Below(600));
  const std::string any = fmt::format("{}{}", "shlxzejb"[random.Below(8)], key);
  static const std::vector<std::string> kForms = {
      "SET s{0} {1}",
      "INCR s{0}",
      "SETBIT s{0} {1}0000 1",
      "HSET h{0}{2}",
      "HSET h{0}{2}",
      "HDEL h{0}{2}",
      "HINCRBY h{0} {1} 3",
      "HEXPIRE h{0} 9000 FIELDS 2 1 2",
      "RPUSH l{0}{2}",
      "LPUSH l{0}{2}",
      "LPOP l{0} {1}",
      "LTRIM l{0} -{1} -1",
      "LSET l{0} {1} x",
      "SADD x{0}{2}",
      "SREM x{0}{2}",
      "ZADD z{0}{2}",
      "ZINCRBY z{0} 2 {1}",
      "ZPOPMIN z{0} {1}",
      R"(EVAL "for i = 0, {1} do redis.call('xadd', KEYS[1], '*', 'f', i) end" 1 e{0})",
      "XTRIM e{0} MAXLEN {1}",
      "XGROUP CREATE e{0} g 0",
      "XREADGROUP GROUP g c{1} COUNT 5 STREAMS e{0} >",
      R"(JSON.MERGE j{0} $ '{{"m{1}":[]}}')",
      "JSON.ARRINSERT j{0} $.* 0{2}",
      "BF.MADD b{0}{2}",
      "DEL {3}",
      "EXPIRE {3} 9{1}00",
      "COPY {3} {3} DB 1 REPLACE",
      "RENAME {3} other"};
  if (random.Below(200) == 0) return random.Percent(50) ? "FLUSHDB" : "FLUSHALL";
  return fmt::format(fmt::runtime(kForms[random.Below(kForms.size())]), key, n, items, any);
}

}  // namespace cartwheel::server
