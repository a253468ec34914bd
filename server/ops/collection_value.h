// What the operations on collections share: a key's type, once it is known, and replies.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/ops/op.h"
#include "server/text/errors.h"

namespace cartwheel::server {

// False, with the error replied, when the key holds something else. An absent key is fine.
inline bool CheckType(const std::optional<cluster::Value>& value, cluster::Type type,
                      OpOutput& out) {
  if (!value || value->type == type) return true;
  out.ReplyWrongType();
  return false;
}
// The same of all keys.
inline bool CheckTypes(const OpInput& in, cluster::Type type, OpOutput& out) {
  for (const auto& value : in.values) {
    if (!CheckType(value, type, out)) return false;
  }
  return true;
}

// The key becomes this collection, whatever it was; if it is empty, the key goes without the
// `event`.
void PutOrDelete(cluster::ElementsChange collection, size_t key, Event event, const OpInput& in,
                 OpOutput& out);

// The number of keys that stands at args[at] before the keys. The error is Redis's text.
std::expected<size_t, std::string> ParseNumberOfKeys(Args args, size_t at);

// As Redis 7.0 shows a score: 17 significant digits, "inf", "-inf".
std::string FormatScore(double score);

// "ERR wrong number of arguments for 'hset' command"; `name` in lower case.
std::string WrongNumberOfArguments(std::string_view name);

// "ERR unknown subcommand or wrong number of arguments ..."; `container` in upper case.
std::string WrongSubcommand(std::string_view container, std::string_view subcommand);

// `count` different ranks of a collection of `size`, in random order; all of them if it has no
// more.
std::vector<uint64_t> PickRanks(uint64_t size, uint64_t count, uint64_t random);

// What HRANDFIELD, SRANDMEMBER and ZRANDMEMBER take behind the key.
struct PickOptions {
  std::optional<int64_t> count;  // below 0: items may repeat; nullopt: a single item
  bool with_values = false;      // or scores
};
// `with`: the option for them; empty: there is none.
std::expected<PickOptions, std::string> ParsePickOptions(Args options, std::string_view with);
// The ranks that such a command replies, of a collection that is not empty.
std::vector<uint64_t> PickRanks(const PickOptions& options, uint64_t size, uint64_t random);
// Returns false, with the error replied, if these items repeat more than a result may (repeats.h).
bool CheckPicks(const PickOptions& options, cluster::Collection& collection,
                std::span<const uint64_t> ranks, OpOutput& out);

}  // namespace cartwheel::server
