// The table of options as people read it.

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "server/config/config.h"
#include "server/config/config_table.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kConfigIntroduction = R"(# Configuration

The syntax is that of redis.conf: one option a line, its name, then its value. `#` starts a comment
line. Values with blanks stand in quotes: `"..."` with `\n \r \t \a \b \xHH \\ \"`, or `'...'`.

```
cartwheel-server [FILE] [--option value ...] [-]
```

The file is read first, then standard input if there is a `-`, then the options of the command
line; later settings override earlier ones, except that `save` lines add up. Without any
configuration the server is a single durable node on 127.0.0.1:6379. `--check-config` reads
everything, says what is wrong and exits.

An unknown or ill-formed option keeps the server from starting; the message names file, line and
option. Sizes are bytes and take `k`, `m`, `g` (powers of 1000) and `kb`, `mb`, `gb` (powers of
1024) in either case. `CONFIG GET` shows every option below, `CONFIG SET` changes those marked
"any time", and `CONFIG REWRITE` writes the changes into the file and keeps its comments.
`CONFIG GET` shows a password or secret only to a user who may also run `CONFIG SET`.
)";

constexpr std::string_view kUsage = R"(Usage: cartwheel-server [FILE] [--option value ...] [-]
       cartwheel-server --check-config [FILE] [--option value ...]
       cartwheel-server [FILE] --check-data [DIR]
       cartwheel-server --check-backup LOCATION
       cartwheel-server --export-backup LOCATION RDB TIME [DB n] [MATCH pattern]
       cartwheel-server -h | --help
       cartwheel-server -v | --version

FILE has the syntax of redis.conf; - reads the same from standard input. Options
of the command line override both. Without any, the server listens on
127.0.0.1:6379 and keeps its data in ./data.
--check-data reads a data directory that no server uses, and says what is
damaged in it. The exit status is 0 (sound), 1 (damaged) or 2 (not checked).
--check-backup does the same for a backup. --export-backup writes its keys of
one time as an RDB file.
--import PATH loads Redis's RDB file or appendonlydir into a server without
keys, and then serves.

  cartwheel-server /etc/cartwheel/cartwheel.conf --port 7000
  cartwheel-server --bind 127.0.0.1 10.0.0.5 --requirepass secret
  # A cache that keeps nothing on disk:
  cartwheel-server --save "" --maxmemory 1gb --maxmemory-policy allkeys-lru
  # One node of a cluster. The other two get the same list and secret:
  cartwheel-server --bind 10.0.0.5 --cluster-secret-file secret \
    --cluster-join 10.0.0.5:16379,10.0.0.6:16379,10.0.0.7:16379
)";

// Returns the text in indented lines that fit a terminal of 80 columns.
std::string WrappedHelp(std::string_view text) {
  constexpr std::string_view kIndent = "      ";
  constexpr size_t kWidth = 80 - kIndent.size();
  std::string out;
  while (!text.empty()) {
    size_t end = text.size() <= kWidth ? text.size() : text.rfind(' ', kWidth);
    if (end == std::string_view::npos) end = std::min(text.find(' '), text.size());
    out.append(kIndent).append(text.substr(0, end)) += '\n';
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return out;
}

std::string DefaultText(const Option& option) {
  const std::string value = FormatField(option.field, Config{});
  return value.empty() ? "`\"\"`" : fmt::format("`{}`", value);
}

void AppendSection(ConfigSection section, std::string_view title, std::string& out) {
  auto sink = std::back_inserter(out);
  fmt::format_to(sink, "\n## {}\n\n| Option | Default | Values | Changes | Meaning |\n", title);
  out += "|---|---|---|---|---|\n";
  for (const Option& option : Options()) {
    if (option.section != section) continue;
    fmt::format_to(sink, "| `{}` | {} | {} | {} | {} |\n", option.name, DefaultText(option),
                   DescribeField(option.field),
                   option.change == WhenSet::kAnyTime ? "any time" : "at start", option.help);
  }
}

void AppendRefused(std::string& out) {
  out += "\n## Refused\n\nThese options of Redis would be silently broken, so the server does not ";
  out += "start with them.\n\n| Option | Accepted value | Why |\n|---|---|---|\n";
  for (const RefusedOption& option : RefusedOptions()) {
    const bool quoted = option.harmless && option.harmless->empty();
    const std::string_view harmless = option.harmless.value_or("");
    fmt::format_to(std::back_inserter(out), "| `{}` | {} | {} |\n", option.name,
                   quoted ? "\"\"" : harmless, option.reason);
  }
}

void AppendIgnored(std::string& out) {
  out +=
      "\n## Accepted without effect\n\nThese options of Redis mean nothing here. They may stand ";
  out += "in a file, and the log names them at start.\n\n";
  std::string_view separator;
  for (const std::string_view name : IgnoredOptions()) {
    fmt::format_to(std::back_inserter(out), "{}`{}`", std::exchange(separator, ",\n"), name);
  }
  out += '\n';
}

}  // namespace

std::string ConfigMarkdown() {
  std::string out(kConfigIntroduction);
  for (const auto& [section, title] : kConfigSections) AppendSection(section, title, out);
  AppendRefused(out);
  AppendIgnored(out);
  return out;
}

std::string HelpText() {
  std::string out(kUsage);
  out += "\nOptions, their defaults and meanings:\n";
  for (const auto& [section, title] : kConfigSections) {
    if (section == ConfigSection::kCompatibility) continue;
    out += fmt::format("\n{}:\n", title);
    for (const Option& option : Options()) {
      if (option.section != section) continue;
      const std::string value = FormatField(option.field, Config{});
      const std::string line =
          fmt::format("  --{} {}", option.name, value.empty() ? "\"\"" : value);
      out += line.size() <= 80 ? line + '\n'
                               : fmt::format("  --{}\n{}", option.name, WrappedHelp(value));
      out += WrappedHelp(option.help);
    }
  }
  return out;
}

}  // namespace cartwheel::server
