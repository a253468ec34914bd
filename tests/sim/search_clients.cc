#include "tests/sim/search_clients.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

namespace cartwheel::sim {
namespace search_clients {
namespace {

using Words = Caller::Words;
using Type = resp::Reply::Type;

// For each key: its life in ms, the number of words for HSET, and those.
constexpr std::string_view kScript =
    "local at = 1 for _, key in ipairs(KEYS) do local life, count = ARGV[at], tonumber(ARGV[at + "
    "1]) "
    "redis.call('DEL', key) if count > 0 then redis.call('HSET', key, unpack(ARGV, at + 2, at + 1 "
    "+ count)) end "
    "if life ~= '0' then redis.call('PEXPIRE', key, life) end at = at + 2 + count end";

uint64_t NumberOf(uint64_t version) {
  return version * 37 % 1000;
}

std::string VectorOf(float number) {
  const float numbers[] = {number, 0};
  return {reinterpret_cast<const char*>(numbers), sizeof(numbers)};
}

// Each version has a word of its own, which is a new term.
Words FieldsOf(size_t document, uint64_t version) {
  return {"is",     std::to_string(document) + '/' + std::to_string(version),
          "tag",    "t" + std::to_string(version % 3),
          "number", std::to_string(NumberOf(version)),
          "text",   std::string(version % 4 == 0 ? "rare" : "usual") + std::to_string(version),
          "vector", VectorOf(static_cast<float>(NumberOf(version)))};
}

const resp::Reply* ValueIn(const resp::Reply& pairs, std::string_view name) {
  for (size_t i = 0; i + 1 < pairs.elements.size(); i += 2) {
    if (pairs.elements[i].text == name) return &pairs.elements[i + 1];
  }
  return nullptr;
}

}  // namespace
}  // namespace search_clients

Caller::Words SearchClients::Definition() {
  return {"FT.CREATE", "index",  "PREFIX",  "1",       "doc:", "SCHEMA", "tag",
          "TAG",       "number", "NUMERIC", "text",    "TEXT", "vector", "VECTOR",
          "FLAT",      "6",      "TYPE",    "FLOAT32", "DIM",  "2",      "DISTANCE_METRIC",
          "L2"};
}

void SearchClients::Pass(int64_t microseconds) {
  constexpr int64_t kStepUs = 250;
  for (const int64_t end_us = cluster_.now_us() + microseconds;
       cluster_.now_us() < end_us && result_.violations.empty();) {
    cluster_.RunUntil(cluster_.now_us() + kStepUs);
    for (Host host = 0; host < at_.size(); ++host) {
      AtNode& at = at_[host];
      TakeReplies(host);
      if (!cluster_.node(host).running()) continue;
      if (at.lot.writes && at.written.empty() && cluster_.now_us() >= at.write_at_us) Write(host);
      if (at.asked || cluster_.now_us() < at.search_at_us) continue;
      if (!at.searcher) at.searcher.emplace(cluster_, host);
      at.asked = DrawSearch();
      at.asked->question.may_be_old = at.lot.may_be_old;
      at.asked->must_be_served = at.lot.must_be_served;
      at.searcher->Send(at.asked->words);
    }
  }
}

void SearchClients::Hurry() {
  for (AtNode& at : at_) at.search_at_us = 0;
}

void SearchClients::Drain() {
  const auto is_busy = [](const AtNode& at) { return at.asked || !at.written.empty(); };
  for (const int64_t end_us = cluster_.now_us() + 60'000'000; std::ranges::any_of(at_, is_busy);) {
    if (cluster_.now_us() > end_us) return Note({"each command gets a reply", "", ""});
    cluster_.RunUntil(cluster_.now_us() + 1000);
    for (Host host = 0; host < at_.size(); ++host) TakeReplies(host);
  }
}

void SearchClients::Leave(Host host) {
  AtNode& at = at_[host];
  EndWrite(at, SearchHistory::Outcome::kUncertain);
  at.asked.reset();
  at.writer.reset();
  at.searcher.reset();
}

// A search often follows a write at once, and always one that may span teams.
void SearchClients::TakeReplies(Host host) {
  using enum SearchHistory::Outcome;
  AtNode& at = at_[host];
  if (const auto reply = at.written.empty() ? std::nullopt : at.writer->TakeReply()) {
    const bool is_refused = at_.size() == 1 && reply->text.starts_with("MISCONF");
    if (at.written.size() > 1) Hurry();
    EndWrite(at, reply->type != search_clients::Type::kError ? kAcknowledged
                 : is_refused                                ? kRefused
                                                             : kUncertain);
    at.write_at_us = cluster_.now_us() + Upto(100'000);
    if (random_.Percent(30)) at_[random_.Below(at_.size())].search_at_us = 0;
  }
  if (const auto reply = at.asked ? at.searcher->TakeReply() : std::nullopt) {
    at.asked->must_be_served &= at.lot.must_be_served;
    Judge(host, *std::exchange(at.asked, std::nullopt), *reply);
    at.search_at_us = cluster_.now_us() + Upto(random_.Percent(3) ? 1'500'000 : 100'000);
  }
}

// ---- writes

void SearchClients::WriteAll(Host host) {
  Caller caller(cluster_, host);
  for (size_t document = 0; document < kDocuments; ++document) {
    Caller::Words words = {"HSET", "doc:" + std::to_string(document)};
    words.append_range(search_clients::FieldsOf(document, ++last_version_));
    history_.BeginCommand();
    history_.Begin(document, last_version_, 0, cluster_.now_us());
    const resp::Reply reply = caller.Call(words);
    if (reply.type == search_clients::Type::kError)
      return Note({"a healthy cluster takes writes", words[1], reply.text});
    history_.End(document, SearchHistory::Outcome::kAcknowledged, cluster_.now_us());
  }
}

void SearchClients::Write(Host host) {
  AtNode& at = at_[host];
  for (int left = random_.Percent(30) ? 3 : 1; left > 0; --left) {
    const size_t document = random_.Below(kChanging);
    if (cluster_.now_us() < idle_from_us_[document]) continue;
    idle_from_us_[document] = INT64_MAX;
    at.written.push_back(document);
  }
  if (at.written.empty()) return;
  if (!at.writer) at.writer.emplace(cluster_, host);
  at.writer->Send(BeginWrite(at.written, !at.lot.only_decides));
}

Caller::Words SearchClients::BeginWrite(std::vector<size_t> documents, bool may_be_plain) {
  Caller::Words words = {"EVAL", std::string(search_clients::kScript),
                         std::to_string(documents.size())};
  for (const size_t document : documents) words.push_back("doc:" + std::to_string(document));
  history_.BeginCommand();
  for (const size_t document : documents) {
    const uint64_t version = random_.Percent(15) ? 0 : ++last_version_;
    const int64_t life_ms = version != 0 && random_.Percent(20) ? 1 + Upto(500) : 0;
    const Caller::Words fields =
        version == 0 ? Caller::Words() : search_clients::FieldsOf(document, version);
    if (may_be_plain && documents.size() == 1 && life_ms == 0 && history_.HasNoExpiry(document)) {
      words = {version == 0 ? "DEL" : "HSET", words[3]};
    } else {
      words.insert(words.end(), {std::to_string(life_ms), std::to_string(fields.size())});
    }
    words.append_range(fields);
    history_.Begin(document, version, 1000 * life_ms, cluster_.now_us());
  }
  return words;
}

// A write that may be on its way still is not followed by another.
void SearchClients::EndWrite(AtNode& at, SearchHistory::Outcome outcome) {
  constexpr int64_t kLongestWayUs = 5'000'000;
  for (const size_t document : std::exchange(at.written, {})) {
    history_.End(document, outcome, cluster_.now_us());
    idle_from_us_[document] =
        cluster_.now_us() + (outcome == SearchHistory::Outcome::kUncertain ? kLongestWayUs : 0);
  }
}

// ---- searches

SearchClients::Asked SearchClients::DrawSearch() {
  using search_clients::NumberOf;
  const uint64_t tag = random_.Below(3);
  const uint64_t number = random_.Below(1000);
  const std::string of_tag = "@tag:{t" + std::to_string(tag) + '}';
  Asked asked{.words = {"FT.SEARCH", "index"},
              .question = {cluster_.now_us(), [](uint64_t) { return true; }}};
  SearchHistory::Question& question = asked.question;
  switch (random_.Below(6)) {
    case 0:
      asked.words.insert(asked.words.end(), {of_tag, "LIMIT", "0", "1000"});
      question.matches = [tag](uint64_t version) { return version % 3 == tag; };
      break;
    case 1:
      asked.words.insert(asked.words.end(),
                         {"@number:[" + std::to_string(number) + " inf] -" + of_tag, "SORTBY",
                          "number", "LIMIT", "0", "20"});
      question.matches = [=](uint64_t version) {
        return NumberOf(version) >= number && version % 3 != tag;
      };
      question.rank = NumberOf;
      question.limit = 20;
      break;
    case 2:
      asked.words.insert(asked.words.end(),
                         {random_.Percent(50) ? "rare*" : "-usual*", "LIMIT", "0", "1000"});
      question.matches = [](uint64_t version) { return version % 4 == 0; };
      break;
    case 3:
      asked.words.insert(asked.words.end(), {"*=>[KNN 10 @vector $near]", "PARAMS", "2", "near",
                                             search_clients::VectorOf(static_cast<float>(number))});
      asked.shape = Shape::kNearest;
      question.rank = [number](uint64_t version) {
        return std::abs(static_cast<double>(NumberOf(version)) - static_cast<double>(number));
      };
      question.limit = 10;
      break;
    case 4:
      asked.words = {"FT.AGGREGATE", "index",  "*",      "LOAD", "1",   "@is", "GROUPBY", "1",
                     "@tag",         "REDUCE", "TOLIST", "1",    "@is", "AS",  "all"};
      asked.shape = Shape::kGroups;
      break;
    default: return {{"FT.INFO", "index"}, Shape::kInfo, std::move(question)};
  }
  asked.words.insert(asked.words.end(), {"DIALECT", "2"});
  return asked;
}

std::string SearchClients::SearchAll(Host host, bool asks_any_owner) {
  Asked asked{.words = {"FT.SEARCH", "index", "*", "LIMIT", "0", "1000", "TIMEOUT", "25000"},
              .question = {.began_us = cluster_.now_us(),
                           .matches = [](uint64_t) { return true; },
                           .may_be_old = asks_any_owner}};
  if (asks_any_owner) asked.words.insert(asked.words.begin(), {"DYN.QUORUM", "R", "1"});
  const resp::Reply reply = Caller(cluster_, host).Call(asked.words);
  Judge(host, asked, reply);
  return reply.text;
}

void SearchClients::AddRow(const std::string& name, const resp::Reply* fields,
                           SearchHistory::Answer& answer) {
  SearchHistory::Row row{};
  const size_t slash = std::min(name.find('/'), name.size());
  std::from_chars(name.data(), name.data() + slash, row.document);
  std::from_chars(name.data() + std::min(slash + 1, name.size()), name.data() + name.size(),
                  row.version);
  const Caller::Words written = search_clients::FieldsOf(row.document, row.version);
  for (size_t i = 0; fields != nullptr && i < written.size(); i += 2) {
    const resp::Reply* const value = search_clients::ValueIn(*fields, written[i]);
    if (value == nullptr || value->text != written[i + 1])
      Note({"F1 a row is one version of its document", name, written[i]});
  }
  if (row.document < kDocuments) answer.rows->push_back(row);
}

void SearchClients::Judge(Host host, const Asked& asked, const resp::Reply& reply) {
  using search_clients::ValueIn;
  const std::string what = asked.words[0] + ' ' +
                           asked.words[std::min<size_t>(2, asked.words.size() - 1)] + " at node " +
                           std::to_string(host) + ", from " +
                           std::to_string(asked.question.began_us / 1000) + " to " +
                           std::to_string(cluster_.now_us() / 1000) + " ms: ";
  ++result_.operations;
  if (reply.type == search_clients::Type::kError) {
    ++result_.failed;
    const std::string_view code = std::string_view(reply.text).substr(0, reply.text.find(' '));
    if (asked.must_be_served) Note({"F3 searches go on with a node down", "", what + reply.text});
    if (code != "TRYAGAIN" && code != "CLUSTERDOWN" && code != "Timeout" && code != "MISCONF")
      Note({"F8 each node has the index", "", what + reply.text});
    return;
  }
  ++result_.acknowledged;
  SearchHistory::Answer answer;
  if (asked.shape == Shape::kInfo) {
    if (ValueIn(reply, "indexing")->integer == 1) return;
    answer.total = ValueIn(reply, "num_docs")->integer;
  } else if (asked.shape == Shape::kGroups) {
    answer.rows.emplace();
    for (const resp::Reply& group : std::span(reply.elements).subspan(1)) {
      for (const resp::Reply& each : ValueIn(group, "all")->elements)
        AddRow(each.text, nullptr, answer);
    }
  } else {
    answer.rows.emplace();
    if (asked.shape == Shape::kHits) answer.total = reply.elements[0].integer;
    for (size_t i = 2; i < reply.elements.size(); i += 2) {
      const resp::Reply* const name = ValueIn(reply.elements[i], "is");
      AddRow(name == nullptr ? "" : name->text, &reply.elements[i], answer);
    }
  }
  auto violation = history_.Check(asked.question, answer, cluster_.now_us());
  if (!violation) return;
  violation->text.insert(0, what);
  Note(*std::move(violation));
}

}  // namespace cartwheel::sim
