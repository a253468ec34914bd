#include "server/features/backup/restore_request.h"

#include <fmt/format.h>

#include "cluster/base/stored_name.h"
#include "server/text/iso_time.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::optional<RestoreTime> ParseRestoreTime(std::string_view word, int64_t now_ms) {
  constexpr std::string_view kUnits = "smhd";
  constexpr int64_t kMsOfUnits[] = {1'000, 60'000, 3'600'000, 86'400'000};
  if (EqualsIgnoreCase(word, "latest")) return RestoreTime{RestoreTime::Kind::kLatest};
  if (EqualsIgnoreCase(word, "before-flush")) return RestoreTime{RestoreTime::Kind::kBeforeFlush};
  if (const auto at = ParseIsoTime(word)) return RestoreTime{.unix_ms = *at};
  if (!word.starts_with('-') || !kUnits.contains(word.back())) return std::nullopt;
  const auto count = ParseInteger(word.substr(1, word.size() - 2));
  const int64_t unit_ms = kMsOfUnits[kUnits.find(word.back())];
  if (!count || *count < 0 || *count > now_ms / unit_ms) return std::nullopt;
  return RestoreTime{.unix_ms = now_ms - *count * unit_ms};
}

}  // namespace

bool RestoreRequest::Covers(const cluster::KeyRef& stored) const {
  return (!database || database == stored.database) &&
         (!pattern || pattern == "*" || GlobMatch(*pattern, cluster::ClientNameOf(stored.key)));
}

std::string RestoreRequest::NameOfKeys() const {
  if (is_of_all()) return "all keys";
  return (database ? fmt::format("the keys of database {}", *database)
                   : "the keys of all databases") +
         (pattern ? " that match " + Quoted(*pattern) : "");
}

OrError<RestoreRequest> ParseRestoreRequest(Args words, int64_t now_ms) {
  const auto when = ParseRestoreTime(words[0], now_ms);
  if (!when)
    return std::unexpected(Quoted(words[0].substr(0, 64)) +
                           " is no time; say LATEST, BEFORE-FLUSH, an age like -10m, or a time "
                           "with its zone like 2027-03-01T14:30:00Z");
  RestoreRequest request{.when = *when};
  for (size_t i = 1; i < words.size(); ++i) {
    const std::string word = ToLower(words[i]);
    if (word == "db" && i + 1 < words.size() && !request.database) {
      const auto index = ParseInteger(words[++i]);
      if (!index || *index < 0 || *index >= cluster::kMaxDatabases)
        return std::unexpected("DB index is out of range");
      request.database = *index;
    } else if (word == "match" && i + 1 < words.size() && !request.pattern) {
      request.pattern = words[++i];
    } else if (word == "users") {
      request.with_users = true;
    } else if (word == "commit") {
      request.commits = true;
    } else if (word == "force") {
      request.is_forced = true;
    } else {
      return std::unexpected(
          "syntax error at " + Quoted(words[i].substr(0, 64)) +
          "; the options are DB index, MATCH pattern, USERS, COMMIT and FORCE, each once");
    }
  }
  return request;
}

}  // namespace cartwheel::server
