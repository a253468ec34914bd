#include "server/features/search/shared_indexes.h"

#include <utility>

#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kIndexPrefix = "index:";
constexpr char kOfIndex = 'i';
constexpr char kOfAlias = 'a';
constexpr uint8_t kFormatOfIndex = 1;

std::string EncodeIndexRecord(const LatestValue& record) {
  std::string bytes;
  cluster::ByteWriter(bytes)
      .U8(kFormatOfIndex)
      .U64(record.time_ms)
      .Name(record.node)
      .U8(record.is_deleted ? 1 : 0)
      .Bytes(record.value);
  return bytes;
}

std::optional<LatestValue> DecodeIndexRecord(const std::string& name, std::string_view bytes) {
  cluster::ByteReader in(bytes);
  in.Require(in.U8() == kFormatOfIndex && !name.empty());
  LatestValue record{name, in.U64(), in.Name<cluster::NodeId>(), in.Flag(),
                     std::string(in.Bytes())};
  if (in.ok()) return record;
  LogWarning("the stored index or alias " + Quoted(name) + " is damaged, or of a later release");
  return std::nullopt;
}

}  // namespace

SharedIndexes::SharedIndexes(storage::Engine& engine, Member& member, Indexer& indexer)
    : engine_(engine), member_(member), indexer_(indexer) {
  Load();
  for (const auto& [name, named] : indexer_.all()) named->is_of_start = true;
}

void SharedIndexes::Load() {
  register_.Load(engine_, kIndexPrefix, DecodeIndexRecord);
  for (const auto& [name, record] : told_) register_.Merge(record);
  std::vector<std::string> unknown;
  for (const auto& [name, named] : indexer_.all()) {
    if (register_.Find(kOfIndex + name) == nullptr) unknown.push_back(name);
  }
  for (const std::string& name : unknown) indexer_.Drop(name);
  for (const auto& [name, record] : register_.all()) Follow(record);
}

void SharedIndexes::Follow(const LatestValue& record) {
  if (!record.name.starts_with(kOfIndex)) return;
  const std::string_view name = std::string_view(record.name).substr(1);
  const IndexVersion version{record.time_ms, record.node};
  if (record.is_deleted) return indexer_.Drop(name);
  if (indexer_.Find(name, version) == nullptr) indexer_.Define(name, version, record.value);
}

NamedIndex* SharedIndexes::Resolve(std::string_view name) const {
  if (NamedIndex* const named = indexer_.Find(name)) return named;
  return IsAlias(name) ? indexer_.Find(register_.Find(kOfAlias + std::string(name))->value)
                       : nullptr;
}

bool SharedIndexes::IsAlias(std::string_view name) const {
  const LatestValue* const alias = register_.Find(kOfAlias + std::string(name));
  return alias != nullptr && !alias->is_deleted;
}

std::map<std::string_view, std::string_view> SharedIndexes::Aliases() const {
  std::map<std::string_view, std::string_view> aliases;
  for (const auto& [name, record] : register_.all()) {
    if (name.starts_with(kOfAlias) && !record.is_deleted)
      aliases.emplace(std::string_view(name).substr(1), record.value);
  }
  return aliases;
}

// ---- a client's changes

void SharedIndexes::Define(std::string_view name, std::string words, Now now) {
  Change(kOfIndex + std::string(name), std::move(words), now);
}

void SharedIndexes::Drop(std::string_view name, Now now) {
  for (const auto& [alias, index] : Aliases()) {
    if (index == name) SetAlias(alias, std::nullopt, now);
  }
  Change(kOfIndex + std::string(name), std::nullopt, now);
}

void SharedIndexes::SetAlias(std::string_view alias, std::optional<std::string_view> index,
                             Now now) {
  Change(kOfAlias + std::string(alias), std::optional<std::string>(index), now);
}

void SharedIndexes::Change(std::string name, std::optional<std::string> value, Now now) {
  const LatestValue changed{name, register_.NextTime(now.unix_ms()), member_.self(), !value,
                            std::move(value).value_or("")};
  register_.Put(changed);
  changed_.insert(std::move(name));
  Follow(changed);
  Store();
}

void SharedIndexes::Store() {
  register_.Stage(kIndexPrefix, [this](const std::string& key, const LatestValue& record) {
    engine_.Put(storage::Keyspace::kMeta, key, EncodeIndexRecord(record));
  });
  register_.MarkStored();
  has_staged_ = true;
  member_.NoteChange();
}

// What other nodes have told holds after a failed commit too, and Inspect stores it.
std::vector<cluster::NodeId> SharedIndexes::Committed(bool has_failed, uint64_t question) {
  has_staged_ = false;
  const std::set<std::string> changed = std::exchange(changed_, {});
  std::vector<cluster::NodeId> told;
  if (has_failed) return Load(), told;
  told_.clear();
  for (const auto& [peer, since_ms] : member_.links()) {
    for (const std::string& name : changed) {
      const bool is_last = name == *changed.rbegin();
      if (SendSearchMessage(member_, peer,
                            TellDefinition{*register_.Find(name), is_last ? question : 0}) &&
          is_last)
        told.push_back(peer);
    }
  }
  return told;
}

// ---- other nodes

void SharedIndexes::On(cluster::NodeId from, const TellDefinition& told) {
  if (told.question != 0) SendSearchMessage(member_, from, DefinitionKnown{told.question});
  if (told.record.name.empty() || !register_.Merge(told.record)) return;
  told_.insert_or_assign(told.record.name, told.record);
  Follow(told.record);
  Store();
  for (const auto& [peer, since_ms] : member_.links()) {
    if (peer != from) SendSearchMessage(member_, peer, TellDefinition{told.record});
  }
}

void SharedIndexes::TellAll(cluster::NodeId peer) const {
  for (const auto& [name, record] : register_.all()) {
    if (!changed_.contains(name)) SendSearchMessage(member_, peer, TellDefinition{record});
  }
}

void SharedIndexes::Inspect() {
  if (!told_.empty() && engine_.HasRoom()) Store();
  if (std::exchange(have_all_known_, AllKnowSearch(member_)) || !have_all_known_) return;
  for (const auto& [peer, since_ms] : member_.links()) TellAll(peer);
}

}  // namespace cartwheel::server
