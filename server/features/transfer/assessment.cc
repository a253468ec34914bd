#include "server/features/transfer/assessment.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "server/config/config_table.h"
#include "server/features/transfer/side_states.h"
#include "server/features/transfer/source_info.h"
#include "server/features/transfer/talk.h"
#include "server/table/command.h"
#include "server/text/info_text.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

struct Findings {
  std::vector<std::string> obstacles;  // the application will not work as it is
  std::vector<std::string> differences;
};

// The source's words may be anything.
std::string ShownWord(std::string_view word) {
  constexpr size_t kMostShown = 100;
  const std::string quoted = Quoted(word.substr(0, kMostShown));
  return quoted.size() == word.size() + 2 && !word.empty() ? std::string(word) : quoted;
}

// Servers, Sentinels and the tools of their operators send these.
bool IsOfOperation(std::string_view name) {
  constexpr std::string_view kNames[] = {"cluster",  "failover",  "migrate",        "psync",
                                         "replconf", "replicaof", "restore-asking", "slaveof",
                                         "sync",     "trimslots"};
  return std::ranges::count(kNames, name.substr(0, name.find('|'))) > 0;
}

// A check, a comparison or an import sends these, so their counts say nothing of the application.
bool IsOfImport(std::string_view name) {
  constexpr std::string_view kNames[] = {"dump", "function|dump", "memory|usage", "pexpiretime",
                                         "pttl", "scan",          "type"};
  return std::ranges::contains(kNames, name);
}

void AssessCommands(const SourceFacts& source, Findings& findings) {
  if (source.calls.empty())
    findings.differences.emplace_back("The source does not tell which commands are in use.");
  for (const auto& [name, calls] : source.calls) {
    if (IsOfOperation(name)) continue;
    const std::string used = IsOfImport(name)
                                 ? name + " (perhaps sent only by a check or an import)"
                                 : fmt::format("{} ({} calls)", ShownWord(name), calls);
    if (const Command* const command = FindByFullName(name)) {
      if (command->support == Command::Support::kDifferent &&
          command->HasFlag(kWrite | kReadOnly | kMayReplicate))
        findings.differences.push_back(used + ": " + std::string(command->note));
      continue;
    }
    const auto missing = std::ranges::find(MissingCommands(), name, &MissingCommand::name);
    const bool is_known = missing != MissingCommands().end();
    const bool is_vital =
        !is_known || (missing->group != "server" && missing->group != "connection");
    (is_vital ? findings.obstacles : findings.differences)
        .push_back(used + " does not exist here" + (is_known ? ": " : "") +
                   std::string(is_known ? missing->reason : "") + '.');
  }
}

void AssessKeys(const SourceFacts& source, const Config& config, Findings& findings) {
  constexpr std::string_view kTypesHere[] = {"string", "list",   "set",       "zset",
                                             "hash",   "stream", "ReJSON-RL", "MBbloom--"};
  for (const auto& [type, of_type] : source.types) {
    const std::string largest = NameOfKey(of_type.largest.first, of_type.largest.second);
    if (std::ranges::count(kTypesHere, type) == 0) {
      findings.obstacles.push_back(fmt::format(
          "Keys of the type {} cannot be imported, such as {}.", ShownWord(type), largest));
    } else if (type == "string" && of_type.largest_bytes > config.proto_max_bulk_len) {
      findings.differences.push_back("Clients need a higher proto-max-bulk-len for " + largest +
                                     '.');
    }
  }
  if (source.highest_database >= static_cast<uint64_t>(config.databases))
    findings.obstacles.push_back(
        "Databases: " +
        NoSuchDatabase(source.highest_database, static_cast<uint64_t>(config.databases)) + '.');
}

void AssessOptions(const SourceFacts& source, const Config& config, Findings& findings) {
  if (source.options.empty())
    findings.differences.emplace_back(
        "The source forbids CONFIG, so its options were not compared.");
  for (const std::string name : {"maxmemory", "maxmemory-policy", "notify-keyspace-events",
                                 "timeout", "proto-max-bulk-len"}) {
    const auto theirs = source.options.find(name);
    const std::string ours = FormatField(FindOption(name)->field, config);
    if (theirs != source.options.end() && theirs->second != ours)
      findings.differences.push_back(fmt::format("The option {} is {} there, and {} here.", name,
                                                 ShownWord(theirs->second), ShownWord(ours)));
  }
}

void AppendList(std::string_view title, const std::vector<std::string>& lines, std::string& out) {
  if (!lines.empty()) out.append("\n").append(title).append(":\n");
  for (const std::string& line : lines) out.append("- ").append(line).append("\n");
}

}  // namespace

void SourceFacts::AddInfo(std::string_view text) {
  constexpr std::string_view kOfCommand = "cmdstat_";
  constexpr std::string_view kOfModule = "\nmodule:";
  InfoFields fields = FieldsOfInfo(text);
  const bool is_valkey = fields.contains("valkey_version");
  server = is_valkey ? "Valkey " + ShownWord(fields["valkey_version"])
                     : "Redis " + ShownWord(fields["redis_version"]);
  ++primaries;
  memory += NumberInInfo(fields["used_memory"]);
  const SourceInfo info = ParseSourceInfo(text);
  keys += info.CountKeys();
  if (!info.keys.empty()) highest_database = std::max(highest_database, info.keys.rbegin()->first);
  for (const auto& [name, value] : fields) {
    const uint64_t count = NumberInInfo(PartOfInfoField(value, "calls"));
    if (name.starts_with(kOfCommand) && count > 0)
      calls[ToLower(name.substr(kOfCommand.size()))] += count;
  }
  for (size_t at = text.find(kOfModule); at != text.npos; at = text.find(kOfModule, at + 1))
    modules.emplace(PartOfInfoField(text.substr(at + kOfModule.size()), "name"));
}

void SourceFacts::AddKey(const StoredKey& key, const std::string& type, uint64_t bytes) {
  constexpr size_t kMostTypes = 64;
  if (type == "none" || (types.size() >= kMostTypes && !types.contains(type))) return;
  OfType& of_type = types[type];
  if (of_type.keys++ > 0 && bytes <= of_type.largest_bytes) return;
  of_type.largest_bytes = bytes;
  of_type.largest = key;
}

std::string Assess(const SourceFacts& source, const Config& config, bool is_one_team) {
  Findings findings;
  AssessCommands(source, findings);
  AssessKeys(source, config, findings);
  AssessOptions(source, config, findings);
  const bool uses_blocks = std::ranges::any_of(source.calls, [](const auto& each) {
    return each.first == "exec" || each.first.starts_with("eval") ||
           each.first.starts_with("fcall");
  });
  if (uses_blocks && !is_one_team)
    findings.differences.emplace_back(
        "Scripts or transactions are in use. No node here has all keys, so they are much slower "
        "unless the keys of each have one hash tag.");
  std::string text = findings.obstacles.empty()
                         ? "YES: the commands and keys that the source shows work here.\n"
                         : "NO: the application uses what does not exist here.\n";
  AppendList("Obstacles", findings.obstacles, text);
  AppendList("Differences", findings.differences, text);
  std::vector<std::string> facts = {
      fmt::format("{}; primaries: {}; keys: {}; memory: {}; commands in use: {}", source.server,
                  source.primaries, source.keys, FormatBytes(source.memory), source.calls.size())};
  facts.push_back(WhatImportsLack());
  for (const std::string& name : source.modules) facts.push_back("module " + ShownWord(name));
  for (const auto& [type, of_type] : source.types) {
    facts.push_back(fmt::format("{}: {} keys in the sample", ShownWord(type), of_type.keys));
    if (of_type.largest_bytes > 0)
      facts.back() += fmt::format("; the largest is {} with {}",
                                  NameOfKey(of_type.largest.first, of_type.largest.second),
                                  FormatBytes(of_type.largest_bytes));
  }
  AppendList("The source", facts, text);
  return text;
}

}  // namespace cartwheel::server
