#include "server/features/search/search.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "server/calls/calls.h"
#include "server/core/server_options.h"
#include "server/features/search/search_state.h"
#include "server/search/search_limits.h"

namespace cartwheel::server {

SearchState::SearchState(Server& server, const CoreParts& core)
    : clients(core.clients),
      indexer(core.replica),
      parts{core.config, core.member, core.replica, indexer},
      definitions(core.replica.engine(), core.member, indexer),
      replies(core.clients, core.telemetry, core.member),
      waits(core.member, definitions, replies),
      calls(parts, replies, core.options.seed),
      shares(parts),
      eraser(server),
      room(parts, core.space, core.telemetry.statistics(), eraser, core.options.seed) {}

Search::Search(Server& server, const CoreParts& core)
    : state_(std::make_unique<SearchState>(server, core)) {
  core.calls.TellFlushes([this](Now now) { DropAll(now); });
}

Search::~Search() = default;

// As in Redis, a flush drops the indexes.
void Search::DropAll(Now now) {
  while (!state_->indexer.all().empty())
    state_->definitions.Drop(std::string(state_->indexer.all().begin()->first), now);
}

// ---- what other parts ask

bool Search::is_starting() const {
  return std::ranges::any_of(state_->indexer.all(), [](const auto& it) {
    return it.second->is_of_start && !it.second->is_built();
  });
}

std::vector<Search::Figures> Search::FiguresOfIndexes() const {
  std::vector<Figures> figures;
  for (const auto& [name, named] : state_->indexer.all()) {
    const SearchIndex& index = named->index;
    figures.push_back({name, index.size(), index.memory_bytes(), named->share_built(),
                       index.stale(), index.contents().unlinked_vectors()});
  }
  return figures;
}

uint64_t Search::memory_limit() const {
  return state_->room.limit();
}

std::vector<std::vector<std::string>> Search::Definitions() const {
  std::vector<std::vector<std::string>> commands;
  for (const auto& [name, named] : state_->indexer.all()) {
    commands.push_back({"FT.CREATE", name});
    for (const std::string_view word : SplitWords(named->words)) commands.back().emplace_back(word);
  }
  for (const auto& [alias, index] : state_->definitions.Aliases()) {
    if (state_->indexer.Find(index) != nullptr)
      commands.push_back({"FT.ALIASUPDATE", std::string(alias), std::string(index)});
  }
  return commands;
}

void Search::SetSlices(int64_t slice_ns, int64_t pause_us) {
  state_->slice_ns = slice_ns;
  pause_us_ = pause_us;
}

// ---- other nodes

void Search::On(cluster::NodeId peer, const cluster::SearchTalk& talk, Now now) {
  std::optional<SearchMessage> message = DecodeSearchMessage(talk.bytes);
  if (!message) return;
  SearchState& state = *state_;
  now = state.parts.member.ClusterTime(now);
  const auto take = [&]<typename Kind>(Kind& it) {
    if constexpr (std::same_as<Kind, TellDefinition>) {
      state.definitions.On(peer, it);
    } else if constexpr (std::same_as<Kind, DefinitionKnown>) {
      state.waits.On(peer, it, now);
    } else if constexpr (std::same_as<Kind, AskShare>) {
      state.shares.On(peer, it, now);
    } else if constexpr (std::same_as<Kind, CancelSearch>) {
      state.shares.On(peer, it);
    } else if constexpr (std::same_as<Kind, WantTerm>) {
      AwaitTermIfChosen(state.parts.member, it.partition, now);
    } else {
      state.calls.On(peer, std::move(it), now);
    }
  };
  std::visit(take, *message);
}

void Search::PeerUp(cluster::NodeId peer, Now /*now*/) {
  state_->definitions.TellAll(peer);
}

void Search::PeerDown(cluster::NodeId peer, Now now) {
  state_->shares.PeerDown(peer);
  state_->calls.PeerDown(peer, now);
  state_->waits.Inspect(now);
}

// ---- clients that have to wait

bool Search::HoldIfNeeded(Session& session, const Command& command, Now /*now*/) {
  if ((!holds_clients_ && !command.HasTrait(kSearches)) || !MustWait(session, command))
    return false;
  state_->clients.Hold(session, Postponed{});
  return has_held_ = true;
}

// A script or a transaction may write to any key.
bool Search::MustWait(const Session& session, const Command& command) const {
  if (command.HasTrait(kSearches)) return state_->calls.size() >= kMostRunningSearches;
  if (!state_->indexer.is_behind()) return false;
  if (command.HasTrait(kRunsQueue)) return session.HasFlagOf(command, kWrite);
  if (command.program != Program::kNone) return !command.HasFlag(kReadOnly);
  if (!command.HasFlag(kWrite) || session.database != 0) return false;
  const Args args = session.parser.args();
  std::vector<size_t> keys;
  KeyIndexesOf(command, args, keys);
  return std::ranges::any_of(keys,
                             [&](size_t key) { return state_->indexer.IsBehindWith(args[key]); });
}

// ---- the turn

// The indexes get their slice here, where no reply that is ready waits for it. An index that is
// behind gets more, since copies from other nodes cannot be made to wait.
void Search::Tick(Now now) {
  SearchState& state = *state_;
  if (!state.eraser.is_idle()) state.eraser.Work(now);
  if (!state.indexer.has_work() || now.monotonic_us < next_slice_us_) return;
  Budget budget(state.indexer.is_behind() ? 2 * state.slice_ns : state.slice_ns / 8);
  state.InSlice(budget, state.parts.member.ClusterTime(now), [&] { state.indexer.Work(budget); });
}

void Search::Inspect(Now now) {
  SearchState& state = *state_;
  state.definitions.Inspect();
  state.waits.Inspect(now);
  state.calls.Inspect(now);
  state.room.Inspect(state.parts.member.ClusterTime(now));
}

// The searches of this node's clients and those of other nodes each get half a slice.
void Search::BeforeCommit(Now now) {
  SearchState& state = *state_;
  state.spent_by_commands_ns = 0;
  if ((state.indexer.all().empty() && !state.indexer.has_work() && state.calls.empty() &&
       state.shares.empty()) ||
      now.monotonic_us < next_slice_us_)
    return;
  now = state.parts.member.ClusterTime(now);
  const int64_t half_ns = state.slice_ns / 2;
  Budget budget(half_ns);
  state.InSlice(budget, now, [&] {
    state.shares.Work(budget, now);
    budget = Budget(half_ns);
    state.calls.Work(budget, now);
  });
  next_slice_us_ = pause_us_ == 0 ? 0 : now.monotonic_us + pause_us_;
}

void Search::AfterCopies(const storage::Error* failure, Now now) {
  state_->indexer.AfterCommit(failure != nullptr);
  state_->waits.Committed(failure, now);
  if (!state_->shares.empty()) state_->shares.Committed(failure != nullptr);
}

void Search::EndTurn(bool has_own_replies, Now now) {
  constexpr int64_t kLookAgainUs = 2'000;
  const SearchState& state = *state_;
  holds_clients_ = state.indexer.is_behind();
  if (has_held_ && (!holds_clients_ || state.calls.size() < kMostRunningSearches)) {
    has_held_ = false;
    state.clients.WakeAt(now.monotonic_us);
  }
  const bool waits = !state.calls.empty() || !state.shares.empty() || !state.eraser.is_idle();
  const bool may_erase =
      !state.eraser.is_idle() && (has_own_replies || !state.eraser.awaits_replies());
  if (state.indexer.has_work() || may_erase || state.definitions.has_uncommitted() ||
      (waits && (state.calls.has_work() || state.shares.has_work()))) {
    next_us_ = std::max(now.monotonic_us, next_slice_us_);
  } else {
    next_us_ = waits ? now.monotonic_us + kLookAgainUs : INT64_MAX;
  }
}

}  // namespace cartwheel::server
