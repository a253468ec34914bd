#include "server/execute/sliced_write.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

SlicedWrite::SlicedWrite(cluster::Replica& store, std::span<const cluster::KeyRef> keys,
                         std::unique_ptr<ItemSource> source, bool moves)
    : store_(store), source_(std::move(source)), moves_(moves) {
  for (const cluster::KeyRef& ref : keys) keys_.emplace_back(store.page_work(), ref);
}

bool SlicedWrite::MustWait() {
  return store_.page_work().IsSwept(ref(destination())) &&
         !store_.page_work().Prepare(ref(destination()), cluster::Needs::kNothing);
}

SlicedWrite::Slice SlicedWrite::Next(int64_t now_ms) {
  using Draft = cluster::ElementsChange::Draft;
  if (std::ranges::any_of(keys_, [](const HeldKey& key) { return key.hold.is_cancelled(); }))
    return Fail(ErrorReply(kSlicesGivenUp));
  if (has_draft_ ? !IsDraftWhole() : !store_.Owns(ref(destination()))) return GiveUp(now_ms);
  cluster::ElementsChange part;
  part.type = source_->type;
  const auto goes_on = source_->Next(BytesOfSlice(store_.pages()), now_ms, part);
  if (!goes_on) return goes_on.error().empty() ? GiveUp(now_ms) : Fail(ErrorReply(goes_on.error()));
  if (!*goes_on) return End();
  if (part.puts.empty()) return {};
  part.draft = std::exchange(has_draft_, true) ? Draft::kGoesOn : Draft::kBegins;
  const cluster::Partition partition = cluster::PartitionOfKey(ref(destination()).key);
  reached_ = {store_.vnodes().ActorOf(partition),
              store_.vnodes().Of(partition).counter + part.puts.size()};
  Slice slice;
  slice.push_back({destination(), cluster::Change::Elements(std::move(part))});
  return slice;
}

// A commit may have failed, or the key may have been flushed. A new actor cannot end the draft.
bool SlicedWrite::IsDraftWhole() {
  const cluster::LargeCollection* const large = store_.pages().Find(ref(destination()));
  return large != nullptr && large->drafts.Covers(reached_) && store_.Owns(ref(destination())) &&
         store_.vnodes().ActorOf(large->partition()) == reached_.actor;
}

SlicedWrite::Slice SlicedWrite::End() {
  is_over_ = true;
  auto end = cluster::ElementsChange::Replacing(source_->type, source_->expire_at);
  end.draft = cluster::ElementsChange::Draft::kEnds;
  Slice slice;
  slice.push_back({destination(), cluster::Change::Elements(std::move(end))});
  if (moves_) slice.push_back({0, cluster::Change::Delete()});
  return slice;
}

// Lost items that would have expired by now are as good as written. The store drops the draft.
SlicedWrite::Slice SlicedWrite::GiveUp(int64_t now_ms) {
  if (!cluster::IsExpired(source_->expire_at, now_ms)) return Fail(ErrorReply(kSlicesGivenUp));
  is_over_ = true;
  Slice slice;
  slice.push_back({destination(), cluster::Change::Delete()});
  return slice;
}

SlicedWrite::Slice SlicedWrite::Fail(Reply error) {
  is_over_ = true;
  failure_ = std::move(error);
  return {};
}

}  // namespace cartwheel::server
