#include "server/features/transfer/source_indexes.h"

#include <algorithm>
#include <utility>

#include "resp/reply_values.h"
#include "server/search/index_definition.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using InfoWords = std::vector<std::string>;

// Returns the encoded elements of an array, and none of another value.
std::vector<std::string_view> ElementsOfInfo(std::string_view array) {
  std::vector<std::string_view> elements;
  if (!array.starts_with('*')) return elements;
  resp::ReplyValues values(array.substr(array.find('\n') + 1));
  for (std::string_view each = values.TakeNested(); !each.empty(); each = values.TakeNested())
    elements.push_back(each);
  return elements;
}

std::string TextInInfo(std::string_view value) {
  if (value.starts_with(':')) return std::string(value.substr(1, value.find('\r') - 1));
  return std::string(resp::ReplyValues(value).TakeText());
}

std::string_view ValueInInfo(std::span<const std::string_view> pairs, std::string_view name) {
  for (size_t i = 0; i + 1 < pairs.size(); i += 2) {
    if (TextInInfo(pairs[i]) == name) return pairs[i + 1];
  }
  return {};
}

void AppendCounted(std::string_view option, std::string_view array, InfoWords& words) {
  if (array.empty()) return;
  const std::vector<std::string_view> elements = ElementsOfInfo(array);
  words.insert(words.end(), {std::string(option), std::to_string(elements.size())});
  for (const std::string_view each : elements) words.push_back(TextInInfo(each));
}

// Behind its type, an attribute is shown nearly as it is defined.
void AppendAttribute(std::string_view attribute, InfoWords& words) {
  InfoWords shown;
  for (const std::string_view each : ElementsOfInfo(attribute)) shown.push_back(TextInInfo(each));
  shown.resize(std::max<size_t>(shown.size(), 6));
  words.insert(words.end(), {shown[1], "AS", shown[3], shown[5]});
  InfoWords of_vector;
  InfoWords options;
  for (size_t i = 6; i < shown.size(); ++i) {
    const std::string name = ToLower(shown[i]);
    const std::string value = i + 1 < shown.size() ? shown[i + 1] : "";
    if (name == "algorithm") {
      words.push_back(value);
    } else if (name == "weight" || name == "separator") {
      if (!value.empty()) options.insert(options.end(), {shown[i], value});
    } else if (shown[5] == "VECTOR" && name != "indexmissing") {
      of_vector.insert(of_vector.end(), {name == "data_type" ? "TYPE" : shown[i], value});
    } else {
      options.push_back(shown[i]);
      continue;
    }
    ++i;
  }
  if (shown[5] == "VECTOR") words.push_back(std::to_string(of_vector.size()));
  words.append_range(of_vector);
  words.append_range(options);
}

}  // namespace

std::vector<std::string> DefinitionInInfo(std::string_view reply) {
  constexpr std::pair<std::string_view, std::string_view> kOptions[] = {
      {"key_type", "ON"},
      {"filter", "FILTER"},
      {"default_language", "LANGUAGE"},
      {"language_field", "LANGUAGE_FIELD"},
      {"default_score", "SCORE"},
      {"score_field", "SCORE_FIELD"}};
  const std::vector<std::string_view> info = ElementsOfInfo(reply);
  const std::vector<std::string_view> definition =
      ElementsOfInfo(ValueInInfo(info, "index_definition"));
  InfoWords words;
  for (const auto& [shown, option] : kOptions) {
    if (const std::string_view value = ValueInInfo(definition, shown); !value.empty())
      words.insert(words.end(), {std::string(option), TextInInfo(value)});
  }
  AppendCounted("PREFIX", ValueInInfo(definition, "prefixes"), words);
  AppendCounted("STOPWORDS", ValueInInfo(info, "stopwords_list"), words);
  words.emplace_back("SCHEMA");
  for (const std::string_view attribute : ElementsOfInfo(ValueInInfo(info, "attributes")))
    AppendAttribute(attribute, words);
  return words;
}

void SourceIndexes::MoveTo(const SourceAddress& address) {
  client_.MoveTo(address);
  listed_.clear();
  ReadAgain();
}

void SourceIndexes::Note(Args command) {
  const std::string name = ToLower(command[0]);
  ReadAgain();
  if (!name.contains("alias") || command.size() < 2) return;
  if (command.size() > 2) return void(aliases_[std::string(command[1])] = command[2]);
  aliases_.erase(std::string(command[1]));
  queue_.Add({WriteQueue::Write::Kind::kValue}, {"ft._aliasdelifx", command[1]});
}

void SourceIndexes::Work(Now now) {
  constexpr int64_t kAskAgainUs = 250'000;
  if (const auto answers = client_.Take(now.monotonic_us)) {
    if (!*answers) {
      ask_at_us_ = now.monotonic_us + kAskAgainUs;
      MoveTo(SourceAddress(client_.address()));
    } else {
      listed_.empty() ? OnList((**answers)[0]) : OnDefinitions(**answers);
    }
  }
  if (client_.is_asking() || now.monotonic_us < ask_at_us_ || !std::exchange(is_wanted_, false))
    return;
  client_.Try({"FT._LIST"});
}

// A source without search knows no such command.
void SourceIndexes::OnList(const FlatReply& list) {
  listed_ = list.items;
  for (const std::string& name : listed_) {
    client_.Try({"FT.INFO", name});
    client_.Try({"FT.ALIASLIST", name});
  }
  if (listed_.empty()) OnDefinitions({});
}

// All indexes are created again each time, since a flush may have dropped them here.
void SourceIndexes::OnDefinitions(const std::vector<FlatReply>& answers) {
  std::map<std::string, InfoWords> before = std::exchange(definitions_, {});
  for (size_t i = 0; i < listed_.size(); ++i) {
    const FlatReply& info = answers[2 * i];
    if (info.text.starts_with("NOPERM"))
      tally_.LeaveOut("indexes", Quoted(listed_[i]) + ": " + info.text);
    if (info.is_error) continue;  // or it has just been dropped
    definitions_[listed_[i]] = DefinitionInInfo(info.encoded);
    for (const std::string& alias : answers[2 * i + 1].items) aliases_[alias] = listed_[i];
  }
  listed_.clear();
  std::erase_if(before, [this](const auto& known) {
    const auto now = definitions_.find(known.first);
    if (now != definitions_.end() && now->second == known.second) return false;
    queue_.Add({WriteQueue::Write::Kind::kValue}, {"ft._dropindexifx", known.first});
    return true;
  });
  for (const auto& [name, words] : definitions_) Create(name, words, !before.contains(name));
  std::erase_if(aliases_, [this](const auto& alias) {
    return !is_wanted_ && !definitions_.contains(alias.second);
  });
}

void SourceIndexes::Create(const std::string& name, const InfoWords& words, bool is_new) {
  std::vector<std::string_view> command = {"ft._createifnx", name};
  command.append_range(words);
  if (const auto parsed = IndexDefinition::Parse(Args(command).subspan(2)); !parsed)
    return is_new ? tally_.LeaveOut("indexes", Quoted(name) + ": " + parsed.error()) : void();
  queue_.Add({WriteQueue::Write::Kind::kValue}, command);
  for (const auto& [alias, index] : aliases_) {
    if (index == name)
      queue_.Add({WriteQueue::Write::Kind::kValue}, {"ft.aliasupdate", alias, name});
  }
}

}  // namespace cartwheel::server
