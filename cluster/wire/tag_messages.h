// The messages with which members learn tag rules and change them (docs/internals/retagging.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/base/scan_place.h"
#include "cluster/record/term.h"
#include "cluster/ring/tag_rules.h"
#include "cluster/wire/message_kind.h"

namespace cartwheel::cluster {

// Asks what a member has of the next or the paused batch. The member answers when its Tagging is of
// `epoch`, and during a pause when the calls that were under way by then have ended.
struct AskBatch {
  uint64_t id = 0;
  uint64_t epoch = 0;
  Term least_term = kNoTerm;  // of all the member's later decisions

  static void Fields(auto& io, auto& m) { io.U64(m.id).Varint(m.epoch).TermNumber(m.least_term); }
  bool operator==(const AskBatch&) const = default;
};
constexpr MessageKind<AskBatch> KindOf(MessageType<83>) {
  return {"AskBatch", Taker::kServer};
}

struct TellBatch {
  struct Key {
    Database database = 0;
    std::string old_name{};
    std::string state{};  // the digest that WATCH compares
    bool may_move = true;

    static void Fields(auto& io, auto& m) {
      io.DatabaseNumber(m.database).Bytes(m.old_name).Bytes(m.state).Bits(m.may_move);
    }
    bool operator==(const Key&) const = default;
  };

  uint64_t id = 0;
  std::string obstacle{};  // why the other fields cannot be relied on
  ScanPlace until = 0;     // between batches: where the next one should end at the latest
  Term term = kNoTerm;     // the largest that the member knows
  std::vector<Key> keys{};

  static void Fields(auto& io, auto& m) {
    io.U64(m.id).Bytes(m.obstacle).Varint(m.until).Require(m.until <= kEndPlace);
    io.TermNumber(m.term).List(m.keys);
  }
  bool operator==(const TellBatch&) const = default;
};
constexpr MessageKind<TellBatch> KindOf(MessageType<84>) {
  return {"TellBatch", Taker::kServer};
}

struct ProposedRule {
  TagRule rule;
  // Estimates: the rule's share of the sender's blocks on several slots, its share of the data, and
  // the bytes of one copy of its keys.
  uint8_t percent_of_blocks = 0;
  uint8_t percent_of_data = 0;
  uint64_t bytes = 0;

  static void Fields(auto& io, auto& m) {
    io.Bytes(m.rule.pattern).Bytes(m.rule.tag).U8(m.rule.database);
    io.Require(m.rule.WhyInvalid().empty());
    io.U8(m.percent_of_blocks).U8(m.percent_of_data).Varint(m.bytes);
  }
  bool operator==(const ProposedRule&) const = default;
};

// All rules that the sender proposes now.
struct ProposeRules {
  std::vector<ProposedRule> rules{};

  static void Fields(auto& io, auto& m) { io.List(m.rules, kMaxTagRules); }
  bool operator==(const ProposeRules&) const = default;
};
constexpr MessageKind<ProposeRules> KindOf(MessageType<85>) {
  return {"ProposeRules", Taker::kServer};
}

}  // namespace cartwheel::cluster
