#include "cluster/replica/key_writer.h"

#include <algorithm>
#include <utility>

#include "cluster/record/container_codec.h"
#include "cluster/record/eras.h"
#include "cluster/record/pages.h"
#include "cluster/record/retraction.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/string_bytes.h"
#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"
#include "storage/patch.h"

namespace cartwheel::cluster {

KeyWriter::KeyWriter(PageStore& pages, ItemWriter& items, HybridClock& clock, StoredRecord& record,
                     const WriteOptions& options, Effect& effect)
    : pages_(pages),
      records_(pages.records()),
      items_(items),
      clock_(clock),
      record_(record),
      options_(options),
      effect_(effect) {
  effect.is_visible = false;
  effect.dots.clear();
  effect.replaced.clear();
  effect.copy.clear();
  effect.delta.clear();
  effect.is_in_place = false;
  effect.pages.clear();
}

void KeyWriter::Make(const Change& change, const Before& before) {
  using Kind = Change::Kind;
  const bool follows = !effect_.dots.empty();
  const bool is_cut_off = options_.rivals == Rivals::kUnheard;
  items_.Begin(follows, options_);
  wrote_root_ &= follows;
  is_as_read_ = before.is_as_read;
  spares_hidden_ = false;
  if (change.kind() == Kind::kExpire && !before.type) return;
  effect_.delta.clear();
  if (before.is_damaged) pages_.Adopt(record_);
  const bool is_written = record_.plain && WritePlain(change, before.type.has_value());
  if (!is_written) record_.Expand();
  if (is_written) {
    effect_.is_visible |= before.type || change.kind() != Kind::kDelete;
  } else if (change.kind() == Kind::kElements && change.elements().is_unseen()) {
    WriteDraft(change.elements());
  } else if ((change.kind() == Kind::kSplice || change.kind() == Kind::kExpire) &&
             SplicesInPlace(change, before)) {
    effect_.is_visible = true;
  } else if (change.kind() == Kind::kSplice) {
    Value string =
        before.type == change.type() ? *before.value : Value{.type = change.type(), .bytes = {}};
    string.expire_at = change.expire_at();
    string.unstored = &change.splices();
    return Make(AsPut(string), before);
  } else {
    const Seen* const seen = options_.seen;
    const bool has_eras = is_cut_off || HasMarks(record_.container);
    if (has_eras) FollowEra(change, before);
    const bool marks = decision() != 0 && MarkChunksAsDecided(change, before);
    const bool is_paged =
        record_.container.paging || (seen != nullptr && seen->in_pages && !is_alone());
    is_paged ? WritePaged(change, before.type) : WriteRecord(change, before.type);
    if (marks) SendWhole();
    if (has_eras && record_.container.paging) {
      records_.Load(record_);
      if (record_.container.paging) pages_.FollowEras(pages_.Open(record_), record_.container);
    }
    const bool leaves_nothing =
        change.kind() == Kind::kDelete ||
        (change.kind() == Kind::kPut && IsExpired(change.expire_at(), options_.now_ms));
    effect_.is_visible |= before.type || before.is_damaged || !leaves_nothing;
  }
  if (follows) effect_.delta.clear();
  for (const Dot dot : minted()) effect_.dots.push_back(dot);
  if (is_alone()) return;
  if (record_.container.paging) {
    effect_.pages.assign(items_.touched().begin(), items_.touched().end());
  } else {
    effect_.pages.assign(1, PageRange{});
  }
  record_.plain ? effect_.seen.Assign(*record_.plain) : effect_.seen.Assign(record_.container);
  if (effect_.seen.in_pages && !minted().empty()) effect_.seen.in_pages = minted().back();
}

// Does to a plain record what WriteRecord does to its container. Returns false, and changes
// nothing, if the key would not stay plain, or if the write has more to do, such as a delta or a
// retraction.
bool KeyWriter::WritePlain(const Change& change, bool is_shown) {
  using Kind = Change::Kind;
  PlainKey& key = *record_.plain;
  const Partition partition = record_.partition();
  const Vnode& vnode = records_.vnodes().Of(partition);
  if (options_.seen != nullptr || options_.rivals != Rivals::kNone ||
      !key.TakesWritesAfter({vnode.actor, vnode.counter}))
    return false;
  const size_t longest = 4 * pages_.page_bytes();
  switch (change.kind()) {
    case Kind::kPut:
      if (change.type() != Type::kString || change.is_sparse() || change.bytes().size() > longest ||
          IsExpired(change.expire_at(), options_.now_ms))
        return false;
      key.DiscardAll();
      key.Put(NewValue(Type::kString, change.bytes(), /*is_sparse=*/false, change.expire_at()));
      key.decision = std::max(key.decision, decision());
      break;
    case Kind::kExpire:
      if (record_.bytes > longest || IsExpired(change.expire_at(), options_.now_ms)) return false;
      key.Put(WithExpiry(key.version ? &*key.version : nullptr, items_.Mint(partition),
                         change.expire_at()));
      break;
    case Kind::kAdd:
      if (!is_shown) key.DiscardAll();
      key.Increment(items_.Mint(partition), change.delta());
      break;
    case Kind::kDelete:
      if (key.IsDeleted()) return false;
      if (is_alone()) return key.DiscardAll(), records_.Erase(record_), true;
      if (key.version) key.decision = std::max(key.decision, decision());
      key.DiscardAll();
      key.NoteWrite(items_.Mint(partition));
      break;
    default: return false;
  }
  wrote_root_ = true;
  effect_.copy.clear();
  if (!is_alone()) EncodeToMessage(key, effect_.copy);
  records_.Save(record_, options_.now_ms);
  return true;
}

// Decides whether the change must keep the key's expired data as a hidden earlier era (eras.h), and
// sets `spares_hidden_`. If it must, this adds the mark with which this node's actor begins to
// write in the new era, unless the actor already has such a mark.
void KeyWriter::FollowEra(const Change& change, const Before& before) {
  using Kind = Change::Kind;
  const Kind kind = change.kind();
  const bool creates =
      !before.type && !before.is_damaged &&
      (kind == Kind::kAdd ||
       (kind == Kind::kElements && change.elements().draft == ElementsChange::Draft::kNone &&
        change.type() != Type::kChunkedString));
  const bool replaces = kind == Kind::kPut || kind == Kind::kDelete || !before.type ||
                        (kind == Kind::kElements && change.elements().replaces);
  if (replaces && (options_.rivals != Rivals::kUnheard || !(creates || change.vanishes()))) return;
  Container& container = record_.container;
  const Eras eras(container);
  const bool has_expired = (creates || (change.vanishes() && !before.type)) &&
                           (container.HoldsCollection() || container.counter.IsLive()) &&
                           IsExpired(GoneAt(container), options_.now_ms);
  spares_hidden_ = eras.hides_any() || has_expired;
  const ActorId self = records_.vnodes().Of(record_.partition()).actor;
  if (!spares_hidden_ || (eras.hides_any() && !eras.Hides({self, kMaxDotNumber}))) return;
  PutMark(container, Mint(), options_.now_ms);
  is_as_read_ = false;
  if (!container.paging) return;
  records_.Save(record_, options_.now_ms);
  records_.LoadToChange(record_);
  wrote_root_ = true;
  if (container.paging) pages_.FollowEras(pages_.Open(record_), container);
}

// A string that a decision changes is a decided key, whatever its form. Only the first such change
// of its chunks has to write the root. Returns whether this is that change.
bool KeyWriter::MarkChunksAsDecided(const Change& change, const Before& before) {
  const bool is_of_chunks = change.kind() == Change::Kind::kElements
                                ? change.elements().type == Type::kChunkedString
                                : before.type == Type::kChunkedString;
  Container& container = record_.container;
  if (!is_of_chunks || container.decision != 0) return false;
  records_.Unpack(record_);
  NoteDecision(container, decision());
  NoteDeletion(container, Mint());
  is_as_read_ = false;
  if (!container.paging) return true;
  records_.Save(record_, options_.now_ms);
  records_.LoadToChange(record_);
  wrote_root_ = true;
  return true;
}

// Retracts (retraction.h) the values that Supersede is going to remove, so that a concurrent change
// of their expiry cannot bring them back. Fields of a hash are retracted only while owners are cut
// off. When a hash `vanishes`, no client has deleted its expired fields, so a renewal may save
// them.
void KeyWriter::RetractAll(const Seen* seen, bool vanishes) {
  Container& container = record_.container;
  const auto goes = [seen](Dot dot) { return seen == nullptr || seen->context.Covers(dot); };
  for (const Version& version : container.versions) {
    if (goes(version.dot)) Retract(container.context, version);
  }
  if (options_.rivals != Rivals::kUnheard) return;
  for (const Element& field : container.elements) {
    if (field.type == Type::kHash && goes(field.dot) &&
        !(vanishes && IsExpired(field.expire_at, options_.now_ms)))
      Retract(container.context, field);
  }
}

// ---- the record of the key

void KeyWriter::WriteRecord(const Change& change, std::optional<Type> shown) {
  const Seen* const seen = options_.seen;
  wrote_root_ = true;
  std::optional<Version> replaced;
  switch (change.kind()) {
    case Change::Kind::kPut:
      if (change.bytes().size() > 4 * pages_.page_bytes() && record_.container.versions.size() == 1)
        replaced = record_.container.versions[0];
      if (options_.rivals == Rivals::kUnheard) RetractAll(seen);
      Supersede(seen);
      PutValue(change.type(), change.bytes(), change.is_sparse(), change.expire_at());
      break;
    case Change::Kind::kSibling: {
      const Dot dot = Mint();
      Put(record_.container, {.dot = dot,
                              .value_dot = dot,
                              .hlc = change.written_at(),
                              .type = change.type(),
                              .is_sparse = change.is_sparse(),
                              .expire_at = change.expire_at(),
                              .bytes = change.bytes()});
      break;
    }
    case Change::Kind::kExpire:
      if (record_.bytes > 4 * pages_.page_bytes() && record_.container.versions.size() == 1)
        replaced = record_.container.versions[0];
      !IsCollection(*shown) ? MoveExpiryOfWinner(change.expire_at())
                            : MoveExpiryOfCollection(change.expire_at());
      if (IsCollection(*shown) && SendsInPlace({}))
        return void(records_.Save(record_, options_.now_ms));
      break;
    case Change::Kind::kAdd:
      if (!shown) Supersede(nullptr);
      Increment(record_.container, Mint(), change.delta());
      break;
    case Change::Kind::kDelete:
      if (options_.rivals != Rivals::kNone && shown && !spares_hidden_)
        RetractAll(seen, change.vanishes());
      return Delete();
    case Change::Kind::kElements: return ChangeElements(change.elements());
    case Change::Kind::kSplice:  // Make has turned it into a kPut
    case Change::Kind::kNone: return;
  }

  Copy();
  if (replaced && !is_alone()) MakeDelta(*replaced);
  records_.Save(record_, options_.now_ms);
}

// Makes splices or a new expiry of a long string without a look at its other bytes, here and at the
// other owners. Returns false, and changes nothing, if the record has to be written whole.
bool KeyWriter::SplicesInPlace(const Change& change, const Before& before) {
  Container& container = record_.container;
  if (!container.IsOneString() || before.type != container.versions[0].type ||
      container.versions[0].bytes.size() <= 4 * pages_.page_bytes() || options_.seen != nullptr ||
      !(is_alone() || options_.may_be_in_place) || IsExpired(change.expire_at(), options_.now_ms))
    return false;
  const Version old = container.versions[0];
  storage::Splicing splicing{.kept = old.bytes.size(), .splices = {}};
  std::optional<Splices> of_table;
  if (change.kind() == Change::Kind::kSplice) {
    if (old.type != change.type()) return false;
    if (old.is_sparse) of_table = SplicesOfSparse(old.bytes, change.splices());
    if (old.is_sparse ? !of_table : LeavesWideGap(old.bytes.size(), change.splices())) return false;
    splicing.splices = of_table ? of_table->List() : change.splices().List();
    if (options_.rivals == Rivals::kUnheard) RetractAll(nullptr);
    Supersede(nullptr);
    PutValue(old.type, old.bytes, old.is_sparse, change.expire_at());
  } else {
    MoveExpiryOfWinner(change.expire_at());
  }
  records_.SaveSpliced(record_, splicing.splices, options_.now_ms);
  if (is_alone()) return true;
  std::string patch;
  splicing.EncodeTo(patch);
  AppendDeltaInPlace(container, {.dropped = {old.dot}, .patch = patch}, effect_.delta);
  effect_.is_in_place = true;
  return true;
}

void KeyWriter::Delete() {
  const Seen* const seen = options_.seen;
  Container& container = record_.container;
  const bool in_vain = record_.state != StoredRecord::State::kDamaged && record_.packed.empty() &&
                       container.IsDeleted() &&
                       (seen == nullptr || container.context.Includes(seen->context));
  if (in_vain && !is_alone()) return;
  const bool is_of_string = !container.versions.empty();
  Supersede(seen);
  if (container.IsDeleted() && is_alone()) return pages_.EraseRecord(record_);
  if (minted().empty() || container.paging) NoteDeletion(container, Mint());
  if (is_of_string) NoteDecision(container, decision());
  Copy();
  records_.Save(record_, options_.now_ms);
}

// Returns a new dot for a write to the record. If the record already names a dot that this actor
// has not given out yet, the store has gone back in time, and all vnodes first take new actors.
Dot KeyWriter::Mint() {
  if (records_.vnodes().IsBehind(record_.partition(), record_.container.context))
    records_.RotateAll();
  return items_.Mint(record_.partition());
}

// Discards the versions and items that `seen` covers, or all of them if `seen` is nullptr. A hidden
// era stays if `spares_hidden_` is set. In a cluster the removal of items gets a dot of its own,
// because a page split may put the removed items and their replacements into different pages.
void KeyWriter::Supersede(const Seen* seen) {
  Container& container = record_.container;
  const bool had_items =
      !record_.packed.empty() || (container.HoldsCollection() && !container.paging);
  record_.packed.clear();  // they are packed only if all go (Replica::NeedsItems)
  if (spares_hidden_) {
    DiscardShown(container, seen);
  } else if (seen == nullptr || IsPlanted(Mutation::kSupersedesUnseen)) {
    DiscardAll(container);
    record_.has_lost_all_items = had_items;
  } else {
    Discard(container, *seen);
  }
  if (had_items && !is_alone() && !IsPlanted(Mutation::kSharesRemovalDots))
    NoteDeletion(container, Mint());
}

Version KeyWriter::NewValue(Type type, std::string_view bytes, bool is_sparse, ExpireAt expire_at) {
  const Dot dot = Mint();
  const DecisionNumber number = decision();
  return {.dot = dot,
          .value_dot = number == 0 ? dot : Dot{kDeciders, number},
          .hlc = TimeOfWrite(),
          .type = type,
          .is_sparse = is_sparse,
          .expire_at = expire_at,
          .bytes = bytes};
}

void KeyWriter::PutValue(Type type, std::string_view bytes, bool is_sparse, ExpireAt expire_at) {
  const Version version = NewValue(type, bytes, is_sparse, expire_at);
  if (version.is_decided()) NoteDecision(record_.container, version.value_dot.number);
  Put(record_.container, version);
}

// Returns the version that takes the place of `shown`. If that is nullptr, the key has only
// increments, and the value "0" carries the expiry.
Version KeyWriter::WithExpiry(const Version* shown, Dot dot, ExpireAt expire_at) {
  Version moved = shown != nullptr
                      ? *shown
                      : Version{.dot = {}, .value_dot = dot, .hlc = TimeOfWrite(), .bytes = "0"};
  moved.dot = dot;
  moved.expire_at = expire_at;
  return moved;
}

// Changes the expiry of a string. The version that is shown is replaced by one with a new dot, but
// with the same value and the same value dot, which names the write that set the value. So the new
// version cannot undo a concurrent SET.
void KeyWriter::MoveExpiryOfWinner(ExpireAt expire_at) {
  Container& container = record_.container;
  if (HasSiblingsThatUnite(container, options_.now_ms)) return MoveExpiryOfAll(expire_at);
  const Dot dot = Mint();
  const Version* const winner =
      Winner(container, std::max(options_.now_ms, Eras(container).expired_at() + 1));
  const Version moved = WithExpiry(winner, dot, expire_at);
  if (winner != nullptr)
    container.versions.erase(container.versions.begin() + (winner - container.versions.data()));
  Put(container, moved);
}

// Gives the new expiry to every version that has not expired. This is for siblings that are shown
// as one combined value, and so must expire together.
void KeyWriter::MoveExpiryOfAll(ExpireAt expire_at) {
  Container& container = record_.container;
  for (Version moved : decltype(container.versions)(container.versions)) {
    if (IsExpired(moved.expire_at, options_.now_ms)) continue;
    container.versions.erase(std::ranges::find(container.versions, moved.dot, &Version::dot));
    moved.dot = Mint();
    moved.expire_at = expire_at;
    Put(container, moved);
  }
}

void KeyWriter::ChangeElements(const ElementsChange& change) {
  const Seen* const seen = options_.seen;
  Container& container = record_.container;
  // A concurrent change of its expiry would keep a plain value, which then hides the chunks. Only
  // the root needs the retractions.
  Context retractions;
  if (change.replaces) {
    for (const Version& plain : container.versions) {
      if (IsChunked(change.type) && !is_alone() &&
          (seen == nullptr || seen->context.Covers(plain.dot)))
        Retract(retractions, plain);
    }
    const bool had_string = !container.versions.empty() || container.counter.IsLive();
    Supersede(seen);
    if (had_string && minted().empty()) NoteDeletion(container, Mint());
  }
  if (records_.vnodes().IsBehind(record_.partition(), container.context)) records_.RotateAll();
  items_.Change(record_, change, TimeOfWrite(), is_as_read_);
  // The change has not replaced items that its writer did not see, so an item may have siblings
  // now.
  if (seen != nullptr || spares_hidden_ || change.has_siblings) NoteSiblings(container);
  if (pages_.NeedsPages(record_)) {
    items_.Split(record_);
    if (!retractions.empty()) {
      container.context.Join(retractions);
      records_.Save(record_, options_.now_ms);
    }
    return CopyPaged(nullptr);
  }
  if (!SendsInPlace(change)) {
    Copy();
    if (!is_alone() && IsWorthDelta(change)) MakeDelta(container, change);
  }
  records_.Save(record_, options_.now_ms);
}

// ---- a root and its pages

// Applies the change to a large collection. A writer that has seen the root counts as having seen
// all items in this replica. A writer that saw the key before it was split into pages, such as a
// paused script, replaces only the items that its context names.
void KeyWriter::WritePaged(const Change& change, std::optional<Type> shown) {
  const Seen* const seen = options_.seen;
  using Kind = Change::Kind;
  const ElementsChange* const items =
      change.kind() == Kind::kElements ? &change.elements() : nullptr;
  // Copy the new value, because its bytes may point into a record that is changed below.
  const Change put =
      change.kind() != Kind::kPut ? Change()
      : change.is_sparse()
          ? Change::PutSparse(std::string(change.bytes()), change.expire_at())
          : Change::PutOwned(std::string(change.bytes()), change.expire_at(), change.type());
  if (!record_.container.paging || record_.state == StoredRecord::State::kDamaged) {
    items_.Split(record_);
    wrote_root_ = true;
  }
  const bool replaces =
      items != nullptr ? items->replaces
                       : change.kind() == Kind::kPut || change.kind() == Kind::kDelete || !shown;
  if (replaces && record_.container.paging &&
      (record_.container.paging->type != Type::kString || HasMarks(record_.container))) {
    LargeCollection& all = pages_.Open(record_);
    if (spares_hidden_) {
      items_.RemoveShown(all);
    } else if (seen == nullptr || seen->in_pages) {
      items_.RemoveAll(all);
    } else {
      items_.RemoveSeen(all, seen->context);
    }
    records_.LoadToChange(record_);
  }
  if (items == nullptr || !record_.container.paging) {
    WriteRecord(change.kind() == Kind::kPut ? put : change, shown);
    return CopyPaged(nullptr);
  }
  const auto draft =
      items->draft == ElementsChange::Draft::kEnds
          ? pages_.Open(record_).DraftOf(records_.vnodes().Of(record_.partition()).actor)
          : std::nullopt;
  if (replaces && (draft || !minted().empty() || !record_.container.IsDeleted() ||
                   items->expire_at != kNoExpiry)) {
    if (IsChunked(items->type) && !is_alone()) RetractAll(seen);
    Supersede(seen);
    items->expire_at == kNoExpiry ? NoteDeletion(record_.container, Mint())
                                  : MoveExpiryOfCollection(items->expire_at);
    records_.Save(record_, options_.now_ms);
    wrote_root_ = true;
  }
  if (draft) {
    LargeCollection& all = pages_.Open(record_);
    pages_.SetType(all, items->type);
    pages_.EndDraft(all, *draft);
    return CopyPaged(nullptr);
  }
  items_.ChangePages(pages_.Open(record_), *items,
                     {.now = TimeOfWrite(),
                      .is_read = is_as_read_ && !replaces,
                      .is_late = seen != nullptr || (replaces && !is_alone())});
  wrote_root_ |= !items->trimmed.empty();
  if (wrote_root_ || !SendsInPlace(*items)) CopyPaged(items);
}

// Tries to encode the change as a delta that other nodes apply in place, directly to their stored
// bytes (docs/internals/versions.md: R9). Returns false if that is not possible or not allowed.
bool KeyWriter::SendsInPlace(const ElementsChange& change) {
  effect_.is_in_place = options_.may_be_in_place && options_.seen == nullptr &&
                        items_.EncodeInPlace(record_, change, effect_.delta);
  return effect_.is_in_place;
}

// Adds items to a draft, which holds the hidden items of an unfinished write in slices. A new
// draft begins with a dot that belongs to no item. When the root later lists that dot as cleared,
// the draft ends and its items become visible (docs/internals/versions.md: R15).
void KeyWriter::WriteDraft(const ElementsChange& items) {
  if (!record_.container.paging || record_.state == StoredRecord::State::kDamaged)
    items_.Split(record_);
  // The record can only fail to be a root here if the disk has failed. Then the commit fails too.
  if (!record_.container.paging) return;
  if (items.draft == ElementsChange::Draft::kBegins) {
    NoteDeletion(record_.container, Mint());
    records_.Save(record_, options_.now_ms);
    wrote_root_ = true;
  }
  items_.AddToDraft(pages_.Open(record_), items, TimeOfWrite());
  CopyPaged(nullptr);
}

// ---- the copy for other nodes

// Replaces a delta, which has only the change of the items. Call this after the record is saved.
void KeyWriter::SendWhole() {
  effect_.delta.clear();
  if (!std::exchange(effect_.is_in_place, false)) return;
  records_.Load(record_);
  EncodeToMessage(record_.container, effect_.copy);
}

// Drops expired versions, and encodes the record for other nodes. Call this before saving the
// record, because the versions' bytes may point into the engine's memory, which a save changes.
void KeyWriter::Copy() {
  if (!is_alone()) records_.Unpack(record_);
  records_.DropExpired(record_.container, options_.now_ms);
  for (ElementCounter& each : record_.container.element_counters)
    each.counter.NoteResetsKnownTo(minted().back());
  effect_.copy.clear();
  if (!is_alone() && !record_.container.paging) EncodeToMessage(record_.container, effect_.copy);
}

// Encodes the copy of a large collection for other nodes: the changed pages, and the root if it was
// written. Call this after the root and the pages are saved.
void KeyWriter::CopyPaged(const ElementsChange* change) {
  if (is_alone()) return;
  if (wrote_root_) records_.Load(record_);
  // The record can only fail to be a root here if the disk has failed. Then the commit fails too.
  if (!record_.container.paging) return;
  Container copy = wrote_root_ ? record_.container : Container();
  if (!wrote_root_) copy.paging.emplace();
  const LargeCollection& large = *pages_.Find(record_.store_key);
  // Include the list of drafts. Without it, the receiver would show the drafts' items to clients.
  if (!large.drafts.empty()) copy.paging->cleared = EncodeCleared(large.cleared, large.drafts);
  copy.paging->pages = items_.Touched(large);
  effect_.copy.clear();
  EncodeToMessage(copy, effect_.copy);
  if (change != nullptr && !wrote_root_ && copy.paging->pages.size() == 1 && large.drafts.empty() &&
      !items_.has_joined() && IsWorthDelta(*change))
    MakeDelta(std::move(copy), *change);
}

bool KeyWriter::IsWorthDelta(const ElementsChange& change) const {
  return !change.replaces && change.expire_at == kNoExpiry && !spares_hidden_ &&
         effect_.copy.size() >= pages_.page_bytes() / 8;
}

void KeyWriter::MakeDelta(Container copy, const ElementsChange& change) {
  KeepChanged(copy.paging ? copy.paging->pages[0].container : copy, change, minted().front());
  AppendDelta(copy,
              {.digest = DigestOfCopy(effect_.copy),
               .dropped = DotList(change.dropped.begin(), change.dropped.end())},
              effect_.delta);
  if (effect_.delta.size() >= effect_.copy.size()) effect_.delta.clear();
}

// Builds the delta for a long string, as a patch against the version `before` that it replaced.
void KeyWriter::MakeDelta(const Version& before) {
  Container copy = record_.container;
  std::string patch;
  if (copy.paging || copy.versions.size() != 1 ||
      !storage::MakePatch(before.bytes, copy.versions[0].bytes, patch))
    return;
  copy.versions[0].bytes = {};
  AppendDelta(copy, {.digest = DigestOfCopy(effect_.copy), .dropped = {before.dot}, .patch = patch},
              effect_.delta);
}

}  // namespace cartwheel::cluster
