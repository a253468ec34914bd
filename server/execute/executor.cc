#include "server/execute/executor.h"

#include <algorithm>

#include "cluster/base/rendezvous.h"
#include "cluster/record/pages.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/string_bytes.h"
#include "cluster/repair/shared_eviction.h"
#include "server/execute/copied_items.h"
#include "server/execute/key_events.h"
#include "server/text/damaged_record.h"
#include "server/text/text.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kTooManyZeros =
    "ERR the command needs all bytes of strings that are longer than 1 GiB together";

bool IsInParts(const std::optional<cluster::Value>& value) {
  return value && !value->is_plain();
}

// Zeros take no room, so a short command on a few long bitmaps could take all memory.
bool AreTooLongAsPlain(std::span<const std::optional<cluster::Value>> values) {
  uint64_t bytes = 0;
  for (const auto& value : values) bytes += IsInParts(value) ? cluster::LengthOf(*value) : 0;
  return bytes > 1 << 30 && values.size() > 1;
}

constexpr size_t kMostKeyShown = 100;

bool AsksForIdleTime(const Operation& operation) {
  if (const auto* const exists = std::get_if<ExistsOp>(&operation)) return exists->touches;
  const auto* const object = std::get_if<ObjectOp>(&operation);
  return object != nullptr && object->question == ObjectOp::Question::kIdleTime;
}

ReplySummary SummaryOf(resp::ReplyWriter::Scalar scalar) {
  switch (scalar.kind) {
    using enum resp::ReplyWriter::Scalar::Kind;
    case kError: return {.status = Status::kError};
    case kNull: return {.status = Status::kEmpty};
    case kInteger:
    case kOther: break;
  }
  return {.integer = scalar.integer};
}

}  // namespace

EncodingLimits EncodingsOf(const Config& config) {
  return {.hash_entries = config.hash_max_listpack_entries,
          .hash_value = config.hash_max_listpack_value,
          .set_integers = config.set_max_intset_entries,
          .zset_entries = config.zset_max_listpack_entries,
          .zset_value = config.zset_max_listpack_value,
          .list_size = config.list_max_listpack_size,
          .stream_entries = config.stream_node_max_entries,
          .stream_bytes = config.stream_node_max_bytes,
          .has_short_back_lengths = config.rdb_format != RdbFormat::kRedis70,
          .has_hashes_of_valkey = config.rdb_format == RdbFormat::kValkey9,
          .has_active_times = config.rdb_format != RdbFormat::kRedis70,
          .has_producers = config.rdb_format == RdbFormat::kRedis88};
}

std::expected<void, std::string> Executor::Parse(const Command& command, Args args,
                                                 cluster::Database database,
                                                 OperationRequest& request, bool no_touch) {
  KeyIndexesOf(command, args, key_indexes_);
  request.no_touch = no_touch;
  request.keys.clear();
  if (!request.more_keys.empty()) request.more_keys.clear();
  for (const size_t index : key_indexes_) {
    request.keys.push_back({database, args[index]});
  }
  auto parsed = command.parse(args,
                              {.databases = config_.databases,
                               .max_string_bytes = config_.proto_max_bulk_len,
                               .hll_sparse_max_bytes = config_.hll_sparse_max_bytes,
                               .identities = &identities_,
                               .config = &config_},
                              request);
  // COPY and MOVE may lead to a database with other rules.
  if (request.keys.size() == 2 && request.keys[1].database != database && !tagging_->empty())
    request.keys[1].key = request.more_keys.emplace_back(tagging_->StoredNameOf(request.keys[1]));
  return parsed;
}

Outcome Executor::Run(OperationRequest& request, const Source& source, const RunOptions& options,
                      resp::ReplyWriter& reply) {
  Outcome outcome;
  const Pass pass{request,
                  options,
                  AccessOf(request.operation),
                  reply,
                  outcome,
                  tells_events(),
                  source.view != nullptr ? source.view->lane() : options.lane,
                  source.view != nullptr ? source.view->concurrency() : options.concurrency};
  const size_t reply_began = reply.size();
  for (;;) {
    if (!Decide(pass, source)) {
      outcome.is_unreadable = true;
      outcome.summary.status = Status::kError;
      return outcome;
    }
    if (more_keys_.empty()) break;
    reply.TakeBack(reply_began, reply.size());
    AddMoreKeys(request);
    outcome.wants_more_keys = options.only_plans;
    if (options.only_plans) return outcome;
  }
  if (outcome.summary.status != Status::kWrongType)
    outcome.summary = SummaryOf(reply.ScalarAt(reply_began));
  if (pass.tells_events) [[unlikely]]
    MakeNotices(pass, source.view);
  const bool is_loaded = values_.size() == 1 && request.keys.size() == 1;
  if (options.only_plans) {
    outcome.is_loaded = is_loaded;
    outcome.changes = changes_;
    outcome.last_read = &loaded_;
    return outcome;
  }
  if (source.view != nullptr && pass.access != Access::kRead) NoteEdits(request, *source.view);
  // The first write invalidates the values that were read. So a change must own its bytes or point
  // into the request, never into these values.
  for (size_t key = 0; key < changes_.size(); ++key) {
    if (values_.empty()) PrefetchFrom(request.keys, key);
    if (changes_[key].kind() == cluster::Change::Kind::kNone) continue;
    if (source.view != nullptr) {
      source.view->Change(request.keys[key], std::move(changes_[key]), options.now.unix_ms);
      continue;
    }
    WritePlanned(request, key, {.now_ms = options.now.unix_ms, .is_loaded = is_loaded}, effect_,
                 reply);
  }
  if (!outcome.notices.empty()) Announce(std::exchange(outcome.notices, {}));
  return outcome;
}

// Tells the view of the edits that its collections keep themselves.
void Executor::NoteEdits(const OperationRequest& request, KeyView& view) {
  const auto keeps_edits = [this](const cluster::ChangingCollection* each) {
    return each->has_changes() && IsOfView(*each);
  };
  if (std::ranges::none_of(collections_, keeps_edits)) return;
  view.NoteChange();
  const auto damaged = std::ranges::find_if(collections_, &cluster::ChangingCollection::is_damaged);
  if (damaged == collections_.end()) return;
  view.Spoil(DamagedRecord(request.keys[static_cast<size_t>(damaged - collections_.begin())],
                           cluster::ContainerFault::kMalformed));
}

// Whether the collection belongs to the KeyView of an atomic block, and so keeps its edits itself.
bool Executor::IsOfView(const cluster::ChangingCollection& collection) const {
  const auto is_it = [&collection](const cluster::SmallCollection& each) {
    return &each == &collection;
  };
  return paged_.empty() && small_.size() < collections_.size() &&
         std::ranges::none_of(small_, is_it);
}

// Leaves the notices with whatever makes the changes: the view, the sliced write, or the Outcome.
void Executor::MakeNotices(const Pass& pass, KeyView* view) {
  const std::span<const cluster::KeyRef> keys = pass.request.keys;
  const uint32_t wanted = notifications_->wanted();
  const bool needs_before =
      (wanted & (kNewKeyEvents | kOverwrittenEvents | kTypeChangedEvents)) != 0;
  std::vector<std::optional<cluster::Type>> before(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!values_.empty()) {
      if (values_[i]) before[i] = values_[i]->type;
    } else if (needs_before ||
               (i < changes_.size() && changes_[i].kind() == cluster::Change::Kind::kDelete)) {
      cluster::Loaded loaded;
      KeyView::Found found;
      const int64_t now_ms = pass.options.now.unix_ms;
      const cluster::Replica::Shown value =
          view != nullptr
              ? view->Load(keys[i], now_ms, loaded, cluster::Items::kMayStayPacked, found)
              : replica_.Load(keys[i], now_ms, loaded, cluster::Items::kMayStayPacked);
      if (value && *value) before[i] = cluster::ShownType((*value)->type);
    }
  }
  Outcome& outcome = pass.outcome;
  Notices& notices = view != nullptr             ? view->notices()
                     : outcome.sliced != nullptr ? outcome.sliced->notices()
                                                 : outcome.notices;
  if (pass.access != Access::kRead)
    return AppendNotices({keys, before, changes_, events_}, wanted, notices);
  for (size_t i = 0; (wanted & kKeyMissEvents) != 0 && i < values_.size(); ++i) {
    if (!values_[i])
      notices.push_back({{kKeyMissEvents, "keymiss"}, keys[i].database, std::string(keys[i].key)});
  }
  if (view == nullptr) Announce(std::exchange(notices, {}));
}

void Executor::AddMoreKeys(OperationRequest& request) {
  const cluster::Database database = request.keys[0].database;
  std::ranges::sort(more_keys_);
  const auto [end, last] = std::ranges::unique(more_keys_);
  more_keys_.erase(end, last);
  for (std::string& key : std::exchange(more_keys_, {})) {
    if (!tagging_->empty()) key = tagging_->StoredNameOf({database, key});
    request.keys.push_back({database, request.more_keys.emplace_back(std::move(key))});
  }
}

// ---- reading. If a key cannot be read, these functions write an error reply and return false.

bool Executor::Decide(const Pass& pass, const Source& source) {
  if (source.view == nullptr && KnowsSiblings(pass.request.operation)) {
    if (source.merged.empty() || cluster::ShowsPages(*source.merged[0], pass.options.now.unix_ms))
      return DecideOnContainer(pass);
    ForgetValues(0);
    Apply(pass, source.merged[0]);
    return true;
  }
  if (!(source.merged.empty() ? ReadValues(pass, source.view) : ReadMerged(pass, source.merged)))
    return false;
  if (std::ranges::any_of(values_, IsInParts) &&
      StringReadingOf(pass.request.operation) == StringReading::kWhole) [[unlikely]] {
    if (AreTooLongAsPlain(values_)) {
      pass.reply.Error(kTooManyZeros);
      return false;
    }
    for (std::optional<cluster::Value>& value : values_) {
      if (IsInParts(value)) MakePlain(*value);
    }
  }
  Apply(pass);
  return true;
}

void Executor::MakePlain(cluster::Value& string) {
  string.bytes = whole_strings_.emplace_front(cluster::WholeBytesOf(string));
  string.is_sparse = false;
  string.unstored = nullptr;
  string.chunks = nullptr;
}

bool Executor::DecideOnContainer(const Pass& pass) {
  const OperationRequest& request = pass.request;
  const int64_t now_ms = pass.options.now.unix_ms;
  const auto fail = [&](cluster::ContainerFault fault) {
    pass.reply.Error(DamagedRecord(request.keys[0], fault));
    return false;
  };
  ForgetValues(0);
  if (!MakeReady(pass, nullptr)) return false;
  const auto container = replica_.LoadContainer(request.keys[0], loaded_);
  if (!container) return fail(container.error());
  if ((*container)->paging && cluster::IsChunked((*container)->paging->type) &&
      !std::holds_alternative<DynVersionOp>(request.operation)) {
    const bool reads = std::holds_alternative<DynGetOp>(request.operation);
    const auto one =
        AsOneRecord(replica_, loaded_, reads ? &whole_strings_.emplace_front() : nullptr);
    if (!one) return fail(cluster::ContainerFault::kMalformed);
    Apply(pass, &*one);
    return true;
  }
  std::string text;
  if (!cluster::ShowsPages(**container, now_ms) ||
      !cluster::ShownValue(**container, now_ms, text)) {
    Apply(pass, *container);
    return true;
  }
  cluster::LargeCollection& large = *replica_.LargeOf(loaded_);
  if (std::holds_alternative<DynVersionOp>(request.operation) &&
      !replica_.page_work().Finish(large, cluster::Needs::kDigest))
    return fail(cluster::ContainerFault::kMalformed);
  cluster::PagedCollection all(replica_.pages(), replica_.page_work(), large);
  InPages pages{.digest = large.digest, .all = &all};
  for (size_t i = 0; i < pages.items.size(); ++i)
    pages.items[i] = large.directory.ItemsOf(cluster::kCollectionTypes[i]);
  if (const auto* const get = std::get_if<DynGetOp>(&request.operation);
      get != nullptr && get->item) {
    cluster::StoredRecord page;
    replica_.pages().LoadShown(
        large, large.directory.At(cluster::ItemPlaceOf(large.type, *get->item)).range, page);
    replica_.records().Unpack(page);
    if (page.state == cluster::StoredRecord::State::kDamaged) return fail(page.fault);
    pages.page = std::move(page.container);
    for (const cluster::Element& expiry : (*container)->elements)
      pages.page.elements.push_back(expiry);
  }
  Apply(pass, *container, &pages);
  return true;
}

// Finishes any sweep (removal of deleted items) of the operation's keys, or replies TRYAGAIN and
// returns false if another command holds one of them. A command has already waited for the keys
// that it names (page_work.h), but not for keys found later or work that its atomic block began.
bool Executor::MakeReady(const Pass& pass, const KeyView* view) {
  cluster::PageWork& work = replica_.page_work();
  if (!work.is_busy()) return true;
  for (const cluster::KeyRef& ref : pass.request.keys) {
    if (view != nullptr ? view->IsHeldByOther(ref) : work.IsHeld(ref)) {
      pass.reply.Error("TRYAGAIN another command is still at work on the key '" +
                       std::string(ShownInError(cluster::ClientNameOf(ref.key), kMostKeyShown)) +
                       "'");
      return false;
    }
    work.FinishSweep(ref);
  }
  return true;
}

// Clears the previous operation's values, and reserves space for the next one's `collections`.
void Executor::ForgetValues(size_t collections) {
  values_.clear();
  whole_strings_.clear();
  if (collections_.empty() && collections == 0) return;
  chunks_.clear();
  collections_.clear();
  small_.clear();
  paged_.clear();
  containers_.clear();
  small_.reserve(collections);
}

// Called for each key in turn, so that the cache misses of a command's keys overlap.
void Executor::PrefetchFrom(std::span<const cluster::KeyRef> keys, size_t next) {
  constexpr size_t kKeysAhead = 16;
  if (next + 2 < keys.size() && next % kKeysAhead == 0)
    replica_.prefetcher().Prefetch(keys.subspan(next, std::min(kKeysAhead, keys.size() - next)));
}

bool Executor::ReadValues(const Pass& pass, KeyView* view) {
  const OperationRequest& request = pass.request;
  const bool is_blind = pass.access == Access::kBlindWrite;
  const auto absent_is = is_blind ? std::nullopt : AbsentIs(request.operation);
  ForgetValues(absent_is ? request.keys.size() : 0);
  if (!MakeReady(pass, view)) return false;
  if (is_blind) return true;
  constexpr auto kItems = cluster::Items::kMayStayPacked;
  const int64_t now_ms = pass.options.now.unix_ms;
  for (const cluster::KeyRef& ref : request.keys) {
    PrefetchFrom(request.keys, values_.size());
    KeyView::Found found{.stored = &loaded_};
    auto value = view != nullptr ? view->Load(ref, now_ms, loaded_, kItems, found)
                                 : replica_.Load(ref, now_ms, loaded_, kItems);
    if (!value) {
      // A node without peers cannot get a damaged record back, so DEL must be able to remove it.
      if (!replica_.is_alone() || !std::holds_alternative<DelOp>(request.operation)) {
        pass.reply.Error(DamagedRecord(ref, value.error()));
        return false;
      }
      value = cluster::Value{};
    }
    if (pass.access == Access::kRead) NoteRead(pass, ref, value->has_value(), found.siblings());
    if (pass.options.on_load != nullptr) (*pass.options.on_load)(ref, loaded_);
    values_.push_back(*value);
    if (absent_is) AddCollection(pass, ref, found, view, *absent_is);
    if (*value && cluster::IsChunked((*value)->type)) OpenChunks(pass, found, view);
  }
  return true;
}

bool Executor::ReadMerged(const Pass& pass, std::span<const cluster::Container* const> merged) {
  const OperationRequest& request = pass.request;
  const int64_t now_ms = pass.options.now.unix_ms;
  const auto absent_is = AbsentIs(request.operation);
  ForgetValues(absent_is ? merged.size() : 0);
  const auto is_stored = [now_ms](const cluster::Container* each) {
    return each->paging && cluster::ShowsPages(*each, now_ms);
  };
  if (std::ranges::any_of(merged, is_stored) && !MakeReady(pass, nullptr)) return false;
  texts_.clear();
  texts_.resize(merged.size());  // resize only once, because values_ will point into these strings
  for (size_t i = 0; i < merged.size(); ++i) {
    if (!is_stored(merged[i])) {
      values_.push_back(cluster::ShownValue(*merged[i], now_ms, texts_[i]));
      if (absent_is) AddSmall(merged[i], *absent_is, 1);
      continue;
    }
    const auto value = replica_.Load(request.keys[i], now_ms, loaded_);
    if (!value) {
      pass.reply.Error(DamagedRecord(request.keys[i], value.error()));
      return false;
    }
    values_.push_back(*value);
    if (absent_is) AddCollection(pass, request.keys[i], {.stored = &loaded_}, nullptr, *absent_is);
    if (*value && cluster::IsChunked((*value)->type))
      OpenChunks(pass, {.stored = &loaded_}, nullptr);
  }
  for (size_t i = 0; i < merged.size(); ++i) {
    std::vector<cluster::SiblingHead>& siblings = loaded_.siblings;
    siblings.clear();
    if (merged[i]->versions.size() > 1) cluster::ListHeads(*merged[i], now_ms, siblings);
    NoteRead(pass, request.keys[i], values_[i].has_value(), siblings);
  }
  return true;
}

// Appends to collections_ the items of the key whose value was just appended to values_.
void Executor::AddCollection(const Pass& pass, const cluster::KeyRef& ref,
                             const KeyView::Found& found, KeyView* view, cluster::Type absent_is) {
  const std::optional<cluster::Value>& value = values_.back();
  const cluster::Loaded* const stored = found.stored;
  const bool may_have_pages =
      value && cluster::IsCollection(value->type) && (stored == nullptr || stored->is_root());
  if (may_have_pages && view == nullptr) {
    return collections_.push_back(
        paged_
            .emplace_back(std::make_unique<cluster::PagedCollection>(
                replica_.pages(), replica_.page_work(), *replica_.LargeOf(*stored)))
            .get());
  }
  if (may_have_pages) {
    if (auto* const paged = view->Paged(ref, *value, found)) return collections_.push_back(paged);
    if (auto* const grown = view->Grown(ref)) return collections_.push_back(grown);
  }
  const cluster::PackedElements* const packed =
      value && stored != nullptr ? stored->packed() : nullptr;
  if (packed != nullptr && view != nullptr && pass.access != Access::kRead) {
    if (auto* const kept = view->Packed(ref, *value, *stored)) return collections_.push_back(kept);
  }
  const cluster::Container* container = stored != nullptr ? &stored->container() : found.changed;
  if (!value || (packed != nullptr && container->element_counters.empty())) container = nullptr;
  // The container is copied, since the next key overwrites `loaded_`.
  if (container != nullptr && pass.request.keys.size() > 1)
    container = &containers_.emplace_back(*container);
  if (packed == nullptr)
    return AddSmall(container, absent_is, view != nullptr ? view->next_number(ref) : 1);
  collections_.push_back(&small_.emplace_back(
      *packed, container, cluster::SmallCollection::Options{.counts = !replica_.is_alone()}));
}

// Makes the value that was just appended to values_ the string or filter that its chunks are.
void Executor::OpenChunks(const Pass& pass, const KeyView::Found& found, KeyView* view) {
  const std::span<const cluster::KeyRef> keys = pass.request.keys;
  const size_t key = values_.size() - 1;
  cluster::Value& value = *values_.back();
  if (StringReadingOf(pass.request.operation) == StringReading::kNever)
    return void(value.type = cluster::ShownType(value.type));
  if (collections_.size() <= key) {
    small_.reserve(keys.size());
    while (collections_.size() < key)
      collections_.push_back(
          &small_.emplace_back(nullptr, value.type, cluster::SmallCollection::Options{}));
    AddCollection(pass, keys[key], found, view, value.type);
  }
  chunks_.resize(keys.size());
  value = chunks_[key].emplace(*collections_[key]).Shown(value);
}

void Executor::AddSmall(const cluster::Container* container, cluster::Type absent_is,
                        uint64_t next_number) {
  const std::optional<cluster::Value>& value = values_.back();
  const bool is_collection = value && cluster::IsCollection(value->type);
  collections_.push_back(
      &small_.emplace_back(is_collection ? container : nullptr, value ? value->type : absent_is,
                           cluster::SmallCollection::Options{.counts = !replica_.is_alone(),
                                                             .next_number = next_number}));
}

// ---- deciding

// Runs the operation on the loaded values, which yields its reply and changes_. `container` and
// `pages` are given only for an operation that sees siblings, such as DYN.GET.
void Executor::Apply(const Pass& pass, const cluster::Container* container, const InPages* pages) {
  const OperationRequest& request = pass.request;
  const cluster::Time now = pass.options.now;
  changes_.clear();
  if (pass.access != Access::kRead) changes_.resize(request.keys.size());
  seen_collections_.clear();
  for (cluster::Collection* const each : collections_) seen_collections_.push_back(each);
  const size_t reply_began = pass.reply.size();
  OpOutput out{.changes = changes_, .reply = pass.reply};
  if (pass.tells_events) [[unlikely]] {
    events_.clear();
    out.events = &events_;
  }
  const bool asks_for_use = std::holds_alternative<ObjectOp>(request.operation);
  const bool asks_for_token = std::holds_alternative<DynTokenOp>(request.operation);
  uncommitted_ |= asks_for_token;  // issuing a fencing token may store a new term
  server::Apply(
      request.operation,
      OpInput{.keys = request.keys,
              .values = values_,
              .now_ms = now.unix_ms,
              .max_string_bytes = config_.proto_max_bulk_len,
              .collections = seen_collections_,
              .encodings = collections_.empty() ? EncodingLimits{} : EncodingsOf(config_),
              .random = collections_.empty() ? 0 : cluster::NextRandom(random_state_),
              .lane = pass.lane,
              .concurrency = pass.concurrency,
              .longest_plain_filter =
                  std::holds_alternative<BloomAddOp>(request.operation) ||
                          std::holds_alternative<BloomLoadChunkOp>(request.operation)
                      ? chunking_.LongestPlain(cluster::Type::kBloom, pass.concurrency)
                      : UINT64_MAX,
              .may_wait = pass.options.may_block,
              .copies_in_slices = CopiesInSlices(pass),
              .most_text_at_once = MostTextAtOnce(pass),
              .use = asks_for_use ? UseOf(replica_.evictor().usage(), request.keys[0], now.unix_ms)
                                  : KeyUse{},
              .token = asks_for_token
                           ? replica_.TokenFor(request.keys[0], pass.options.decision, now.unix_ms)
                           : 0,
              .container = container,
              .pages = pages,
              .identities = &identities_,
              .estimates = &estimates_,
              .are_members_exact = replica_.are_members_exact(),
              .stopwatch_us = stopwatch_us_},
      out);
  if (const auto* const restore = std::get_if<RestoreOp>(&request.operation);
      restore != nullptr && changes_[0].kind() != cluster::Change::Kind::kNone)
    NoteRestore(request.keys[0], restore->use, now.unix_ms);
  if (!changes_.empty() && changes_[0].kind() == cluster::Change::Kind::kSplice)
    ChooseFormOfSplice(pass);
  pass.outcome.blocks = out.waits;
  if (out.is_wrong_type) pass.outcome.summary.status = Status::kWrongType;
  if (!out.more_keys.empty()) more_keys_ = std::move(out.more_keys);
  if (!collections_.empty()) EndOnCollections(pass, reply_began);
  if ((out.copy_follows || out.items_follow != nullptr) &&
      std::ranges::none_of(collections_, &cluster::ChangingCollection::is_damaged)) {
    const bool moves = std::exchange(changes_[0], {}).kind() == cluster::Change::Kind::kDelete;
    if (out.copy_follows)
      out.items_follow = std::make_unique<CopiedItems>(replica_, request.keys[0], *collections_[0],
                                                       values_[0]->expire_at);
    pass.outcome.sliced =
        std::make_unique<SlicedWrite>(replica_, request.keys, std::move(out.items_follow), moves);
  }
  if (container == nullptr) return;
  if (out.siblings_to_warn_of > 0) {
    conflicts_.WarnOfSiblings(request.keys[0], out.siblings_to_warn_of, now.monotonic_us);
  }
  if (!std::holds_alternative<DynGetOp>(request.operation)) return;
  ++(out.siblings_shown == 0 ? statistics_.keyspace_misses : statistics_.keyspace_hits);
  if (out.siblings_shown == 0) return;
  statistics_.CountSiblings(out.siblings_shown);
  if (!request.no_touch) NoteUse(request.keys[0], now);
}

// A HyperLogLog stays plain, since its siblings unite.
void Executor::ChooseFormOfSplice(const Pass& pass) {
  cluster::Change& change = changes_[0];
  const Chunking::Key key{
      .ref = pass.request.keys[0],
      .before = values_[0].value_or(cluster::Value{.type = change.type(), .bytes = {}}),
      .chunks = chunks_.empty() ? nullptr : &*chunks_[0]};
  const bool stays_plain = std::holds_alternative<PfAddOp>(pass.request.operation);
  chunking_.ChooseForm(
      key, stays_plain ? UINT64_MAX : chunking_.LongestPlain(change.type(), pass.concurrency),
      pass.options.now.monotonic_us, change);
}

bool Executor::CopiesInSlices(const Pass& pass) const {
  if (paged_.empty() || pass.request.keys.size() != 2 || !pass.options.may_slice) return false;
  return collections_[0]->stored_bytes() > 4 * BytesOfSlice(replica_.pages()) &&
         std::ranges::all_of(pass.request.keys,
                             [this](const cluster::KeyRef& ref) { return replica_.Owns(ref); });
}

size_t Executor::MostTextAtOnce(const Pass& pass) const {
  const auto* const json = std::get_if<JsonOp>(&pass.request.operation);
  if (json == nullptr || json->run != JsonSet || !pass.options.may_slice) return SIZE_MAX;
  const size_t most = 8 * BytesOfSlice(replica_.pages());
  return json->args[2].size() > most && replica_.Owns(pass.request.keys[0]) ? most : SIZE_MAX;
}

// Ends an operation on collections: collects its changes, and logs the items that have siblings. If
// a page was damaged, it instead replaces the reply with an error and drops all changes.
void Executor::EndOnCollections(const Pass& pass, size_t reply_began) {
  const std::span<const cluster::KeyRef> keys = pass.request.keys;
  resp::ReplyWriter& reply = pass.reply;
  const auto damaged = std::ranges::find_if(collections_, &cluster::ChangingCollection::is_damaged);
  if (damaged != collections_.end()) {
    reply.TakeBack(reply_began, reply.size());
    const auto key = static_cast<size_t>(damaged - collections_.begin());
    reply.Error(DamagedRecord(keys[key], cluster::ContainerFault::kMalformed));
    for (cluster::Change& change : changes_) change = {};
    events_.clear();
    return;
  }
  if (!more_keys_.empty()) return;
  if (pass.access != Access::kRead) TakeCollectionChanges();
  for (size_t i = 0; i < collections_.size(); ++i) {
    for (const cluster::ItemSiblings& item : collections_[i]->siblings()) {
      statistics_.conflicts_noted += conflicts_.NoteItem(keys[i], item, pass.options.now.unix_ms,
                                                         config_.dyn_conflicts_max_len);
    }
  }
}

// Turns the edits that the operation made to its collections into entries of changes_.
void Executor::TakeCollectionChanges() {
  for (size_t i = 0; i < collections_.size(); ++i) {
    cluster::ChangingCollection& collection = *collections_[i];
    if (!collection.has_changes() || changes_[i].kind() != cluster::Change::Kind::kNone) continue;
    if (collection.size() == 0) {
      // As in Redis, removing the last item deletes the key.
      if (values_[i]) changes_[i] = cluster::Change::Vanish();
    } else if (!IsOfView(collection)) {
      // std::make_unique would move the change once more, which costs 1.5 % of an HSET.
      std::unique_ptr<cluster::ElementsChange> change(new auto(collection.TakeChange()));
      change->replaces = !values_[i] && !IsPlanted(Mutation::kKeepsHidden);
      changes_[i] = cluster::Change::Elements(std::move(change));
    }
  }
}

// ---- writing

void Executor::Expire(const cluster::KeyRef& ref, const cluster::WriteOptions& options,
                      cluster::Effect& effect) {
  const cluster::Change vanish = cluster::Change::Vanish();
  Write(ref, std::span(&vanish, 1), options, effect);
  statistics_.expired_keys += effect.dots.empty() ? 0 : 1;
}

void Executor::WritePlanned(const OperationRequest& request, size_t key,
                            cluster::WriteOptions options, cluster::Effect& effect,
                            resp::ReplyWriter& reply) {
  const cluster::KeyRef& ref = request.keys[key];
  const std::span<const cluster::Change> change(&changes_[key], 1);
  const cluster::Seen* const in_context = SeenBy(request.operation);
  if (std::holds_alternative<DeleteExpiredOp>(request.operation))
    return Expire(ref, options, effect);
  if (in_context == nullptr) return Write(ref, change, options, effect);
  // The client's context names the siblings that this write replaces, so no conflict is logged.
  options.seen = in_context;
  replica_.Write(ref, change, options, loaded_, effect);
  uncommitted_ = uncommitted_ || replica_.is_alone() || !effect.dots.empty();
  if (!std::holds_alternative<DynSetOp>(request.operation)) return;
  ReplyWritten(ref, cluster::SeenAfterWrite(loaded_.container(), *in_context, effect.dots.back()),
               identities_, reply);
}

void Executor::Write(const cluster::KeyRef& ref, std::span<const cluster::Change> changes,
                     const cluster::WriteOptions& options, cluster::Effect& effect) {
  replica_.Write(ref, changes, options, loaded_, effect);
  if (!effect.replaced.empty())
    NoteConflicts(ConflictKind::kSuperseded, ref, effect.replaced, options.now_ms);
  // Without peers a deletion gets no dot, so empty `dots` do not prove that nothing changed.
  uncommitted_ = uncommitted_ || replica_.is_alone() || !effect.dots.empty();
}

void Executor::WriteAlone(const cluster::KeyRef& ref, const cluster::Change& change,
                          int64_t now_ms) {
  Write(ref, {&change, 1}, {.now_ms = now_ms}, effect_);
}

void Executor::WriteAlone(const KeyView& view, int64_t now_ms) {
  for (const KeyView::Changed& changed : view.changes())
    Write(changed.ref, changed.changes, {.now_ms = now_ms}, effect_);
  Announce(view.notices());
}

void Executor::OnCommit() {
  uncommitted_ = false;
  ForgetValues(0);
  changes_.clear();
  loaded_.Trim();
  effect_.Trim();
}

// ---- statistics

// Counts a read as a hit or a miss. Logs a conflict if the key has several `siblings`, since the
// client sees only the first.
void Executor::NoteRead(const Pass& pass, const cluster::KeyRef& ref, bool found,
                        std::span<const cluster::SiblingHead> siblings) {
  ++(found ? statistics_.keyspace_hits : statistics_.keyspace_misses);
  if (!found) return;
  statistics_.CountSiblings(siblings.size());
  if (siblings.size() > 1)
    NoteConflicts(ConflictKind::kHidden, ref, siblings, pass.options.now.unix_ms);
  if (AsksForIdleTime(pass.request.operation)) replica_.evictor().usage().WantRecency();
  if (IsUse(pass.request.operation, pass.request.no_touch)) NoteUse(ref, pass.options.now);
}

void Executor::NoteConflicts(ConflictKind kind, const cluster::KeyRef& ref,
                             std::span<const cluster::SiblingHead> siblings, int64_t now_ms) {
  statistics_.conflicts_noted +=
      conflicts_.Note(kind, ref, siblings, now_ms, config_.dyn_conflicts_max_len);
}

void Executor::NoteUse(const cluster::KeyRef& ref, cluster::Time now) {
  if (eviction_ != nullptr) return eviction_->NoteUse(ref, now);
  replica_.evictor().NoteUse(ref, now.unix_ms);
}

void Executor::NoteRestore(const cluster::KeyRef& ref, const cluster::UsageSketch::Earlier& use,
                           int64_t now_ms) {
  if (!use.idle_s && !use.frequency) return;
  replica_.evictor().ExpectRestored(cluster::UseHashOf(ref), use, now_ms);
  if (eviction_ != nullptr) eviction_->TellRestored(ref, use);
}

}  // namespace cartwheel::server
