#include "server/ops/keys.h"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_set>
#include <utility>
#include <variant>

#include "cluster/record/container_codec.h"
#include "cluster/record/store_key.h"
#include "cluster/record/string_bytes.h"
#include "server/ops/encodings.h"
#include "server/ops/expiry.h"
#include "server/ops/rdb_objects.h"
#include "server/ops/redis_dump.h"
#include "server/ops/stream_producers.h"
#include "server/text/errors.h"
#include "server/text/text.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

using cluster::Change;
using cluster::Value;

// `base_ms` >= 0 plus `time`; nullopt where that overflows. Times before 1970 are fine: they have
// passed. A time beyond what a record can hold becomes the last one that it can.
std::optional<int64_t> AbsoluteMs(int64_t base_ms, int64_t time, bool seconds) {
  int64_t ms = 0;
  if (__builtin_mul_overflow(time, int64_t{seconds ? 1000 : 1}, &ms)) return std::nullopt;
  if (__builtin_add_overflow(ms, base_ms, &ms)) return std::nullopt;
  return std::min(ms, cluster::kMaxExpireAt);
}

// Returns false if a copy of the key is a plain string or filter.
bool IsCopiedByItems(const OpInput& in, const Value& value) {
  if (value.chunks == nullptr) return cluster::IsCollection(value.type);
  return value.type == cluster::Type::kBloom || in.concurrency != Concurrency::kAny;
}

// The bytes of a key are copied: the store may move them once the first of the changes is made.
Change CopyOf(const OpInput& in, size_t key) {
  const Value& value = *in.values[key];
  if (!IsCopiedByItems(in, value)) return cluster::AsPut(value);
  auto copy = cluster::ElementsChange::Replacing(in.collections[key]->type(), value.expire_at);
  copy.puts.reserve(in.collections[key]->size());
  in.collections[key]->ForEach([&](const cluster::Item& item) { copy.Append(item); });
  return Change::Elements(std::move(copy));
}

void CopyFirstToSecond(const OpInput& in, OpOutput& out) {
  out.copy_follows = in.copies_in_slices && IsCopiedByItems(in, *in.values[0]);
  if (!out.copy_follows) out.changes[1] = CopyOf(in, 0);
}

// Returns about how many bytes a copy takes. It stops counting above `most`.
uint64_t BytesOfCopy(const OpInput& in, size_t key, uint64_t most) {
  constexpr uint64_t kItemsAtOnce = 1024;
  constexpr uint64_t kBytesBesideItem = 16;
  uint64_t bytes = in.keys[key].key.size();
  if (!in.values[key]) return bytes;
  if (const Value& value = *in.values[key]; !IsCopiedByItems(in, value)) {
    const bool stays_sparse = value.is_sparse && value.unstored == nullptr;
    return bytes + (stays_sparse ? value.bytes.size() : cluster::LengthOf(value));
  }
  cluster::Collection& items = *in.collections[key];
  for (uint64_t first = 0; first < items.size() && bytes <= most; first += kItemsAtOnce) {
    items.Range(first, kItemsAtOnce, [&](const cluster::Item& item) {
      bytes += item.name.size() + item.value.size() + kBytesBesideItem;
    });
  }
  return bytes;
}

Change PutRestored(RestoredValue value, cluster::ExpireAt expire_at) {
  if (auto* const text = std::get_if<std::string>(&value)) {
    return Change::PutOwned(std::move(*text), expire_at);
  }
  if (auto* const filter = std::get_if<RestoredFilter>(&value))
    return Change::PutOwned(std::move(filter->bytes), expire_at, cluster::Type::kBloom);
  auto collection = std::get<cluster::ElementsChange>(std::move(value));
  collection.expire_at = expire_at;
  return Change::Elements(std::move(collection));
}

}  // namespace

// A key without an expiry lives longer than any time.
bool AllowsExpiry(ExpireOp::Condition condition, cluster::ExpireAt current, int64_t wanted) {
  const bool any = current != cluster::kNoExpiry;
  switch (condition) {
    case ExpireOp::Condition::kNone: return true;
    case ExpireOp::Condition::kIfNone: return !any;
    case ExpireOp::Condition::kIfAny: return any;
    case ExpireOp::Condition::kIfGreater:
    case ExpireOp::Condition::kIfAnyAndGreater: return any && wanted > current;
    case ExpireOp::Condition::kIfLess: return !any || wanted < current;
    case ExpireOp::Condition::kIfAnyAndLess: return any && wanted < current;
  }
  return false;
}

void Apply(const DelOp&, const OpInput& in, OpOutput& out) {
  if (in.keys.size() == 1) {
    if (in.values[0]) out.changes[0] = Change::Delete();
    return out.reply.Integer(in.values[0] ? 1 : 0);
  }
  // The keys of one DEL are in one database: the name alone tells them apart.
  std::unordered_set<std::string_view, storage::NameHash> gone;
  for (size_t i = 0; i < in.keys.size(); ++i) {
    if (!in.values[i] || !gone.insert(in.keys[i].key).second) continue;
    out.changes[i] = Change::Delete();
  }
  out.reply.Integer(static_cast<int64_t>(gone.size()));
}

void Apply(const DeleteExpiredOp&, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) out.changes[0] = Change::Vanish();
  out.reply.Ok();
}

void Apply(const ExistsOp&, const OpInput& in, OpOutput& out) {
  out.reply.Integer(
      std::ranges::count_if(in.values, [](const auto& value) { return value.has_value(); }));
}

void Apply(const TypeOp&, const OpInput& in, OpOutput& out) {
  out.reply.SimpleString(in.values[0] ? NameOf(in.values[0]->type) : "none");
}

void Apply(const TtlOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Integer(-2);
  const cluster::ExpireAt expire_at = in.values[0]->expire_at;
  if (expire_at == cluster::kNoExpiry) return out.reply.Integer(-1);
  const int64_t ms = op.absolute ? expire_at : std::max<int64_t>(0, expire_at - in.now_ms);
  out.reply.Integer(op.milliseconds ? ms : (ms + 500) / 1000);
}

void Apply(const ExpireOp& op, const OpInput& in, OpOutput& out) {
  const auto wanted = AbsoluteMs(op.absolute ? 0 : in.now_ms, op.time, op.seconds);
  if (!wanted) return out.reply.Error(InvalidExpireTime(op.command_name));
  if (!in.values[0] || !AllowsExpiry(op.condition, in.values[0]->expire_at, *wanted)) {
    return out.reply.Integer(0);
  }
  out.changes[0] = *wanted <= in.now_ms ? Change::Delete() : Change::Expire(*wanted);
  if (*wanted > in.now_ms) out.Tell(kExpireEvent);
  out.reply.Integer(1);
}

void Apply(const PersistOp&, const OpInput& in, OpOutput& out) {
  if (!in.values[0] || in.values[0]->expire_at == cluster::kNoExpiry) return out.reply.Integer(0);
  out.changes[0] = Change::Expire(cluster::kNoExpiry);
  out.Tell(kPersistEvent);
  out.reply.Integer(1);
}

void Apply(const RenameOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Error(kNoSuchKey);
  const bool to_itself = in.keys[0] == in.keys[1];
  if (op.only_if_absent && in.values[1]) return out.reply.Integer(0);
  if (!to_itself) {
    out.changes[0] = Change::Delete();
    CopyFirstToSecond(in, out);
    out.Tell(kRenameFromEvent);
    out.Tell({kGenericEvents, "rename_to"}, 1);
  }
  if (op.only_if_absent) return out.reply.Integer(1);
  out.reply.Ok();
}

void Apply(const CopyOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0] || (in.values[1] && !op.replace)) return out.reply.Integer(0);
  CopyFirstToSecond(in, out);
  out.Tell({kGenericEvents, "copy_to"}, 1);
  out.reply.Integer(1);
}

void Apply(const MoveOp&, const OpInput& in, OpOutput& out) {
  if (!in.values[0] || in.values[1]) return out.reply.Integer(0);
  out.changes[0] = Change::Delete();
  CopyFirstToSecond(in, out);
  out.Tell(kMoveFromEvent);
  out.Tell({kGenericEvents, "move_to"}, 1);
  out.reply.Integer(1);
}

void Apply(const SwapOp& op, const OpInput& in, OpOutput& out) {
  if (const uint64_t most = op.only_measures_up_to; most != 0)
    return out.reply.Integer(
        static_cast<int64_t>(BytesOfCopy(in, 0, most) + BytesOfCopy(in, 1, most)));
  if (in.values[0] || in.values[1]) {
    for (const size_t key : {0U, 1U})
      out.changes[key] = in.values[1 - key] ? CopyOf(in, 1 - key) : Change::Delete();
  }
  out.reply.Ok();
}

void Apply(const ObjectOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Null();
  const Value& value = *in.values[0];
  switch (op.question) {
    case ObjectOp::Question::kEncoding:
      return out.reply.Bulk(NameOfEncoding(value, in.collections[0], in.encodings));
    case ObjectOp::Question::kIdleTime:
      if (in.use.tracks_frequency) {
        return out.reply.Error(
            "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when "
            "switching between policies at runtime LRU and LFU data will take some time to "
            "adjust.");
      }
      if (in.use.idle_ms) return out.reply.Integer(*in.use.idle_ms / 1000);
      return out.reply.Integer(std::max<int64_t>(0, in.now_ms - value.written_at_ms) / 1000);
    case ObjectOp::Question::kRefCount: return out.reply.Integer(1);
    case ObjectOp::Question::kFreq:
      if (in.use.tracks_frequency) return out.reply.Integer(in.use.frequency);
      return out.reply.Error(
          "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note "
          "that when switching between policies at runtime LRU and LFU data will take some time "
          "to adjust.");
  }
}

void Apply(const MemoryUsageOp&, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Null();
  std::string store_key;
  cluster::EncodeStoreKey(in.keys[0], store_key);
  size_t record = cluster::RecordBytesOf(*in.values[0]);
  if (const auto stored =
          in.collections.empty() ? std::nullopt : in.collections[0]->stored_bytes()) {
    record += *stored;
  } else if (cluster::IsCollection(in.values[0]->type) || in.values[0]->chunks != nullptr) {
    constexpr size_t kBesideAnItem = 3;  // lengths, and the number of its write
    cluster::Collection& collection = *in.collections[0];
    collection.ForEach([&](const cluster::Item& item) {
      record += kBesideAnItem + item.name.size() + item.value.size();
    });
  }
  out.reply.Integer(static_cast<int64_t>(store_key.size() + record));
}

void Apply(const DumpOp& op, const OpInput& in, OpOutput& out) {
  if (!in.values[0]) return out.reply.Null();
  const bool is_string = !cluster::IsCollection(in.values[0]->type);
  cluster::Collection* const collection = is_string ? nullptr : in.collections[0];
  if (op.for_export) {
    const cluster::ExpireAt expire_at = in.values[0]->expire_at;
    out.reply.Array(2);
    out.reply.Integer(expire_at == cluster::kNoExpiry ? -1 : expire_at);
  }
  out.reply.Bulk(EncodeRedisDump(*in.values[0], collection, in.encodings));
}

void Apply(const RestoreOp& op, const OpInput& in, OpOutput& out) {
  if (in.values[0] && !op.replace) {
    return out.reply.Error("BUSYKEY Target key name already exists.");
  }
  if (!op.ttl_ms) return out.reply.Error(op.ttl_ms.error());
  auto restored =
      DecodeRedisDump(op.payload, in.max_string_bytes, in.random + static_cast<uint64_t>(in.now_ms),
                      in.are_members_exact);
  if (!restored) return out.reply.Error(restored.error());
  const bool expires = *op.ttl_ms != 0;
  const auto expire_at = AbsoluteMs(op.absolute ? 0 : in.now_ms, *op.ttl_ms, /*seconds=*/false);
  if (expires && !expire_at) return out.reply.Error(InvalidExpireTime("restore"));
  if (expires && *expire_at <= in.now_ms) {
    if (in.values[0]) out.changes[0] = Change::Delete();
  } else {
    out.changes[0] = PutRestored(*std::move(restored), expires ? *expire_at : cluster::kNoExpiry);
    out.Tell({kGenericEvents, "restore"});
  }
  out.reply.Ok();
}

}  // namespace cartwheel::server
