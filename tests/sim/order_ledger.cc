#include "tests/sim/order_ledger.h"

#include <algorithm>
#include <array>
#include <utility>

#include "server/text/text.h"

namespace cartwheel::sim {
namespace {

// A chain whose name ends with "s" is a string, and the others are lists.
constexpr std::array<const char*, 5> kChains = {"al", "bl", "cl", "ds", "es"};
constexpr size_t kLinkBytes = 12;
// Returns the length and the last link of each chain. The keys go on in ARGV. Its last one is
// the number of the link to append to each, or empty.
constexpr std::string_view kChainScript =
    "local seen, link = {}, tonumber(table.remove(ARGV)) "
    "for _, key in ipairs(ARGV) do table.insert(KEYS, key) end "
    "for i, key in ipairs(KEYS) do "
    "  local is_string = key:sub(-1) == 's' "
    "  local length = is_string and redis.call('strlen', key) / 12 or redis.call('llen', key) "
    "  seen[i] = {length, is_string and redis.call('getrange', key, -12, -1) or "
    "                     redis.call('lindex', key, -1) or ''} "
    "  if link then "
    "    redis.call(is_string and 'append' or 'rpush', key, "
    "               string.format('%06d%06d', link, length)) "
    "  end "
    "end "
    "return seen";

ChainLink LinkOf(std::string_view text) {
  const auto number = [](std::string_view digits) {
    digits.remove_prefix(std::min(digits.find_first_not_of('0'), digits.size()));
    return digits.empty() ? 0 : static_cast<size_t>(server::ParseInteger(digits).value_or(-1));
  };
  if (text.size() != kLinkBytes) return {SIZE_MAX, 0};
  return {number(text.substr(0, kLinkBytes / 2)), number(text.substr(kLinkBytes / 2))};
}

Violations Unserved(const std::string& key, const resp::Reply& reply) {
  return {{"D5 all keys are served", key, reply.text}};
}

}  // namespace

OrderLedger::Command OrderLedger::Next() {
  const uint64_t dice = random_.Below(100);
  if (dice < 50) return Block(/*writes=*/dice < 38);
  if (dice < 58) return Push();
  return dice < 80 ? Move() : OnFlag();
}

OrderLedger::Outcome OrderLedger::OutcomeOf(const resp::Reply& reply) {
  if (reply.type != resp::Reply::Type::kError) return Outcome::kAcknowledged;
  for (const std::string_view word : {"NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN", "BUSY"}) {
    if (reply.text.starts_with(word)) return Outcome::kRefused;
  }
  if (!reply.text.starts_with("UNCERTAIN"))
    violations_.push_back({"an error says whether the command has run", "", reply.text});
  return Outcome::kUncertain;
}

OrderLedger::Command OrderLedger::Block(bool writes) {
  std::set<std::string> keys;
  for (uint64_t left = 1 + random_.Below(3); left > 0; --left)
    keys.insert(prefix_ + kChains.at(random_.Below(kChains.size())));
  const size_t number = blocks_.size();
  blocks_.push_back({.keys = {keys.begin(), keys.end()}, .writes = writes, .sent = ++clock_});
  // Blocks that take their keys in different orders can wait for each other.
  std::vector<std::string>& order = blocks_.back().keys;
  if (spans_) std::swap(order[0], order[random_.Below(order.size())]);
  const size_t declared = spans_ && random_.Percent(40) ? random_.Below(keys.size()) : keys.size();
  Caller::Words words = {"EVAL", std::string(kChainScript), std::to_string(declared)};
  words.insert(words.end(), order.begin(), order.end());
  words.push_back(writes ? std::to_string(number) : "");
  return {words, [this, number](const resp::Reply& reply) {
            ChainBlock& block = blocks_[number];
            block.answered = ++clock_;
            block.outcome = OutcomeOf(reply);
            for (const resp::Reply& seen : reply.elements) {
              block.sights.push_back({static_cast<size_t>(seen.elements.at(0).integer),
                                      LinkOf(seen.elements.at(1).text)});
            }
          }};
}

OrderLedger::Command OrderLedger::ReadChain() {
  const std::string key = prefix_ + kChains.at(random_.Below(kChains.size()));
  const size_t number = blocks_.size();
  blocks_.push_back({.keys = {key}, .writes = false, .sent = ++clock_});
  Caller::Words words = key.ends_with('s') ? Caller::Words{"GETRANGE", key, "-12", "-1"}
                                           : Caller::Words{"LINDEX", key, "-1"};
  if (reads_majority_)
    words.insert(words.begin(), {"DYN.QUORUM", "PR", std::to_string(cluster::MajorityOf(copies_))});
  return {words, [this, number](const resp::Reply& reply) {
            ChainBlock& block = blocks_[number];
            block.answered = ++clock_;
            block.outcome = OutcomeOf(reply);
            if (block.outcome != Outcome::kAcknowledged) return;
            const auto [writer, place] = LinkOf(reply.text);
            block.sights.push_back({reply.text.empty() ? 0 : place + 1, ChainLink{writer, place}});
          }};
}

std::function<void(RdbClient::Keys)> OrderLedger::NextFile() {
  const size_t number = blocks_.size();
  blocks_.push_back({.keys = {}, .writes = false, .sent = ++clock_});
  for (const char* const name : kChains) blocks_.back().keys.push_back(prefix_ + name);
  return [this, number](RdbClient::Keys keys) {
    ChainBlock& block = blocks_[number];
    block.answered = ++clock_;
    block.outcome = Outcome::kAcknowledged;
    for (const std::string& key : block.keys) {
      const std::string_view chain = keys[key];
      block.sights.push_back(
          {chain.size() / kLinkBytes,
           LinkOf(chain.substr(chain.size() - std::min(chain.size(), kLinkBytes)))});
    }
  };
}

// A plain write, so both sides of a cut take it.
OrderLedger::Command OrderLedger::Push() {
  std::vector<std::string> jobs;
  for (uint64_t left = random_.Percent(15) ? 40 : 1; left > 0; --left) {
    jobs.push_back("job " + std::to_string(jobs_.size()));
    jobs_[jobs.back()] = Outcome::kUncertain;
  }
  Caller::Words words = {"RPUSH", prefix_ + "todo"};
  words.insert(words.end(), jobs.begin(), jobs.end());
  return {words, [this, jobs](const resp::Reply& reply) {
            const Outcome outcome = OutcomeOf(reply);
            for (const std::string& job : jobs) jobs_[job] = outcome;
          }};
}

OrderLedger::Command OrderLedger::Move() {
  const auto any_list = [this] { return prefix_ + (random_.Percent(60) ? "todo" : "begun"); };
  return {{"LMOVE", any_list(), any_list(), "LEFT", "RIGHT"},
          [this](const resp::Reply& reply) { OutcomeOf(reply); }};
}

// A script sets a flag once. Later scripts only read it, and DEL may remove it.
OrderLedger::Command OrderLedger::OnFlag() {
  const auto note = [this](const resp::Reply& reply) { OutcomeOf(reply); };
  if (flags_ == 0 || random_.Percent(25)) {
    const std::string key = prefix_ + "flag" + std::to_string(flags_++);
    return {{"EVAL", "return redis.call('set', KEYS[1], 'up')", "1", key},
            [this, key](const resp::Reply& reply) {
              if (OutcomeOf(reply) == Outcome::kAcknowledged) must_exist_.emplace(key, true);
            }};
  }
  const std::string key =
      prefix_ + "flag" + std::to_string(flags_ - 1 - random_.Below(std::min<size_t>(flags_, 6)));
  if (random_.Percent(60)) return {{"EVAL", "return redis.call('get', KEYS[1])", "1", key}, note};
  must_exist_[key] = false;
  return {{"DEL", key}, [this, key](const resp::Reply& reply) {
            if (OutcomeOf(reply) == Outcome::kAcknowledged && reply.integer == 1)
              deleted_flags_.insert(key);
          }};
}

OrderLedger::Command OrderLedger::NextOnPair(size_t round) {
  if (spans_ && random_.Percent(85))
    return random_.Percent(80) ? ReadChain() : Block(/*writes=*/true);
  std::array<std::string, 2> keys = {prefix_ + "left" + std::to_string(round),
                                     prefix_ + "right" + std::to_string(round)};
  if (random_.Percent(50)) std::swap(keys[0], keys[1]);
  const std::string value = std::to_string(++clock_);
  const auto note = [this](const resp::Reply& reply) { OutcomeOf(reply); };
  if (random_.Percent(30)) return {{"MSET", keys[0], value, keys[1], value}, note};
  if (random_.Percent(20)) {
    return {{"EVAL", "for _, key in ipairs(KEYS) do redis.call('set', key, ARGV[1]) end", "2",
             keys[0], keys[1], value},
            note};
  }
  Caller::Words read = {"MGET", keys[0], keys[1]};
  if (spans_) read = {"EVAL_RO", "return redis.call('mget', unpack(KEYS))", "2", keys[0], keys[1]};
  return {read, [this, keys](const resp::Reply& reply) {
            if (OutcomeOf(reply) != Outcome::kAcknowledged ||
                reply.elements.at(0) == reply.elements.at(1))
              return;
            violations_.push_back({"E1 MGET sees an MSET or a script whole", keys[0],
                                   reply.elements[0].text + " and " + reply.elements[1].text});
          }};
}

OrderLedger::Command OrderLedger::NextFilling(size_t keys) {
  Caller::Words words = {"MSET"};
  for (size_t i = 0; i < keys; ++i)
    words.insert(words.end(), 2, prefix_ + "filling" + std::to_string(i));
  return {words, [this, words](const resp::Reply& reply) {
            if (OutcomeOf(reply) != Outcome::kAcknowledged) return;
            for (size_t i = 1; i < words.size(); i += 2) must_exist_.emplace(words[i], true);
          }};
}

// A record that is left under an old name is listed, but no command finds it.
Violations OrderLedger::CheckListing(Caller& caller) const {
  const std::string rule = "X4 a client sees each key once";
  const resp::Reply listing = caller.Call({"KEYS", "*"});
  std::set<std::string> keys;
  Caller::Words exists = {"EXISTS", "none"};
  for (const resp::Reply& key : listing.elements) {
    if (!keys.insert(key.text).second) return {{rule, key.text, "is listed twice"}};
    exists.push_back(key.text);
  }
  for (const auto& [key, must] : must_exist_) {
    if (must && !keys.contains(key)) return {{rule, key, "is not listed " + listing.text}};
  }
  if (caller.Call(exists).integer == std::ssize(keys)) return {};
  return {{rule, "", "a key that is listed does not exist"}};
}

Violations OrderLedger::CheckKeys(Caller& caller) const {
  Chains chains;
  for (const std::string_view name : kChains) {
    const std::string key = prefix_ + std::string(name);
    const resp::Reply reply =
        name.ends_with('s') ? caller.Call({"GET", key}) : caller.Call({"LRANGE", key, "0", "-1"});
    if (reply.type == resp::Reply::Type::kError) return Unserved(key, reply);
    for (const resp::Reply& link : reply.elements) chains[key].push_back(LinkOf(link.text));
    for (size_t at = 0; at < reply.text.size(); at += kLinkBytes)
      chains[key].push_back(LinkOf(std::string_view(reply.text).substr(at, kLinkBytes)));
  }
  if (Violations found = CheckOrder(blocks_, chains); !found.empty()) return found;
  for (const std::string& key : deleted_flags_) {
    const resp::Reply reply = caller.Call({"GET", key});
    if (reply.type == resp::Reply::Type::kError) return Unserved(key, reply);
    if (reply.type != resp::Reply::Type::kNull)
      return {{"D4 a decision that writes nothing changes no record", key, "is back after DEL"}};
  }
  return CheckJobs(caller);
}

Violations OrderLedger::CheckJobs(Caller& caller) const {
  std::map<std::string, size_t> listed;
  for (const std::string& key : {prefix_ + "todo", prefix_ + "begun"}) {
    const resp::Reply reply = caller.Call({"LRANGE", key, "0", "-1"});
    if (reply.type == resp::Reply::Type::kError) return Unserved(key, reply);
    for (const resp::Reply& job : reply.elements) ++listed[job.text];
  }
  for (const auto& [job, outcome] : jobs_) {
    const size_t count = listed[job];
    if (count == 0 && outcome == Outcome::kAcknowledged)
      return {{"P7 no acknowledged write is lost", prefix_ + "todo", job + " is in neither list"}};
    if (count > (outcome == Outcome::kRefused ? 0 : 1)) {
      return {{"D2 a job is in one list", prefix_ + "todo",
               job + " is there " + std::to_string(count) + " times"}};
    }
  }
  return {};
}

}  // namespace cartwheel::sim
