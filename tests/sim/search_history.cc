#include "tests/sim/search_history.h"

#include <algorithm>
#include <set>

namespace cartwheel::sim {
namespace search_history {
namespace {

// Expiries are in milliseconds of the cluster's time.
constexpr int64_t kClockErrorUs = 20'000;

Violation Broken(const std::string& rule, size_t document, const std::string& text) {
  return {rule, "doc:" + std::to_string(document), text};
}

}  // namespace
}  // namespace search_history

void SearchHistory::Begin(size_t document, uint64_t version, int64_t life_us, int64_t now_us) {
  const int64_t may_expire_us =
      life_us == 0 ? INT64_MAX : now_us + life_us - search_history::kClockErrorUs;
  writes_[document].push_back({.version = version,
                               .command = known_us_.size() - 1,
                               .life_us = life_us,
                               .may_expire_us = may_expire_us});
}

void SearchHistory::End(size_t document, Outcome outcome, int64_t now_us) {
  Write& write = writes_[document].back();
  if (outcome == Outcome::kRefused && known_us_[write.command] == INT64_MAX)
    return writes_[document].pop_back();
  if (outcome != Outcome::kAcknowledged) return;
  known_us_[write.command] = std::min(known_us_[write.command], now_us);
  if (write.life_us != 0)
    write.has_expired_us = now_us + write.life_us + search_history::kClockErrorUs;
}

bool SearchHistory::HasNoExpiry(size_t document) const {
  const Write& last = writes_[document].back();
  return known_us_[last.command] != INT64_MAX && last.life_us == 0;
}

std::span<SearchHistory::Write> SearchHistory::PossibleSince(size_t document, int64_t since_us) {
  std::vector<Write>& writes = writes_[document];
  size_t first = writes.size() - 1;
  while (first > 0 && known_us_[writes[first].command] >= since_us) --first;
  return std::span(writes).subspan(first);
}

std::optional<Violation> SearchHistory::CheckRows(const Question& question,
                                                  const std::vector<Row>& rows, int64_t now_us) {
  using search_history::Broken;
  std::set<size_t> shown;
  for (const auto [document, version] : rows) {
    const std::string text = "version " + std::to_string(version);
    if (!shown.insert(document).second) return Broken("F1 no key comes twice", document, text);
    if (!question.matches(version)) return Broken("F1 each row fits the query", document, text);
    const std::span<Write> possible =
        PossibleSince(document, question.may_be_old ? 0 : question.began_us);
    const auto write = std::ranges::find(possible, version, &Write::version);
    if (write == possible.end())
      return Broken("F1 a search sees each write that was known before it", document, text);
    if (question.may_be_old) continue;
    if (write->has_expired_us < question.began_us)
      return Broken("F9 an expired key is not found", document, text);
    known_us_[write->command] = std::min(known_us_[write->command], now_us);
  }
  const auto rank_of = [&](const Row& row) {
    return question.rank ? question.rank(row.version) : 0;
  };
  if (rows.size() > question.limit || !std::ranges::is_sorted(rows, {}, rank_of))
    return Broken("F16 rows are in their order", rows[0].document, "");
  return std::nullopt;
}

std::optional<Violation> SearchHistory::Check(const Question& question, const Answer& answer,
                                              int64_t now_us) {
  using search_history::Broken;
  if (answer.rows) {
    if (auto violation = CheckRows(question, *answer.rows, now_us)) return violation;
  }
  uint64_t least = 0;
  uint64_t most = 0;
  for (size_t document = 0; document < writes_.size(); ++document) {
    const std::span<const Write> possible =
        PossibleSince(document, question.may_be_old ? 0 : question.began_us);
    const auto may_match = [&](const Write& it) {
      return it.version != 0 && question.matches(it.version) &&
             (question.may_be_old || it.has_expired_us >= question.began_us);
    };
    const auto must_match = [&](const Write& it) {
      return may_match(it) && it.may_expire_us > now_us;
    };
    most += std::ranges::any_of(possible, may_match) ? 1 : 0;
    if (!std::ranges::all_of(possible, must_match)) continue;
    ++least;
    if (!answer.rows || std::ranges::contains(*answer.rows, document, &Row::document)) continue;
    const auto may_be_behind = [&](const Write& it) {
      return question.rank(it.version) >= question.rank(answer.rows->back().version);
    };
    if (answer.rows->size() < question.limit || std::ranges::none_of(possible, may_be_behind))
      return Broken("F2 no answer is partial", document,
                    "version " + std::to_string(possible.back().version) + " is missing");
  }
  if (!answer.total || (*answer.total >= least && *answer.total <= most)) return std::nullopt;
  return Violation{"F2 the total counts each match once", "",
                   std::to_string(*answer.total) + " is not from " + std::to_string(least) +
                       " to " + std::to_string(most)};
}

}  // namespace cartwheel::sim
