#include "tests/sim/exact_clients.h"

#include <algorithm>
#include <utility>

namespace cartwheel::sim {
namespace exact_clients {
namespace {

constexpr int64_t kLookEveryUs = 500;
constexpr int64_t kLongestPauseUs = 500'000;
// A gateway that has served nothing for so long waits for no take-over any more.
constexpr int64_t kHopelessUs = 5 * cluster::kSecondUs;

std::string TextOf(const resp::Reply& reply) {
  if (reply.type == resp::Reply::Type::kError) return '-' + reply.text;
  if (reply.type == resp::Reply::Type::kInteger) return std::to_string(reply.integer);
  std::string text = reply.text;
  for (const resp::Reply& element : reply.elements) text += element.text + ',';
  return text;
}

// An acknowledged command that has changed nothing need not be a write of its team.
bool HasWritten(const ExactCall& call) {
  return call.kind == ExactCall::Kind::kSet ||
         (call.kind != ExactCall::Kind::kRead && !call.reply.empty() && call.reply != "0");
}

std::string Describe(Host host, const ExactCall& call) {
  return "node " + std::to_string(host) + " from " + std::to_string(call.invoked / 1000) + " to " +
         std::to_string(call.returned / 1000) + " ms: " + call.reply;
}

}  // namespace
}  // namespace exact_clients

ExactClients::ExactClients(Cluster& cluster, Random& random, Options options)
    : cluster_(cluster), random_(random), options_(std::move(options)) {}

void ExactClients::Note(const Violation& found) {
  if (std::ranges::count(result_.violations, found.rule, &Violation::rule) == 0)
    result_.violations.push_back(found);
}

void ExactClients::Begin(const Hosts& hosts, const Hosts& may_be_sloppy) {
  may_be_sloppy_ = may_be_sloppy;
  only_readers_ = random_.Below(2);
  for (const Host host : hosts) gateways_[host].sends = true;
}

void ExactClients::Pass(int64_t microseconds) {
  for (const int64_t end_us = cluster_.now_us() + microseconds; cluster_.now_us() < end_us;) {
    cluster_.RunUntil(cluster_.now_us() + exact_clients::kLookEveryUs);
    for (Host host = 0; host < gateways_.size(); ++host) TakeReply(host);
    for (Host host = 0; host < gateways_.size(); ++host) SendIfDue(host);
  }
}

void ExactClients::SendIfDue(Host host) {
  Gateway& gateway = gateways_[host];
  if (!gateway.sends || gateway.under_way || cluster_.now_us() < gateway.next_us) return;
  std::string& key = keys_[random_.Below(keys_.size())];
  if (key.empty() || IsFull(histories_[key])) {
    const std::string_view letters = may_be_sloppy_.empty() ? "tnhl" : "sc";
    key = letters[random_.Below(letters.size())] + options_.tag + std::to_string(++numbers_);
  }
  ExactCall call = ExactCall::Draw(key, ++numbers_, has_expiries_, random_);
  if (reads_mostly_ && (host % 2 == only_readers_ || random_.Percent(70))) call = {};
  // A sloppy DEL removes only what it has seen, and may so uncover an older sibling.
  if (may_be_sloppy_.contains(host) && call.kind == ExactCall::Kind::kDelete) return;
  call.invoked = cluster_.now_us() + 1;  // behind the replies that were taken at this time
  call.is_sloppy = gateway.lot.is_outside_home;
  if (gateway.caller == nullptr) gateway.caller = std::make_unique<Caller>(cluster_, host);
  gateway.sloppy_commands = cluster_.node(host).sloppy_commands();
  gateway.caller->Send(call.Command(key));
  gateway.under_way = {key, histories_[key].size()};
  histories_[key].push_back(std::move(call));
}

void ExactClients::TakeReply(Host host) {
  Gateway& gateway = gateways_[host];
  const auto reply = gateway.under_way ? gateway.caller->TakeReply() : std::nullopt;
  if (!reply) return;
  const Place place = *std::exchange(gateway.under_way, std::nullopt);
  ExactCall& call = CallAt(place);
  call.Answer(exact_clients::TextOf(*reply), cluster_.now_us());
  call.is_sloppy |= cluster_.node(host).sloppy_commands() != gateway.sloppy_commands;
  gateway.next_us = cluster_.now_us() + static_cast<int64_t>(random_.Below(think_us_));
  ++result_.operations;
  JudgeWay(host, place.key, call);
  JudgePause(host, call);
  if (call.outcome == ExactCall::Outcome::kAcknowledged) return NoteSuccess(call);
  const bool is_uncertain = call.outcome == ExactCall::Outcome::kUncertain;
  ++(is_uncertain ? result_.uncertain : result_.failed);
  if (is_uncertain) uncertain_.push_back(place);
  if (!options_.expects_errors) Note({"a healthy cluster answers", place.key, call.reply});
}

void ExactClients::JudgeWay(Host host, const std::string& key, const ExactCall& call) {
  const Lot& lot = gateways_[host].lot;
  if (call.is_sloppy && !lot.is_outside_home &&
      (call.returned < lot.sloppy_from_us || call.invoked > lot.sloppy_until_us)) {
    Note({"E3 a command is sloppy only after 500 ms without a majority", key,
          exact_clients::Describe(host, call)});
  }
  if (call.kind == ExactCall::Kind::kSet && call.outcome != ExactCall::Outcome::kAcknowledged &&
      call.invoked >= lot.writable_from_us && call.returned <= lot.writable_until_us)
    Note({"E4 a side with W nodes takes writes", key, exact_clients::Describe(host, call)});
}

// The time between the last error and the call that succeeds is the client's own.
void ExactClients::JudgePause(Host host, const ExactCall& call) {
  using namespace exact_clients;
  std::optional<Errors>& errors = gateways_[host].errors[call.kind != ExactCall::Kind::kRead];
  int64_t pause_us = call.returned - call.invoked;
  if (call.outcome != ExactCall::Outcome::kAcknowledged) {
    errors = {errors ? errors->from_us : call.invoked, call.returned};
    pause_us = errors->until_us - errors->from_us;
  } else if (const auto ended = std::exchange(errors, std::nullopt)) {
    pause_us += ended->until_us - ended->from_us;
  }
  if (gateways_[host].lot.is_timed && pause_us >= kLongestPauseUs) {
    Note({"E4 a fault pauses a gateway for less than 500 ms", "",
          std::to_string(pause_us / 1000) + " ms at " + Describe(host, call)});
  }
}

void ExactClients::NoteSuccess(const ExactCall& call) {
  ++result_.acknowledged;
  if (call.is_sloppy || !exact_clients::HasWritten(call)) return;
  std::erase_if(uncertain_, [&](const Place& place) {
    if (CallAt(place).returned >= call.invoked) return false;
    CallAt(place).next_write_us = call.returned;
    return true;
  });
}

void ExactClients::AwaitService() {
  const int64_t end_us = cluster_.now_us() + exact_clients::kHopelessUs;
  for (Host host = 0; host < gateways_.size(); ++host) {
    const Gateway& gateway = gateways_[host];
    if (!gateway.sends || gateway.lot.sloppy_from_us != INT64_MAX || gateway.lot.is_outside_home)
      continue;
    for (const std::optional<Errors>& errors : gateway.errors) {
      while (errors && cluster_.now_us() < end_us) Pass(1000);
      if (errors)
        Note({"E8 any majority of the owners serves", "", "node " + std::to_string(host)});
    }
  }
}

void ExactClients::Drain(const Hosts& hosts) {
  for (const Host host : hosts) gateways_[host].sends = false;
  const auto is_busy = [this](Host host) { return gateways_[host].under_way.has_value(); };
  for (int i = 0; i < 1000 && std::ranges::any_of(hosts, is_busy); ++i) Pass(10'000);
  for (const Host host : hosts) {
    if (is_busy(host)) Note({"every command gets a reply", "", std::to_string(host)});
    Leave(host);
  }
}

void ExactClients::CheckAllKeys(Host host) {
  for (auto& [key, calls] : std::exchange(histories_, {})) {
    ExactCall& last = calls.emplace_back(ExactCall{.invoked = cluster_.now_us() + 1});
    const resp::Reply reply = Caller(cluster_, host).Call(last.Command(key));
    last.Answer(exact_clients::TextOf(reply), cluster_.now_us());
    if (reply.type == resp::Reply::Type::kError)
      Note({"a healthy cluster answers", key, reply.text});
    if (const auto violation = CheckExact(key, calls, options_.skew_us)) Note(*violation);
  }
  keys_ = {};
  uncertain_.clear();
}

}  // namespace cartwheel::sim
