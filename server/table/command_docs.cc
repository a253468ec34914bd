#include "server/table/command_docs.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include <fmt/format.h>

#include "server/table/command.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kIntroduction =
    "# Commands\n"
    "\n"
    "<!-- Generated from the command table (server/table/): do not edit. -->\n"
    "\n"
    "Replies, errors and edge cases are those of Redis 7.0; for streams and later commands, of\n"
    "Redis 7.4 or the version that brought them. *Different* commands work; the note "
    "says what\n"
    "differs. A command that is missing is answered with Redis's error for an unknown command. "
    "The third\n"
    "column is the Redis version that brought the command, empty for commands of our own. A time "
    "after the\n"
    "year 10889 counts as a day in that year; "
    "`redis-compat/comparison/differences.py` lists\n"
    "the smallest differences.\n";

struct Group {
  std::string_view name;  // as COMMAND DOCS
  std::string_view title;
};

constexpr Group kGroups[] = {
    {"string", "Strings"},
    {"bitmap", "Bitmaps"},
    {"generic", "Keys"},
    {"dynamo", "Siblings, contexts and quorums"},
    {"transactions", "Transactions"},
    {"pubsub", "Publish/subscribe"},
    {"connection", "Connections"},
    {"server", "Server"},
    {"scripting", "Scripts and functions"},
    {"cluster", "Cluster"},
    {"sentinel", "Sentinel"},
    {"hash", "Hashes"},
    {"list", "Lists"},
    {"set", "Sets"},
    {"sorted-set", "Sorted sets"},
    {"stream", "Streams"},
    {"geo", "Geospatial indexes"},
    {"hyperloglog", "HyperLogLog"},
    {"json", "JSON"},
    {"bf", "Bloom filters"},
    {"search", "Search"},
    {"array", "Arrays"},
    {"vector-set", "Vector sets"},
};

// One line of a table.
struct TableLine {
  std::string_view name;
  std::string text;
};

constexpr std::string_view kComplexity = R"(
## Complexity that differs from Redis's

*n* is the number of items of a [large collection](types.md#large-collections), or the length of a string. Work
*in slices* lets commands on other keys go on.

| commands | here | Redis |
|---|---|---|
| commands on one item, such as HGET, SADD, SPOP, ZSCORE, LPUSH, RPOP | O(log n), and one page | O(1) |
| LINDEX, LSET, LRANGE in the middle of a list | O(log n) | O(n) |
| ZRANK, ZRANGE, ZCOUNT, ZPOPMIN, GEOSEARCH and others by rank or score; scripts on a sorted set | the first one builds an index: O(n log n) in slices. Then as Redis | O(log n) and the reply |
| DEL, UNLINK, SET over a collection, expiry, eviction | O(1), then O(n) in slices | O(n); UNLINK O(1) |
| RENAME, RENAMENX, MOVE | O(n) in slices; at once in a script or transaction | O(1) |
| COPY | the same | O(n) |
| LTRIM, XTRIM | O(1) for the whole pages that go, then O(removed pages) in slices | O(removed blocks of items) |
| WATCH in a cluster | the first one at a node: O(n) | O(1) |
| a command on several keys that are on different nodes | O(n) of each collection that its node does not own | refused by Redis Cluster |
| APPEND, SETBIT, SETRANGE | O(1), but O(n) for the first one [after a flush](types.md#plain-strings-and-chunks) | O(1) |
)";

// "client|id" as CLIENT ID.
std::string DisplayName(std::string_view name) {
  std::string display(name);
  std::ranges::transform(display, display.begin(), [](char c) {
    if (c == '|') return ' ';
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  });
  return display;
}

// As code inside a table, where a bar would end the cell.
std::string SyntaxCell(std::string_view syntax) {
  if (syntax.empty()) return {};
  std::string cell = "`";
  for (char c : syntax) {
    if (c == '|') cell += '\\';
    cell += c;
  }
  return cell + '`';
}

TableLine LineOf(const Command& command) {
  std::string_view support = command.support == Command::Support::kYes ? "yes" : "different";
  return {command.name,
          fmt::format("| {} | {} | {} | {} | {} |\n", DisplayName(command.name), support,
                      command.since, SyntaxCell(command.syntax), command.note)};
}

TableLine LineOf(const MissingCommand& command) {
  return {command.name,
          fmt::format("| {} | no |  |  | {} |\n", DisplayName(command.name), command.reason)};
}

std::vector<TableLine> LinesOf(const Group& group) {
  std::vector<TableLine> lines;
  for (const Command& command : CommandTable()) {
    // A container does nothing by itself: its subcommands have lines.
    bool only_contains = command.parse == nullptr && command.handler == nullptr;
    if (command.group != group.name || only_contains) continue;
    lines.push_back(LineOf(command));
  }
  for (const MissingCommand& command : MissingCommands()) {
    if (command.group == group.name) lines.push_back(LineOf(command));
  }
  std::ranges::sort(lines, {}, &TableLine::name);
  return lines;
}

}  // namespace

std::string CommandsMarkdown() {
  std::string page(kIntroduction);
  for (const Group& group : kGroups) {
    fmt::format_to(
        std::back_inserter(page),
        "\n## {}\n\n| command | support | since | syntax | note |\n|---|---|---|---|---|\n",
        group.title);
    for (const TableLine& line : LinesOf(group)) page += line.text;
  }
  return page.append(kComplexity);
}

}  // namespace cartwheel::server
