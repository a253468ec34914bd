#include "server/blocks/spanning/branch.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "cluster/record/string_bytes.h"
#include "cluster/wire/change_codec.h"
#include "server/blocks/spanning/sibling_export.h"
#include "server/execute/block.h"
#include "server/execute/stored_items.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

Branch::~Branch() {
  for (const StoredKey& key : keys_) holds_.Release(RefOf(key), holder_.branch);
}

void Branch::Hold(std::span<const cluster::KeyRef> keys) {
  for (const cluster::KeyRef& ref : keys) {
    if (!holds_.Take(ref, holder_)) continue;
    keys_.emplace_back(ref.database, ref.key);
    DeleteIn(flushed_, ref);
  }
}

std::vector<StoredKey> Branch::UnchangedKeys() const {
  const std::vector<KeyView::Changed> changes = view_.changes();
  if (changes.size() == keys_.size()) return {};
  std::set<cluster::KeyRef, KeyBefore> changed;
  for (const KeyView::Changed& each : changes) changed.insert(each.ref);
  std::vector<StoredKey> unchanged;
  std::ranges::copy_if(keys_, std::back_inserter(unchanged), [&](const StoredKey& key) {
    return !cluster::IsBlockRecord(key.second) && !changed.contains(RefOf(key));
  });
  return unchanged;
}

// The sweep of a flush spares the keys that the branch holds, since the block may write them again.
void Branch::DeleteIn(cluster::DatabaseSet databases, const cluster::KeyRef& ref) {
  if (!databases[ref.database] || cluster::IsBlockRecord(ref.key)) return;
  if (const auto shown = Load(ref); !shown || *shown)
    view_.Change(ref, cluster::Change::Delete(), began_.unix_ms);
}

cluster::Replica::Shown Branch::Load(const cluster::KeyRef& ref) {
  KeyView::Found found;
  return view_.Load(ref, began_.unix_ms, loaded_, cluster::Items::kMayStayPacked, found);
}

// ---- actions

Reply Branch::Run(const Action& action) {
  const cluster::KeyRef ref{action.database, action.words[0]};
  switch (action.kind) {
    using enum Action::Kind;
    case kCommand: return RunCommand(action);
    case kState: return {StateOfKey(replica_, ref, began_.unix_ms).value_or("")};
    case kExport:
    case kExportSiblings: return Export(ref, action.kind == kExportSiblings);
    case kFlush:
      if (action.words.size() > 1) {
        const auto sweep = DecodeSweep(action.words[1]);
        if (!sweep) view_.Spoil(std::string(kNotForwardable));
        refill_ = sweep.value_or(Sweep()).refill;
      }
      for (const StoredKey& key : keys_) DeleteIn(cluster::FlushedBy(ref.key), RefOf(key));
      flushed_ |= cluster::FlushedBy(ref.key);
      return OkReply();
    case kImport: return Import(ref, action.words[1]);
    case kPresence: break;
  }
  const auto count = [](const cluster::Replica::Shown& shown) { return !shown || *shown ? 1 : 0; };
  const int before = flushed_[ref.database] ? 0 : count(replica_.Read(ref, began_.unix_ms));
  return IntegerReply(count(Load(ref)) - before);
}

Reply Branch::RunCommand(const Action& action) {
  const Command* const command = FindForwarded(action.words);
  if (command == nullptr || command->parse == nullptr || command->HasTrait(kNeedsReplica))
    return ErrorReply(kNotForwardable);
  OperationRequest request;
  const auto parsed = executor_.Parse(*command, action.words, action.database, request, no_touch_);
  if (!parsed) return ErrorReply(parsed.error());
  Reply reply;
  resp::ReplyWriter writer(reply.bytes, action.protocol);
  reply.summary = executor_.Run(request, {.view = &view_}, {.now = began_}, writer).summary;
  return reply;
}

// Plans a COPY of the key onto itself.
Reply Branch::Export(const cluster::KeyRef& ref, bool with_siblings) {
  OperationRequest request{.keys = {ref, ref}, .operation = CopyOp{.replace = true}};
  Reply reply;
  resp::ReplyWriter writer(reply.bytes, resp::Protocol::kResp2);
  const size_t notices = view_.notices().size();
  const Outcome outcome =
      executor_.Run(request, {.view = &view_}, {.now = began_, .only_plans = true}, writer);
  view_.notices().resize(notices);
  reply.summary = outcome.summary;
  if (outcome.summary.is_error()) return reply;
  reply.bytes = cluster::EncodeChanges(outcome.changes);
  if (with_siblings) AddSiblings(replica_, ref, began_.unix_ms, reply.bytes);
  return reply;
}

Reply Branch::Import(const cluster::KeyRef& ref, std::string_view bytes) {
  auto changes = cluster::DecodeChanges(bytes);
  if (!changes) {
    view_.Spoil(std::string(kNotForwardable));
    return ErrorReply(kNotForwardable);
  }
  for (cluster::Change& change : *changes) view_.Change(ref, std::move(change), began_.unix_ms);
  return OkReply();
}

// ---- intents

Branch::KeyIntents Branch::Intents(std::string_view outcome, Ordering ordering) {
  std::map<cluster::KeyRef, std::span<const cluster::Change>, KeyBefore> changed;
  for (const KeyView::Changed& each : view_.changes()) changed[each.ref] = each.changes;
  KeyIntents intents = IntentsOfFlush(outcome);
  for (const StoredKey& key : keys_) {
    const cluster::KeyRef ref = RefOf(key);
    if (cluster::FlushedBy(ref.key).any()) continue;
    const std::span<const cluster::Change> changes = changed[ref];
    const cluster::Change whole = WholeString(ref, changes);
    const auto made = whole.kind() == cluster::Change::Kind::kNone ? changes : std::span(&whole, 1);
    const bool replaces = std::ranges::any_of(made, [](const cluster::Change& change) {
      return change.replaces_all() || change.kind() == cluster::Change::Kind::kSplice;
    });
    intents.emplace_back(
        ref, EncodeIntent({.outcome = outcome,
                           .at_ms = began_.unix_ms,
                           .seen = replaces ? SeenOf(ref) : cluster::Seen(),
                           .changes = cluster::EncodeChanges(made, replica_.are_members_exact()),
                           .ordering = ordering}));
  }
  return intents;
}

Branch::KeyIntents Branch::IntentsOfFlush(std::string_view outcome) const {
  KeyIntents intents;
  if (flushed_.none()) return intents;
  std::map<cluster::Partition, Sweep> sweeps;
  for (const StoredKey& key : keys_) {
    if (!cluster::IsBlockRecord(key.second))
      sweeps[cluster::PartitionOfKey(key.second)].spared.push_back(key);
  }
  for (const StoredKey& key : keys_) {
    if (cluster::FlushedBy(key.second).none()) continue;
    Sweep& sweep = sweeps[cluster::PartitionOfKey(key.second)];
    std::ranges::sort(sweep.spared);
    sweep.refill = refill_;
    intents.emplace_back(
        RefOf(key),
        EncodeIntent({.outcome = outcome, .at_ms = began_.unix_ms, .changes = EncodeSweep(sweep)}));
  }
  return intents;
}

// A change of a part of a string needs the other parts. When the intent is applied, they may have
// expired, or a new coordinator may lack them. Returns a change to the whole new string instead, or
// no change if that is needless or too costly.
cluster::Change Branch::WholeString(const cluster::KeyRef& ref,
                                    std::span<const cluster::Change> changes) {
  constexpr size_t kLongString = 64 << 10;
  constexpr int64_t kExpiresSoonMs = 3'600'000;
  using Kind = cluster::Change::Kind;
  if (changes.empty() || changes[0].replaces_all() || changes[0].kind() == Kind::kElements)
    return {};
  const auto stored = replica_.Load(ref, began_.unix_ms, loaded_, cluster::Items::kMayStayPacked)
                          .value_or(std::nullopt);
  if (!stored || cluster::IsCollection(stored->type)) return {};
  // The layers of a Bloom filter move if it has a sibling by then.
  const bool needs_whole =
      stored->bytes.size() > kLongString && changes[0].type() != cluster::Type::kBloom
          ? cluster::IsExpired(stored->expire_at, began_.unix_ms + kExpiresSoonMs)
          : stored->expire_at != cluster::kNoExpiry || changes[0].kind() == Kind::kSplice;
  const auto value = needs_whole ? Load(ref).value_or(std::nullopt) : std::nullopt;
  return value ? cluster::AsPut(*value) : cluster::Change();
}

// An item which a plain write adds beside a passable intent stays.
cluster::Seen Branch::SeenOf(const cluster::KeyRef& ref) {
  const auto container = replica_.LoadContainer(ref, loaded_);
  if (!container) return {};
  cluster::Seen seen = cluster::SeenOf(**container);
  const cluster::LargeCollection* const large = replica_.LargeOf(loaded_);
  if (large == nullptr) return seen;
  seen.in_pages.reset();
  seen.context.Join(ContextOfItems(replica_, *large));
  return seen;
}

}  // namespace cartwheel::server
