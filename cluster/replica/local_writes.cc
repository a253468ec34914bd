// LocalStore as the replica that a write is made in, and the copy that other nodes get of it.
#include <utility>

#include "cluster/record/container_codec.h"
#include "cluster/record/pages.h"
#include "cluster/record/shown_dots.h"
#include "cluster/replica/local_store.h"
#include "cluster/wire/message_codec.h"
#include "storage/mutation.h"
#include "storage/patch.h"

namespace cartwheel::cluster {

bool LocalStore::Write(const KeyRef& ref, const Change& change, int64_t now_ms, const Seen* seen,
                       bool is_read) {
  using Kind = Change::Kind;
  const bool follows = std::exchange(follows_, false);
  items_.Begin(follows);
  wrote_root_ &= follows;
  if (!follows) copy_.clear();
  delta_.clear();
  is_read_ = is_read;
  if (change.kind() == Kind::kNone) return false;
  if (!is_read) Load(ref);
  // Copies and trees are made of all that is there.
  const bool needs_all = !ownership().alone || records_->trees().Follows(record_.partition());
  const bool is_of_few = change.kind() == Kind::kElements && ItemWriter::IsOfFew(change.elements());
  if (needs_all || seen != nullptr || !is_of_few) records_->Unpack(record_);
  records_->PrepareToChange(record_);
  const Shown shown = Look(record_, now_ms);
  const auto type = shown && *shown ? std::optional((*shown)->type) : std::nullopt;
  if (change.kind() != Kind::kDelete) evictor_.NoteWrite(record_, now_ms);
  if (change.kind() == Kind::kExpire && !type) return false;

  if (!shown) pages_->Adopt(record_);
  if (change.kind() == Kind::kElements && change.elements().is_unseen()) {
    WriteDraft(change.elements(), now_ms);
    return false;
  }
  const bool is_paged =
      record_.container.paging || (seen != nullptr && seen->in_pages && !is_alone());
  is_paged ? WritePaged(change, type, now_ms, seen) : WriteRecord(change, type, now_ms, seen);
  if (follows) delta_.clear();
  const bool leaves_nothing =
      change.kind() == Kind::kDelete ||
      (change.kind() == Kind::kPut && IsExpired(change.expire_at(), now_ms));
  return type || !shown || !leaves_nothing;
}

// ---- the record of the key

void LocalStore::WriteRecord(const Change& change, std::optional<Type> shown, int64_t now_ms,
                             const Seen* seen) {
  wrote_root_ = true;
  std::optional<Version> replaced;
  switch (change.kind()) {
    case Change::Kind::kPut:
      if (change.bytes().size() > 4 * pages_->page_bytes() &&
          record_.container.versions.size() == 1)
        replaced = record_.container.versions[0];
      Supersede(record_, seen);
      PutValue(record_, change, now_ms);
      break;
    case Change::Kind::kExpire:
      if (record_.bytes > 4 * pages_->page_bytes() && record_.container.versions.size() == 1)
        replaced = record_.container.versions[0];
      shown == Type::kString ? MoveExpiryOfWinner(record_, change.expire_at(), now_ms)
                             : MoveExpiryOfCollection(record_, change.expire_at());
      break;
    case Change::Kind::kAdd:
      if (!shown) Supersede(record_, nullptr);
      Increment(record_.container, Mint(record_), change.delta());
      break;
    case Change::Kind::kDelete: return Delete(record_, now_ms, seen);
    case Change::Kind::kElements: return ChangeElements(change.elements(), now_ms, seen);
    case Change::Kind::kNone: return;
  }
  if (decision_ != 0) CarryOver(record_, now_ms);
  Copy(record_, now_ms);
  if (replaced && !is_alone()) MakeDelta(*replaced);
  records_->Save(record_, now_ms);
}

void LocalStore::Delete(StoredRecord& record, int64_t now_ms, const Seen* seen) {
  Container& container = record.container;
  const bool in_vain = record.state != StoredRecord::State::kDamaged && container.IsDeleted() &&
                       (seen == nullptr || container.context.Includes(seen->context));
  if (in_vain && !is_alone()) return;
  const bool is_of_string = !container.versions.empty();
  Supersede(record, seen);
  if (container.IsDeleted() && is_alone()) return pages_->EraseRecord(record);
  if (minted().empty() || container.paging) NoteDeletion(container, Mint(record));
  if (is_of_string) NoteDecision(container, DecisionOn(record));
  Copy(record, now_ms);
  records_->Save(record, now_ms);
}

// The dot of a write to the record.
Dot LocalStore::Mint(const StoredRecord& record) {
  if (vnodes().IsBehind(record.partition(), record.container.context)) RotateAll();
  return items_.Mint(record.partition());
}

// The removal of items has a dot of its own: a cut may part them from what replaces them.
void LocalStore::Supersede(StoredRecord& record, const Seen* seen) {
  Container& container = record.container;
  const bool had_items = container.HoldsCollection() && !container.paging;
  if (seen == nullptr || IsPlanted(Mutation::kSupersedesUnseen)) {
    DiscardAll(container);
  } else {
    Discard(container, *seen);
  }
  if (had_items && !is_alone() && !IsPlanted(Mutation::kSharesRemovalDots))
    NoteDeletion(container, Mint(record));
}

void LocalStore::PutValue(StoredRecord& record, const Change& change, int64_t now_ms) {
  const Dot dot = Mint(record);
  const DecisionNumber decision = DecisionOn(record);
  if (decision != 0) NoteDecision(record.container, decision);
  Put(record.container, {.dot = dot,
                         .value_dot = decision == 0 ? dot : Dot{kDeciders, decision},
                         .hlc = TimeOfWrite(now_ms),
                         .type = change.type(),
                         .expire_at = change.expire_at(),
                         .bytes = change.bytes()});
}

// A write that supersedes the winner alone, and keeps its value under the value's own name: so it
// cannot undo a concurrent write of a value.
void LocalStore::MoveExpiryOfWinner(StoredRecord& record, ExpireAt expire_at, int64_t now_ms) {
  Container& container = record.container;
  const Dot dot = Mint(record);
  Version moved;
  if (const Version* winner = Winner(container, now_ms); winner != nullptr) {
    moved = *winner;
    container.versions.erase(container.versions.begin() + (winner - container.versions.data()));
  } else {  // it was only ever counted: the expiry needs a value to stand on
    moved.value_dot = dot;
    moved.hlc = TimeOfWrite(now_ms);
    moved.bytes = "0";
  }
  moved.dot = dot;
  moved.expire_at = expire_at;
  Put(container, moved);
}

// PERSIST leaves an expiry too, which wins over others that it has not seen.
void LocalStore::MoveExpiryOfCollection(StoredRecord& record, ExpireAt expire_at) {
  Container& container = record.container;
  EraseElements(container.elements, [](const Element& each) { return each.type == Type::kExpiry; });
  const Dot dot = Mint(record);
  if (expire_at == kNoExpiry && ownership().alone) return NoteDeletion(container, dot);
  const ItemOrder order =
      expire_at == kNoExpiry ? kNeverExpires : static_cast<ItemOrder>(expire_at);
  Put(container, {.dot = dot, .hlc = {}, .type = Type::kExpiry, .order = order});
}

void LocalStore::ChangeElements(const ElementsChange& change, int64_t now_ms, const Seen* seen) {
  Container& container = record_.container;
  if (change.replaces) {
    const bool had_string = !container.versions.empty() || container.counter.IsLive();
    Supersede(record_, seen);
    if (had_string && minted().empty()) NoteDeletion(container, Mint(record_));
  }
  if (vnodes().IsBehind(record_.partition(), container.context)) RotateAll();
  items_.Change(record_, change, TimeOfWrite(now_ms), is_read_);
  if (change.expire_at != kNoExpiry) MoveExpiryOfCollection(record_, change.expire_at);
  if (seen != nullptr) NoteSiblings(container);  // of items that came since
  if (pages_->NeedsPages(record_)) {
    items_.Split(record_);
    return CopyPaged(nullptr);
  }
  Copy(record_, now_ms);
  if (!is_alone()) MakeDelta(container, change);
  records_->Save(record_, now_ms);
}

// ---- decisions

// What an earlier term has decided becomes a decision of this term. Otherwise an unacknowledged
// decision of a term between the two could still replace it. A plain value is never written again,
// since that would undo a concurrent DEL.
void LocalStore::CarryOver(StoredRecord& record, int64_t now_ms) {
  Container& container = record.container;
  const DecisionNumber number = CarriedOverBy(DecisionOn(record));
  if (!container.IsDecided() || TermOf(container.decision) >= TermOf(number)) return;
  if (IsPlanted(Mutation::kCarriesNothingOver)) return;
  if (const Version* const winner = Winner(container, now_ms); winner == nullptr) {
    if (!container.versions.empty()) container.counter.ResetAll();  // it has expired with them
    NoteDeletion(container, Mint(record));
  } else if (winner->is_decided()) {
    Version carried = *winner;
    container.versions.erase(container.versions.begin() + (winner - container.versions.data()));
    carried.dot = Mint(record);
    carried.value_dot.number = number;
    Put(container, carried);
  } else {
    return;
  }
  NoteDecision(container, number);
}

DotList LocalStore::Confirm(const KeyRef& ref, int64_t now_ms) {
  items_.Begin(/*follows=*/false);
  copy_.clear();
  delta_.clear();
  EncodeStoreKey(ref, record_.store_key);
  records_->LoadToChange(record_);
  CarryOver(record_, now_ms);
  EncodeToMessage(record_.container, copy_);
  if (minted().empty()) return DotsOfVersions(record_.container);
  records_->Save(record_, now_ms);
  return minted();
}

// A node alone is its own majority.
DecisionNumber LocalStore::TokenFor(const KeyRef& ref, int64_t now_ms) {
  if (IsPlanted(Mutation::kTakesTokensFromClock)) return clock_.Next(now_ms).bits;
  if (!is_alone()) return decision_;
  const Partition partition = PartitionOfKey(ref.key);
  if (!promises_->HasNumbersLeft(partition)) {
    promises_->Promise(partition, TermAfter(promises_->promised(partition), now_ms));
    promises_->Hold(partition);
  }
  return promises_->Draw(partition);
}

bool LocalStore::IsDecided(const KeyRef& ref, Partition partition) {
  if (promises_->promised(partition) == kNoTerm) return false;
  Load(ref);
  return record_.packed.empty() && record_.container.IsDecided();
}

// ---- a root and its pages

// A writer that has seen the root has seen all items that are here. One that saw the key before it
// was cut, such as a script that was paused, has a context that names them.
void LocalStore::WritePaged(const Change& change, std::optional<Type> shown, int64_t now_ms,
                            const Seen* seen) {
  using Kind = Change::Kind;
  const ElementsChange* const items =
      change.kind() == Kind::kElements ? &change.elements() : nullptr;
  // The bytes may be those of a record that changes first.
  const Change put = change.kind() == Kind::kPut
                         ? Change::PutOwned(std::string(change.bytes()), change.expire_at())
                         : Change();
  if (!record_.container.paging || record_.state == StoredRecord::State::kDamaged) {
    items_.Split(record_);
    wrote_root_ = true;
  }
  const bool replaces =
      items != nullptr ? items->replaces
                       : change.kind() == Kind::kPut || change.kind() == Kind::kDelete || !shown;
  if (replaces && record_.container.paging && record_.container.paging->type != Type::kString) {
    LargeCollection& all = *large();
    if (seen == nullptr || seen->in_pages) {
      items_.RemoveAll(all);
    } else {
      items_.RemoveIf(all, [seen](Dot dot) { return seen->context.Covers(dot); });
      pages_->Settle(all);
    }
    records_->LoadToChange(record_);
  }
  if (items == nullptr || !record_.container.paging) {
    WriteRecord(change.kind() == Kind::kPut ? put : change, shown, now_ms, seen);
    return CopyPaged(nullptr);
  }
  const auto draft = items->draft == ElementsChange::Draft::kEnds
                         ? large()->DraftOf(VnodeOf(record_.partition()).actor)
                         : std::nullopt;
  if (replaces && (draft || !minted().empty() || !record_.container.IsDeleted() ||
                   items->expire_at != kNoExpiry)) {
    Supersede(record_, seen);
    items->expire_at == kNoExpiry ? NoteDeletion(record_.container, Mint(record_))
                                  : MoveExpiryOfCollection(record_, items->expire_at);
    records_->Save(record_, now_ms);
    wrote_root_ = true;
  }
  if (draft) {
    LargeCollection& all = *large();
    pages_->SetType(all, items->type);
    pages_->EndDraft(all, *draft);
    return CopyPaged(nullptr);
  }
  items_.ChangePages(*large(), *items,
                     {.now = TimeOfWrite(now_ms),
                      .is_read = is_read_,
                      .is_late = seen != nullptr || (replaces && !is_alone())});
  CopyPaged(items);
}

// The first dot of a draft is no item's: clearing it ends the draft.
void LocalStore::WriteDraft(const ElementsChange& items, int64_t now_ms) {
  if (!record_.container.paging || record_.state == StoredRecord::State::kDamaged)
    items_.Split(record_);
  if (!record_.container.paging) return;  // the disk has failed, and so will the commit
  if (items.draft == ElementsChange::Draft::kBegins) {
    NoteDeletion(record_.container, Mint(record_));
    records_->Save(record_, now_ms);
    wrote_root_ = true;
  }
  items_.AddToDraft(*large(), items, TimeOfWrite(now_ms));
  CopyPaged(nullptr);
}

// ---- the copy

// Before the record is saved: the versions' bytes may be views into the engine.
void LocalStore::Copy(StoredRecord& record, int64_t now_ms) {
  records_->DropExpired(record.container, now_ms);
  for (ElementCounter& each : record.container.element_counters)
    each.counter.NoteResetsKnownTo(minted().back());
  copy_.clear();
  if (!is_alone() && !record.container.paging) EncodeToMessage(record.container, copy_);
}

// After all is saved.
void LocalStore::CopyPaged(const ElementsChange* change) {
  if (is_alone()) return;
  if (wrote_root_) records_->Load(record_);
  if (!record_.container.paging) return;  // the disk has failed, and so will the commit
  Container copy = wrote_root_ ? record_.container : Container();
  if (!wrote_root_) copy.paging.emplace();
  const LargeCollection& large = *pages_->Find(record_.store_key);
  // No replica may get the items of a draft without knowing that they are.
  if (!large.drafts.empty()) copy.paging->cleared = EncodeCleared(large.cleared, large.drafts);
  copy.paging->pages = items_.Touched(large);
  copy_.clear();
  EncodeToMessage(copy, copy_);
  if (change != nullptr && !wrote_root_ && copy.paging->pages.size() == 1 && large.drafts.empty())
    MakeDelta(std::move(copy), *change);
}

void LocalStore::MakeDelta(Container copy, const ElementsChange& change) {
  if (change.replaces || copy_.size() < pages_->page_bytes() / 8) return;
  KeepChanged(copy.paging ? copy.paging->pages[0].container : copy, change, minted().front());
  AppendDelta(copy,
              {.digest = DigestOfCopy(copy_),
               .dropped = DotList(change.dropped.begin(), change.dropped.end())},
              delta_);
  if (delta_.size() >= copy_.size()) delta_.clear();
}

// Of a long string that has replaced this one.
void LocalStore::MakeDelta(const Version& before) {
  Container copy = record_.container;
  std::string patch;
  if (copy.paging || copy.versions.size() != 1 ||
      !storage::MakePatch(before.bytes, copy.versions[0].bytes, patch))
    return;
  copy.versions[0].bytes = {};
  AppendDelta(copy, {.digest = DigestOfCopy(copy_), .dropped = {before.dot}, .patch = patch},
              delta_);
}

Seen LocalStore::SeenByWriter() const {
  Seen seen = SeenOf(record_.container);
  if (seen.in_pages && !minted().empty()) seen.in_pages = minted().back();
  return seen;
}

}  // namespace cartwheel::cluster
