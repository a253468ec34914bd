#include "tests/sim/model_world.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/members/peers_not_yet_reached.h"
#include "server/text/text.h"
#include "tests/sim/caller.h"

namespace cartwheel::sim {
namespace model_world {
namespace {

using resp::Reply;
using Words = Caller::Words;
using Patterns = std::vector<std::string>;

constexpr int64_t kSecond = 1'000'000;
// Until owners have told each other what they have, and have forgotten their deletions.
constexpr int64_t kForgottenUs = 15 * kSecond;
constexpr int64_t kPatienceUs = 20'000;
constexpr int64_t kLoneReadsEndUs = 250'000;
// A coordinator that leaves a ping unanswered for 125 ms counts as lost. That is a fault, so a
// healthy network must be quicker, also if it loses a packet in each direction.
constexpr uint64_t kLongestResendUs = 60'000;
constexpr int64_t kLongestRepairUs = 180 * kSecond;

// In a pattern S, C, L, E, Z, H, X, J and B are keys of strings, counters, lists, sets, sorted
// sets, hashes, streams, documents and Bloom filters, a new choice each; V is a new value, M one of
// a few members, and I of a few ids.
constexpr std::string_view kKinds = "SCLEZHXJB";
constexpr size_t kKeysOfKind = 3;
// With the smallest pages it is written in slices.
const std::string kSetsPackedArray =
    fmt::format(R"(JSON.SET J $ {{"n":0,"a":[{}]}})", fmt::join(std::views::iota(0, 200), ","));
const Patterns kOnOneKey = {"SET S V",
                            "APPEND S V",
                            "SETRANGE S 300 V",
                            "SETBIT S 140000 1",
                            "SETRANGE S 17278 V",
                            "BITCOUNT S",
                            "GET S",
                            "DEL S",
                            "INCR C",
                            "GET C",
                            "RPUSH L V V V V",
                            "LPOP L",
                            "LTRIM L -2 -1",
                            "LRANGE L 0 -1",
                            "DEL L",
                            "SADD E M M",
                            "SREM E M",
                            "DEL E",
                            "ZADD Z 1 M 2 M",
                            "ZINCRBY Z 3 M",
                            "SMEMBERS E",
                            "DEL Z",
                            "DEL C",
                            "ZRANGE Z 0 -1 WITHSCORES",
                            "HSETEX H EXAT 4000000000 FIELDS 2 M V M V",
                            "HSET H M V",
                            "HPERSIST H FIELDS 1 M",
                            "HEXPIRETIME H FIELDS 3 M M M",
                            "XADD X 1-* f V",
                            "XADD X MAXLEN 5 1-* f V",
                            "XGROUP CREATE X g 0 MKSTREAM",
                            "XREADGROUP GROUP g M COUNT 2 STREAMS X >",
                            "XACK X g I I",
                            "XDEL X I",
                            "XINFO GROUPS X",
                            R"(JSON.SET J $ {"a":[1,{"n":2}],"n":0})",
                            R"(JSON.MERGE J $ {"a":[],"o":{"n":1}})",
                            "JSON.SET J M [[0,1,2,3,4,5,6,7,8,9],[0,1,2,3,4,5,6,7,8,9]]",
                            kSetsPackedArray,
                            "JSON.DEL J $.a[0:130]",
                            "JSON.SET J $.a[1] 5",
                            "JSON.ARRINSERT J $..* 0 3 4",
                            "JSON.ARRPOP J $.a",
                            "JSON.NUMINCRBY J $..n 1",
                            "JSON.DEL J M",
                            "JSON.GET J",
                            "BF.INSERT B CAPACITY 2 ITEMS M M",
                            "BF.INSERT B CAPACITY 4000 ITEMS M",
                            "BF.MEXISTS B M M M"};
const Patterns kOnSeveralKeys = {"COPY S S REPLACE",    "COPY L L REPLACE",
                                 "RENAME S S",          "RENAME E E",
                                 "MSETNX S V S V",      "MSET S V S V",
                                 "MGET S S S",          "DEL S L E Z",
                                 "BITOP OR S S S",      "LMOVE L L LEFT RIGHT",
                                 "LMPOP 2 L L LEFT",    "SMOVE E E M",
                                 "SUNIONSTORE E E E",   "SUNION E E",
                                 "ZUNIONSTORE Z 2 Z Z", "EXISTS S L E Z",
                                 "COPY X X REPLACE",    "RENAME H H",
                                 "RENAME J J",          "COPY B B REPLACE",
                                 "JSON.MGET J J J $.n", "JSON.MSET J $.n 5 J $.o {}"};
// They write again what they have read.
const Patterns kRewrites = {"APPEND S V",       "EXPIRE S 100000", "SETRANGE S 1 V",
                            "COPY S S REPLACE", "RENAME S S",      "GETEX S EX 100000"};

// Scripts get the keys that they do not declare as arguments.
const Patterns kScripts = {
    "EVAL return(redis.call('append',ARGV[1],redis.call('incr',KEYS[1]))) 1 C S",
    "EVAL return(redis.call('lmove',KEYS[1],ARGV[1],'left','right')) 1 L L",
    "EVAL return{redis.call('get',ARGV[1]),redis.call('zincrby',ARGV[2],1,ARGV[3])} 0 S Z M",
    "EVAL return(redis.call('set',KEYS[2],redis.call('scard',KEYS[1]),'get')) 2 E S",
    "EVAL return(redis.call('del',ARGV[1],ARGV[2])) 0 S E"};
constexpr std::string_view kTransfer =
    "local a, b = redis.call('get', KEYS[1]), redis.call('get', KEYS[2]) "
    "redis.call('set', KEYS[1], a - ARGV[1]) return redis.call('set', KEYS[2], b + ARGV[1])";
// Returns four accounts and two lists.
constexpr std::string_view kAudit =
    "local all = redis.call('mget', unpack(KEYS, 1, 4)) "
    "for i = 5, 6 do all[i] = redis.call('lrange', KEYS[i], 0, -1) end return all";
// Writes that race for the key K, by its kind. A plain SET is missing, since any owner runs it.
const std::map<char, Patterns> kRaces = {
    {'S',
     {"APPEND K V", "DEL K", "EXPIRE K 100000", "PERSIST K", "SETNX K V", "GETSET K V",
      "SETRANGE K 1 V", "SETBIT K 140000 1"}},
    {'C', {"INCR K", "INCRBY K 10", "DEL K", "GETDEL K"}},
    {'L', {"RPUSH K V", "LPUSH K V V", "LPOP K", "LTRIM K 1 -1", "DEL K"}},
    {'Z', {"ZADD K 1 M", "ZINCRBY K 3 M", "ZPOPMIN K", "ZREM K M", "DEL K"}},
    {'X', {"XADD K 1-* f V", "XADD K 2-* f V", "XDEL K I", "XTRIM K MAXLEN 1", "DEL K"}}};

bool IsError(const Reply& reply, std::string_view word) {
  return reply.type == Reply::Type::kError && reply.text.starts_with(word);
}
bool PromisesNothing(const Reply& reply) {
  return IsError(reply, "CLUSTERDOWN") || IsError(reply, "NOREPLICAS");
}

Reply InOrder(const Words& command, Reply reply) {
  if (command[0] == "SMEMBERS" || command[0] == "SUNION" || command[0] == "HGETALL")
    std::ranges::sort(reply.elements, {}, &Reply::text);
  return reply;
}

std::string LineOf(const Words& words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + word;
  return line.substr(0, 100);
}

ClusterSetup SetupOf(uint64_t seed, size_t nodes, uint64_t page_bytes) {
  ClusterSetup setup;
  setup.seed = seed;
  setup.nodes = nodes;
  setup.clients = 0;
  setup.skews_us.resize(nodes);
  setup.config.protected_mode = false;
  setup.config.cluster_move_bandwidth = 0;
  setup.config.collection_page_bytes = page_bytes;
  setup.config.checkpoint_interval = 0;
  if (nodes == 1) setup.config.save = "";
  return setup;
}

class World {
 public:
  explicit World(const WorldOptions& options) : options_(options), random_(options.seed) {}

  WorldResult Run() {
    cluster_.network().SetResentAfter(kLongestResendUs);
    AwaitHealth();
    std::vector episodes = {&World::Calm,         &World::Watch,       &World::DamageDisk,
                            &World::Race,         &World::RenameLarge, &World::Bank,
                            &World::ExpireFields, &World::Scripts};
    if (nodes_ == 3) {
      episodes.push_back(&World::ChangeCoordinator);
    } else {
      episodes.insert(episodes.end(), {&World::LinkByLink, &World::OldHint, &World::LoseOwners});
    }
    while (result_.operations < options_.operations / 2 && result_.violations.empty())
      (this->*episodes[random_.Below(episodes.size())])();
    CheckAllKeys();
    if (result_.violations.empty() && cluster_.violations().empty()) CheckOnlyOwnersHaveRecords();
    for (const Violation& violation : cluster_.violations())
      result_.violations.push_back(violation);
    if (!result_.violations.empty()) {
      for (const auto& [at_us, line] : cluster_.told())
        result_.story += "  " + std::to_string(at_us / 1000) + " ms\t" + line + "\n";
    }
    result_.trace = cluster_.trace().hash();
    result_.virtual_us = cluster_.now_us();
    return result_;
  }

 private:
  // ---- episodes; each begins and ends with a healthy cluster

  void Calm() {
    for (int i = 0; i < 15; ++i)
      Compare(AnyNode(), Choose(random_.Percent(50) ? kOnOneKey : kOnSeveralKeys));
    if (random_.Percent(10)) Compare(AnyNode(), {"FLUSHALL"});
    if (random_.Percent(50)) Wait(kForgottenUs);
  }

  // With CLIENT, the transaction runs command by command.
  void Watch() {
    Caller watcher(cluster_, AnyNode());
    Caller in_model(model_, 0);
    const Words watch = Choose({"WATCH S", "WATCH S S"});
    std::vector<Words> commands = {watch, {"MULTI"}, Choose({"SET S V"}), Choose({"RPUSH L V"})};
    if (random_.Percent(50)) commands.push_back(Choose({"CLIENT GETNAME", "LPOP L"}));
    for (const Words& command : commands) Compare(watcher, in_model, command);
    if (random_.Percent(50)) Compare(AnyNode(), {"SET", watch.back(), NewValue()});
    // A deletion that is forgotten meanwhile counts as a change.
    const Reply reply = Call(watcher, {"EXEC"});
    if (reply.type == Reply::Type::kNullArray) return;
    Require(reply == in_model.Call({"EXEC"}), "EXEC never runs after a watched key has changed",
            {"EXEC"});
  }

  // Three clients write one key at the same time, each at any node.
  void Race() {
    for (int round = 0; round < 6; ++round) {
      const char kind = "SCLZX"[random_.Below(5)];
      const std::string key = Key(kind);
      std::vector<Words> commands;
      std::deque<Caller> callers;
      for (int i = 0; i < 3; ++i) {
        commands.push_back(Choose(kRaces.at(kind)));
        commands.back()[1] = key;
        callers.emplace_back(cluster_, AnyNode()).Send(commands.back());
      }
      std::vector<Reply> replies;
      for (size_t i = 0; i < commands.size(); ++i)
        replies.push_back(Note(callers[i], commands[i], callers[i].AwaitReply()));
      Wait(kLoneReadsEndUs);
      for (const Words& look : LooksAt(key)) replies.push_back(Call(callers[0], look));
      Require(RunInSomeOrder(commands, replies), "E1 writes that race take effect in some order",
              {"of", key});
    }
  }

  // Their replies show whether the key has an expiry, and its value.
  static std::array<Words, 2> LooksAt(const std::string& key) {
    return {Words{"PERSIST", key}, ReadOf(key)};
  }

  // Runs three commands on one key in the model, in an order that gives the `replies`. Behind
  // theirs come the replies to LooksAt. Returns false if there is no such order.
  bool RunInSomeOrder(std::vector<Words> commands, const std::vector<Reply>& replies) {
    const std::string key = commands[0][1];
    for (const Words& look : LooksAt(key)) commands.push_back(look);
    Caller in_model(model_, 0);
    in_model.Call({"DEL", "before"});
    in_model.Call({"COPY", key, "before"});
    std::array<size_t, 3> order = {0, 1, 2};
    do {
      in_model.Call({"DEL", key});
      in_model.Call({"COPY", "before", key});
      const auto fits = [&](size_t i) { return in_model.Call(commands[i]) == replies[i]; };
      if (std::ranges::all_of(order, fits) && fits(3) && fits(4)) return true;
    } while (std::ranges::next_permutation(order).found);
    return false;
  }

  void Scripts() {
    for (int i = 0; i < 16; ++i) Compare(AnyNode(), Choose(i % 2 == 0 ? kScripts : kOnOneKey));
  }

  // Fields expire, in most cases while one owner is dead. They stay gone when it is back.
  void ExpireFields() {
    const std::string key = Key('H');
    const auto run = [&](const char* pattern) {
      Words command = Choose({pattern});
      command[1] = key;
      Compare(AnyNode(), command);
      return command;
    };
    run("HSET H M V M V M V M V");
    const Words expire = run("HPEXPIRE H 2000 FIELDS 2 M M");
    const Host away = OwnersAndOthers(key)[random_.Below(3)];
    const bool is_killed = random_.Percent(70);
    if (is_killed) {
      Fault("node " + std::to_string(away) + " dies");
      cluster_.Kill(away);
    }
    Wait(random_.Percent(50) ? 3 * kSecond : kForgottenUs);
    if (is_killed) cluster_.Start(away);
    Caller(model_, 0).Call({"HDEL", key, expire[5], expire[6]});
    AwaitHealth();
    Wait(kForgottenUs);
    Compare(AnyNode(), {"HLEN", key});
    CheckAllKeys();
  }

  // A node goes away, in most cases the coordinator. It comes back with old data and old terms.
  void ChangeCoordinator() {
    const Host away = random_.Percent(70) ? 0 : AnyNode();
    const auto run_elsewhere = [&](const Patterns& patterns) {
      Compare((away + 1 + random_.Below(2)) % nodes_, Choose(patterns));
    };
    run_elsewhere(kScripts);
    const bool is_killed = random_.Percent(50);
    Fault("node " + std::to_string(away) + " goes away");
    if (is_killed) cluster_.Kill(away);
    for (Host other = 0; other < nodes_ && !is_killed; ++other) Cut(away, other);
    Wait(4 * kSecond);
    for (int i = 0; i < 10; ++i) run_elsewhere(i % 2 == 0 ? kScripts : kOnOneKey);
    is_killed ? cluster_.Start(away) : cluster_.network().Heal();
    for (int i = 0; i < 12; ++i) {
      Wait(static_cast<int64_t>(random_.Below(150'000)));
      is_killed ? run_elsewhere(kScripts)
                : CompareAfterCut((away + 1 + random_.Below(2)) % nodes_, Choose(kScripts));
    }
    AwaitHealth();
    CheckAllKeys();
  }

  // Transfers and moves of items are under way when their coordinator is cut off or dies.
  void Bank() {
    const std::string tag = nodes_ == 3 ? "bank" : "{bank" + std::to_string(options_.seed) + "}";
    const Words accounts = {tag + "a", tag + "b", tag + "c", tag + "d"};
    const std::array<std::string, 2> lists = {tag + "todo", tag + "work"};
    const Host first = nodes_ == 3 ? 0 : OwnersAndOthers(accounts[0])[0];
    Caller teller(cluster_, (first + 1) % nodes_);
    for (const std::string& account : accounts) Call(teller, {"GETSET", account, "100"});
    Words push = {"RPUSH", lists[0]};
    for (uint64_t i = 0, items = 4 + random_.Below(40); i < items; ++i) push.push_back(NewValue());
    Call(teller, push);
    const auto any_command = [&]() -> Words {
      const size_t from = random_.Below(4);
      if (random_.Percent(40))
        return {"LMOVE", lists[from % 2], lists[1 - from % 2], "LEFT", "RIGHT"};
      return {"EVAL",
              std::string(kTransfer),
              "2",
              accounts[from],
              accounts[(from + 1 + random_.Below(3)) % 4],
              std::to_string(1 + random_.Below(50))};
    };
    Words audit = {"EVAL", std::string(kAudit), "6"};
    audit.insert(audit.end(), accounts.begin(), accounts.end());
    audit.insert(audit.end(), lists.begin(), lists.end());
    std::optional<Reply> last;  // that no write has followed
    const auto check = [&](Host node) {
      Caller caller(cluster_, node);
      const Reply reply = Call(caller, audit);
      if (reply.type == Reply::Type::kError)
        return Require(!is_healthy_, "a healthy cluster answers", {reply.text});
      Require(IsBalanced(reply, {push.begin() + 2, push.end()}),
              "S3 a block lasts whole or not at all", {"at node", std::to_string(node)});
      Require(last.value_or(reply) == reply,
              "S4 an uncertain write takes effect before the next decision, or never", {});
      last = reply;
    };
    for (int round = 0; round < 3; ++round) {
      for (int i = 0; i < 3; ++i) {
        Call(teller, any_command());
        Wait(100'000);
      }
      std::deque<Caller> callers;
      for (int i = 0; i < 4; ++i) callers.emplace_back(cluster_, i == 0 ? first : AnyNode());
      const uint64_t before = random_.Below(5);
      for (size_t i = 0; i < before; ++i) callers[i].Send(any_command());
      Wait(static_cast<int64_t>(random_.Below(1'500)));
      Fault("the coordinator loses links");
      for (Host other = 0; other < nodes_; ++other) {
        if (other != first && random_.Percent(85)) cluster_.network().Block(first, other);
        if (other != first && random_.Percent(70)) cluster_.network().Block(other, first);
      }
      for (size_t i = before; i < callers.size(); ++i) callers[i].Send(any_command());
      Wait(static_cast<int64_t>(random_.Below(20'000)));
      const bool is_killed = random_.Percent(40);
      if (is_killed) cluster_.Kill(first);
      Wait(4 * kSecond);
      for (uint64_t left = random_.Below(4); left > 0; --left) Call(teller, any_command());
      Wait(2 * kSecond);
      last.reset();
      if (random_.Percent(70)) check(teller.node());
      if (is_killed) cluster_.Start(first);
      cluster_.network().Heal();
      for (int i = 0; i < 2; ++i) {
        Wait(static_cast<int64_t>(random_.Below(kSecond)));
        check(AnyNode());
      }
      AwaitHealth();
      check(AnyNode());
    }
    for (size_t i = 3; i < audit.size(); ++i) Call(teller, {"DEL", audit[i]});
  }

  // Of the reply to kAudit: the accounts have all the money, and the lists each item once.
  static bool IsBalanced(const Reply& reply, Words items) {
    int64_t sum = 0;
    for (size_t i = 0; i < 4; ++i)
      sum += server::ParseInteger(reply.elements[i].text).value_or(INT32_MAX);
    Words listed;
    for (size_t i = 4; i < reply.elements.size(); ++i) {
      for (const Reply& item : reply.elements[i].elements) listed.push_back(item.text);
    }
    std::ranges::sort(listed);
    std::ranges::sort(items);
    return sum == 400 && listed == items;
  }

  void DamageDisk() {
    const auto where = static_cast<Machine::Damage>(random_.Below(3));
    const Host victim = OwnersAndOthers(Key('S'))[random_.Below(3)];
    if (where == Machine::Damage::kLog) Caller(cluster_, victim).Call({"SAVE"});
    for (int i = 0; i < 12; ++i) Compare(victim, Choose(kOnOneKey));
    if (where != Machine::Damage::kLog) Caller(cluster_, victim).Call({"SAVE"});
    // Only a later batch can say that the damaged one was on the disk.
    Wait(static_cast<int64_t>(random_.Below(3 * kSecond)));
    Compare(victim, Choose({"RPUSH L V"}));
    Fault("a bit changes on the disk of node " + std::to_string(victim));
    may_meet_damage_ = true;
    cluster_.Kill(victim);
    cluster_.node(victim).machine().FlipBit(where);
    cluster_.Start(victim);
    // The node learns of a damaged record when a command meets it, which may then fail.
    if (where == Machine::Damage::kLog) {
      Wait(static_cast<int64_t>(random_.Below(5 * kSecond)));
      for (int i = 0; i < 8; ++i) Compare(AnyNode(), Choose(kOnOneKey));
    } else {
      AwaitHealth();
      is_healthy_ = false;
      for (int i = 0; i < 16; ++i) Compare(AnyNode(), Choose(kOnOneKey), /*may_name_damage=*/true);
      Caller(cluster_, victim).Call({"CLUSTER", "REPAIR"});
      Wait(5 * kSecond);
    }
    AwaitHealth();
    CheckAllKeys();
  }

  void LinkByLink() {
    const std::vector<Host> nodes = OwnersAndOthers(Key('S'));
    const Host away = nodes[0];
    Fault("node " + std::to_string(away) + " is cut off");
    for (const Host other : nodes) Cut(away, other);
    Wait(4 * kSecond);
    for (int i = 0; i < 6; ++i) Compare(nodes[1], Choose({"SET S V", "DEL S", "APPEND S V"}));
    for (size_t i = nodes.size() - 1; i > 0; --i) {
      cluster_.Tell("it reaches node " + std::to_string(nodes[i]));
      cluster_.network().Heal(away, nodes[i]);
      for (int j = 0; j < 2; ++j) {
        Wait(3 * kSecond);
        Compare(away, Choose(kRewrites));
      }
    }
    AwaitHealth();
    CheckAllKeys();
  }

  void OldHint() {
    const char kind = "SLE"[random_.Below(3)];
    const std::string key = Key(kind);
    const std::vector<Host> nodes = OwnersAndOthers(key);
    const Host away = nodes[2];
    const Host stand_in = nodes[3];
    Fault("a hint for " + key + " outlasts its deletion");
    cluster_.Kill(away);
    Wait(kSecond);
    Compare(nodes[0], {kind == 'S' ? "SET" : kind == 'L' ? "RPUSH" : "SADD", key, NewValue()});
    Wait(kSecond);
    cluster_.Kill(stand_in);
    cluster_.Start(away);
    Wait(2 * kForgottenUs);
    Compare(nodes[0], {"DEL", key});
    Wait(kForgottenUs);
    cluster_.Kill(away);
    cluster_.Start(stand_in);
    Wait(3 * kSecond);
    for (int i = 0; i < 4; ++i) {
      Caller caller(cluster_, std::array{nodes[0], stand_in, nodes.back()}[random_.Below(3)]);
      const Words command =
          random_.Percent(50) ? ReadOf(key) : Words{"COPY", key, Key(kind), "REPLACE"};
      cluster_.Pause(nodes[1]);
      caller.Send(command);
      Wait(static_cast<int64_t>(random_.Below(100'000)));
      cluster_.Resume(nodes[1]);
      Caller in_model(model_, 0);
      Judge(Note(caller, command, caller.AwaitReply()), in_model, command, false);
      Wait(kSecond);
    }
    cluster_.Start(away);
    AwaitHealth();
  }

  // A connection's node loses the owners that have its write, and meets the one that has not. That
  // owner refuses all reads while it waits for its links, so the later reads come after that time.
  void LoseOwners() {
    const std::string key = Key('S');
    const std::vector<Host> nodes = OwnersAndOthers(key);
    Caller caller(cluster_, nodes.back());
    Caller in_model(model_, 0);
    Fault("node " + std::to_string(nodes[2]) + " misses a write");
    for (const Host other : nodes) Cut(nodes[2], other);
    Wait(4 * kSecond);
    const bool has_written = Compare(caller, in_model, {"SET", key, NewValue()});
    for (const Host other : nodes) Cut(nodes.back(), other);
    cluster_.network().Heal(nodes.back(), nodes[2]);
    for (int i = 0; has_written && i < 3; ++i) {
      Wait(3 * kSecond + (i == 1 ? cluster::PeersNotYetReached::kLinksReturnWithinUs : 0));
      Compare(caller, in_model, i == 1 ? Words{"MGET", key, key} : Words{"GET", key});
    }
    cluster_.network().Heal();
    AwaitHealth();
  }

  void RenameLarge() {
    const std::string source = "{large}new";
    const std::string destination = "{large}live";
    const Host at = OwnersAndOthers(source)[random_.Below(3)];
    const std::array<size_t, 3> old_sizes = {0, 2, 150};
    const auto before = Fill(destination, old_sizes[random_.Below(3)]);
    const auto after = Fill(source, 200);
    const bool is_killed = random_.Percent(50);
    Caller renamer(cluster_, at);
    Caller reader(cluster_, (at + 1 + random_.Below(nodes_ - 1)) % nodes_);
    renamer.Send({"RENAME", source, destination});
    const auto read = [&](Caller& caller, const std::string& key) {
      Reply reply = caller.Call({"SMEMBERS", key});
      std::ranges::sort(reply.elements, {}, &Reply::text);
      return reply;
    };
    std::optional<Reply> reply;
    for (uint64_t reads = is_killed ? random_.Below(60) : 10'000; reads > 0 && !reply; --reads) {
      const Reply shown = read(reader, destination);
      Require(shown == before || shown == after, "R15 a destination is the old or the new one",
              {"SMEMBERS at node", std::to_string(reader.node()), "has",
               std::to_string(shown.elements.size()), shown.text});
      reply = renamer.TakeReply();
    }
    cluster_.Tell("RENAME at node " + std::to_string(at) + " -> " +
                  (reply ? resp::ToString(*reply) : "nothing yet"));
    if (may_meet_damage_ && reply && reply->text.contains("could not be read")) {
      reply.reset();  // so it has changed nothing
    } else {
      Require(is_killed || (reply && reply->text == "OK"), "a healthy cluster renames", {source});
    }
    if (is_killed) {
      Fault("the node dies");
      cluster_.Kill(at);
      cluster_.Start(at);
      Wait(3 * kForgottenUs);
    }
    AwaitHealth();
    for (Host node = 0; node < nodes_; ++node) {
      Caller caller(cluster_, node);
      const std::pair shown(read(caller, source), read(caller, destination));
      const bool is_done = shown.first.elements.empty() && shown.second == after;
      Require(is_done || (!reply && shown == std::pair(after, before)),
              "R15 a RENAME happens whole or not at all", {"at node", std::to_string(node)});
    }
    Call(reader, {"DEL", source, destination});
  }

  // Returns the members as SMEMBERS gives them, sorted.
  Reply Fill(const std::string& key, size_t members) {
    Words add = {"SADD", key};
    Reply all{.type = Reply::Type::kArray};
    for (size_t i = 0; i < members; ++i) {
      add.push_back(i % 2 == 0 ? "m" + std::to_string(i) : NewValue());
      all.elements.push_back({.type = Reply::Type::kBulk, .text = add.back()});
    }
    std::ranges::sort(all.elements, {}, &Reply::text);
    Caller caller(cluster_, AnyNode());
    if (members > 0) Call(caller, add);
    return all;
  }

  // ---- commands

  std::string Key(char kind) { return KeyOf(kind, random_.Below(kKeysOfKind)); }
  // The keys of one number share a slot, so their writes share a vnode.
  std::string KeyOf(char kind, size_t number) const {
    return "{" + std::to_string(options_.seed) + "." + std::to_string(number) + "}" + kind;
  }
  std::string NewValue() { return "v" + std::to_string(next_value_++); }
  Host AnyNode() { return random_.Below(nodes_); }

  static Words ReadOf(const std::string& key) {
    switch (key.back()) {
      case 'L': return {"LRANGE", key, "0", "-1"};
      case 'E': return {"SMEMBERS", key};
      case 'Z': return {"ZRANGE", key, "0", "-1", "WITHSCORES"};
      case 'H': return {"HGETALL", key};
      case 'X': return {"XRANGE", key, "-", "+"};
      case 'J': return {"JSON.GET", key};
      case 'B': return {"DUMP", key};
      default: return {"GET", key};
    }
  }

  Words Choose(const Patterns& patterns) {
    std::istringstream pattern(patterns[random_.Below(patterns.size())]);
    Words words;
    for (std::string word; pattern >> word; words.push_back(word)) {
      const bool is_long = options_.seed % 3 != 0 && words.size() > 1 && words[1].ends_with('S');
      if (word == "V") word = NewValue().append(is_long ? 260 : 0, '.');  // so that it is spliced
      if (word == "M") word = "m" + std::to_string(random_.Below(12));
      if (word == "I") word = "1-" + std::to_string(random_.Below(6));
      if (options_.seed % 2 == 0 && (word.starts_with("1-") || word.starts_with("2-")))
        word.insert(0, "2026122912000");  // a long id
      if (word.size() == 1 && kKinds.contains(word[0])) word = Key(word[0]);
    }
    return words;
  }

  // A slow owner may have been passed over, and answer lone reads for a while
  // (docs/consistency.md).
  Reply Call(Caller& caller, const Words& command) {
    const int64_t began_us = cluster_.now_us();
    Reply reply = Note(caller, command, caller.Call(command));
    if (cluster_.now_us() - began_us >= kPatienceUs) Wait(kLoneReadsEndUs);
    return reply;
  }

  Reply Note(const Caller& caller, const Words& command, Reply reply) {
    ++result_.operations;
    ++(PromisesNothing(reply)        ? result_.failed
       : IsError(reply, "UNCERTAIN") ? result_.uncertain
                                     : result_.acknowledged);
    std::string text = resp::ToString(reply).substr(0, 200);
    std::ranges::replace(text, '\n', ' ');
    cluster_.Tell("node " + std::to_string(caller.node()) + ": " + LineOf(command) + " -> " + text);
    return reply;
  }

  void Compare(Host node, const Words& command, bool may_name_damage = false) {
    Caller caller(cluster_, node);
    Caller in_model(model_, 0);
    Judge(Call(caller, command), in_model, command, may_name_damage);
  }
  bool Compare(Caller& caller, Caller& in_model, const Words& command) {
    return Judge(Call(caller, command), in_model, command, false);
  }

  // A connection that one end has closed during a cut can end a link after it. An atomic block that
  // is uncertain then has run whole or not at all.
  void CompareAfterCut(Host node, const Words& block) {
    Caller caller(cluster_, node);
    Caller in_model(model_, 0);
    const Reply reply = Call(caller, block);
    if (is_healthy_ || !IsError(reply, "UNCERTAIN"))
      return void(Judge(reply, in_model, block, false));
    AwaitHealth();
    for (size_t i = 0; i < kKinds.size() * kKeysOfKind; ++i) {
      const Words read = ReadOf(KeyOf(kKinds[i / kKeysOfKind], i % kKeysOfKind));
      if (InOrder(read, Call(caller, read)) == InOrder(read, in_model.Call(read))) continue;
      in_model.Call(block);
      break;
    }
    CheckAllKeys();
  }

  // Returns whether the command has run, and so runs in the model too. No fault begins while a
  // write is under way, so none is uncertain.
  bool Judge(Reply reply, Caller& in_model, const Words& command, bool may_name_damage) {
    const bool names_damage = IsError(reply, "ERR the stored record") && may_name_damage;
    if ((!is_healthy_ && PromisesNothing(reply)) || names_damage) return false;
    const Reply expected = InOrder(command, in_model.Call(command));
    reply = InOrder(command, std::move(reply));
    Words text = command;
    text.push_back("is in the model " + resp::ToString(expected));
    Require(reply == expected, "a reply is the model's", text);
    return true;
  }

  // ---- the cluster

  std::vector<Host> OwnersAndOthers(const std::string& key) const {
    std::vector<Host> nodes;
    for (const cluster::NodeId node : cluster_.ring().PreferenceList(cluster::PartitionOfKey(key)))
      nodes.push_back(HostOf(node));
    return nodes;
  }

  void Wait(int64_t microseconds) { cluster_.RunUntil(cluster_.now_us() + microseconds); }

  void Cut(Host a, Host b) {
    if (a == b) return;
    cluster_.network().Block(a, b);
    cluster_.network().Block(b, a);
  }

  void Fault(const std::string& what) {
    cluster_.Tell("fault: " + what);
    is_healthy_ = false;
    ++result_.faults;
  }

  bool IsHealthy(Host node) {
    if (!cluster_.node(node).running()) return false;
    const std::string info = Caller(cluster_, node).Call({"INFO", "dynamo"}).text;
    return info.contains("min_copies:3") && info.contains("rebuilding_partitions:0") &&
           cluster_.node(node).hints() == 0;
  }

  void AwaitHealth() {
    const int64_t end_us = cluster_.now_us() + kLongestRepairUs;
    for (is_healthy_ = false; !is_healthy_ && cluster_.now_us() < end_us;) {
      Wait(2 * kSecond);
      is_healthy_ = true;
      for (Host node = 0; node < nodes_ && is_healthy_; ++node) is_healthy_ = IsHealthy(node);
    }
    cluster_.Tell("all is well");
    Require(is_healthy_, "the cluster heals", {"within three minutes"});
  }

  void CheckAllKeys() {
    const uint64_t operations = result_.operations;
    for (size_t i = 0; i < kKinds.size() * kKeysOfKind && result_.violations.empty(); ++i) {
      const std::string key = KeyOf(kKinds[i / kKeysOfKind], i % kKeysOfKind);
      const std::vector<Host> nodes = OwnersAndOthers(key);
      for (size_t owner = 0; owner < 3; ++owner) Compare(nodes[owner], ReadOf(key));
    }
    result_.acknowledged -= std::exchange(result_.operations, operations) - operations;
  }

  void CheckOnlyOwnersHaveRecords() {
    Wait(2 * kSecond);
    for (size_t i = 0; i < kKinds.size() * kKeysOfKind; ++i) {
      const std::string key = KeyOf(kKinds[i / kKeysOfKind], i % kKeysOfKind);
      const std::vector<Host> nodes = OwnersAndOthers(key);
      for (size_t other = 3; other < nodes.size(); ++other) {
        Require(cluster_.node(nodes[other]).store().RecordBytes({0, key}) == 0,
                "a node keeps nothing that it has borrowed",
                {key, "is at node", std::to_string(nodes[other])});
      }
    }
  }

  void Require(bool holds, const char* rule, const Words& what) {
    if (holds || !result_.violations.empty()) return;
    cluster_.Tell("BROKEN");
    result_.violations.push_back({rule, "", LineOf(what)});
  }

  const WorldOptions options_;
  Random random_;
  const size_t nodes_ =
      options_.nodes == 3 ? 3 : std::array<size_t, 4>{4, 5, 5, 7}[random_.Below(4)];
  Cluster cluster_{SetupOf(random_.Next(), nodes_, random_.Percent(50) ? 24 : 64)};
  Cluster model_{SetupOf(1, 1, 1024)};
  bool is_healthy_ = false;
  uint64_t next_value_ = 1;
  bool may_meet_damage_ = false;  // a bit has changed on a disk, perhaps in a page that nobody read
  WorldResult result_;
};

}  // namespace
}  // namespace model_world

WorldResult RunModelWorld(const WorldOptions& options) {
  return model_world::World(options).Run();
}

}  // namespace cartwheel::sim
