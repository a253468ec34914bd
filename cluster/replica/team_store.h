// Stores a team's log, and the before-images of its open entries, on an owner's disk. Both change
// in the same batch as the records that they concern, and are written on a full disk too.
//
// One value, the head, is written again at each change. It contains short entries and images
// directly. A long one is written only once, as pieces under keys of their own. A "text" is the
// bytes of an entry or of its images. A "slot" here is the number of a piece, not a slot of keys.
//
//   "team" u8 number of owners, for each: u64 id       the key of the head, whose value is:
//       u8 format, varint each: losses, promised, promised again (not read), inherited term, sealed
//       epoch, term of the log, start, applied; u8 has lost data; varint number of entries, for
//       each a text; varint number of images, for each: varint index, a text; u32 checksum
//       a text: varint number of pieces; if 0: bytes; else for each: varint slot, u32 checksum
//   the key of the head, then u32 slot                 the key of a piece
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

// The before-images of the changes that were made up to the log entry `index`. They are needed
// until that entry is chosen.
struct EntryImages {
  LogIndex index = 0;
  BeforeImages::Taken taken;
};

class TeamStore {
 public:
  struct Loaded {
    LogState log;
    uint64_t losses = 0;  // the value of Vnodes::losses() when the log was stored
    std::deque<EntryImages> images{};
  };

  // `engine` outlives the TeamStore.
  TeamStore(storage::Engine& engine, const TeamId& team);

  static std::vector<TeamId> List(storage::Engine& engine);

  // Returns the stored log and images, or nullopt if nothing is stored. If they are damaged, it
  // erases them and returns an empty log whose `has_lost_data` is true.
  std::optional<Loaded> Load();
  void Erase();

  // ---- the next three functions decide which entries the next call of Stage stores

  // Drops all entries that were added or loaded. Call it when the log's entries have been replaced.
  void ForgetEntries();
  // Drops the entries up to and including the index `start`. Returns the index of the last entry
  // that is left, or `start` if none is left.
  LogIndex KeepEntriesAfter(LogIndex start);
  void AddEntry(std::string_view entry) { entries_.push_back(Keep(entry)); }

  // Puts the head into the engine's batch. Since the last call, `images` may only have lost
  // elements at its front and gained elements at its end.
  void Stage(const LogState& log, uint64_t losses, const std::deque<EntryImages>& images);
  // Drops all images that were staged or loaded.
  void ForgetImages();

 private:
  struct Piece {
    uint32_t slot;
    uint32_t checksum;
  };
  struct Text {
    std::string bytes;  // the text itself, if `pieces` is empty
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
  std::deque<Text> entries_;  // the entries from the index `start_` + 1 on
  std::deque<KeptImages> images_;
  std::set<uint32_t> used_slots_;
  std::string head_;  // scratch, reused
};

}  // namespace cartwheel::cluster
