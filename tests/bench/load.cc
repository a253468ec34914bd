// bench_load: the clients of the benchmarks, where redis-benchmark does not do: they speak to
// several nodes at once, and an operation may be several commands.
//   bench_load --ports P[,P...] --clients N --pipeline N --keys N --value-bytes N [--seed N]
//              (--requests N | --milliseconds N) (get | set | --do 'COMMAND[; COMMAND]') [--wait]
// A word of a command may end with
//   @key    a random number below --keys, the same in all commands of one operation
//   @any    another such number each time
//   @next   the number of the operation, from 0 on
//   @client the number of the connection
//   @own    the number of the operation at its connection, from 1 on
//   @value  --value-bytes of text
// One line: operations per second, p50 and p99 in ms of a batch of `pipeline` operations, errors,
// and operations in all.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <poll.h>
#include <sstream>
#include <string>
#include <vector>

#include <hiredis/hiredis.h>

#include "tests/random.h"

namespace cartwheel {
namespace {

using Clock = std::chrono::steady_clock;

enum class Ending : uint8_t { kNone, kKey, kAny, kNext, kClient, kOwn };
struct Word {
  std::string text;
  Ending ending = Ending::kNone;
};
using Command = std::vector<Word>;

struct Plan {
  std::vector<int> ports;
  uint64_t clients = 50;
  uint64_t requests = 100'000;
  uint64_t milliseconds = 0;  // if not 0, it takes the place of `requests`
  uint64_t seed = 1;
  uint64_t pipeline = 1;
  uint64_t keys = 1'000'000;
  uint64_t value_bytes = 100;
  std::vector<Command> operation;
};

[[noreturn]] void Die(const std::string& reason) {
  std::cerr << "bench_load: " << reason << '\n';
  std::exit(1);
}

struct FreeContext {
  void operator()(redisContext* context) const { redisFree(context); }
};

struct Client {
  std::unique_ptr<redisContext, FreeContext> context;
  uint64_t sent = 0;  // operations
  uint64_t open = 0;  // replies that are still to come
  Clock::time_point sent_at;
};

class Load {
 public:
  explicit Load(const Plan& plan) : plan_(plan) {
    for (uint64_t i = 0; i < plan.clients; ++i) {
      const int port = plan.ports[i % plan.ports.size()];
      Client& client = clients_.emplace_back();
      client.context.reset(redisConnect("127.0.0.1", port));
      if (client.context == nullptr || client.context->err != 0) Die("cannot connect");
    }
  }

  void Run() {
    began_ = Clock::now();
    std::vector<pollfd> waiting;
    for (Client& client : clients_) Send(client);
    uint64_t busy = 0;
    do {
      busy = 0;
      waiting.clear();
      for (Client& client : clients_) {
        busy += client.open > 0 ? 1 : 0;
        waiting.push_back(
            {client.context->fd, static_cast<short>(client.open > 0 ? POLLIN : 0), 0});
      }
      if (busy > 0 && poll(waiting.data(), waiting.size(), 30'000) <= 0) Die("no reply for 30 s");
      for (size_t i = 0; i < clients_.size(); ++i) {
        if (waiting[i].revents != 0) Receive(clients_[i]);
      }
    } while (busy > 0);
    Report(std::chrono::duration<double>(Clock::now() - began_).count());
  }

 private:
  bool IsOver() const {
    if (plan_.milliseconds == 0) return sent_ >= plan_.requests;
    return Clock::now() - began_ >= std::chrono::milliseconds(plan_.milliseconds);
  }

  // Numbers of keys have twelve digits, as those of redis-benchmark.
  void AppendWord(const Word& word, uint64_t key, const Client& client) {
    constexpr size_t kKeyDigits = 12;
    std::string number;
    switch (word.ending) {
      case Ending::kNone: break;
      case Ending::kKey: number = std::to_string(key); break;
      case Ending::kAny: number = std::to_string(random_.Below(plan_.keys)); break;
      case Ending::kNext: number = std::to_string(sent_); break;
      case Ending::kClient: number = std::to_string(&client - clients_.data()); break;
      case Ending::kOwn: number = std::to_string(client.sent); break;
    }
    if (!number.empty()) number.insert(0, kKeyDigits - std::min(kKeyDigits, number.size()), '0');
    requests_.append("$").append(std::to_string(word.text.size() + number.size())).append("\r\n");
    requests_.append(word.text).append(number).append("\r\n");
  }

  void Send(Client& client) {
    if (IsOver()) return;
    redisContext* const context = client.context.get();
    requests_.clear();
    for (uint64_t i = 0; i < plan_.pipeline; ++i, ++sent_) {
      ++client.sent;
      const uint64_t key = random_.Below(plan_.keys);
      for (const Command& command : plan_.operation) {
        requests_.append("*").append(std::to_string(command.size())).append("\r\n");
        for (const Word& word : command) AppendWord(word, key, client);
      }
    }
    redisAppendFormattedCommand(context, requests_.data(), requests_.size());
    client.open = plan_.pipeline * plan_.operation.size();
    client.sent_at = Clock::now();
    int done = 0;
    while (done == 0) {
      if (redisBufferWrite(context, &done) != REDIS_OK) Die(context->errstr);
    }
  }

  void Receive(Client& client) {
    redisContext* const context = client.context.get();
    if (redisBufferRead(context) != REDIS_OK) Die(context->errstr);
    void* got = nullptr;
    while (redisGetReplyFromReader(context, &got) == REDIS_OK && got != nullptr) {
      auto* const reply = static_cast<redisReply*>(got);
      if (reply->type == REDIS_REPLY_ERROR && ++errors_ == 1) std::cerr << reply->str << '\n';
      freeReplyObject(reply);
      if (--client.open > 0) continue;
      batches_ms_.push_back(
          std::chrono::duration<double, std::milli>(Clock::now() - client.sent_at).count());
      Send(client);
      return;
    }
  }

  void Report(double seconds) {
    std::ranges::sort(batches_ms_);
    const auto at = [this](double share) {
      return batches_ms_[static_cast<size_t>(share * static_cast<double>(batches_ms_.size() - 1))];
    };
    std::cout << static_cast<double>(sent_) / seconds << ' ' << at(0.5) << ' ' << at(0.99) << ' '
              << errors_ << ' ' << sent_ << '\n';
  }

  const Plan plan_;
  Clock::time_point began_;
  std::string requests_;  // scratch, reused
  std::vector<Client> clients_;
  Random random_{plan_.seed};
  uint64_t sent_ = 0;
  uint64_t errors_ = 0;
  std::vector<double> batches_ms_;
};

uint64_t NumberOf(const std::string& text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number == 0) {
    Die("not a number: " + text);
  }
  return number;
}

Word WordOf(const std::string& text, uint64_t value_bytes) {
  const std::map<std::string, Ending> endings = {{"@key", Ending::kKey},
                                                 {"@any", Ending::kAny},
                                                 {"@next", Ending::kNext},
                                                 {"@client", Ending::kClient},
                                                 {"@own", Ending::kOwn}};
  const size_t at = text.find('@');
  if (at == std::string::npos) return {text};
  if (text.substr(at) == "@value") return {text.substr(0, at) + std::string(value_bytes, 'x')};
  const auto ending = endings.find(text.substr(at));
  if (ending == endings.end()) Die("what is " + text.substr(at) + "?");
  return {text.substr(0, at), ending->second};
}

std::vector<Command> OperationOf(const std::string& text, uint64_t value_bytes) {
  std::vector<Command> operation;
  std::istringstream commands(text);
  for (std::string line; std::getline(commands, line, ';');) {
    Command& command = operation.emplace_back();
    std::istringstream words(line);
    for (std::string word; words >> word;) command.push_back(WordOf(word, value_bytes));
    if (command.empty()) Die("a command is empty in '" + text + "'");
  }
  return operation;
}

Plan Parse(const std::vector<std::string>& words) {
  Plan plan;
  std::string operation = "GET key:@key";
  bool waits = false;
  const std::map<std::string, uint64_t*> numbers = {
      {"--clients", &plan.clients},           {"--requests", &plan.requests},
      {"--milliseconds", &plan.milliseconds}, {"--seed", &plan.seed},
      {"--pipeline", &plan.pipeline},         {"--keys", &plan.keys},
      {"--value-bytes", &plan.value_bytes}};
  for (size_t i = 0; i < words.size(); ++i) {
    const auto number = numbers.find(words[i]);
    if (words[i] == "get" || words[i] == "set") {
      operation = words[i] == "set" ? "SET key:@key @value" : "GET key:@key";
    } else if (words[i] == "--wait") {
      waits = true;
    } else if (i + 1 == words.size()) {
      Die("what is " + words[i] + "?");
    } else if (words[i] == "--do") {
      operation = words[++i];
    } else if (words[i] == "--ports") {
      std::istringstream ports(words[++i]);
      for (std::string port; std::getline(ports, port, ',');) {
        plan.ports.push_back(static_cast<int>(NumberOf(port)));
      }
    } else if (number != numbers.end()) {
      *number->second = NumberOf(words[++i]);
    } else {
      Die("what is " + words[i] + "?");
    }
  }
  if (plan.ports.empty()) Die("--ports is missing");
  plan.operation = OperationOf(operation + (waits ? "; WAIT 1 1000" : ""), plan.value_bytes);
  return plan;
}

}  // namespace
}  // namespace cartwheel

int main(int argc, char** argv) {
  cartwheel::Load(cartwheel::Parse(std::vector<std::string>(argv + 1, argv + argc))).Run();
}
