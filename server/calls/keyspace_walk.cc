#include "server/calls/keyspace_walk.h"

#include <algorithm>
#include <utility>

#include "cluster/base/stored_name.h"
#include "cluster/record/store_key.h"
#include "cluster/replica/counts.h"
#include "resp/reply_values.h"
#include "server/ops/collections.h"
#include "server/peers/cluster_errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// A flush lists about this many keys at a time, and deletes them in parallel.
constexpr size_t kFlushPage = 512;
// A SCAN lists pages until it has looked at COUNT keys. It stops after this many pages even if it
// has found fewer keys.
constexpr size_t kMostScanPages = 16;

// A ScanPlace has 48 bits: 14 for the slot, and 34 from the key's hash.
constexpr int kPlaceBits = 48;

size_t PageOf(const KeyspaceRequest& request) {
  if (request.kind == WalkKind::kScan) return request.count;
  if (request.kind == WalkKind::kKeys) return kKeysPage;
  if (request.kind == WalkKind::kDbSize) return 0;
  return request.Flushes() ? kFlushPage : 1;
}

}  // namespace

void KeyspaceWalk::Page::ShowUnwritten(const List& list, std::string_view key, bool is_created) {
  is_created ? void(++database_keys) : cluster::Decrement(database_keys);
  const cluster::ScanPlace place = cluster::PlaceOfKey(key);
  if (list.count == 0 || place < list.from || place >= next) return;
  std::erase_if(keys, [key](const auto& each) { return each.key == key; });
  if (is_created) keys.push_back({.key = std::string(key), .agreed = true});
}

KeyspaceWalk::KeyspaceWalk(const KeyspaceRequest& request, cluster::Database database,
                           resp::Protocol protocol, uint64_t random)
    : request_(request),
      protocol_(protocol),
      list_{.database = database, .count = PageOf(request)},
      random_place_(random >> (64 - kPlaceBits)) {}

template <typename Write>
KeyspaceWalk::Done KeyspaceWalk::Answer(Write write) const {
  Done done;
  resp::ReplyWriter writer(done.reply.bytes, protocol_);
  write(writer);
  return done;
}

KeyspaceWalk::Step KeyspaceWalk::Begin(bool has_peers) {
  if (!has_peers && request_.kind == WalkKind::kFlushAll) return DeleteAll{};
  if (!has_peers && request_.kind == WalkKind::kFlushDb) return DeleteAll{list_.database};
  if (request_.kind == WalkKind::kFlushAll) list_.database = 0;
  if (request_.kind == WalkKind::kRandomKey) list_.from = random_place_;
  if (request_.kind == WalkKind::kScan) list_.from = request_.cursor;
  if (list_.from >= cluster::kEndPlace) return End();
  return list_;
}

KeyspaceWalk::Step KeyspaceWalk::Listed(Page page) {
  if (list_.count == 0) {
    if (page.is_estimate) {
      list_.count = kKeysPage;
      return list_;
    }
    counted_ = page.database_keys;
    return End();
  }
  ++pages_;
  looked_at_ += page.keys.size();
  list_.from = page.next;
  page_ = std::move(page.keys);
  if (request_.kind != WalkKind::kDbSize)
    std::erase_if(page_, [this](const auto& key) { return !request_.Matches(key.key); });
  const bool asks_type = !request_.type.empty();
  const std::string_view command = request_.Flushes() ? "del" : asks_type ? "type" : "exists";
  Ask ask{.command = command,
          .database = list_.database,
          .keys = {},
          .is_at_each_member = is_second_walk_};
  for (cluster::ListQuorum::Key& key : page_) {
    if (request_.Flushes() || asks_type || !key.agreed) ask.keys.push_back(key);
    key.agreed = key.agreed && !asks_type;
  }
  if (!ask.keys.empty()) return ask;
  return TakePage();
}

KeyspaceWalk::Step KeyspaceWalk::Answered(std::span<const Reply> replies) {
  if (request_.Flushes()) {
    deleted_ += static_cast<size_t>(
        std::ranges::count_if(replies, &ReplySummary::may_have_written, &Reply::summary));
    // The second walk finds the key of a failed DEL again.
    if (!is_second_walk_) return NextPage();
  }
  const auto failed = std::ranges::find_if(replies, &ReplySummary::is_error, &Reply::summary);
  if (failed != replies.end()) return Failed(*failed);
  if (request_.Flushes()) return NextPage();
  auto reply = replies.begin();
  for (auto& [key, agreed] : page_) {
    if (agreed) continue;
    agreed = request_.type.empty()
                 ? reply->summary.integer == 1
                 : EqualsIgnoreCase(resp::ReplyValues(reply->bytes).TakeText(), request_.type);
    ++reply;
  }
  std::erase_if(page_, [](const auto& key) { return !key.agreed; });
  return TakePage();
}

KeyspaceWalk::Done KeyspaceWalk::Failed(Reply reply) const {
  if (deleted_ == 0) return {std::move(reply)};
  return {PartlyDoneReply(0, 1, reply)};
}

KeyspaceWalk::Step KeyspaceWalk::TakePage() {
  if (request_.kind == WalkKind::kDbSize) counted_ += std::exchange(page_, {}).size();
  for (auto& [key, agreed] : page_) found_.push_back(std::move(key));
  page_.clear();
  if (request_.kind == WalkKind::kRandomKey) return TakeRandomKey();
  const bool enough = request_.kind == WalkKind::kScan &&
                      (looked_at_ >= request_.count || pages_ >= kMostScanPages);
  if (!enough || list_.from >= list_.until) return NextPage();
  if (request_.batches == 0) return End();
  const cluster::ScanPlace rounded = list_.from - list_.from % KeyspaceRequest::kStampedPlaces;
  if (rounded <= request_.cursor) return NextPage();
  std::erase_if(found_,
                [=](const std::string& key) { return cluster::PlaceOfKey(key) >= rounded; });
  list_.from = rounded;
  return End();
}

KeyspaceWalk::Step KeyspaceWalk::NextPage() {
  if (list_.from < list_.until) return list_;
  if (request_.kind == WalkKind::kFlushAll && list_.database + 1 < cluster::kMaxDatabases) {
    ++list_.database;
    list_.from = 0;
    return list_;
  }
  if (!request_.Flushes() || looked_at_ == 0 || std::exchange(is_second_walk_, true)) return End();
  list_.from = 0;
  return Begin(/*has_peers=*/true);
}

KeyspaceWalk::Step KeyspaceWalk::TakeRandomKey() {
  if (sought_ == Sought::kKey || found_.empty()) {
    const bool more = list_.from < list_.until && found_.size() < 2;
    if (more) return list_;
    if (sought_ != Sought::kSlot || random_place_ == 0) return End();
    sought_ = Sought::kSlotFromTheStart;
    list_.from = 0;
    list_.until = random_place_;
    return list_;
  }
  const cluster::Slot slot = cluster::SlotOf(found_.front());
  found_.resize(1);
  sought_ = Sought::kKey;
  list_.from = cluster::PlaceOf(slot, cluster::HashAt(random_place_));
  list_.until = cluster::PlaceOf(slot, 0) + (cluster::ScanPlace{1} << cluster::kPlaceHashBits);
  return list_;
}

KeyspaceWalk::Step KeyspaceWalk::End() {
  if (request_.kind == WalkKind::kDbSize) {
    const uint64_t told = request_.share ? request_.share->Of(counted_) : counted_;
    return Done{IntegerReply(static_cast<int64_t>(told))};
  }
  return Answer([this](resp::ReplyWriter& reply) {
    switch (request_.kind) {
      case WalkKind::kScan:
        return ReplyPage(
            list_.from >= cluster::kEndPlace ? cluster::kEndPlace : request_.CursorAt(list_.from),
            found_, reply);
      case WalkKind::kKeys: return ReplyKeys(found_, reply);
      case WalkKind::kRandomKey:
        return found_.empty() ? reply.Null() : reply.Bulk(cluster::ClientNameOf(found_.back()));
      case WalkKind::kDbSize: std::unreachable();
      case WalkKind::kNone:
      case WalkKind::kFlushDb:
      case WalkKind::kFlushAll: return reply.Ok();
    }
  });
}

}  // namespace cartwheel::server
