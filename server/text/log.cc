#include "server/text/log.h"

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <deque>
#include <memory>
#include <mutex>
#include <unistd.h>

#include <fmt/format.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>

namespace cartwheel::server {
namespace {

constexpr std::string_view kPattern = "%Y-%m-%d %H:%M:%S.%e %v";

// Indexed by LogLevel.
constexpr std::array<spdlog::level::level_enum, 4> kLevels = {
    spdlog::level::trace, spdlog::level::debug, spdlog::level::info, spdlog::level::warn};
constexpr std::string_view kMarks = ".-*#";

std::atomic<bool> logs_to_terminal = false;
std::atomic<bool> shows_bar = false;

class AppendingFileSink : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit AppendingFileSink(std::string path) : path_(std::move(path)) {}

 protected:
  // A line that cannot be written is lost: a server must outlive a full log disk.
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    std::FILE* file = std::fopen(path_.c_str(), "ae");
    if (file == nullptr) return;
    std::fwrite(line.data(), 1, line.size(), file);
    std::fclose(file);
  }

  void flush_() override {}

 private:
  const std::string path_;
};

std::unique_ptr<spdlog::logger> MakeLogger(const std::string& path, LogLevel level) {
  spdlog::sink_ptr sink;
  if (path.empty()) {
    sink = std::make_shared<spdlog::sinks::stdout_sink_mt>();
  } else {
    sink = std::make_shared<AppendingFileSink>(path);
  }
  auto logger = std::make_unique<spdlog::logger>("cartwheel", std::move(sink));
  logger->set_pattern(std::string(kPattern));
  logger->set_level(kLevels[static_cast<size_t>(level)]);
  logger->flush_on(spdlog::level::trace);
  return logger;
}

std::unique_ptr<spdlog::logger>& Logger() {
  static std::unique_ptr<spdlog::logger> logger = MakeLogger("", LogLevel::kNotice);
  return logger;
}

std::string Printable(std::string_view message) {
  std::string out;
  out.reserve(message.size());
  for (const char c : message) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte < ' ' || byte == 0x7f) {
      out += fmt::format("\\x{:02x}", byte);
    } else {
      out += c;
    }
  }
  return out;
}

struct LatestLines {
  std::mutex mutex;
  std::deque<LogLine> lines;
};

LatestLines& Latest() {
  static LatestLines latest;
  return latest;
}

void KeepLine(LogLevel level, std::string_view message) {
  constexpr size_t kMostLines = 30;
  constexpr size_t kMostLineBytes = 400;
  const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
  const std::scoped_lock lock(Latest().mutex);
  std::deque<LogLine>& lines = Latest().lines;
  if (lines.size() == kMostLines) lines.pop_front();
  lines.push_back({std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count(),
                   level == LogLevel::kWarning, Printable(message.substr(0, kMostLineBytes))});
}

void Log(LogLevel level, std::string_view message) {
  const auto spdlog_level = kLevels[static_cast<size_t>(level)];
  if (!Logger()->should_log(spdlog_level)) return;
  if (shows_bar) ShowBar("");
  const char mark = kMarks[static_cast<size_t>(level)];
  Logger()->log(spdlog_level, fmt::format("{} {}", mark, Printable(message)));
}

}  // namespace

std::expected<void, std::string> OpenLog(const std::string& path, LogLevel level) {
  if (!path.empty()) {
    std::FILE* file = std::fopen(path.c_str(), "ae");
    if (file == nullptr) {
      return std::unexpected(
          fmt::format("can't open log file '{}': {}", path, std::strerror(errno)));
    }
    std::fclose(file);
  }
  Logger() = MakeLogger(path, level);
  logs_to_terminal = path.empty() && isatty(STDOUT_FILENO) == 1;
  return {};
}

void SetNumberInLog(int number) {
  Logger()->set_pattern(fmt::format("[{}] {}", number, kPattern));
}

void SetLogLevel(LogLevel level) {
  Logger()->set_level(kLevels[static_cast<size_t>(level)]);
}

void LogDebug(std::string_view message) {
  Log(LogLevel::kDebug, message);
}
void LogVerbose(std::string_view message) {
  Log(LogLevel::kVerbose, message);
}
void LogNotice(std::string_view message) {
  KeepLine(LogLevel::kNotice, message);
  Log(LogLevel::kNotice, message);
}
void LogProgress(std::string_view message) {
  Log(LogLevel::kNotice, message);
}
void LogWarning(std::string_view message) {
  KeepLine(LogLevel::kWarning, message);
  Log(LogLevel::kWarning, message);
}

std::vector<LogLine> LatestLogLines() {
  const std::scoped_lock lock(Latest().mutex);
  return {Latest().lines.begin(), Latest().lines.end()};
}

bool ShowBar(std::string_view line) {
  if (!logs_to_terminal || !Logger()->should_log(spdlog::level::info)) return false;
  shows_bar = !line.empty();
  std::fputs(("\r\x1b[K" + Printable(line)).c_str(), stdout);
  std::fflush(stdout);
  return true;
}

}  // namespace cartwheel::server
