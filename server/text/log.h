// The server's log: lines such as "2026-11-22 12:00:00.123 * message", whose mark is Redis's for
// the level: . debug, - verbose, * notice, # warning.
//
// A message is one line: control characters in it are escaped, so that what a client sent cannot
// forge a line. Before OpenLog the log goes to standard output at level notice. Safe from any
// thread, but OpenLog.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::server {

enum class LogLevel : uint8_t { kDebug, kVerbose, kNotice, kWarning };

// Logs messages of `level` and above to the file at `path`, or to standard output if it is empty.
// The file is opened for each line, as Redis does, so that it can be rotated at any time. The error
// says why the file cannot be written.
std::expected<void, std::string> OpenLog(const std::string& path, LogLevel level);

// Begins each line with the number, for nodes that share a log. Call it after OpenLog.
void SetNumberInLog(int number);

// CONFIG SET loglevel.
void SetLogLevel(LogLevel level);

void LogDebug(std::string_view message);
void LogVerbose(std::string_view message);
void LogNotice(std::string_view message);
void LogWarning(std::string_view message);
// A notice that the next one outdates, and that LatestLogLines leaves out.
void LogProgress(std::string_view message);

struct LogLine {
  int64_t unix_ms = 0;
  bool is_warning = false;
  std::string text;
  bool operator==(const LogLine&) const = default;
};
// Returns the last 30 notices and warnings, each cut to 400 bytes, whatever the level of the log.
std::vector<LogLine> LatestLogLines();

// Shows a line below the log, which the next one replaces; "" removes it. Returns false, and does
// nothing, unless the log's notices go to a terminal.
bool ShowBar(std::string_view line);

}  // namespace cartwheel::server
