#include "cluster/decision/team_replica.h"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/base/buffer_shrink_policy.h"
#include "cluster/replica/short_images.h"
#include "cluster/replica/take_copy.h"
#include "cluster/replica/undo.h"
#include "cluster/wire/message_fields.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

std::span<const NodeId> SpanOf(const TeamId& nodes) {
  return {nodes.data(), nodes.size()};
}

std::vector<std::string_view> UnappliedOf(const LogState& state) {
  const std::deque<std::string>& entries = state.log.entries;
  return {entries.begin() + static_cast<ptrdiff_t>(state.applied - state.log.start), entries.end()};
}

bool OnlyDeletes(const LoggedWrite& write) {
  Container container;
  MessageReader(write.body).Value(container);
  return container.IsDeleted() || IsBookkeeping(write.ref.key);
}

}  // namespace

TeamReplica::TeamReplica(const TeamContext& context, const TeamId& team, bool has_lost_data)
    : context_(context),
      team_(team),
      has_lost_unstored_(has_lost_data),
      disk_(context.store.engine(), team) {}

TeamReplica::~TeamReplica() {
  CloseKeys(UINT64_MAX);
}

// ---- the disk

void TeamReplica::Load(const TeamId& gone) {
  CloseKeys(UINT64_MAX);
  entry_ = {};
  has_writes_ = false;
  own_after_ = UINT64_MAX;
  stored_rewrites_ = 0;
  const uint64_t losses = context_.store.vnodes().losses();
  std::optional<TeamStore::Loaded> stored = disk_.Load();
  is_unstored_ = !stored || stored->losses != losses;
  if (!stored) stored = {.log = {.has_lost_data = has_lost_unstored_}, .losses = losses};
  stored->log.has_lost_data |= stored->losses != losses;
  images_ = std::move(stored->images);
  if (IsPlanted(Mutation::kForgetsBeforeImages)) images_.clear();
  for (EntryImages& images : images_) context_.store.open_keys().Reopen(images.taken, gathering_);
  log_.emplace(context_.self, SpanOf(team_), std::move(stored->log), SpanOf(gone));
}

// The terms are kept because the same owners may become a team again. An owner that has missed the
// end of the team may still have an older log, which must then lose against this node's log.
void TeamReplica::Dissolve(bool keeps_terms) {
  Resign();
  if (!keeps_terms) return disk_.Erase();
  LogState state = log_->state();
  state.applied = state.log.start = state.log.end();
  state.log.entries.clear();
  disk_.ForgetEntries();
  Store(state);
}

void TeamReplica::EndEntry(Time now) {
  CloseEntry();
  ApplyChosen(now);
}

bool TeamReplica::Stage() {
  is_unstored_ |= log_->TakeUnsaved() != nullptr;
  if (!is_unstored_) return false;
  Store(log_->state());
  return true;
}

void TeamReplica::Store(const LogState& state) {
  if (std::exchange(stored_rewrites_, log_->rewrites()) != log_->rewrites()) disk_.ForgetEntries();
  for (LogIndex last = disk_.KeepEntriesAfter(state.log.start); last < state.log.end(); ++last) {
    const std::string_view entry = state.log.entries[last - state.log.start];
    const bool is_in_replica = last < state.applied || !images_.empty();
    disk_.AddEntry(is_in_replica && log_->is_chosen_at_arrival() ? NamesOfEntry(entry) : entry);
  }
  disk_.Stage(state, context_.store.vnodes().losses(), images_);
  is_unstored_ = false;
}

// ---- open entries

LogIndex TeamReplica::Add(const KeyRef& ref, const Effect& effect, std::string_view delta) {
  using Form = LoggedWrite::Form;
  storage::Check(is_established(), "a decision runs on all that earlier terms have left");
  const bool takes_deltas = log_->is_chosen_at_arrival();
  storage::Check(takes_deltas || !effect.is_in_place, "an entry that waits in a log is whole");
  const Form form = effect.is_in_place               ? Form::kDeltaInPlace
                    : takes_deltas && !delta.empty() ? Form::kDelta
                                                     : Form::kCopy;
  const std::string_view body = form == Form::kCopy ? std::string_view(effect.copy) : delta;
  // An effect has dots but no body only after a read of the store has failed. Leaving such a write
  // out of the entry is safe, since the turn's commit then fails too.
  if (!effect.dots.empty() && !body.empty()) entry_.Add(ref, effect.dots, effect.pages, form, body);
  has_writes_ = true;
  return end();
}

LogIndex TeamReplica::AddRecord(const KeyRef& ref, const DotList& dots, const PageRanges& pages) {
  storage::Check(log_->coordinates(), "only a coordinator adds entries");
  copy_.clear();
  if (context_.store.RecordBytes(ref) > 0 && context_.store.EncodeCopy(ref, pages, copy_))
    entry_.Add(ref, dots, pages, LoggedWrite::Form::kCopy, copy_);
  GiveBackLarge(copy_);
  has_writes_ = true;
  return end();
}

LogIndex TeamReplica::AddMerge(const MergeWatcher::Merged& merged) {
  const DotList dots(merged.dots.begin(), merged.dots.end());
  PageRanges pages;
  if (!merged.copy.paging) {
    pages.push_back(PageRange{});
  } else {
    for (const Page& page : merged.copy.paging->pages) pages.push_back(page.range);
  }
  if (merged.in_place == nullptr || !log_->is_chosen_at_arrival())
    return AddRecord(merged.ref, dots, pages);
  copy_.clear();
  AppendDeltaInPlace(merged.copy, *merged.in_place, copy_);
  entry_.Add(merged.ref, dots, pages, LoggedWrite::Form::kDeltaInPlace, copy_);
  has_writes_ = true;
  return end();
}

void TeamReplica::CloseEntry() {
  if (std::exchange(has_writes_, false)) log_->Add(entry_.Take());
  if (gathering_.empty()) return;
  images_.push_back({log_->state().log.end(), gathering_.Take()});
  ShortenImages(context_.store.engine(), images_.back().taken);
  is_unstored_ = true;
}

void TeamReplica::CloseKeys(LogIndex up_to) {
  OpenKeys& keys = context_.store.open_keys();
  for (; !images_.empty() && images_.front().index <= up_to; images_.pop_front()) {
    keys.Close(images_.front().taken);
    is_unstored_ = true;
  }
  if (up_to == UINT64_MAX) keys.Close(gathering_.Take());
}

void TeamReplica::Resign() {
  CloseEntry();
  log_->Resign();
  TakeBack();
}

void TeamReplica::TakeBack() {
  storage::Check(!log_->coordinates() && !has_writes_, "only a former coordinator takes back");
  own_after_ = UINT64_MAX;
  CloseEntry();
  if (images_.empty()) return;
  std::vector<std::string_view> open = UnappliedOf(log_->state());
  writes_.clear();
  for (const std::string_view entry : open) ParseEntry(entry, writes_);
  std::map<Partition, DotList> withdrawn;
  for (const LoggedWrite& write : writes_) {
    if (!HasOpened(write.ref)) continue;  // it was only merged
    ++context_.statistics.writes_taken_back;
    DotList& dots = withdrawn[PartitionOfKey(write.ref.key)];
    dots.insert(dots.end(), write.dots.begin(), write.dots.end());
  }

  std::string whole;
  MakeWhole(open, whole);
  for (size_t i = 0; i < open.size(); ++i)
    log_->Rewrite(log_->state().applied + 1 + i, std::string(open[i]));

  const std::deque<EntryImages> undone = std::exchange(images_, {});
  std::vector<BeforeImage> images;
  for (const EntryImages& each : undone) {
    context_.store.open_keys().Close(each.taken);
    ParseBeforeImages(each.taken.bytes, images);
  }
  disk_.ForgetImages();
  is_unstored_ = true;
  if (IsPlanted(Mutation::kTakesNothingBack)) return;
  Undo(context_.store.pages(), images);
  for (const auto& [partition, dots] : withdrawn)
    context_.store.records().vnodes().Withdraw(partition, {dots.data(), dots.size()});
}

// ---- whole entries

// Returns one entry with whole copies of the keys of `entries`, as the replica has them now. A key
// without a record is left out: either all owners have seen its deletion, or this node has lost the
// record.
std::string TeamReplica::WholeEntryOf(std::span<const std::string_view> entries) {
  writes_.clear();
  for (const std::string_view entry : entries) ParseEntry(entry, writes_);
  std::map<std::pair<Database, std::string_view>, LoggedWrite> by_key;
  for (const LoggedWrite& write : writes_) {
    LoggedWrite& all = by_key[{write.ref.database, write.ref.key}];
    all.ref = write.ref;
    all.dots.insert(all.dots.end(), write.dots.begin(), write.dots.end());
    all.pages.insert(all.pages.end(), write.pages.begin(), write.pages.end());
  }
  EntryWriter whole;
  std::string copy;
  for (const auto& [name, write] : by_key) {
    copy.clear();
    if (context_.store.RecordBytes(write.ref) > 0 &&
        context_.store.EncodeCopy(write.ref, write.pages, copy))
      whole.Add(write.ref, write.dots, write.pages, LoggedWrite::Form::kCopy, copy);
  }
  return whole.Take();
}

// Replaces the entries that are not whole. The last of them gets whole copies of the keys of them
// all, and the others become empty. The new entry is a view into `bytes`. Moving effects to a later
// entry is safe, since from now on these entries are sent and chosen together.
void TeamReplica::MakeWhole(std::vector<std::string_view>& entries, std::string& bytes) {
  std::vector<std::string_view> parts;
  std::string_view* last = nullptr;
  for (std::string_view& entry : entries) {
    if (IsWholeEntry(entry)) continue;
    parts.push_back(std::exchange(entry, {}));
    last = &entry;
  }
  if (last != nullptr) *last = bytes = WholeEntryOf(parts);
}

void TeamReplica::SendMessages(const std::function<decltype(LogPromise::leases)()>& name_leases) {
  std::string whole;
  for (TeamLog::Send& send : log_->TakeMessages()) {
    std::visit(
        [&](auto& message) {
          if constexpr (requires { message.entries; }) {
            if (send.is_whole_log) MakeWhole(message.entries, whole);
            if (!message.entries.empty()) context_.peers.outbox().NoteQuestion(send.to);
          }
          if constexpr (requires { message.leases; }) message.leases = name_leases();
          context_.Send(send.to, team_, std::move(message));
        },
        send.message);
  }
}

// ---- the entries of other owners

void TeamReplica::On(NodeId from, LogMessage message, Time now) {
  if (!std::holds_alternative<LogAck>(message)) CloseEntry();
  if (auto* const append = std::get_if<LogAppend>(&message)) {
    if (append->term >= log_->state().promised && (log_->coordinates() || has_open_keys()))
      Resign();
    const std::span<const std::string_view> entries = log_->NewEntriesOf(from, *append);
    applying_ = append->after + append->entries.size();
    if (!TakeEntries(entries, now)) return log_->Decline(from, *append);
    if (log_->is_chosen_at_arrival()) {
      for (std::string_view& entry : std::span(append->entries).last(entries.size()))
        entry = NamesOfEntry(entry);
    }
  }
  log_->On(from, message);
  if (!log_->coordinates()) TakeBack();
  ApplyChosen(now);
}

// Checks the new entries of a LogAppend, and applies them at once if they are chosen on arrival.
// Returns false if this owner cannot store the entries now.
bool TeamReplica::TakeEntries(std::span<const std::string_view> entries, Time now) {
  writes_.clear();
  for (const std::string_view entry : entries) {
    if (!ParseEntry(entry, writes_)) return false;
    if (!log_->is_chosen_at_arrival() && !IsWholeEntry(entry)) return false;
  }
  if (log_->is_chosen_at_arrival()) return ApplyAllOrNone(now);
  return !context_.store.merger().refuses_values() || std::ranges::all_of(writes_, OnlyDeletes);
}

// Applies writes_ up to the first one that is refused.
bool TeamReplica::ApplyAll(Time now) {
  constexpr size_t kKeysAhead = 16;
  boost::container::small_vector<KeyRef, kKeysAhead> ahead;
  for (size_t at = 0; at < writes_.size(); ++at) {
    if (at % kKeysAhead == 0 && writes_.size() > 1) {
      ahead.clear();
      for (size_t i = at; i < std::min(at + kKeysAhead, writes_.size()); ++i)
        ahead.push_back(writes_[i].ref);
      context_.store.prefetcher().Prefetch({ahead.data(), ahead.size()});
      context_.store.prefetcher().PrefetchPagesAt([this, at](size_t key, Type) {
        const PageRanges& pages = writes_[at + key].pages;
        return pages.empty() ? std::nullopt : std::optional(pages[0].first);
      });
    }
    if (Apply(writes_[at], now) != Applied::kYes) return false;
  }
  return true;
}

// Keeps the before-images only if a write may be refused after others are applied.
bool TeamReplica::ApplyAllOrNone(Time now) {
  Replica& store = context_.store;
  const auto may_be_refused = [&merger = store.merger()](const LoggedWrite& write) {
    return write.form != LoggedWrite::Form::kCopy || merger.refuses_values() ||
           merger.TakesNoCopy(write.ref);
  };
  if (writes_.size() <= 1 || std::ranges::none_of(writes_, may_be_refused) ||
      IsPlanted(Mutation::kKeepsPartOfEntry))
    return ApplyAll(now);
  Vnodes& vnodes = store.records().vnodes();
  const uint64_t receipts = vnodes.receipts();
  const bool has_applied = [&] {
    const OpenKeys::Capture capture(store.open_keys(), trial_, OpenKeys::Capture::Kind::kTrial);
    return ApplyAll(now);
  }();
  const BeforeImages::Taken taken = trial_.Take();
  if (has_applied) return true;
  std::vector<BeforeImage> images;
  ParseBeforeImages(taken.bytes, images);
  Undo(store.pages(), images);
  vnodes.ForgetReceiptsSince(receipts);
  return false;
}

// Merges one write of an entry into the replica. A copy that is refused because the key's record is
// damaged here counts as applied, since the rebuild of the partition brings that record back.
TeamReplica::Applied TeamReplica::Apply(const LoggedWrite& write, Time now) {
  Replica& store = context_.store;
  const Partition partition = store.PartitionOfUsed(write.ref);
  if (!store.Owns(partition)) return Applied::kYes;
  const bool is_in_place = write.form == LoggedWrite::Form::kDeltaInPlace;
  const std::span<const Dot> dots(write.dots.data(), write.dots.size());
  Refusal refusal = Refusal::kNone;
  if (PlainKey plain; write.form != LoggedWrite::Form::kCopy ||
                      !DecodeFromMessage(write.body, plain) ||
                      !store.merger().StorePlain(write.ref, plain, dots, now.unix_ms)) {
    MessageReader in(write.body);
    std::optional<Delta> delta;
    in.Value(container_).LastDelta(delta, is_in_place);
    if (!in.ok() || !in.empty() || delta.has_value() == (write.form == LoggedWrite::Form::kCopy))
      return Applied::kNever;
    MergeWatcher* const watcher = store.merger().SetWatcher(nullptr);
    refusal = TakeCopy(store, {write.ref, dots, container_, delta, is_in_place}, now.unix_ms);
    store.merger().SetWatcher(watcher);
  }
  context_.leases.last_entry[partition] = applying_;
  NodeStatistics& statistics = context_.statistics;
  statistics.NoteCopy(refusal);
  if (refusal == Refusal::kNone) {
    statistics.changes_in_place += is_in_place ? 1 : 0;
    store.evictor().NoteCopy(write.ref, now.unix_ms);
  }
  if (refusal == Refusal::kNeedsWhole) return Applied::kNever;
  const bool has_no_room = refusal == Refusal::kFull && store.merger().refuses_values();
  return refusal == Refusal::kBusy || has_no_room ? Applied::kNotNow : Applied::kYes;
}

bool TeamReplica::ApplyChosen(Time now) {
  if (log_->coordinates() && own_after_ == UINT64_MAX) own_after_ = log_->state().log.end();
  while (const auto entry = log_->PeekChosen()) {
    const bool is_own = log_->state().applied >= own_after_;
    const bool is_missing = !is_own && IsWholeEntry(*entry);
    const bool is_adopted = !is_own && log_->coordinates();
    writes_.clear();
    if (is_missing || is_adopted) ParseEntry(*entry, writes_);
    const auto waits = [&](const LoggedWrite& each) {
      return Apply(each, now) == Applied::kNotNow;
    };
    applying_ = log_->state().applied + 1;
    if (is_missing && std::ranges::any_of(writes_, waits)) return false;
    if (is_adopted) OweAdopted(now);
    log_->NextChosen();
  }
  CloseKeys(log_->state().applied);
  return true;
}

// Stores hints for writes_, the writes of an entry that this node has adopted from an earlier term.
// The hints are for the holders that the log does not reach, since the earlier coordinator may not
// have sent them these writes.
void TeamReplica::OweAdopted(Time now) {
  const Ring& ring = context_.ring;
  for (const LoggedWrite& write : writes_) {
    const Partition partition = PartitionOfKey(write.ref.key);
    for (const auto holders : {ring.HoldersOf(partition), ring.FarHoldersOf(partition)}) {
      for (const NodeId holder : holders) {
        const bool follows =
            std::ranges::binary_search(team_, holder) && context_.peers.health().Answers(holder);
        if (holder != context_.self && !follows) Owe(holder, write, now);
      }
    }
  }
}

void TeamReplica::Owe(NodeId holder, std::string_view entry, Time now) {
  writes_.clear();
  ParseEntry(entry, writes_);
  for (const LoggedWrite& write : writes_) Owe(holder, write, now);
}

void TeamReplica::Owe(NodeId holder, const LoggedWrite& write, Time now) {
  const Partition partition = PartitionOfKey(write.ref.key);
  if (write.dots.empty() || context_.ring.IsGone(holder) ||
      !context_.ring.Keeps(holder, partition) || !context_.store.Owns(partition))
    return;
  context_.store.foreign().AddHint(holder, write.ref, {write.dots.data(), write.dots.size()},
                                   now.unix_ms, write.pages);
  context_.delivery.Wake(now.monotonic_us);
}

void TeamReplica::AddUnapplied(PartitionSet& partitions) const {
  std::vector<KeyRef> keys;
  AddUnapplied(keys);
  for (const KeyRef& ref : keys) partitions.set(PartitionOfKey(ref.key));
}

void TeamReplica::AddUnapplied(std::vector<KeyRef>& keys) const {
  std::vector<LoggedWrite> writes;
  for (const std::string_view entry : UnappliedOf(log_->state())) ParseEntry(entry, writes);
  for (const LoggedWrite& write : writes) keys.push_back(write.ref);
}

}  // namespace cartwheel::cluster
