// Every operation as one value, and the request that carries it to its keys.
#pragma once

#include <expected>
#include <list>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cluster/record/hyperloglog.h"
#include "cluster/replica/usage_sketch.h"
#include "server/ops/bits.h"
#include "server/ops/bloom.h"
#include "server/ops/bounded_increment.h"
#include "server/ops/collections.h"
#include "server/ops/dyn.h"
#include "server/ops/field_expiry.h"
#include "server/ops/geo.h"
#include "server/ops/hashes.h"
#include "server/ops/hyperloglogs.h"
#include "server/ops/json.h"
#include "server/ops/keys.h"
#include "server/ops/lists.h"
#include "server/ops/op.h"
#include "server/ops/sets.h"
#include "server/ops/sort.h"
#include "server/ops/sorted_set_combinations.h"
#include "server/ops/sorted_set_pops.h"
#include "server/ops/sorted_set_ranges.h"
#include "server/ops/sorted_sets.h"
#include "server/ops/stream_groups.h"
#include "server/ops/stream_info.h"
#include "server/ops/stream_producers.h"
#include "server/ops/stream_reads.h"
#include "server/ops/streams.h"
#include "server/ops/strings.h"

namespace cartwheel::server {

struct Config;

using Operation = std::variant<
    GetOp, SetOp, SetNxOp, GetDelOp, DelIfOp, DigestOp, GetExOp, MGetOp, MSetOp, MSetNxOp, MSetExOp,
    AppendOp, StrLenOp, GetRangeOp, SetRangeOp, IncrByOp, IncrByFloatOp, IncrExOp, LcsOp, DelOp,
    DeleteExpiredOp, ExistsOp, TypeOp, TtlOp, ExpireOp, PersistOp, RenameOp, CopyOp, MoveOp, SwapOp,
    ObjectOp, MemoryUsageOp, DumpOp, RestoreOp, SetBitOp, GetBitOp, BitCountOp, BitPosOp, BitOpOp,
    BitFieldOp, DynGetOp, DynSetOp, DynDelOp, DynVersionOp, DynTokenOp, SizeOp, ScanItemsOp, HSetOp,
    HSetNxOp, HDelOp, HFieldOp, HMGetOp, HGetAllOp, HIncrByOp, HIncrByFloatOp, HRandFieldOp, SAddOp,
    SRemOp, SIsMemberOp, SMoveOp, SPopOp, SRandMemberOp, SCombineOp, SCombineStoreOp, SInterCardOp,
    PushOp, PopOp, LMoveOp, LRangeOp, LTrimOp, LIndexOp, LSetOp, LInsertOp, LRemOp, LPosOp, SortOp,
    ZAddOp, ZIncrByOp, ZRemOp, ZScoreOp, ZRankOp, ZRandMemberOp, ZRangeOp, ZRangeStoreOp,
    ZRemRangeOp, ZCountOp, ZCombineOp, ZCombineStoreOp, ZInterCardOp, ZPopOp, ZMPopOp, BZPopOp,
    GeoAddOp, GeoDistOp, GeoPosOp, GeoSearchOp, GeoStoreOp, PfAddOp, PfCountOp, PfMergeOp,
    PfDebugOp, HExpireOp, HTtlOp, HGetExOp, HSetExOp, DeleteExpiredFieldsOp, XAddOp, XTrimOp,
    XLenOp, XRangeOp, XDelOp, XSetIdOp, XCfgSetOp, XIdmpRecordOp, ExtendStreamOp, XReadOp,
    LastIdsOp, XGroupOp, XAckOp, XPendingOp, XClaimOp, XAutoClaimOp, XInfoOp, JsonOp, BloomAddOp,
    BloomReadOp, BloomLoadChunkOp>;

// An operation on its keys. Borrows from the arguments it was parsed from.
struct OperationRequest {
  std::vector<cluster::KeyRef> keys;
  Operation operation;
  // The names of keys that were not in the arguments. No deque: an empty one allocates twice.
  std::list<std::string> more_keys{};
  bool no_touch = false;  // CLIENT NO-TOUCH: only TOUCH counts as a use of the keys
};

// What a parser may know besides the arguments.
struct ParseContext {
  int databases = cluster::kMaxDatabases;
  size_t max_string_bytes = 512UL << 20;
  size_t hll_sparse_max_bytes = cluster::hyperloglog::kDefaultMostSparseBytes;
  const cluster::Identities* identities = nullptr;  // what the contexts of clients are bound to
  const Config* config = nullptr;                   // for the options of JSON and Bloom filters
};

// Parses a command's arguments, whose number the command's arity has already been held against.
// `request.keys` arrives filled from the command's key positions in the client's database; COPY and
// MOVE correct them. On an error, the text of the error reply.
using OperationParser = std::expected<void, std::string> (*)(Args args, const ParseContext& context,
                                                             OperationRequest& request);

Access AccessOf(const Operation& operation);
// Whether it looks at all that is known of its key, instead of the value that is shown.
inline bool KnowsSiblings(const Operation& operation) {
  return std::holds_alternative<DynGetOp>(operation) ||
         std::holds_alternative<DynSetOp>(operation) ||
         std::holds_alternative<DynDelOp>(operation) ||
         std::holds_alternative<DynVersionOp>(operation);
}
// Whether the changes of the update merge with writes that it has not read (op.h).
bool MergesWithUnread(const Operation& operation);
// How it reads the bytes of strings. Only with kWhole is each of them plain (Value::is_plain).
enum class StringReading : uint8_t { kNever, kInParts, kWhole };
StringReading StringReadingOf(const Operation& operation);
// What a key is taken for that does not exist; nullopt if the operation looks at no collections.
std::optional<cluster::Type> AbsentIs(const Operation& operation);
// Returns the places of all items that it looks at, or none if it may look at any.
std::vector<cluster::ItemPlace> PlacesOf(const Operation& operation);
// Of a blocking operation: how long its client waits, 0 for ever; which keys it waits for; and,
// once one of them has something, the request to take it from there.
int64_t TimeoutOf(const Operation& operation);
std::span<const cluster::KeyRef> WaitedFor(const OperationRequest& request);
void ChooseKey(OperationRequest& request, const cluster::KeyRef& ref);
// Returns what the client waits for in one of these keys, beyond its type: AwaitedEntries, or "".
std::string AwaitedIn(const Operation& operation, size_t key);
// What its write replaces, as its client has said; nullptr if the client has not.
const cluster::Seen* SeenBy(const Operation& operation);
// Whether it uses the keys that it reads, for the sake of eviction: not what only looks at them.
bool IsUse(const Operation& operation, bool no_touch);
KeyUse UseOf(cluster::UsageSketch& usage, const cluster::KeyRef& ref, int64_t now_ms);
void Apply(const Operation& operation, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
