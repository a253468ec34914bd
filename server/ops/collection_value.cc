#include "server/ops/collection_value.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <numeric>
#include <unordered_map>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/ops/repeats.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Redis makes replies of any length; here no client is owed more than it could ever take.
constexpr int64_t kMostPicks = int64_t{1} << 24;

constexpr std::string_view kCountOutOfRange = "ERR value is out of range";

}  // namespace

void PutOrDelete(cluster::ElementsChange collection, size_t key, Event event, const OpInput& in,
                 OpOutput& out) {
  if (!collection.puts.empty()) {
    out.Tell(event, key);
    out.changes[key] = cluster::Change::Elements(std::move(collection));
  } else if (in.values[key]) {
    out.changes[key] = cluster::Change::Delete();
  }
}

std::expected<size_t, std::string> ParseNumberOfKeys(Args args, size_t at) {
  const auto keys = ParseInteger(args[at]);
  if (!keys || *keys < 1) return std::unexpected("ERR numkeys should be greater than 0");
  if (static_cast<uint64_t>(*keys) > args.size() - at - 1) {
    return std::unexpected("ERR Number of keys can't be greater than number of args");
  }
  return static_cast<size_t>(*keys);
}

std::string FormatScore(double score) {
  constexpr int kSignificantDigits = 17;
  char buffer[32];
  const auto end = std::to_chars(buffer, buffer + sizeof(buffer), score, std::chars_format::general,
                                 kSignificantDigits);
  return {buffer, end.ptr};
}

std::string WrongNumberOfArguments(std::string_view name) {
  return "ERR wrong number of arguments for '" + std::string(name) + "' command";
}

std::string WrongSubcommand(std::string_view container, std::string_view subcommand) {
  constexpr size_t kShownBytes = 128;
  return "ERR unknown subcommand or wrong number of arguments for '" +
         std::string(ShownInError(subcommand, kShownBytes)) + "'. Try " + std::string(container) +
         " HELP.";
}

// A shuffle that ends after `count` steps and knows only the ranks that it has moved: one member of
// a million costs no million steps.
std::vector<uint64_t> PickRanks(uint64_t size, uint64_t count, uint64_t random) {
  count = std::min(count, size);
  std::vector<uint64_t> ranks;
  ranks.reserve(count);
  std::unordered_map<uint64_t, uint64_t> moved;
  const auto rank_at = [&](uint64_t place) {
    const auto found = moved.find(place);
    return found == moved.end() ? place : found->second;
  };
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t place = i + cluster::NextRandom(random) % (size - i);
    ranks.push_back(rank_at(place));
    moved[place] = rank_at(i);
  }
  return ranks;
}

std::expected<PickOptions, std::string> ParsePickOptions(Args options, std::string_view with) {
  PickOptions picks;
  if (options.empty()) return picks;
  picks.count = ParseInteger(options[0]);
  if (!picks.count) return std::unexpected(std::string(kNotInteger));
  constexpr int64_t kMost = std::numeric_limits<int64_t>::max();
  if (*picks.count < -kMost) {
    return std::unexpected("ERR value is out of range, value must between " +
                           std::to_string(-kMost) + " and " + std::to_string(kMost));
  }
  const bool has_with = options.size() == 2 && !with.empty() && EqualsIgnoreCase(options[1], with);
  if (options.size() > 1 && !has_with) return std::unexpected(std::string(kSyntaxError));
  picks.with_values = has_with;
  if (*picks.count < -kMostPicks || (has_with && *picks.count > kMost / 2)) {
    return std::unexpected(std::string(kCountOutOfRange));
  }
  return picks;
}

// Of all items Redis keeps the order.
std::vector<uint64_t> PickRanks(const PickOptions& options, uint64_t size, uint64_t random) {
  const int64_t count = options.count.value_or(1);
  if (count >= 0 && static_cast<uint64_t>(count) < size) {
    return PickRanks(size, static_cast<uint64_t>(count), random);
  }
  std::vector<uint64_t> ranks(count < 0 ? static_cast<uint64_t>(-count) : size);
  if (count >= 0) {
    std::iota(ranks.begin(), ranks.end(), 0);
  } else {
    for (uint64_t& rank : ranks) rank = cluster::NextRandom(random) % size;
  }
  return ranks;
}

bool CheckPicks(const PickOptions& options, cluster::Collection& collection,
                std::span<const uint64_t> ranks, OpOutput& out) {
  if (options.count.value_or(0) >= 0) return true;
  constexpr size_t kLongestScore = 24;
  const size_t score_bytes = collection.type() == cluster::Type::kSortedSet ? kLongestScore : 0;
  const auto bytes = [&](size_t i) {
    const cluster::Item item = collection.At(ranks[i]);
    return item.name.size() + (options.with_values ? item.value.size() + score_bytes : 0);
  };
  if (!RepeatsTooMuch(ranks.size(), [&](size_t i) { return ranks[i]; }, bytes)) return true;
  out.reply.Error(kRepeatsTooMuch);
  return false;
}

}  // namespace cartwheel::server
