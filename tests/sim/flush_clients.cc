#include "tests/sim/flush_clients.h"

#include <algorithm>

namespace cartwheel::sim {

FlushClients::FlushClients(Cluster& cluster, Random& random, WorldResult& result, int database,
                           std::array<Host, 2> gateways, bool expects_errors)
    : cluster_(cluster),
      random_(random),
      result_(result),
      database_(database),
      expects_errors_(expects_errors),
      keys_(12),
      writer_{std::make_unique<Caller>(cluster, gateways[0])},
      reader_{std::make_unique<Caller>(cluster, gateways[1])} {
  for (std::string& key : keys_) key = "flushed" + std::to_string(random_.Next());
  for (Connection* const each : {&writer_, &reader_})
    each->caller->Call({"SELECT", std::to_string(database)});
}

void FlushClients::Send(Connection& connection, const std::vector<Caller::Words>& commands) {
  for (const Caller::Words& command : commands) connection.caller->Send(command);
  connection.awaited = commands.size();
}

Caller::Words FlushClients::ReadOfAll() const {
  Caller::Words words = {"MGET"};
  words.insert(words.end(), keys_.begin(), keys_.end());
  return words;
}

void FlushClients::SendSome() {
  const auto is_ready = [this](const Connection& each) {
    return each.caller != nullptr && each.awaited == 0 && cluster_.now_us() >= each.next_us;
  };
  if (is_ready(reader_)) {
    due_ = acknowledged_;
    random_.Percent(90) ? Send(reader_, {ReadOfAll()})
                        : Send(reader_, {{"MULTI"}, ReadOfAll(), {"DBSIZE"}, {"EXEC"}});
  }
  if (!is_ready(writer_)) return;
  const size_t number = writes_.size();
  writes_.push_back(Outcome::kUncertain);
  if (number % 2 == 0) return Send(writer_, {{"FLUSHDB"}});
  // As a decision, the write is never split by team.
  std::vector<Caller::Words> commands = {{"MULTI"}};
  for (const std::string& key : keys_) commands.push_back({"SET", key, std::to_string(number)});
  commands.push_back({"EXEC"});
  Send(writer_, commands);
}

std::optional<resp::Reply> FlushClients::TakeLast(Connection& connection, int64_t most_rest_us) {
  while (connection.awaited > 0) {
    auto reply = connection.caller->TakeReply();
    if (!reply) break;
    if (--connection.awaited > 0) continue;
    connection.next_us = cluster_.now_us() +
                         static_cast<int64_t>(random_.Below(static_cast<uint64_t>(most_rest_us)));
    ++result_.operations;
    if (reply->type != resp::Reply::Type::kError) {
      ++result_.acknowledged;
      return reply;
    }
    ++(reply->text.starts_with("UNCERTAIN") ? result_.uncertain : result_.failed);
    cluster_.Tell("database " + std::to_string(database_) + ": " + reply->text);
    if (!expects_errors_)
      result_.violations.push_back({"a healthy cluster answers", "", reply->text});
    return reply;
  }
  return std::nullopt;
}

void FlushClients::TakeReplies() {
  if (const auto reply = TakeLast(writer_, 300'000)) {
    if (reply->type != resp::Reply::Type::kError) {
      writes_.back() = Outcome::kOk;
      acknowledged_ = writes_.size() - 1;
    } else if (!reply->text.starts_with("UNCERTAIN")) {
      writes_.back() = Outcome::kFailed;
    }
  }
  const auto reply = TakeLast(reader_, 10'000);
  if (!reply || reply->type == resp::Reply::Type::kError) return;
  reply->elements.size() == keys_.size()
      ? CheckRead(*reply, std::nullopt)
      : CheckRead(reply->elements.at(0), reply->elements.at(1).integer);
}

void FlushClients::CheckRead(const resp::Reply& values, std::optional<int64_t> size) {
  const std::string& first = values.elements.at(0).text;
  const std::string shown = ToString(values) + " at " + std::to_string(cluster_.now_us()) +
                            " us, after the write " + std::to_string(due_);
  const int64_t count = first.empty() ? 0 : std::ssize(keys_);
  if (std::ranges::count(values.elements, first, &resp::Reply::text) != std::ssize(keys_) ||
      size.value_or(count) != count)
    return result_.violations.push_back(
        {"E7 a flush is whole", keys_[0], shown + ", size " + std::to_string(size.value_or(-1))});
  for (size_t number = due_; number < writes_.size(); ++number) {
    const bool is_shown = first.empty() ? number % 2 == 0 : std::to_string(number) == first;
    if (is_shown && writes_[number] != Outcome::kFailed) return;
  }
  result_.violations.push_back({"E1 a flush is linearizable", keys_[0], shown});
}

void FlushClients::Leave(Host host) {
  for (Connection* const each : {&writer_, &reader_}) {
    if (each->caller != nullptr && each->caller->node() == host) *each = {};
  }
}

void FlushClients::Check() {
  Caller caller(cluster_, random_.Below(cluster_.node_count()));
  caller.Call({"SELECT", std::to_string(database_)});
  due_ = acknowledged_;
  const resp::Reply values = caller.Call(ReadOfAll());
  if (values.type == resp::Reply::Type::kError)
    return result_.violations.push_back({"a healthy cluster answers", keys_[0], values.text});
  CheckRead(values, std::nullopt);
}

}  // namespace cartwheel::sim
