#include "tests/sim/region_ledger.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <ranges>
#include <set>
#include <utility>

namespace cartwheel::sim {
namespace {

using Words = Caller::Words;
using Needs = RegionLedger::Command::Needs;

bool IsFailure(const resp::Reply& reply) {
  return reply.type == resp::Reply::Type::kError;
}

bool MayHaveRun(const resp::Reply& reply) {
  return !IsFailure(reply) ||
         !(reply.text.starts_with("NOREPLICAS") || reply.text.starts_with("CLUSTERDOWN"));
}

Words Joined(Words first, const Words& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Words WithItem(Words words, const std::string& item) {
  for (std::string& word : words) {
    if (const size_t at = word.find('%'); at != std::string::npos) word.replace(at, 1, item);
  }
  return words;
}

resp::Reply ReadAlone(Caller& caller, const Words& words) {
  return caller.Call(Joined({"DYN.QUORUM", "R", "1"}, words));
}

}  // namespace

const std::vector<RegionLedger::Kind>& RegionLedger::Kinds() {
  static const std::vector<Kind> kKinds = {
      {"set", {"SADD", "set", "%"}, {"SREM", "set", "%"}, {"SMEMBERS", "set"}},
      {"zset", {"ZADD", "zset", "1", "%"}, {"ZREM", "zset", "%"}, {"ZRANGE", "zset", "0", "-1"}},
      {"hash", {"HSET", "hash", "%", "v"}, {"HDEL", "hash", "%"}, {"HKEYS", "hash"}},
      {"list", {"RPUSH", "list", "%"}, {}, {"LRANGE", "list", "0", "-1"}},
      {"members",
       {"JSON.MERGE", "document", "$", R"({"a":{"b":{"%":[1]}}})"},
       {"JSON.DEL", "document", "$.a.b.%"},
       {"JSON.OBJKEYS", "document", ".a.b"}},
      {"elements",
       {"JSON.ARRAPPEND", "document", ".elements", R"("%")"},
       {"JSON.DEL", "document", "$.elements[?(@=='%')]"},
       {"JSON.RESP", "document", ".elements"}},
      {"growing",
       {"BF.INSERT", "growing", "CAPACITY", "4", "ERROR", "1e-12", "ITEMS", "%"},
       {},
       {"BF.MEXISTS", "growing"}},
      {"large",
       {"BF.INSERT", "large", "CAPACITY", "600", "ERROR", "1e-12", "ITEMS", "%"},
       {},
       {"BF.MEXISTS", "large"}}};
  return kKinds;
}

// ---- commands

RegionLedger::Command RegionLedger::Next(size_t region) {
  const uint64_t dice = random_.Below(165);
  if (dice >= 140) return ExpireField(region);
  if (dice < 15) return ChangeString(region);
  if (dice < 55 || dice >= 100) return ChangeCollection(region);
  if (dice < 75) return Increment(region);
  if (dice < 78) return {{"PFADD", "hll", NewName()}, Needs::kOwnRegion, [](const resp::Reply&) {}};
  return dice < 83 ? Pop() : Lock();
}

RegionLedger::Command RegionLedger::Add(Item& item, size_t region, Words words) {
  const bool waits = random_.Percent(15);
  item.region = region;
  return {waits ? Joined({"DYN.QUORUM", "REGIONS", "2"}, words) : words,
          waits ? Needs::kOtherRegions : Needs::kOwnRegion,
          [&item, waits](const resp::Reply& reply) {
            if (!std::exchange(item.is_busy, false)) return;  // it has been popped meanwhile
            item.fate = !IsFailure(reply)   ? Fate::kThere
                        : MayHaveRun(reply) ? Fate::kMaybe
                                            : Fate::kGone;
            item.is_in_two_regions = waits && !IsFailure(reply);
          }};
}

// A removal that finds nothing may still replace what its connection has seen.
RegionLedger::Command RegionLedger::Remove(Item& item, size_t region, Words words) {
  item.is_busy = true;
  const Fate before = std::exchange(item.fate, Fate::kMaybe);
  return {std::move(words), Needs::kOwnRegion, [&item, region, before](const resp::Reply& reply) {
            item.is_busy = false;
            if (!MayHaveRun(reply)) item.fate = before;
            if (reply.integer == 1)
              item = {.fate = Fate::kGone, .region = region, .is_busy = false};
          }};
}

RegionLedger::Items::iterator RegionLedger::AnyThere(Items& items) {
  if (items.empty()) return items.end();
  const auto at = std::next(items.begin(), static_cast<ptrdiff_t>(random_.Below(items.size())));
  return at->second.fate == Fate::kThere && !at->second.is_busy ? at : items.end();
}

RegionLedger::Command RegionLedger::ChangeString(size_t region) {
  if (const auto there = AnyThere(strings_); there != strings_.end())
    return Remove(there->second, region, {"DEL", there->first});
  const std::string key = NewName();
  return Add(strings_[key], region, {"SET", key, "v"});
}

RegionLedger::Command RegionLedger::ChangeCollection(size_t region) {
  const Kind& kind = Kinds()[random_.Below(Kinds().size())];
  Items& items = collections_[kind.key];
  const auto there = kind.remove.empty() || random_.Percent(50) ? items.end() : AnyThere(items);
  if (there != items.end())
    return Remove(there->second, region, WithItem(kind.remove, there->first));
  const std::string name = NewName();
  return Add(items[name], region, WithItem(kind.add, name));
}

// Fields begin with a short life. One that a client has renewed in time has to stay, whichever
// region is the home when its first expiry comes.
RegionLedger::Command RegionLedger::ExpireField(size_t region) {
  Items& fields = collections_["fields"];
  const std::string key = "fields" + std::to_string(random_.Below(2));
  const std::string name = newest_fields_[key];
  if (name.empty() || fields[name].is_busy || random_.Percent(40)) {
    const std::string fresh = newest_fields_[key] = key + NewName();
    Item& item = fields[fresh];
    return {{"HSETEX", key, "PX", std::to_string(200 + random_.Below(3000)), "FIELDS", "1", fresh,
             "of" + fresh},
            Needs::kOwnRegion,
            [&item](const resp::Reply&) { item.is_busy = false; }};
  }
  Item& item = fields[name];
  item.is_busy = true;
  return {
      random_.Percent(50) ? Words{"HPERSIST", key, "FIELDS", "1", name}
                          : Words{"HEXPIRE", key, "100000", "FIELDS", "1", name},
      Needs::kOwnRegion, [&item, region](const resp::Reply& reply) {
        item.is_busy = false;
        if (!reply.elements.empty() && reply.elements[0].integer == 1 && item.fate != Fate::kThere)
          item = {.fate = Fate::kThere, .region = region, .is_busy = false};
      }};
}

RegionLedger::Command RegionLedger::Increment(size_t region) {
  static const std::vector<std::pair<Words, Words>> kWays = {
      {{"INCR", "counter"}, {"GET", "counter"}},
      {{"HINCRBY", "counters", "n", "1"}, {"HGET", "counters", "n"}},
      {{"DYN.QUORUM", "DECIDE", "LOCAL", "EVAL", "return redis.call('INCR', KEYS[1])", "1",
        "limit"},
       {"GET", "limit"}}};
  const auto& [write, read] = kWays[random_.Below(kWays.size())];
  Count& count = counts_[read];
  ++count.uncertain;
  return {write, Needs::kOwnRegion, [&count, region](const resp::Reply& reply) {
            if (!IsFailure(reply)) ++count.acknowledged[region];
            if (!IsFailure(reply) || !MayHaveRun(reply)) --count.uncertain;
          }};
}

RegionLedger::Command RegionLedger::Pop() {
  constexpr size_t kOfHome = SIZE_MAX;
  return {{"LPOP", "list"}, Needs::kOtherRegions, [this](const resp::Reply& reply) {
            if (IsFailure(reply) && MayHaveRun(reply)) ++uncertain_pops_;
            if (reply.type != resp::Reply::Type::kBulk) return;
            Item& item = collections_["list"][reply.text];
            if (item.fate == Fate::kGone)
              popped_twice_.push_back({"G4 an item is popped once", "list", reply.text});
            item = {.fate = Fate::kGone, .region = kOfHome, .is_busy = false};
          }};
}

RegionLedger::Command RegionLedger::Lock() {
  if (IsFull(locks_.back())) locks_.emplace_back();
  LockCall& call = locks_.back().emplace_back();
  call.kind = static_cast<LockCall::Kind>(random_.Below(LockCall::kKinds));
  call.invoked = ++order_;
  call.value = "v" + std::to_string(order_);
  call.expected = last_value_;
  const size_t lock = locks_.size() - 1;
  return {call.Command("lock" + std::to_string(lock)), Needs::kOtherRegions,
          [this, lock, i = locks_.back().size() - 1](const resp::Reply& reply) {
            const bool is_number = reply.type == resp::Reply::Type::kInteger;
            const std::string text = IsFailure(reply) ? "-" + reply.text
                                     : is_number      ? std::to_string(reply.integer)
                                                      : reply.text;
            locks_[lock][i].Answer(text, ++order_);
            if (text == "OK") last_value_ = locks_[lock][i].value;
            if (text.starts_with('v')) last_value_ = text;
          }};
}

void RegionLedger::LoseRegion(size_t region, bool was_home) {
  const auto lose = [&](Items& items) {
    for (auto& [name, item] : items) {
      const bool was_its = item.region == region || (was_home && item.region == SIZE_MAX);
      if (was_its && !item.is_in_two_regions) item.fate = Fate::kMaybe;
    }
  };
  lose(strings_);
  for (auto& [key, items] : collections_) lose(items);
  for (auto& [read, count] : counts_)
    count.uncertain += std::exchange(count.acknowledged[region], 0);
  if (was_home) locks_.emplace_back();
}

// ---- checks

Violations RegionLedger::CheckKeys(Caller& caller) const {
  Violations found;
  for (const auto& [key, item] : strings_) {
    if (item.fate == Fate::kMaybe) continue;
    const resp::Reply reply = ReadAlone(caller, {"GET", key});
    if (item.fate == Fate::kThere && reply.text != "v")
      found.push_back({"G2 no acknowledged write is lost", key, ToString(reply)});
    if (item.fate == Fate::kGone && reply.type != resp::Reply::Type::kNull)
      found.push_back({"G3 what was deleted stays deleted", key, ToString(reply)});
  }
  for (const Kind& kind : Kinds()) CheckCollection(kind, caller, found);
  CheckFields(caller, found);
  for (const auto& [read, count] : counts_) {
    const resp::Reply reply = ReadAlone(caller, read);
    int64_t shown = 0;
    std::from_chars(reply.text.data(), reply.text.data() + reply.text.size(), shown);
    int64_t least = 0;
    for (const auto& [region, acknowledged] : count.acknowledged) least += acknowledged;
    if (shown >= least && shown <= least + count.uncertain) continue;
    found.push_back({"G2 counters are exact", read[1],
                     ToString(reply) + " after " + std::to_string(least) + " increments and " +
                         std::to_string(count.uncertain) + " uncertain ones"});
  }
  for (Violation& violation : found) violation.text += " at node " + std::to_string(caller.node());
  return found;
}

void RegionLedger::CheckCollection(const Kind& kind, Caller& caller, Violations& found) const {
  const auto items = collections_.find(kind.key);
  if (items == collections_.end()) return;
  if (kind.read[0] == "BF.MEXISTS") return CheckFilter(kind, caller, found);
  std::multiset<std::string> shown;
  for (const resp::Reply& element : ReadAlone(caller, kind.read).elements)
    shown.insert(element.text);
  size_t may_miss = kind.read[1] == "list" ? uncertain_pops_ : 0;
  for (const auto& [name, item] : items->second) {
    const size_t times = shown.count(name);
    if (times > (item.fate == Fate::kGone ? 0U : 1U))
      found.push_back({"G3 what was deleted stays deleted", kind.key, name});
    if (times > 0 || item.fate != Fate::kThere) continue;
    if (may_miss == 0) found.push_back({"G2 no acknowledged write is lost", kind.key, name});
    if (may_miss > 0) --may_miss;
  }
}

void RegionLedger::CheckFields(Caller& caller, Violations& found) const {
  const auto fields = collections_.find("fields");
  if (fields == collections_.end()) return;
  std::map<std::string, std::string> shown;
  for (const auto& [key, newest] : newest_fields_) {
    const std::vector<resp::Reply> all = ReadAlone(caller, {"HGETALL", key}).elements;
    for (size_t i = 0; i + 1 < all.size(); i += 2) shown[all[i].text] = all[i + 1].text;
  }
  for (const auto& [name, item] : fields->second) {
    const auto value = shown.find(name);
    if (value == shown.end() ? item.fate == Fate::kThere : value->second != "of" + name)
      found.push_back({"G2 a field that was renewed stays as it is", "fields", name});
  }
}

// A filter may show an item that nobody has added, but only few of them.
void RegionLedger::CheckFilter(const Kind& kind, Caller& caller, Violations& found) const {
  for (const auto& [name, item] : collections_.at(kind.key)) {
    if (item.fate == Fate::kThere && ReadAlone(caller, {"BF.EXISTS", kind.key, name}).integer != 1)
      found.push_back({"G2 no acknowledged write is lost", kind.key, name});
  }
  Words others = kind.read;
  for (int i = 0; i < 200; ++i) others.push_back("other" + std::to_string(i));
  const auto shown =
      std::ranges::count(ReadAlone(caller, others).elements, 1, &resp::Reply::integer);
  if (shown > 30)
    found.push_back({"a filter seldom errs", kind.key, std::to_string(shown) + " of 200"});
}

Violations RegionLedger::CheckDecisions() const {
  Violations found = popped_twice_;
  for (size_t i = 0; i < locks_.size(); ++i) {
    const std::string key = "lock" + std::to_string(i);
    if (!IsLinearizable(locks_[i]))
      found.push_back({"G4 decisions are linearizable", key, Describe(locks_[i])});
    if (!TokensGrow(locks_[i])) found.push_back({"G4 tokens grow", key, Describe(locks_[i])});
  }
  return found;
}

}  // namespace cartwheel::sim
