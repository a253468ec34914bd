#include "cluster/replica/team_store.h"

#include <array>
#include <utility>

#include "cluster/record/record_checksum.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kTeamPrefix = "team";
constexpr uint8_t kTeamFormat = 1;
// A longer text is stored in pieces. An entry stays open for two or three turns, and the head is
// written in each turn, so a text in the head is written several times.
constexpr size_t kMostBytesInHead = 384;
constexpr size_t kMostBytesInPiece = 64UL << 20;

}  // namespace

TeamStore::TeamStore(storage::Engine& engine, const TeamId& team)
    : engine_(engine), key_(kTeamPrefix) {
  ByteWriter key(key_);
  key.U8(static_cast<uint8_t>(team.size()));
  for (const NodeId owner : team) key.Name(owner);
}

std::vector<TeamId> TeamStore::List(storage::Engine& engine) {
  std::vector<TeamId> teams;
  const auto cursor = engine.NewCursor(storage::Keyspace::kMeta);
  for (cursor->Seek(kTeamPrefix); cursor->Valid() && cursor->key().starts_with(kTeamPrefix);
       cursor->Next()) {
    ByteReader key(cursor->key().substr(kTeamPrefix.size()));
    TeamId team;
    for (uint8_t left = key.U8(); left > 0; --left) team.push_back(key.Name<NodeId>());
    if (key.ok() && key.empty()) teams.push_back(std::move(team));
  }
  return teams;
}

std::string TeamStore::KeyOf(uint32_t slot) const {
  std::string key = key_;
  ByteWriter(key).Little<4>(slot);
  return key;
}

// ---- loading

std::optional<TeamStore::Loaded> TeamStore::Load() {
  start_ = 0;
  entries_.clear();
  images_.clear();
  used_slots_.clear();
  const auto head = engine_.Get(storage::Keyspace::kMeta, key_);
  if (!head) return std::nullopt;
  if (Loaded loaded; Parse(std::string(*head), loaded)) return loaded;
  Erase();
  return Loaded{.log = {.has_lost_data = true}};
}

bool TeamStore::Parse(std::string_view head, Loaded& out) {
  ByteReader sealed(head);
  const std::string_view covered = sealed.Take(head.size() - kChecksumBytes);
  if (sealed.Little<kChecksumBytes>() != RecordChecksum(key_, covered)) return false;
  ByteReader in(covered);
  in.Require(in.U8() == kTeamFormat);
  LogState& state = out.log;
  uint64_t unused = 0;
  for (uint64_t* const field :
       {&out.losses, &state.promised, &unused, &state.inherited_term, &state.sealed_epoch,
        &state.log.term, &state.log.start, &state.applied})
    *field = in.Varint();
  state.has_lost_data = in.Flag();
  start_ = state.log.start;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    state.log.entries.push_back(TakeText(in, entries_.emplace_back()));
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    KeptImages& kept = images_.emplace_back(KeptImages{in.Varint(), {}});
    out.images.push_back({kept.index, {.bytes = TakeText(in, kept.text), .keys = {}}});
  }
  return in.ok() && in.empty() && state.log.start <= state.applied &&
         state.applied <= state.log.end() && state.log.term <= state.promised;
}

std::string TeamStore::TakeText(ByteReader& in, Text& text) {
  uint64_t left = in.Varint();
  if (left == 0) return text.bytes = in.Bytes();
  std::string bytes;
  for (; left > 0 && in.ok(); --left) {
    const Piece piece{static_cast<uint32_t>(in.Varint()),
                      static_cast<uint32_t>(in.Little<kChecksumBytes>())};
    const std::string_view stored =
        engine_.Get(storage::Keyspace::kMeta, KeyOf(piece.slot)).value_or("");
    in.Require(RecordChecksum(key_, stored) == piece.checksum);
    bytes += stored;
    text.pieces.push_back(piece);
    used_slots_.insert(piece.slot);
  }
  return bytes;
}

// ---- storing

void TeamStore::Erase() {
  constexpr size_t kLongerThanSlot = 5;
  engine_.DeleteRange(storage::Keyspace::kMeta, key_, key_ + std::string(kLongerThanSlot, '\xFF'));
  entries_.clear();
  images_.clear();
  used_slots_.clear();
}

// Returns the bytes as a Text, and stores long ones as pieces. A piece takes the lowest free slot
// number, so the same few keys are used again and the engine has few keys to flush.
TeamStore::Text TeamStore::Keep(std::string_view bytes) {
  Text text;
  if (bytes.size() <= kMostBytesInHead) return {.bytes = std::string(bytes), .pieces = {}};
  uint32_t slot = 0;
  for (size_t at = 0; at < bytes.size(); at += kMostBytesInPiece) {
    while (!used_slots_.insert(slot).second) ++slot;
    const std::string_view piece = bytes.substr(at, kMostBytesInPiece);
    engine_.PutRemains(storage::Keyspace::kMeta, KeyOf(slot), piece);
    text.pieces.push_back({slot, RecordChecksum(key_, piece)});
  }
  return text;
}

void TeamStore::Drop(const Text& text) {
  for (const Piece& piece : text.pieces) {
    engine_.Delete(storage::Keyspace::kMeta, KeyOf(piece.slot));
    used_slots_.erase(piece.slot);
  }
}

void TeamStore::ForgetEntries() {
  for (; !entries_.empty(); entries_.pop_front()) Drop(entries_.front());
}

void TeamStore::ForgetImages() {
  for (; !images_.empty(); images_.pop_front()) Drop(images_.front().text);
}

LogIndex TeamStore::KeepEntriesAfter(LogIndex start) {
  for (; start_ < start && !entries_.empty(); ++start_, entries_.pop_front())
    Drop(entries_.front());
  start_ = start;
  return start_ + entries_.size();
}

void TeamStore::Append(const Text& text, ByteWriter& out) {
  out.Varint(text.pieces.size());
  if (text.pieces.empty()) out.Bytes(text.bytes);
  for (const Piece& piece : text.pieces)
    out.Varint(piece.slot).Little<kChecksumBytes>(piece.checksum);
}

void TeamStore::Stage(const LogState& log, uint64_t losses, const std::deque<EntryImages>& images) {
  const LogIndex first = images.empty() ? UINT64_MAX : images.front().index;
  for (; !images_.empty() && images_.front().index < first; images_.pop_front())
    Drop(images_.front().text);
  for (size_t i = images_.size(); i < images.size(); ++i)
    images_.push_back({images[i].index, Keep(images[i].taken.bytes)});

  const std::array<uint64_t, 8> numbers = {
      losses,           log.promised, log.promised,  log.inherited_term,
      log.sealed_epoch, log.log.term, log.log.start, log.applied};
  head_.assign(1, static_cast<char>(kTeamFormat));
  head_.resize_and_overwrite(1 + numbers.size() * kMaxVarintBytes, [&](char* head, size_t) {
    char* at = head + 1;
    for (const uint64_t number : numbers) at = PutVarint(number, at);
    return at - head;
  });
  ByteWriter out(head_);
  out.U8(log.has_lost_data ? 1 : 0).Varint(entries_.size());
  for (const Text& entry : entries_) Append(entry, out);
  out.Varint(images_.size());
  for (const KeptImages& kept : images_) Append(kept.text, out.Varint(kept.index));
  out.Little<kChecksumBytes>(RecordChecksum(key_, head_));
  engine_.PutRemains(storage::Keyspace::kMeta, key_, head_);
}

}  // namespace cartwheel::cluster
