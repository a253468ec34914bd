#include "server/data/executor.h"

#include <algorithm>

#include "cluster/base/rendezvous.h"
#include "cluster/record/pages.h"
#include "cluster/record/shown_value.h"
#include "cluster/repair/shared_eviction.h"
#include "server/text/damaged_record.h"
#include "server/text/text.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr size_t kMostKeyShown = 100;

}  // namespace

EncodingLimits EncodingsOf(const Config& config) {
  return {.hash_entries = config.hash_max_listpack_entries,
          .hash_value = config.hash_max_listpack_value,
          .set_integers = config.set_max_intset_entries,
          .zset_entries = config.zset_max_listpack_entries,
          .zset_value = config.zset_max_listpack_value,
          .list_size = config.list_max_listpack_size};
}

std::expected<void, std::string> Executor::Parse(const Command& command, Args args,
                                                 cluster::Database database,
                                                 OperationRequest& request) {
  KeyIndexesOf(command, args, key_indexes_);
  request.keys.clear();
  if (!request.more_keys.empty()) request.more_keys.clear();
  for (const size_t index : key_indexes_) request.keys.push_back({database, args[index]});
  return command.parse(args,
                       {.databases = config_.databases,
                        .max_string_bytes = config_.proto_max_bulk_len,
                        .identities = &identities_},
                       request);
}

bool Executor::Decide(const OperationRequest& request, cluster::Time now,
                      resp::ReplyWriter& reply) {
  const Access access = AccessOf(request.operation);
  if (KnowsSiblings(request.operation)) return DecideOnContainer(request, access, now, reply);
  if (!ReadValues(nullptr, request, access, now, reply)) return false;
  Apply(request, access, nullptr, now, reply);
  return true;
}

bool Executor::DecideOnContainer(const OperationRequest& request, Access access, cluster::Time now,
                                 resp::ReplyWriter& reply) {
  const auto fail = [&](cluster::ContainerFault fault) {
    reply.Error(DamagedRecord(request.keys[0], fault));
    return false;
  };
  Forget(0);
  if (!MakeReady(nullptr, request, reply)) return false;
  const auto container = store_.ReadContainer(request.keys[0]);
  if (!container) return fail(container.error());
  std::string text;
  if (!cluster::ShowsPages(**container, now.unix_ms) ||
      !cluster::ShownValue(**container, now.unix_ms, text)) {
    Apply(request, access, *container, now, reply);
    return true;
  }
  cluster::LargeCollection& large = *store_.large();
  if (std::holds_alternative<DynVersionOp>(request.operation) &&
      !store_.page_work().Finish(large, cluster::Needs::kDigest))
    return fail(cluster::ContainerFault::kMalformed);
  InPages pages{.digest = large.digest};
  for (size_t i = 0; i < pages.items.size(); ++i)
    pages.items[i] = large.directory.ItemsOf(cluster::kCollectionTypes[i]);
  if (const auto* const get = std::get_if<DynGetOp>(&request.operation);
      get != nullptr && get->item) {
    cluster::StoredRecord page;
    store_.pages().LoadShown(
        large, large.directory.At(cluster::ItemPlaceOf(large.type, *get->item)).range, page);
    store_.pages().records().Unpack(page);
    if (page.state == cluster::StoredRecord::State::kDamaged) return fail(page.fault);
    pages.page = std::move(page.container);
    for (const cluster::Element& expiry : (*container)->elements)
      pages.page.elements.push_back(expiry);
  }
  Apply(request, access, *container, now, reply, &pages);
  return true;
}

// Commands wait for the keys that they name (page_work.h). This is for the other keys, and for what
// a step has begun itself. Returns false if a key is held: that is the reply.
bool Executor::MakeReady(const KeyView* view, const OperationRequest& request,
                         resp::ReplyWriter& reply) {
  cluster::PageWork& work = store_.page_work();
  if (!work.is_busy()) return true;
  for (const cluster::KeyRef& ref : request.keys) {
    if (view != nullptr ? view->IsHeldByOther(ref) : work.IsHeld(ref)) {
      reply.Error("TRYAGAIN another command is still at work on the key '" +
                  std::string(ShownInError(ref.key, kMostKeyShown)) + "'");
      return false;
    }
    work.FinishSweep(ref);
  }
  return true;
}

// What the last operation saw. The next one has so many collections.
void Executor::Forget(size_t collections) {
  values_.clear();
  waits_ = false;
  if (collections_.empty() && collections == 0) return;
  collections_.clear();
  small_.clear();
  paged_.clear();
  containers_.clear();
  small_.reserve(collections);
}

bool Executor::WantsMoreKeys(OperationRequest& request, size_t reply_began,
                             resp::ReplyWriter& reply) {
  if (more_keys_.empty()) return false;
  reply.TakeBack(reply_began, reply.size());
  const cluster::Database database = request.keys[0].database;
  std::ranges::sort(more_keys_);
  const auto [end, last] = std::ranges::unique(more_keys_);
  more_keys_.erase(end, last);
  for (std::string& key : std::exchange(more_keys_, {})) {
    request.keys.push_back({database, request.more_keys.emplace_back(std::move(key))});
  }
  return true;
}

void Executor::DecideIn(KeyView& view, OperationRequest& request, cluster::Time now,
                        resp::ReplyWriter& reply) {
  const Access access = AccessOf(request.operation);
  const size_t reply_began = reply.size();
  do {
    if (!ReadValues(&view, request, access, now, reply)) return;
    Apply(request, access, nullptr, now, reply);
  } while (WantsMoreKeys(request, reply_began, reply));
  for (size_t i = 0; i < changes_.size(); ++i) {
    view.Change(request.keys[i], std::move(changes_[i]), now.unix_ms);
  }
}

// `view`: nullptr outside of steps. Returns false if a record cannot be read: that is the reply.
bool Executor::ReadValues(KeyView* view, const OperationRequest& request, Access access,
                          cluster::Time now, resp::ReplyWriter& reply) {
  const auto absent_is = access == Access::kBlindWrite ? std::nullopt : AbsentIs(request.operation);
  Forget(absent_is ? request.keys.size() : 0);
  if (!MakeReady(view, request, reply)) return false;
  if (access == Access::kBlindWrite) return true;
  // (The next key's items would take the place of what is packed.)
  const bool leaves_packed = !absent_is || request.keys.size() == 1;
  for (const cluster::KeyRef& ref : request.keys) {
    const auto value = view != nullptr ? view->Read(ref, now.unix_ms, leaves_packed)
                                       : store_.Read(ref, now.unix_ms, leaves_packed);
    if (!value) {
      reply.Error(DamagedRecord(ref, value.error()));
      return false;
    }
    if (access == Access::kRead) {
      NoteRead(request.operation, ref, value->has_value(),
               view != nullptr ? view->siblings_found() : store_.siblings_found(), now);
    }
    values_.push_back(*value);
    if (!absent_is || AddPaged(view, ref, now)) continue;
    const cluster::PackedElements* packed = view != nullptr ? view->packed() : store_.packed();
    if (packed != nullptr && value->has_value()) {
      collections_.push_back(&small_.emplace_back(
          *packed, cluster::SmallCollection::Options{.counts = !store_.is_alone()}));
      continue;
    }
    const cluster::Container* container = view != nullptr ? view->container() : &store_.container();
    // The next key's takes its place. (Of a string that a step has changed there is none.)
    if (container == nullptr) {
      container = &containers_.emplace_back();
    } else if (request.keys.size() > 1) {
      container = &containers_.emplace_back(*container);
    }
    AddCollection(*container, *absent_is, view != nullptr ? view->next_number(ref) : 1);
  }
  return true;
}

// Of the key whose value is the last one.
void Executor::AddCollection(const cluster::Container& container, cluster::Type absent_is,
                             uint64_t next_number) {
  const std::optional<cluster::Value>& value = values_.back();
  const bool is_collection = value && value->type != cluster::Type::kString;
  collections_.push_back(&small_.emplace_back(
      is_collection ? &container : nullptr, value ? value->type : absent_is,
      cluster::SmallCollection::Options{.counts = !store_.is_alone(), .next_number = next_number}));
}

// The same of the key that was just read. Returns false if it shows no large collection.
bool Executor::AddPaged(KeyView* view, const cluster::KeyRef& ref, cluster::Time now) {
  if (!values_.back() || values_.back()->type == cluster::Type::kString) return false;
  cluster::PagedCollection* paged = nullptr;
  if (view != nullptr) {
    paged = view->Paged(ref, now.unix_ms);
  } else if (cluster::LargeCollection* const large = store_.large()) {
    paged = paged_
                .emplace_back(std::make_unique<cluster::PagedCollection>(
                    store_.pages(), store_.page_work(), *large))
                .get();
  }
  if (paged != nullptr) collections_.push_back(paged);
  return paged != nullptr;
}

bool Executor::CopiesInSlices(const OperationRequest& request) const {
  if (paged_.empty() || request.keys.size() != 2) return false;
  if (store_.is_alone() ? !may_wait_ : !peers_take_drafts_) return false;
  cluster::PageStore& pages = store_.pages();
  return collections_[0]->stored_bytes() > 4 * pages.slice() * pages.page_bytes() &&
         std::ranges::all_of(request.keys,
                             [this](const cluster::KeyRef& ref) { return store_.Owns(ref); });
}

// What the operation did to its collections becomes its changes.
void Executor::TakeCollectionChanges() {
  for (size_t i = 0; i < collections_.size(); ++i) {
    cluster::ChangingCollection& collection = *collections_[i];
    if (!collection.has_changes() || changes_[i].kind() != cluster::Change::Kind::kNone) continue;
    const bool is_of_step = paged_.empty() && collection.stored_bytes();  // and keeps its changes
    if (collection.size() == 0) {
      // A collection without items is no key, and nothing else of it stays.
      if (values_[i]) changes_[i] = cluster::Change::Delete();
    } else if (!is_of_step) {
      cluster::ElementsChange change = collection.TakeChange();
      change.replaces = !values_[i] && !IsPlanted(Mutation::kKeepsHidden);
      changes_[i] = cluster::Change::Elements(std::move(change));
    }
  }
}

void Executor::Answer(const OperationRequest& request,
                      std::span<const cluster::Container* const> known, cluster::Time now,
                      resp::ReplyWriter& reply) {
  const auto absent_is = AbsentIs(request.operation);
  Forget(absent_is ? known.size() : 0);
  const auto is_stored = [&](const cluster::Container* each) {
    return each->paging && cluster::ShowsPages(*each, now.unix_ms);
  };
  if (KnowsSiblings(request.operation)) {
    return is_stored(known[0]) ? void(DecideOnContainer(request, Access::kRead, now, reply))
                               : Apply(request, Access::kRead, known[0], now, reply);
  }
  if (std::ranges::any_of(known, is_stored) && !MakeReady(nullptr, request, reply)) return;
  texts_.clear();
  texts_.resize(known.size());  // all at once: values are views into them
  for (size_t i = 0; i < known.size(); ++i) {
    if (!is_stored(known[i])) {
      values_.push_back(cluster::ShownValue(*known[i], now.unix_ms, texts_[i]));
      if (absent_is) AddCollection(*known[i], *absent_is, 1);
      continue;
    }
    const auto value = store_.Read(request.keys[i], now.unix_ms);
    if (!value) return reply.Error(DamagedRecord(request.keys[i], value.error()));
    values_.push_back(*value);
    if (absent_is && !AddPaged(nullptr, request.keys[i], now))
      AddCollection(containers_.emplace_back(store_.container()), *absent_is, 1);
  }
  for (size_t i = 0; i < known.size(); ++i) {
    heads_.clear();
    if (known[i]->versions.size() > 1) cluster::ListHeads(*known[i], now.unix_ms, heads_);
    NoteRead(request.operation, request.keys[i], values_[i].has_value(), heads_, now);
  }
  Apply(request, Access::kRead, nullptr, now, reply);
}

void Executor::Apply(const OperationRequest& request, Access access,
                     const cluster::Container* container, cluster::Time now,
                     resp::ReplyWriter& reply, const InPages* pages) {
  changes_.clear();
  if (access != Access::kRead) changes_.resize(request.keys.size());
  seen_collections_.clear();
  for (cluster::Collection* const each : collections_) seen_collections_.push_back(each);
  const size_t reply_began = reply.size();
  OpOutput out{.changes = changes_, .reply = reply};
  const bool asks_for_use = std::holds_alternative<ObjectOp>(request.operation);
  const bool asks_for_token = std::holds_alternative<DynTokenOp>(request.operation);
  uncommitted_ |= asks_for_token;  // it may take a new term
  server::Apply(
      request.operation,
      OpInput{.keys = request.keys,
              .values = values_,
              .now_ms = now.unix_ms,
              .max_string_bytes = config_.proto_max_bulk_len,
              .collections = seen_collections_,
              .encodings = collections_.empty() ? EncodingLimits{} : EncodingsOf(config_),
              .random = collections_.empty() ? 0 : cluster::NextRandom(random_state_),
              .may_wait = may_wait_,
              .copies_in_slices = CopiesInSlices(request),
              .use = asks_for_use ? UseOf(store_.evictor().usage(), request.keys[0], now.unix_ms)
                                  : KeyUse{},
              .token = asks_for_token ? store_.TokenFor(request.keys[0], now.unix_ms) : 0,
              .container = container,
              .pages = pages,
              .identities = &identities_},
      out);
  waits_ = out.waits;
  if (!more_keys_.empty() || !out.more_keys.empty()) more_keys_ = std::move(out.more_keys);
  if (!collections_.empty()) EndOnCollections(request.keys, access, reply_began, now, reply);
  if (out.copy_follows &&
      std::ranges::none_of(collections_, &cluster::ChangingCollection::is_damaged)) {
    const bool moves = std::exchange(changes_[0], {}).kind() == cluster::Change::Kind::kDelete;
    sliced_copy_ = std::make_unique<SlicedCopy>(store_, request.keys, *values_[0],
                                                collections_[0]->size(), moves);
  }
  if (container == nullptr) return;
  if (out.siblings_to_warn_of > 0) {
    conflicts_.WarnOfSiblings(request.keys[0], out.siblings_to_warn_of, now.monotonic_us);
  }
  if (!std::holds_alternative<DynGetOp>(request.operation)) return;
  ++(out.siblings_shown == 0 ? statistics_.keyspace_misses : statistics_.keyspace_hits);
  if (out.siblings_shown == 0) return;
  statistics_.CountSiblings(out.siblings_shown);
  NoteUse(request.keys[0], now);
}

// An error takes the place of the operation's reply, and then nothing changes.
void Executor::EndOnCollections(std::span<const cluster::KeyRef> keys, Access access,
                                size_t reply_began, cluster::Time now, resp::ReplyWriter& reply) {
  const auto damaged = std::ranges::find_if(collections_, &cluster::ChangingCollection::is_damaged);
  if (damaged != collections_.end()) {
    reply.TakeBack(reply_began, reply.size());
    const auto key = static_cast<size_t>(damaged - collections_.begin());
    reply.Error(DamagedRecord(keys[key], cluster::ContainerFault::kMalformed));
    for (cluster::Change& change : changes_) change = {};
    return;
  }
  if (!more_keys_.empty()) return;
  if (access != Access::kRead) TakeCollectionChanges();
  for (size_t i = 0; i < collections_.size(); ++i) {
    for (const cluster::ItemSiblings& item : collections_[i]->siblings()) {
      statistics_.conflicts_noted +=
          conflicts_.NoteItem(keys[i], item, now.unix_ms, config_.dyn_conflicts_max_len);
    }
  }
}

// `siblings`: those of which the client was shown one alone.
void Executor::NoteRead(const Operation& operation, const cluster::KeyRef& ref, bool found,
                        std::span<const cluster::SiblingHead> siblings, cluster::Time now) {
  ++(found ? statistics_.keyspace_hits : statistics_.keyspace_misses);
  if (!found) return;
  statistics_.CountSiblings(siblings.size());
  if (siblings.size() > 1) NoteConflicts(ConflictKind::kHidden, ref, siblings, now);
  if (IsUse(operation)) NoteUse(ref, now);
}

void Executor::NoteConflicts(ConflictKind kind, const cluster::KeyRef& ref,
                             std::span<const cluster::SiblingHead> siblings, cluster::Time now) {
  statistics_.conflicts_noted +=
      conflicts_.Note(kind, ref, siblings, now.unix_ms, config_.dyn_conflicts_max_len);
}

void Executor::NoteUse(const cluster::KeyRef& ref, cluster::Time now) {
  if (eviction_ != nullptr) return eviction_->NoteUse(ref, now);
  store_.evictor().NoteUse(ref, now.unix_ms);
}

void Executor::Write(const OperationRequest& request, size_t key, const cluster::Seen* seen,
                     cluster::Time now, resp::ReplyWriter& reply) {
  const cluster::KeyRef& ref = request.keys[key];
  const cluster::Seen* const in_context = SeenBy(request.operation);
  Make(ref, changes_[key], in_context != nullptr ? in_context : seen, in_context != nullptr,
       std::exchange(is_read_, false), now);
  if (std::holds_alternative<DeleteExpiredOp>(request.operation) && !store_.minted().empty()) {
    ++statistics_.expired_keys;
  }
  const auto* const set = std::get_if<DynSetOp>(&request.operation);
  if (set == nullptr) return;
  const cluster::Dot written = store_.minted().back();
  ReplyWritten(ref, cluster::SeenAfterWrite(store_.written(), set->seen, written), identities_,
               reply);
}

const cluster::DotList& Executor::Make(const cluster::KeyRef& ref, const cluster::Change& change,
                                       const cluster::Seen* seen, cluster::Time now) {
  Make(ref, change, seen, false, false, now);
  return store_.minted();
}

// `knows_siblings`: `seen` is what the client said itself, which hides no conflict from it.
void Executor::Make(const cluster::KeyRef& ref, const cluster::Change& change,
                    const cluster::Seen* seen, bool knows_siblings, bool is_read,
                    cluster::Time now) {
  if (store_.Write(ref, change, now.unix_ms, seen, is_read)) {
    watches_.Touch(ref);
    changed_keys_.Note(ref);
  }
  const bool had_siblings = store_.siblings_found().size() > 1;
  if (had_siblings && !knows_siblings && Supersedes(change)) {
    NoteConflicts(ConflictKind::kSuperseded, ref, store_.siblings_found(), now);
  }
  // A node that is alone deletes without a write of its own.
  uncommitted_ = uncommitted_ || store_.is_alone() || !store_.minted().empty();
}

void Executor::MakeAll(const KeyView& view, cluster::Time now) {
  for (const KeyView::Changed& changed : view.changes()) {
    for (const cluster::Change& change : changed.changes) Make(changed.ref, change, nullptr, now);
  }
}

void Executor::Run(OperationRequest& request, cluster::Time now, resp::ReplyWriter& reply) {
  const size_t reply_began = reply.size();
  do {
    if (!Decide(request, now, reply)) return;
  } while (WantsMoreKeys(request, reply_began, reply));
  // The key was the last that was read, and nothing has happened since.
  is_read_ = values_.size() == 1 && request.keys.size() == 1;
  // The values die with the first write: operations own or borrow from the request whatever they
  // store.
  for (size_t i = 0; i < changes_.size(); ++i) {
    if (changes_[i].kind() != cluster::Change::Kind::kNone) Write(request, i, nullptr, now, reply);
  }
}

}  // namespace cartwheel::server
