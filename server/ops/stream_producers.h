// What a stream remembers of idempotent producers (XADD with IDMP), so that a repeated message adds
// no second entry. A stream without them has none of these items of the kind kProducer:
//
//   item       text of the name                 value, as varints
//   settings   (nothing)                        the fields of ProducerSettings
//   producer   its name with a length           number of its last message, greatest id
//   message    the same, then the message's id  its number, id of its entry
//
// A message counts while its entry's id is recent and its number is among the producer's last ones.
// So no answer depends on when items are removed. Each new message sweeps more items than it adds.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/record/elements_change.h"
#include "server/ops/op.h"
#include "server/ops/stream_values.h"

namespace cartwheel::server {

// The defaults and limits are those of Redis.
struct ProducerSettings {
  static constexpr uint64_t kMostSeconds = 86'400;
  static constexpr uint64_t kMostMessages = 10'000;

  uint64_t seconds = 100;
  uint64_t messages = 100;  // of each producer
  uint64_t added = 0;
  uint64_t duplicates = 0;
  uint64_t swept = 0;  // the items before the one at which the sweep goes on

  bool operator==(const ProducerSettings&) const = default;
};

// With an empty `message` it names the producer's own item.
struct MessageName {
  std::string_view producer{};
  std::string_view message{};
};

struct MessageReceipt {
  uint64_t number = 0;
  StreamId id{};
};

StreamItem ItemOf(const ProducerSettings& settings);
StreamItem ItemOf(MessageName name, MessageReceipt receipt);

// Returns the message's id for IDMPAUTO. The order of the fields does not matter.
std::string MessageIdOf(Args fields_and_values);

class StreamProducers {
 public:
  // By producer and number: the id of a message, and that of its entry.
  using Messages = std::map<std::string, std::multimap<uint64_t, std::pair<std::string, StreamId>>>;
  struct Counts {
    uint64_t producers = 0;
    uint64_t messages = 0;
  };

  StreamProducers(cluster::Collection& items, int64_t now_ms);

  bool is_used() const { return is_used_; }
  const ProducerSettings& settings() const { return settings_; }
  // Forgets all messages.
  void Configure(uint64_t seconds, uint64_t messages);

  // Returns the id of the message's entry, or nullopt if the message is new or forgotten.
  std::optional<StreamId> Find(MessageName name);
  void Remember(MessageName name, StreamId id);
  void CountDuplicate();
  // These two look at all items, and leave out the messages that are forgotten.
  Counts Count();
  Messages List();

 private:
  struct Ranks {
    uint64_t first = 0;
    uint64_t count = 0;
  };

  Ranks RanksOfReceipts();
  std::optional<MessageReceipt> ReceiptOf(MessageName name);
  bool IsCurrent(MessageName name, MessageReceipt receipt);
  void Sweep();
  void Put(StreamItem item);

  cluster::Collection& items_;
  int64_t now_ms_;
  ProducerSettings settings_;
  bool is_used_ = false;
};

struct XCfgSetOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  Args options;  // Redis reads them with the stream at hand
};

// XIDMPRECORD: remembers a message for an entry that exists. Imports use it.
struct XIdmpRecordOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  MessageName name;
  StreamId id;
};

void Apply(const XCfgSetOp& op, const OpInput& in, OpOutput& out);
void Apply(const XIdmpRecordOp& op, const OpInput& in, OpOutput& out);

}  // namespace cartwheel::server
