#include "tests/sim/pipeline_clients.h"

#include <algorithm>
#include <utility>

namespace cartwheel::sim {
namespace pipeline_clients {
namespace {

// It runs the commands in its arguments, each of which has its length before it.
constexpr const char* kScript =
    "local replies, at = {}, 1 while ARGV[at] do local last = at + ARGV[at] "
    "replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, last)) at = last + 1 end "
    "return replies";

Caller::Words WriteOf(const std::string& key, size_t number) {
  const std::string value = std::to_string(number);
  if (key[0] == 'h') return {"HSET", key, "field", value};
  return {key[0] == 'l' ? "RPUSH" : "SET", key, value};
}

Caller::Words ReadOf(const std::string& key) {
  if (key[0] == 'h') return {"HGET", key, "field"};
  if (key[0] == 'l') return {"LINDEX", key, "-1"};
  return {"GET", key};
}

size_t NumberIn(const resp::Reply& reply) {
  return reply.text.empty() ? 0 : std::stoul(reply.text);
}

// Returns the error that the reply is or has, or nullptr.
const resp::Reply* ErrorIn(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) return &reply;
  const auto found =
      std::ranges::find(reply.elements, resp::Reply::Type::kError, &resp::Reply::type);
  return found == reply.elements.end() ? nullptr : &*found;
}

}  // namespace
}  // namespace pipeline_clients

PipelineClients::PipelineClients(Cluster& cluster, Random& random, WorldResult& result,
                                 Options options)
    : cluster_(cluster), random_(random), result_(result), options_(std::move(options)) {
  for (size_t i = 0; i < connections_.size(); ++i) {
    connections_[i].caller = std::make_unique<Caller>(cluster, options_.gateways[i]);
    connections_[i].caller->Call({"SELECT", std::to_string(options_.database)});
  }
}

std::vector<std::string> PipelineClients::DrawKeys(size_t count, bool only_strings) {
  std::vector<std::string> keys;
  while (count > 0) {
    const std::string& key = options_.keys[random_.Below(options_.keys.size())];
    if (only_strings && key[0] != 's') continue;
    if (std::ranges::count(keys, key) == 0) keys.push_back(key);
    --count;
  }
  return keys;
}

void PipelineClients::SendSome() {
  for (size_t i = 0; i < connections_.size(); ++i) {
    Connection& connection = connections_[i];
    if (connection.caller == nullptr || connection.sent.size() >= depth_ || !random_.Percent(5))
      continue;
    for (size_t left = 1 + random_.Below(depth_); left > 0; --left)
      i == 0 && !random_.Percent(percent_own_reads_) ? SendWrite(connection) : SendRead(i);
  }
}

void PipelineClients::SendWrite(Connection& connection) {
  using pipeline_clients::WriteOf;
  Sent& sent = connection.sent.emplace_back(Sent{.write = history_.writes.size(), .keys = {}});
  if (options_.has_blocks && random_.Percent(15)) {
    const bool flushes = options_.flushes && random_.Percent(3);
    sent.keys = flushes ? options_.keys : DrawKeys(1 + random_.Below(3), false);
    std::vector<Caller::Words> commands;
    if (flushes) commands.push_back({"FLUSHDB"});
    for (const std::string& key : sent.keys) commands.push_back(WriteOf(key, sent.write));
    // More commands than a block may have keys.
    if (sent.keys.size() > 1 && sent.keys[0][0] == 's' && random_.Below(400) == 0)
      commands.insert(commands.end(), 17'000, WriteOf(sent.keys[0], sent.write));
    SendAsBlock(connection, commands, sent);
  } else if (random_.Percent(10)) {
    sent.keys = DrawKeys(2, true);
    Caller::Words words = {"MSET"};
    for (const std::string& key : sent.keys)
      words.insert(words.end(), {key, std::to_string(sent.write)});
    connection.caller->Send(words);
  } else {
    sent.keys = DrawKeys(1, false);
    connection.caller->Send(WriteOf(sent.keys[0], sent.write));
  }
  history_.writes.push_back({sent.keys});
}

void PipelineClients::SendRead(size_t number) {
  using pipeline_clients::ReadOf;
  Connection& connection = connections_[number];
  Sent& sent = connection.sent.emplace_back();
  sent.read = {.connection = number, .sent_us = cluster_.now_us()};
  if (number == 0) sent.read.own_write = history_.writes.size() - 1;
  if (options_.has_blocks && random_.Percent(5)) {
    sent.keys = DrawKeys(3, false);
    std::vector<Caller::Words> commands(sent.keys.size());
    std::ranges::transform(sent.keys, commands.begin(), ReadOf);
    SendAsBlock(connection, commands, sent);
  } else if (random_.Percent(20)) {
    Caller::Words words = sent.keys = DrawKeys(4, true);
    words.insert(words.begin(), "MGET");
    connection.caller->Send(words);
  } else {
    sent.keys = DrawKeys(1, false);
    connection.caller->Send(ReadOf(sent.keys[0]));
  }
}

void PipelineClients::SendAsBlock(Connection& connection,
                                  const std::vector<Caller::Words>& commands, Sent& sent) {
  if (commands.size() > 3 || commands[0][0] == "FLUSHDB" || random_.Percent(50)) {
    connection.caller->Send({"MULTI"});
    for (const Caller::Words& command : commands) connection.caller->Send(command);
    sent.queued = 1 + commands.size();
    return connection.caller->Send({"EXEC"});
  }
  // A script finds the keys that it has not declared only when it runs.
  const size_t declared = random_.Percent(70) ? sent.keys.size() : 1;
  Caller::Words words = {"EVAL", pipeline_clients::kScript, std::to_string(declared)};
  for (size_t i = 0; i < declared; ++i) words.push_back(sent.keys[i]);
  for (const Caller::Words& command : commands) {
    words.push_back(std::to_string(command.size()));
    words.insert(words.end(), command.begin(), command.end());
  }
  connection.caller->Send(words);
}

void PipelineClients::TakeReplies() {
  for (Connection& connection : connections_) {
    while (!connection.sent.empty()) {
      const auto reply = connection.caller->TakeReply();
      if (!reply) break;
      Sent& sent = connection.sent.front();
      if (sent.queued > 0) {
        --sent.queued;
        continue;
      }
      Take(sent, *reply);
      connection.sent.pop_front();
    }
  }
}

void PipelineClients::Take(Sent& sent, const resp::Reply& reply) {
  const resp::Reply* const error = pipeline_clients::ErrorIn(reply);
  const Outcome outcome = error == nullptr                       ? Outcome::kOk
                          : error->text.starts_with("UNCERTAIN") ? Outcome::kUncertain
                                                                 : Outcome::kFailed;
  ++result_.operations;
  ++(error == nullptr              ? result_.acknowledged
     : outcome == Outcome::kFailed ? result_.failed
                                   : result_.uncertain);
  if (error != nullptr) {
    cluster_.Tell("database " + std::to_string(options_.database) + ", write " +
                  std::to_string(sent.write) + ": " + error->text);
    if (!options_.expects_errors && result_.violations.empty())
      result_.violations.push_back({"a healthy cluster answers", sent.keys[0], error->text});
  }
  if (sent.write != 0) {
    history_.writes[sent.write] = {std::move(sent.keys), outcome, cluster_.now_us()};
  } else if (error == nullptr) {
    for (size_t i = 0; i < sent.keys.size(); ++i) {
      sent.read.shown[sent.keys[i]] =
          pipeline_clients::NumberIn(reply.elements.empty() ? reply : reply.elements.at(i));
    }
    sent.read.answered_us = cluster_.now_us();
    history_.reads.push_back(std::move(sent.read));
  }
}

void PipelineClients::Leave(Host host) {
  for (Connection& connection : connections_) {
    if (connection.caller != nullptr && connection.caller->node() == host) connection = {};
  }
}

bool PipelineClients::is_idle() const {
  return std::ranges::all_of(connections_,
                             [](const Connection& each) { return each.sent.empty(); });
}

void PipelineClients::Check() {
  const auto note = [this](const std::optional<Violation>& found) {
    if (found) result_.violations.push_back(*found);
  };
  Caller caller(cluster_, random_.Below(cluster_.node_count()));
  caller.Call({"SELECT", std::to_string(options_.database)});
  PipelineHistory::Read last{.connection = connections_.size(), .sent_us = cluster_.now_us()};
  for (const std::string& key : options_.keys) {
    const resp::Reply reply = caller.Call(pipeline_clients::ReadOf(key));
    if (reply.type == resp::Reply::Type::kError)
      return note(Violation{"a healthy cluster answers", key, reply.text});
    last.shown[key] = pipeline_clients::NumberIn(reply);
    if (key[0] != 'l') continue;
    const resp::Reply items = caller.Call({"LRANGE", key, "0", "-1"});
    std::vector<size_t> log(items.elements.size());
    std::ranges::transform(items.elements, log.begin(), pipeline_clients::NumberIn);
    note(history_.CheckLog(key, log));
  }
  last.answered_us = cluster_.now_us();
  history_.reads.push_back(std::move(last));
  note(history_.CheckReads());
}

}  // namespace cartwheel::sim
