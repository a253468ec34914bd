#include "tests/sim/workload.h"

#include <algorithm>
#include <utility>

namespace cartwheel::sim {
namespace {

constexpr uint64_t kRegisters = 6;
constexpr uint64_t kCounters = 3;
constexpr uint64_t kSiblingKeys = 4;
constexpr uint64_t kPipelinePercent = 20;
constexpr uint64_t kLongestPipeline = 5;
constexpr uint64_t kWaitPercent = 25;
constexpr uint64_t kPairInARow = 20;   // so that readers and writers meet
constexpr uint64_t kPairPercent = 30;  // besides the other commands
constexpr uint64_t kItemsPercent = 50;
constexpr uint64_t kEnqueuePercent = 8;
constexpr uint64_t kCountedHashes = 2;

// What a listing is in the history, and what WAIT is about.
const std::string kAllOnce = "o*";
const std::string kAllOwn = "w*";

std::string Key(char kind, uint64_t number) {
  return kind + std::to_string(number);
}

constexpr const char* kReadBoth = "return {redis.call('GET', KEYS[1]), redis.call('GET', KEYS[2])}";
constexpr const char* kWriteBoth =
    "return {redis.call('SET', KEYS[1], ARGV[1]), redis.call('SET', KEYS[2], ARGV[1])}";

Command ReadPair(uint64_t die, const std::string& first, const std::string& second) {
  Command command{.operation = {.kind = Kind::kReadPair}, .arguments = {"MGET", first, second}};
  if (die < 20) return command;
  if (die < 60) {
    command.arguments.insert(command.arguments.begin(), {"DYN.QUORUM", "R", "1"});
    command.operation.asks_one = true;
  } else if (die < 84) {
    command.arguments = {"EVAL", kReadBoth, "2", first, second};
  } else {
    command.arguments = {"EXEC"};
    command.queued = {{"GET", first}, {"GET", second}};
  }
  return command;
}

Command WritePair(uint64_t die, const std::string& first, const std::string& second,
                  const std::string& value) {
  Command command{.operation = {.kind = Kind::kWritePair, .value = value}, .arguments = {"EXEC"}};
  if (die < 60) {
    command.queued = {{"SET", first, value}, {"SET", second, value}};
  } else {
    command.arguments = {"EVAL", kWriteBoth, "2", first, second, value};
  }
  return command;
}

}  // namespace

std::string Encode(const std::vector<std::string>& arguments) {
  std::string request = "*" + std::to_string(arguments.size()) + "\r\n";
  for (const std::string& argument : arguments) {
    request += "$" + std::to_string(argument.size()) + "\r\n" + argument + "\r\n";
  }
  return request;
}

std::string Encode(const Command& command) {
  if (command.queued.empty()) return Encode(command.arguments);
  std::string requests = Encode({"MULTI"});
  for (const auto& queued : command.queued) requests += Encode(queued);
  return requests + Encode(command.arguments);
}

std::vector<Command> Workload::Next(uint64_t client) {
  std::vector<Command> commands;
  uint64_t count = 1;
  if (random_.Percent(kPipelinePercent)) count += random_.Below(kLongestPipeline);
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t die = random_.Below(100);
    if (die < 2) {
      commands.push_back(Make(Kind::kList, kAllOnce, {"KEYS", kAllOnce}));
    } else if (die < 30) {
      commands.push_back(Register());
    } else if (die < 48) {
      commands.push_back(Once());
    } else if (die < 66) {
      commands.push_back(Counter());
    } else if (die < 86 && contexts_) {
      commands.push_back(Siblings(client));
    } else if (die < 92) {
      commands.push_back(Deleted(client));
    } else {
      commands.push_back(Expiring());
    }
    commands.back().operation.client = client;
  }
  if (random_.Percent(kPairPercent)) commands.push_back(Pair());
  if (random_.Percent(kItemsPercent)) {
    commands.push_back(random_.Percent(30) ? CountedField() : Items());
  }
  if (random_.Percent(kEnqueuePercent)) commands.push_back(Enqueue());
  if (random_.Percent(kWaitPercent)) commands.push_back(Wait());
  return commands;
}

Command Workload::Make(Kind kind, const std::string& key, std::vector<std::string> arguments) {
  const bool contexts =
      kind == Kind::kReadSiblings || kind == Kind::kWriteContext || kind == Kind::kDeleteContext;
  if (kind != Kind::kList && kind != Kind::kWait) used_[key] = contexts;
  return {.operation = {.kind = kind, .key = key}, .arguments = std::move(arguments)};
}

Command Workload::Set(const std::string& key, const std::string& value) {
  Command command = Make(Kind::kSet, key, {"SET", key, value});
  command.operation.value = value;
  return command;
}

std::string Workload::NewValue() {
  // Of several lengths: some fill more than a sector of the disk.
  std::string value = "v" + std::to_string(next_value_++);
  if (random_.Percent(10)) value += "-" + std::string(random_.Below(1500), 'x');
  return value;
}

Command Workload::Register() {
  const std::string key = Key('r', random_.Below(kRegisters));
  const uint64_t die = random_.Below(100);
  if (die < 45) return Make(Kind::kGet, key, {"GET", key});
  if (die < 55) return Make(Kind::kDelete, key, {"DEL", key});
  Command command = Set(key, NewValue());
  if (die < 65) {
    command.operation.kind = Kind::kExchange;
    command.arguments.emplace_back("GET");
  }
  return command;
}

Command Workload::Once() {
  if (next_once_ > 0 && random_.Percent(35)) {
    const std::string key = Key('o', random_.Below(next_once_));
    return Make(Kind::kGet, key, {"GET", key});
  }
  return Set(Key('o', next_once_++), NewValue());
}

Command Workload::Counter() {
  const std::string key = Key('c', random_.Below(kCounters));
  if (random_.Percent(25)) return Make(Kind::kGet, key, {"GET", key});
  const auto delta = static_cast<int64_t>(1 + random_.Below(9));
  Command command = Make(Kind::kIncrement, key, {"INCRBY", key, std::to_string(delta)});
  command.operation.delta = delta;
  return command;
}

Command Workload::Siblings(uint64_t client) {
  const std::string key = Key('s', random_.Below(kSiblingKeys));
  const auto read = read_.find({client, key});
  const bool blind = random_.Percent(10);
  if (!blind && (read == read_.end() || random_.Percent(25))) {
    return Make(Kind::kReadSiblings, key, {"DYN.GET", key});
  }
  if (!blind && random_.Percent(10)) {
    Command command =
        Make(Kind::kDeleteContext, key, {"DYN.DEL", key, "CONTEXT", read->second.context});
    command.operation.observed = read->second.values;
    read_.erase(read);
    return command;
  }
  const std::string value = NewValue();
  Command command = Make(Kind::kWriteContext, key, {"DYN.SET", key, value});
  command.operation.value = value;
  if (blind) return command;
  command.arguments.insert(command.arguments.end(), {"CONTEXT", read->second.context});
  command.operation.observed = read->second.values;
  read_.erase(read);
  return command;
}

Command Workload::Deleted(uint64_t client) {
  if (const auto written = to_delete_.find(client); written != to_delete_.end()) {
    const std::string key = written->second;
    to_delete_.erase(written);
    return Make(Kind::kDelete, key, {"DEL", key});
  }
  if (next_deleted_ > 0 && random_.Percent(30)) {
    const std::string key = Key('d', random_.Below(next_deleted_));
    return Make(Kind::kGet, key, {"GET", key});
  }
  return Set(Key('d', next_deleted_++), NewValue());
}

Command Workload::Expiring() {
  if (next_expiring_ > 0 && random_.Percent(60)) {
    // One of the last: the others have expired.
    constexpr uint64_t kLast = 3;
    const uint64_t back = 1 + random_.Below(std::min(kLast, next_expiring_));
    const std::string key = Key('t', next_expiring_ - back);
    return Make(Kind::kGet, key, {"GET", key});
  }
  Command command = Set(Key('t', next_expiring_++), NewValue());
  // Now and then long enough for a clock to go wrong meanwhile, and over before owners compare.
  const uint64_t ms =
      random_.Percent(60) ? 200 + random_.Below(3000) : 5000 + random_.Below(15'000);
  command.arguments.insert(command.arguments.end(), {"PX", std::to_string(ms)});
  command.operation.expires = true;
  command.operation.expires_after_us = static_cast<int64_t>(ms) * 1000;
  return command;
}

// Mostly for all replicas that there are, as one that lacks something is found out then; now and
// then for more, so that the time has to pass.
Command Workload::Wait() {
  constexpr uint64_t kAll = 2;
  constexpr uint64_t kMore = 3;
  constexpr uint64_t kLongestMs = 1000;
  const uint64_t replicas = random_.Percent(60) ? kAll : random_.Below(kMore + 1);
  return Make(Kind::kWait, kAllOwn,
              {"WAIT", std::to_string(replicas), std::to_string(1 + random_.Below(kLongestMs))});
}

// Readers and writers name the keys in any order. Of every other pair single keys are read as well,
// which repairs them alone.
Command Workload::Pair() {
  const uint64_t number = next_pair_++ / kPairInARow;
  const std::string tag = "{p" + std::to_string(number) + "}";
  const std::string key = tag + "a";
  const std::string other_key = tag + "b";
  pairs_[key] = other_key;
  used_[key] = used_[other_key] = false;
  const auto& [first, second] =
      random_.Percent(50) ? std::pair(key, other_key) : std::pair(other_key, key);
  if (number % 2 == 1 && random_.Percent(15)) return Make(Kind::kGet, first, {"GET", first});
  const bool reads = random_.Percent(50);
  const uint64_t die = random_.Below(100);
  Command command =
      reads ? ReadPair(die, first, second) : WritePair(die, first, second, NewValue());
  command.operation.key = key;
  command.operation.other_key = other_key;
  return command;
}

Command Workload::ReadItems(const std::string& key) {
  const Operation read{.kind = Kind::kReadItems, .key = key};
  switch (key.front()) {
    case 'l':
    case 'q': return {read, {"LRANGE", key, "0", "-1"}};
    case 'z': return {read, {"ZRANGE", key, "0", "-1"}};
    case 'e': return {read, {"SMEMBERS", key}};
    default: return {read, {"HGETALL", key}};
  }
}

Command Workload::Items() {
  const std::string key = Key("hezl"[random_.Below(4)], 0);
  collections_.insert(key);
  if (random_.Percent(20)) return ReadItems(key);
  if (random_.Percent(3)) return {{.kind = Kind::kRemoveItem, .key = key}, {"DEL", key}};
  std::vector<std::string>& items = items_[key];
  if (!items.empty() && random_.Percent(30)) {
    const std::string& item = items[random_.Below(items.size())];
    const Operation removal{.kind = Kind::kRemoveItem, .key = key, .value = item};
    if (key.front() == 'l') return {removal, {"LREM", key, "0", item}};
    return {removal,
            {key.front() == 'h'   ? "HDEL"
             : key.front() == 'e' ? "SREM"
                                  : "ZREM",
             key, item}};
  }
  const std::string& item = items.emplace_back(NewValue());
  const Operation put{.kind = Kind::kPutItem, .key = key, .value = item};
  switch (key.front()) {
    case 'l': return {put, {"RPUSH", key, item}};
    case 'z': return {put, {"ZADD", key, std::to_string(random_.Below(4)), item}};
    case 'e': return {put, {"SADD", key, item}};
    default: return {put, {"HSET", key, item, "value"}};
  }
}

Command Workload::Enqueue() {
  const std::string key = Key('q', random_.Below(2));
  collections_.insert(key);
  const std::string item = NewValue();
  return {{.kind = Kind::kEnqueue, .key = key, .value = item}, {"RPUSH", key, item}};
}

Command Workload::Take() {
  return {{.kind = Kind::kTake, .key = "q0", .other_key = "q1"},
          {"BLPOP", "q0", "q1", std::to_string(kTakesWithinUs / 1'000'000)}};
}

Command Workload::CountedField() {
  const std::string key = Key('n', random_.Below(kCountedHashes));
  collections_.insert(key);
  if (random_.Percent(25)) {
    return {.operation = {.kind = Kind::kGet, .key = key}, .arguments = {"HGET", key, "f"}};
  }
  const auto delta = static_cast<int64_t>(1 + random_.Below(9));
  return {.operation = {.kind = Kind::kIncrement, .key = key, .delta = delta},
          .arguments = {"HINCRBY", key, "f", std::to_string(delta)}};
}

void Workload::Learn(const Operation& operation, const std::string& context) {
  if (operation.outcome != Outcome::kOk) return;
  if (operation.kind == Kind::kSet && operation.key.front() == 'd') {
    to_delete_[operation.client] = operation.key;
  }
  if (context.empty()) return;
  Read& read = read_[{operation.client, operation.key}];
  if (operation.kind == Kind::kReadSiblings) {
    read = {context, operation.values};
  } else if (operation.kind == Kind::kWriteContext) {
    read = {context, operation.observed};
    read.values.push_back(operation.value);
  }
}

void Workload::Forget(uint64_t client) {
  to_delete_.erase(client);
}

std::vector<Command> Workload::ReadAll() const {
  std::vector<Command> commands;
  for (const auto& [key, with_contexts] : used_) {
    const Kind kind = with_contexts ? Kind::kReadSiblings : Kind::kGet;
    commands.push_back(
        {.operation = {.kind = kind, .key = key},
         // Of all owners: a repair of each that lacks something.
         .arguments = {"DYN.QUORUM", "R", "3", with_contexts ? "DYN.GET" : "GET", key}});
  }
  for (const std::string& key : collections_) {
    Command command = ReadItems(key);
    command.arguments.insert(command.arguments.begin(), {"DYN.QUORUM", "R", "3"});
    commands.push_back(std::move(command));
  }
  commands.push_back({.operation = {.kind = Kind::kList, .key = kAllOnce},
                      .arguments = {"DYN.QUORUM", "PR", "2", "KEYS", kAllOnce}});
  return commands;
}

std::vector<Command> Workload::ReadOnce() const {
  std::vector<Command> commands;
  for (const auto& [key, with_contexts] : used_) {
    if (key.front() != kAllOnce.front()) continue;
    commands.push_back({.operation = {.kind = Kind::kGet, .key = key}, .arguments = {"GET", key}});
  }
  for (const auto& [key, other_key] : pairs_) {
    commands.push_back({.operation = {.kind = Kind::kReadPair, .key = key, .other_key = other_key},
                        .arguments = {"MGET", key, other_key}});
  }
  return commands;
}

}  // namespace cartwheel::sim
