#include "server/features/backup/restore_request.h"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/base/stored_name.h"
#include "server/config/backup_location.h"
#include "server/features/backup/histories.h"
#include "server/stats/talk_fields.h"
#include "server/text/crc64.h"
#include "server/text/iso_time.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::optional<RestoreTime> ParseRestoreTime(std::string_view word, int64_t now_ms) {
  constexpr std::string_view kUnits = "smhd";
  constexpr int64_t kMsOfUnits[] = {1'000, 60'000, 3'600'000, 86'400'000};
  if (EqualsIgnoreCase(word, "latest")) return RestoreTime{RestoreTime::Kind::kLatest};
  if (EqualsIgnoreCase(word, "before-flush")) return RestoreTime{RestoreTime::Kind::kBeforeFlush};
  if (const auto at = ParseIsoTime(word)) return RestoreTime{.value = *at};
  if (!word.starts_with('-') || !kUnits.contains(word.back())) return std::nullopt;
  const auto count = ParseInteger(word.substr(1, word.size() - 2));
  const int64_t unit_ms = kMsOfUnits[kUnits.find(word.back())];
  if (!count || *count < 0 || *count > now_ms / unit_ms) return std::nullopt;
  return RestoreTime{.value = now_ms - *count * unit_ms};
}

OrError<> TakeDatabase(std::string_view word, std::optional<cluster::Database>& database) {
  const auto index = ParseInteger(word);
  if (!index || *index < 0 || *index >= cluster::kMaxDatabases)
    return std::unexpected("DB index is out of range");
  database = *index;
  return {};
}

// Takes the option at `words[at]`, and leaves `at` at its last word.
OrError<> TakeRestoreOption(Args words, size_t& at, RestoreRequest& request) {
  const std::string word = ToLower(words[at]);
  const bool has_value = at + 1 < words.size();
  const auto* const row = std::ranges::find_if(kSideStates, [&word](const SideStateRow& each) {
    return !each.word.empty() && EqualsIgnoreCase(each.word, word);
  });
  if (word == "db" && has_value && !request.database)
    return TakeDatabase(words[++at], request.database);
  if (word == "into" && has_value && !request.into) return TakeDatabase(words[++at], request.into);
  if (word == "from" && has_value && request.location.empty()) {
    request.location = words[++at];
    if (request.location.empty()) return std::unexpected("FROM names no location");
    return ParseBackupLocation(request.location).transform([](const BackupLocation&) {});
  }
  if (word == "history" && has_value && request.history == 0) {
    request.history = ParseNameOfHistory(words[++at]).value_or(0);
    if (request.history == 0)
      return std::unexpected("the id of a history has 16 hexadecimal digits");
  } else if (word == "match" && has_value && !request.pattern) {
    request.pattern = words[++at];
  } else if (row != std::end(kSideStates)) {
    request.named.push_back(row->state);
  } else if (word == "missing") {
    request.keeps_present = true;
  } else if (word == "delete-first") {
    request.deletes_first = true;
  } else if (word == "commit") {
    request.commits = true;
  } else if (word == "force") {
    request.is_forced = true;
  } else {
    return std::unexpected(
        "syntax error at " + Quoted(words[at].substr(0, 64)) +
        "; the options are DB index, INTO index, MATCH pattern, MISSING, USERS, "
        "OPTIONS, FROM location, HISTORY id, DELETE-FIRST, COMMIT and FORCE, each once");
  }
  return {};
}

// The bytes of a plan's id, before its checksum. A list of one stands for a value that is there.
struct PlanFields {
  uint64_t history = 0;
  int64_t moment = 0;
  std::vector<cluster::Database> databases{};  // the one that is read, and the one that is written
  std::vector<std::string> pattern{};
  std::vector<SideState> named{};
  std::string location{};
  uint8_t flags = 0;
};
constexpr uint8_t kPlanKeepsPresent = 1;
constexpr uint8_t kPlanDeletesFirst = 2;
constexpr uint8_t kPlanIsForced = 4;
constexpr size_t kPlanSumBytes = 3;

auto TalkFields(PlanFields& it) {
  return std::tie(it.history, it.moment, it.databases, it.pattern, it.named, it.location, it.flags);
}

}  // namespace

bool RestoreRequest::Covers(const cluster::KeyRef& stored) const {
  return (!database || database == stored.database) &&
         (!pattern || pattern == "*" || GlobMatch(*pattern, cluster::ClientNameOf(stored.key)));
}

bool RestoreRequest::Brings(const SideStateRow& row) const {
  return row.word.empty() ? is_of_all() && !keeps_present : std::ranges::contains(named, row.state);
}

cluster::DatabaseSet RestoreRequest::Changes() const {
  return database ? cluster::DatabaseSet().set(into.value_or(*database))
                  : cluster::DatabaseSet().set();
}

std::string RestoreRequest::NameOfKeys() const {
  if (is_of_all()) return "all keys";
  return (database ? fmt::format("the keys of database {}", into.value_or(*database))
                   : "the keys of all databases") +
         (pattern ? " that match " + Quoted(*pattern) : "");
}

std::string RestoreRequest::Id() const {
  PlanFields fields{.history = history, .moment = when.value, .named = named, .location = location};
  if (database) fields.databases = {*database, into.value_or(*database)};
  if (pattern) fields.pattern = {*pattern};
  fields.flags = (keeps_present ? kPlanKeepsPresent : 0) | (deletes_first ? kPlanDeletesFirst : 0) |
                 (is_forced ? kPlanIsForced : 0);
  std::string bytes = EncodeFields(fields);
  cluster::ByteWriter(bytes).Little<kPlanSumBytes>(Crc64(bytes) >> (64 - 8 * kPlanSumBytes));
  std::string id;
  for (const char byte : bytes) id += fmt::format("{:02x}", static_cast<uint8_t>(byte));
  return id;
}

std::optional<RestoreRequest> RestoreRequest::OfId(std::string_view id) {
  std::string bytes;
  for (size_t at = 0; at + 2 <= id.size(); at += 2) {
    uint8_t byte = 0;
    std::from_chars(&id[at], &id[at] + 2, byte, 16);
    bytes += static_cast<char>(byte);
  }
  const auto fields = DecodeFields<PlanFields>(bytes);
  if (!fields) return std::nullopt;
  RestoreRequest request{.when = {RestoreTime::Kind::kMoment, fields->moment},
                         .keeps_present = (fields->flags & kPlanKeepsPresent) != 0,
                         .named = fields->named,
                         .location = fields->location,
                         .history = fields->history,
                         .deletes_first = (fields->flags & kPlanDeletesFirst) != 0,
                         .commits = true,
                         .is_forced = (fields->flags & kPlanIsForced) != 0};
  if (fields->databases.size() == 2 && std::ranges::max(fields->databases) < cluster::kMaxDatabases)
    std::tie(request.database, request.into) = std::tie(fields->databases[0], fields->databases[1]);
  if (fields->pattern.size() == 1) request.pattern = fields->pattern[0];
  const bool is_sound = request.Id() == id && ParseBackupLocation(request.location).has_value();
  return is_sound ? std::optional(request) : std::nullopt;
}

OrError<RestoreRequest> ParseRestoreRequest(Args words, int64_t now_ms) {
  const auto when = ParseRestoreTime(words[0], now_ms);
  if (!when)
    return std::unexpected(Quoted(words[0].substr(0, 64)) +
                           " is no time; say LATEST, BEFORE-FLUSH, an age like -10m, or a time "
                           "with its zone like 2027-03-01T14:30:00Z");
  RestoreRequest request{.when = *when};
  for (size_t at = 1; at < words.size(); ++at) {
    if (const auto taken = TakeRestoreOption(words, at, request); !taken)
      return std::unexpected(taken.error());
  }
  if (request.into && !request.database) return std::unexpected("INTO needs DB");
  if (request.keeps_present && request.deletes_first)
    return std::unexpected("MISSING deletes no key, so it does not go with DELETE-FIRST");
  return request;
}

}  // namespace cartwheel::server
