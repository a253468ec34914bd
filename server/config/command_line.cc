// The command line, and the files it names.

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "server/config/backup_location.h"
#include "server/config/cluster_config.h"
#include "server/config/config.h"
#include "server/config/config_file.h"
#include "server/config/config_reader.h"
#include "server/config/local_nodes.h"
#include "server/config/secret_files.h"
#include "server/text/config_text.h"

namespace cartwheel::server {
namespace {

using Action = CommandLine::Action;
using Result = std::expected<void, std::string>;

std::string AbsolutePath(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

// The words sorted into what they are; nothing is read or applied yet.
struct Words {
  Action action = Action::kServe;
  std::string file;
  std::string data_to_check;
  bool reads_stdin = false;
  std::vector<std::vector<std::string>> options;  // name without --, values
};

class WordSorter {
 public:
  Result Sort(std::span<const std::string> args) {
    for (size_t i = 0; i < args.size(); ++i) {
      const bool at_end = i == 0 || i + 1 == args.size();
      if (wants_value_ && args[i].starts_with("--") && words_.options.back()[0] != "save") {
        // As in Redis: a password may begin with them.
        words_.options.back().push_back(args[i]);
        wants_value_ = false;
      } else if (at_end && args[i] == "-") {
        words_.reads_stdin = true;
      } else if (i == 0 && (args[i] == "-h" || args[i] == "-v")) {
        words_.action = args[i] == "-h" ? Action::kHelp : Action::kVersion;
      } else if (args[i].starts_with("--")) {
        TakeName(args[i]);
      } else if (Result result = TakeValue(args[i]); !result) {
        return result;
      }
    }
    return {};
  }

  Words Take() { return std::move(words_); }

 private:
  void TakeName(const std::string& word) {
    open_ = wants_value_ = false;
    wants_directory_ = word == "--check-data";
    if (word == "--help") {
      words_.action = Action::kHelp;
    } else if (word == "--version") {
      words_.action = Action::kVersion;
    } else if (word == "--check-config") {
      words_.action = Action::kCheckConfig;
    } else if (word == "--check-data") {
      words_.action = Action::kCheckData;
    } else {
      // Name and values may be one word, as a list of arguments in a file has them.
      auto parts = SplitWords(std::string_view(word).substr(2));
      if (!parts || parts->empty()) parts = {word.substr(2)};
      wants_value_ = parts->size() == 1;
      words_.options.push_back(*std::move(parts));
      open_ = true;
    }
  }

  Result TakeValue(const std::string& word) {
    if (std::exchange(wants_directory_, false)) {
      words_.data_to_check = word;
    } else if (open_) {
      // Quotes that the shell has not taken away.
      const bool is_empty = word == "\"\"" || word == "''";
      words_.options.back().push_back(is_empty ? "" : word);
      wants_value_ = false;
    } else if (words_.file.empty() && !word.empty() && !word.starts_with('-')) {
      words_.file = word;
    } else {
      return std::unexpected(fmt::format("command line: unexpected word {}", QuoteWord(word)));
    }
    return {};
  }

  Words words_;
  bool open_ = false;             // the last option takes more values
  bool wants_value_ = false;      // it has none yet
  bool wants_directory_ = false;  // of --check-data
};

// Returns kServe for any other name.
Action BackupActionOf(std::string_view name) {
  if (name == "check-backup") return Action::kCheckBackup;
  return name == "export-backup" ? Action::kExportBackup : Action::kServe;
}

// All that is wrong at once, one error a line.
Result ReadSources(const Words& words, ConfigReader& reader, Config& config) {
  std::string errors;
  const auto note = [&errors](const Result& result) {
    if (!result) errors += (errors.empty() ? "" : "\n") + result.error();
  };
  if (!words.file.empty()) {
    config.config_file = AbsolutePath(words.file);
    const auto text = ReadConfigFile(config.config_file);
    if (!text) return std::unexpected(text.error());
    note(reader.ReadText(*text, words.file));
  }
  if (words.reads_stdin) {
    const auto text = ReadConfigText(stdin, "standard input");
    if (!text) return std::unexpected(text.error());
    note(reader.ReadText(*text, "standard input"));
  }
  for (std::vector<std::string> option : words.options) {
    if (option[0] == "import" || BackupActionOf(option[0]) != Action::kServe) continue;
    // As in Redis `--save` alone is `--save ""`.
    if (option.size() == 1 && option[0] == "save") option.emplace_back();
    note(reader.ReadOption(option, "command line: --"));
  }
  note(reader.Finish());
  if (!errors.empty()) return std::unexpected(errors);
  if (Result read = ReadSecretFiles(config); !read) return read;
  if (auto location = ParseBackupLocation(config.backup); !location)
    return std::unexpected("backup: " + location.error());
  // What no option says alone.
  if (auto cluster = ClusterConfigOf(config); !cluster) return std::unexpected(cluster.error());
  return CheckLocalNodes(config);
}

}  // namespace

std::expected<CommandLine, std::string> ParseCommandLine(std::span<const std::string> args) {
  WordSorter sorter;
  if (Result result = sorter.Sort(args); !result) return std::unexpected(result.error());
  const Words words = sorter.Take();
  CommandLine line;
  line.action = words.action;
  if (line.action == Action::kHelp || line.action == Action::kVersion) return line;
  line.data_to_check = words.data_to_check;
  // A directory that is named needs no configuration, which may be as broken as the data.
  if (!line.data_to_check.empty()) return line;
  for (const std::vector<std::string>& option : words.options) {
    if (const Action action = BackupActionOf(option[0]); action != Action::kServe) {
      line.action = action;
      line.backup_words.assign(option.begin() + 1, option.end());
    }
    if (option[0] != "import") continue;
    if (option.size() != 2 || option[1].empty() || !line.to_import.empty())
      return std::unexpected("command line: --import takes one file or directory");
    line.to_import = option[1];
  }
  ConfigReader reader(line.config, line.ignored, ConfigReader::Includes::kRead);
  if (Result result = ReadSources(words, reader, line.config); !result) {
    return std::unexpected(result.error());
  }
  if (line.action == Action::kCheckData) line.data_to_check = line.config.dir;
  return line;
}

}  // namespace cartwheel::server
