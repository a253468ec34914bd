#include "server/table/quorum_request.h"

#include <cstdint>
#include <limits>

#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

struct LevelWord {
  cluster::Level level;
  uint8_t cluster::Levels::* member;
};

constexpr LevelWord kLevelWords[] = {
    {cluster::Level::kR, &cluster::Levels::r},
    {cluster::Level::kW, &cluster::Levels::w},
    {cluster::Level::kPR, &cluster::Levels::pr},
    {cluster::Level::kPW, &cluster::Levels::pw},
    {cluster::Level::kDW, &cluster::Levels::dw},
    {cluster::Level::kRegions, &cluster::Levels::regions},
};

const LevelWord* FindLevel(std::string_view word) {
  for (const LevelWord& known : kLevelWords) {
    if (EqualsIgnoreCase(word, cluster::NameOf(known.level))) return &known;
  }
  return nullptr;
}

}  // namespace

std::expected<QuorumRequest, std::string> ParseQuorumRequest(Args args,
                                                             const cluster::Levels& current) {
  QuorumRequest request{.levels = current};
  if (args.size() == 2 && EqualsIgnoreCase(args[1], "reset")) {
    request.reset = true;
    return request;
  }
  size_t at = 1;
  for (; at < args.size(); at += 2) {
    if (EqualsIgnoreCase(args[at], "order")) {
      const std::string_view what = at + 1 < args.size() ? args[at + 1] : "";
      if (!EqualsIgnoreCase(what, "key") && !EqualsIgnoreCase(what, "connection"))
        return std::unexpected("ERR ORDER takes CONNECTION or KEY");
      request.orders_by_key = EqualsIgnoreCase(what, "key");
      request.given = true;
      continue;
    }
    const LevelWord* word = FindLevel(args[at]);
    const bool is_write = EqualsIgnoreCase(args[at], "write");
    if (word == nullptr && !is_write && !EqualsIgnoreCase(args[at], "decide")) break;
    if (at + 1 == args.size()) return std::unexpected(std::string(kSyntaxError));
    request.given = true;
    if (word == nullptr) {
      const bool is_local = EqualsIgnoreCase(args[at + 1], "local");
      if (!is_local && !EqualsIgnoreCase(args[at + 1], "home"))
        return std::unexpected(std::string("ERR ") + (is_write ? "WRITE" : "DECIDE") +
                               " takes HOME or LOCAL");
      is_write ? request.levels.writes_in_home = !is_local
               : request.levels.decides_locally = is_local;
      (is_write ? request.says_where_to_write : request.says_where_to_decide) = true;
      continue;
    }
    const auto number = ParseInteger(args[at + 1]);
    if (!number || *number < 0 || *number > std::numeric_limits<uint8_t>::max()) {
      return std::unexpected(std::string(kNotInteger));
    }
    request.levels.*word->member = static_cast<uint8_t>(*number);
  }
  if (const auto valid = cluster::Validate(request.levels); !valid) {
    return std::unexpected("ERR " + valid.error());
  }
  request.command = args.subspan(at);
  if (request.orders_by_key && !request.command.empty())
    return std::unexpected("ERR ORDER holds for a connection, and not for one command");
  return request;
}

}  // namespace cartwheel::server
