// What an owner keeps of one team on its disk: the log, and the before-images of its open entries.
// These change in the same batch as the records that they concern, and on a full disk too.
//
// The head is written whenever anything changes. It has the short entries and images itself. Long
// ones are written once, in pieces of their own.
//
//   "team" u8 number of owners, of each: u64 id        the head:
//       u8 format, varint each: losses, promised, promised to the log, inherited term, sealed
//       epoch, term of the log, start, applied; u8 has lost data; varint number of entries, of
//       each a text; varint number of images, of each: varint index, a text; u32 checksum
//       a text: varint number of pieces; with none: bytes; else of each: varint slot, u32 checksum
//   the same, then u32 slot                            a piece
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/replica/open_keys.h"
#include "cluster/ring/team_table.h"
#include "cluster/team/team_log.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

// The before-images of the changes up to an entry. They are needed until that entry is chosen.
struct EntryImages {
  LogIndex index = 0;
  BeforeImages::Taken taken;
};

class TeamStore {
 public:
  struct Loaded {
    LogState log;
    uint64_t losses = 0;  // Vnodes::losses when it was stored
    std::deque<EntryImages> images{};
  };

  // `engine` outlives the TeamStore.
  TeamStore(storage::Engine& engine, const TeamId& team);

  static std::vector<TeamId> List(storage::Engine& engine);

  // Returns nullopt if nothing is stored. A log that is damaged is empty, and has lost data.
  std::optional<Loaded> Load();
  void Erase();

  // ---- these three say what the next Stage stores

  // Drops all entries that were added or loaded, since the log has other ones now.
  void ForgetEntries();
  // Drops the entries up to `start`. Returns the index of the last entry left, or else `start`.
  LogIndex KeepEntriesAfter(LogIndex start);
  void AddEntry(std::string_view entry) { entries_.push_back(Keep(entry)); }

  // `images` differs from the last call only by those that have left its front or joined its end.
  void Stage(const LogState& log, uint64_t losses, const std::deque<EntryImages>& images);
  // Drops all images that were staged or loaded.
  void ForgetImages();

 private:
  struct Piece {
    uint32_t slot;
    uint32_t checksum;
  };
  struct Text {
    std::string bytes;  // if it has no pieces
    std::vector<Piece> pieces;
  };
  struct KeptImages {
    LogIndex index;
    Text text;
  };

  std::string KeyOf(uint32_t slot) const;
  Text Keep(std::string_view bytes);
  void Drop(const Text& text);
  static void Append(const Text& text, ByteWriter& out);
  std::string TakeText(ByteReader& in, Text& text);
  bool Parse(std::string_view head, Loaded& out);

  storage::Engine& engine_;
  std::string key_;
  LogIndex start_ = 0;
  std::deque<Text> entries_;  // behind start_
  std::deque<KeptImages> images_;
  std::set<uint32_t> used_slots_;
  std::string head_;  // scratch, reused
};

}  // namespace cartwheel::cluster
