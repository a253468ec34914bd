#include "server/core/thread_reads.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/blocks/block_runner.h"
#include "server/blocks/scripts.h"
#include "server/calls/cluster_calls.h"
#include "server/client/clients.h"
#include "server/client/telemetry.h"
#include "server/invoke/access_control.h"
#include "server/invoke/lifecycle.h"
#include "server/invoke/pauses.h"
#include "server/peers/member.h"
#include "storage/check.h"

namespace cartwheel::server {

ThreadReads::ThreadReads(const Parts& parts, Executor& executor)
    : parts_(parts), executor_(executor), reader_(parts.replica.records()) {}

size_t ThreadReads::Answer(Session& session, const ReadRequests& requests, Now now,
                           std::string& replies) {
  if (!IsReady(session) || !IsServerReady()) return 0;
  const size_t replies_began = replies.size();
  Pass pass{.session = session,
            .requests = requests,
            .now = {.unix_ms = parts_.member.ClusterTime(now).unix_ms(),
                    .monotonic_us = now.monotonic_us},
            .reply = {replies, session.protocol},
            .lap_us = parts_.telemetry.stopwatch()()};
  do {
    ListKeys(pass);
  } while (AnswerListed(pass) && pass.answered < requests.all().size());
  if (pass.answered == 0) return 0;

  const ReadRequests::Request& last = requests.all()[pass.answered - 1];
  session.last_active_us = now.monotonic_us;
  session.last_command = last.command;
  session.survey = AfterAsking(session.survey, *last.command);
  session.sent_away = {};
  tally_.now = pass.now;
  ++tally_.inputs;
  tally_.input_bytes += last.bytes_end;
  tally_.output_bytes += replies.size() - replies_began;
  return last.bytes_end;
}

// Whether a read would run at once, and nobody has to be told of it.
bool ThreadReads::IsServerReady() const {
  constexpr int64_t kLeastSlowUs = 1000;
  const Config& config = parts_.config;
  const Member& member = parts_.member;
  const bool logs_reads =
      config.slowlog_log_slower_than >= 0 && config.slowlog_log_slower_than < kLeastSlowUs;
  return !logs_reads && config.renamed_commands.empty() &&
         config.client_output_buffer_limit[std::to_underlying(ClientClass::kNormal)] ==
             OutputLimit{} &&
         !parts_.clients.monitors().wants_lines() &&
         (parts_.clients.notifications().wanted() & kKeyMissEvents) == 0 &&
         parts_.access.knows_users() && !parts_.lifecycle.is_loading() && !parts_.blocks.paused() &&
         parts_.scripts.long_scripts().busy_with() == nullptr &&
         !parts_.replica.page_work().is_busy() && !member.HasUncommitted() &&
         (!member.has_peers() ||
          (member.WhyNotServing().empty() && member.node().standings().has_nothing_to_say()));
}

// Whether the session would run a read as its next request, and send the reply next.
bool ThreadReads::IsReady(const Session& session) const {
  return session.input.empty() && !session.held_back() && !session.closing() &&
         !session.replies.has_pending() && session.replies.unsent_bytes() == 0 &&
         session.order.is_idle() && !session.order.has_waiting &&
         session.reply_mode == ReplyMode::kOn && !session.transaction.is_open &&
         !session.subscribed() && !session.monitoring && !session.tracking.is_on &&
         !session.settings.asking && !session.is_of_sentinel && !session.must_authenticate();
}

// Lists the keys of the next few requests, whose waits for memory can then overlap.
void ThreadReads::ListKeys(const Pass& pass) {
  constexpr size_t kEnoughKeys = 16;
  const Session& session = pass.session;
  keys_.clear();
  keys_ends_.clear();
  for (size_t i = pass.answered; i < pass.requests.all().size() && keys_.size() < kEnoughKeys;
       ++i) {
    const Command& command = *pass.requests.all()[i].command;
    const Args args = pass.requests.ArgsOf(i);
    KeyIndexesOf(command, args, indexes_);
    if (!MayRun(session, command, args)) return;
    for (const size_t index : indexes_) keys_.push_back({session.database, args[index]});
    keys_ends_.push_back(keys_.size());
  }
}

// Returns whether there were requests, and it has answered all of them.
bool ThreadReads::AnswerListed(Pass& pass) {
  const auto values = reader_.Read(keys_, pass.now.unix_ms);
  for (size_t first = 0; const size_t end : keys_ends_) {
    if (end > values.size()) return false;
    for (size_t key = first; key < end; ++key) {
      pass.value_bytes += values[key] ? values[key]->bytes.size() : 0;
      if (pass.value_bytes > kMostValueBytes || !MayShow(pass, key)) return false;
    }
    const Command& command = *pass.requests.all()[pass.answered].command;
    const auto parsed = command.parse(pass.requests.ArgsOf(pass.answered++), {}, request_);
    storage::Check(parsed.has_value(), "a read of an I/O thread has nothing but keys");
    const OpInput input{.keys = std::span(keys_).subspan(first, end - first),
                        .values = values.subspan(first, end - first),
                        .now_ms = pass.now.unix_ms,
                        .max_string_bytes = parts_.config.proto_max_bulk_len};
    OpOutput output{.changes = {}, .reply = pass.reply};
    Apply(request_.operation, input, output);
    const int64_t began_us = std::exchange(pass.lap_us, parts_.telemetry.stopwatch()());
    Count(pass.session, input, command, pass.lap_us - began_us);
    first = end;
  }
  return !keys_ends_.empty();
}

// `indexes_` has the command's keys.
bool ThreadReads::MayRun(const Session& session, const Command& command, Args args) const {
  const bool may_cross_slots = parts_.config.cluster_redirect && indexes_.size() > 1;
  return tally_.names.size() < kMostNameBytes && !may_cross_slots &&
         !parts_.pauses.Postpones(session, command) &&
         (session.user->MayDoAll() || !session.user->Check(command, args, session.database));
}

// In a cluster this is the case in which Freshness allows a local read, and has nothing to note.
bool ThreadReads::MayShow(const Pass& pass, size_t key) {
  if (!parts_.member.has_peers()) return true;
  const cluster::KeyRef& ref = keys_[key];
  const cluster::Partition partition = reader_.PartitionOfRead(key);
  if (const cluster::Tagging& tagging = parts_.member.tagging(); !tagging.empty()) {
    const auto [tag, is_paused] = tagging.Find(ref);
    if (is_paused || !tag.empty()) return false;
  }
  const cluster::Seen* const seen = pass.session.seen.Find(ref);
  if (seen != nullptr && !reader_.HasAll(key, *seen)) return false;
  cluster::Node& node = parts_.member.node();
  return node.leases().IsKnownToAllow(partition, pass.session.levels, pass.now.monotonic_us) &&
         !node.teams().UnreleasedIn(partition) && !parts_.replica.open_keys().Has(ref) &&
         parts_.replica.block_records().IntentOn(ref) == cluster::IntentState::kNone;
}

void ThreadReads::Count(const Session& session, const OpInput& input, const Command& command,
                        int64_t took_us) {
  auto counted = std::ranges::find(tally_.commands, &command, &Counted::command);
  if (counted == tally_.commands.end()) counted = tally_.commands.insert(counted, {&command});
  ++counted->statistics.calls;
  counted->statistics.microseconds += took_us;
  if (parts_.config.latency_tracking) counted->statistics.Latency().Record(took_us);

  const uint64_t gap = parts_.telemetry.hot_keys().gap();
  const uint64_t sample_weight = cluster::NextRandom(random_state_) % gap == 0 ? gap : 0;
  const bool tracks_use = parts_.replica.evictor().usage().tracks() &&
                          IsUse(request_.operation, session.settings.no_touch);
  for (const auto& [ref, value] : std::views::zip(input.keys, input.values)) {
    ++(value ? tally_.hits : tally_.misses);
    const bool is_use = tracks_use && value;
    if (!is_use && sample_weight == 0) continue;
    // An empty key must fill the tally too.
    tally_.names.append(ref.key).push_back('\0');
    tally_.keys.push_back({ref.database, is_use, sample_weight, tally_.names.size()});
  }
}

void ThreadReads::HandOver() {
  if (tally_.inputs == 0) return;
  Statistics& statistics = parts_.telemetry.statistics();
  uint64_t calls = 0;
  for (const auto& [command, counted] : tally_.commands) {
    CommandStatistics& total = statistics.commands[IndexOf(*command)];
    total.calls += counted.calls;
    total.microseconds += counted.microseconds;
    if (counted.latency != nullptr) total.Latency().Add(*counted.latency);
    calls += counted.calls;
  }
  statistics.total_commands_processed += calls;
  statistics.io_threaded_commands_processed += calls;
  statistics.total_reads_processed += tally_.inputs;
  statistics.total_writes_processed += tally_.inputs;
  statistics.io_threaded_reads_processed += tally_.inputs;
  statistics.io_threaded_writes_processed += tally_.inputs;
  statistics.total_net_input_bytes += tally_.input_bytes;
  statistics.total_net_output_bytes += tally_.output_bytes;
  statistics.keyspace_hits += tally_.hits;
  statistics.siblings_shown[0] += tally_.hits;
  statistics.keyspace_misses += tally_.misses;

  const Member& member = parts_.member;
  if (member.has_peers())
    parts_.cluster_calls->router().CountLocalReads(calls, tally_.hits + tally_.misses);
  const cluster::Time now = tally_.now;
  for (size_t begin = 0; const Noted& noted : tally_.keys) {
    const cluster::KeyRef ref{
        noted.database, std::string_view(tally_.names).substr(begin, noted.name_end - 1 - begin)};
    begin = noted.name_end;
    if (noted.is_use) executor_.NoteUse(ref, now);
    if (noted.sample_weight == 0) continue;
    parts_.telemetry.hot_keys().Note(ref.database, ref.key, noted.sample_weight);
    // A lease is renewed only while clients read. The samples are enough to show that.
    if (member.has_peers())
      member.node().teams().MayRead(cluster::PartitionOfKey(ref.key), now.monotonic_us);
  }
  tally_.inputs = tally_.input_bytes = tally_.output_bytes = tally_.hits = tally_.misses = 0;
  tally_.commands.clear();
  tally_.keys.clear();
  tally_.names.clear();
}

}  // namespace cartwheel::server
