// The bytes of spanning blocks: the actions that a step carries, their replies, and the values of
// intents, outcomes and parcels. Each Decode function returns nullopt if the bytes are ill-formed.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/base/scan_place.h"
#include "cluster/record/container.h"
#include "resp/reply_writer.h"
#include "server/client/key_map.h"
#include "server/client/reply.h"
#include "server/table/traits.h"

namespace cartwheel::server {

// One piece of work for a branch. Except for kCommand, its first word is a key.
struct Action {
  enum class Kind : uint8_t {
    kCommand = 0,
    kState = 1,     // replies the digest that WATCH compares
    kExport = 2,    // replies changes that build the key's value, or none if it has no value
    kImport = 3,    // makes the changes in the second word
    kPresence = 4,  // replies 1 if the block has created the key, -1 if it has deleted it, or 0
    kFlush = 5,     // flushes what its flush key names; a second word is the Sweep of a restore
    kExportSiblings = 6,  // as kExport, and the changes also build the siblings of the value
  };
  Kind kind = Kind::kCommand;
  cluster::Database database = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;
  std::vector<std::string_view> words{};
  // All of one team. They are not encoded, since the step names them.
  std::vector<cluster::KeyRef> keys{};

  static Action On(const cluster::KeyRef& ref, Kind kind) {
    return {.kind = kind, .database = ref.database, .words = {ref.key}, .keys = {ref}};
  }
};
void AppendAction(const Action& action, std::string& bytes);
std::optional<std::vector<Action>> DecodeActions(std::string_view bytes);

void AppendActionReply(const Reply& reply, std::string& bytes);
std::optional<std::vector<Reply>> DecodeActionReplies(std::string_view bytes);

// What a block does to one key if it commits.
struct Intent {
  std::string_view outcome;    // the name of the record that exists if the block has committed
  int64_t at_ms = 0;           // the time at which the block has seen the key
  cluster::Seen seen{};        // the writes that the changes replace
  std::string_view changes{};  // as in change_codec.h; none if the block has only read the key
  Ordering ordering = Ordering::kLinearizable;  // as in StepHead
};
std::string EncodeIntent(const Intent& intent);
std::optional<Intent> DecodeIntent(std::string_view bytes);

// What a restore adds to a sweep: which keys go, and which come instead.
struct Refill {
  uint64_t load = 0;  // names the parcels; 0 if there are none
  std::string pattern = "*";
  bool keeps_present = false;  // no key is deleted or replaced
  bool has_deleted = false;    // the keys of the partition are gone
  uint64_t parcel = 0;         // the next one of the partition
  bool skips_key = false;      // the last key of the parcel before it was left out

  bool is_of_flush() const { return load == 0 && pattern == "*"; }
};

// How far the intent on a flush key has got. It takes the place of the intent's changes.
struct Sweep {
  cluster::Database database = 0;   // the earlier databases have no keys left
  cluster::ScanPlace from = 0;      // nor has this one before this place
  std::vector<StoredKey> spared{};  // the block's own keys, in order; each has its own changes
  Refill refill{};
};
std::string EncodeSweep(const Sweep& sweep);
std::optional<Sweep> DecodeSweep(std::string_view bytes);

// A parcel is a sequence of these, with one for each key at most. Only a large collection has
// several, which follow each other in the parcels of its partition.
struct KeySlice {
  cluster::KeyRef ref;
  bool is_first = true;      // its changes replace all that the key had
  std::string_view changes;  // as in change_codec.h
};
void AppendKeySlice(const KeySlice& slice, std::string& bytes);
// Returns nullopt at the end of `in`, and fails `in` if its bytes are ill-formed.
std::optional<KeySlice> TakeKeySlice(cluster::ByteReader& in);

// An outcome lists the keys that have intents.
std::string EncodeOutcome(std::span<const StoredKey> keys);
std::optional<std::vector<StoredKey>> DecodeOutcome(std::string_view bytes);

}  // namespace cartwheel::server
