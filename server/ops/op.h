// What every operation has in common: what it is given, what it leaves, how it treats its keys.
//
// An operation is the parsed form of a command that works on keys. Applying it is a pure function
//   (values of its keys, operation, time) -> (changes of its keys, reply)
// so that the same operation runs for a client, inside EXEC, at another node's coordinator and in
// the simulator. It sees no engine, no session and no time but that.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/collection.h"
#include "cluster/record/container.h"
#include "cluster/record/identity.h"
#include "cluster/record/value.h"
#include "resp/reply_writer.h"
#include "server/ops/concurrency.h"
#include "server/ops/encoding_limits.h"
#include "server/ops/item_source.h"
#include "server/ops/key_event.h"
#include "server/ops/lane.h"
#include "server/text/args.h"
#include "server/text/errors.h"

namespace cartwheel::server {

class EstimateCache;

// How the first key was used, for whoever asks (OBJECT).
struct KeyUse {
  bool tracks_frequency = false;
  uint8_t frequency = 0;
  std::optional<int64_t> idle_ms{};  // nullopt: not used since the start
};

// What an operation that knows of siblings is told of the pages of its key.
struct InPages {
  std::array<uint64_t, std::size(cluster::kCollectionTypes)>
      items{};  // by cluster::kCollectionTypes
  uint64_t digest = 0;
  cluster::Container page{};  // of the item that it names
  cluster::Collection* all = nullptr;
};

struct OpInput {
  std::span<const cluster::KeyRef> keys;
  // One for each key, in order; nullopt: absent or expired. Left empty for Access::kBlindWrite,
  // and where there is a `container`.
  std::span<const std::optional<cluster::Value>> values;
  int64_t now_ms;
  size_t max_string_bytes;  // proto-max-bulk-len: no operation makes a longer value
  // Of an operation with kAbsentIs: one for each key. One that is changed is the key's change.
  std::span<cluster::Collection* const> collections = {};
  EncodingLimits encodings{};
  uint64_t random = 0;  // another one for each operation
  Lane lane{};          // of the ids that it draws
  Concurrency concurrency = Concurrency::kNone;
  uint64_t longest_plain_filter = UINT64_MAX;  // a longer one goes into chunks
  bool may_wait = false;  // the client can be made to wait for what a blocking operation wants
  bool copies_in_slices = false;        // the first key is too large to be copied at once
  size_t most_text_at_once = SIZE_MAX;  // a longer document goes to OpOutput::items_follow
  KeyUse use{};
  uint64_t token = 0;  // for DYN.TOKEN; 0: this node does not decide
  // Of an operation that knows of siblings: everything that is known of its key, and what the
  // contexts of clients are bound to.
  const cluster::Container* container = nullptr;
  const InPages* pages = nullptr;  // if it is a root that shows them
  const cluster::Identities* identities = nullptr;
  EstimateCache* estimates = nullptr;   // optional: it saves work, and changes no reply
  bool are_members_exact = true;        // see Replica
  int64_t (*stopwatch_us)() = nullptr;  // only to count work that a library does not tell
};

struct OpOutput {
  std::span<cluster::Change> changes;  // one for each key, kNone at first; none for Access::kRead
  // Gets exactly one reply, but none from a DYN.SET that writes: see ReplyWritten.
  resp::ReplyWriter& reply;
  // Keys that the operation has to see besides those that it names, of the same database. It is
  // applied again with them behind the others; what it said until then counts for nothing.
  std::vector<std::string> more_keys{};
  // The reply comes later: nothing was there that a blocking operation could take.
  bool waits = false;
  bool copy_follows = false;                   // of the first key to the second, in slices
  std::unique_ptr<ItemSource> items_follow{};  // in slices, which replace the only key
  size_t siblings_shown = 0;
  size_t siblings_to_warn_of = 0;  // that the key gets, if they have become many just now
  bool is_wrong_type = false;

  // For keyspace notifications; nullptr while no client listens. The Executor adds "new", and "del"
  // for a key that goes.
  std::vector<OpEvent>* events = nullptr;

  void Tell(Event event, size_t key = 0) const {
    if (events != nullptr) [[unlikely]]
      events->push_back({event, key});
  }
  void TellOnce(Event event) const {
    if (events != nullptr && std::ranges::count(*events, event, &OpEvent::event) == 0) Tell(event);
  }
  // Replies how many items have changed, and tells the event if any has.
  void ReplyCount(uint64_t count, Event event, size_t key = 0) {
    if (count > 0) Tell(event, key);
    reply.Integer(static_cast<int64_t>(count));
  }
  void ReplyWrongType() {
    reply.Error(kWrongType);
    is_wrong_type = true;
  }
};

// An operation on collections says what a key is taken for that does not exist:
//   static constexpr cluster::Type kAbsentIs = cluster::Type::kHash;

// An update that adds, counts, or removes what it sees says so. Any other one writes again what it
// has read, and can make an old value new:
//   static constexpr bool kMergesWithUnread = true;

// How an operation treats its keys' values: what decides which quorums it needs.
enum class Access : uint8_t {
  kRead,        // reads, never changes
  kBlindWrite,  // changes without looking
  kUpdate,      // reads, then may change
};

// An expiry as a command gives it; relative ones are fixed by the time of application.
struct ExpiryOption {
  enum class Kind : uint8_t {
    kNone,      // not given: a SET removes the expiry
    kKeep,      // KEEPTTL
    kPersist,   // PERSIST (GETEX)
    kRelative,  // ms from now
    kAbsolute,  // Unix ms
  };
  Kind kind = Kind::kNone;
  int64_t ms = 0;

  bool operator==(const ExpiryOption&) const = default;
};

}  // namespace cartwheel::server
