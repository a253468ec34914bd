// The mark that a store keeps of the last run that used it. A run is one process, from its start to
// its end. The next run learns from the mark whether the data are as the last run left them.
//
// A killed process loses no commit, because the kernel has the data. Commits that are not synced
// yet are lost only if the kernel or the power fails. So commits may be missing if the last run did
// not end cleanly, the machine has rebooted since, and appendfsync was not always. They may also be
// missing in a copy of the directory, because the original may have taken more writes.
//
// Data that look complete may still be an older state, as on a cloned disk. The numbers of their
// next writes have then been used for other writes already, and clients' contexts name those. So a
// run takes new actors unless it can prove that it continues where the last run ended.
//
// The mark that a run has begun must be on the disk before anybody sees a commit of that run.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/run.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

struct RunMark {
  std::string boot_id;          // identifies the boot of the kernel under which the run took place
  bool always_durable = false;  // whether each commit was on the disk before anybody saw it
  bool ended = false;           // whether the run ended cleanly, with all its commits on the disk
  Run run{};                    // the run's number and nonce; both are 0 in a mark of format 1
  // Tells the data directory from a copy of it (storage/birthmark.h). Empty if the directory has
  // none.
  std::string birthmark{};

  bool operator==(const RunMark&) const = default;
};

// Encodes the mark as: u8 format (2), u8 flags (1: always durable, 2: ended), u64 run number, u64
// nonce, varint length and bytes of the birthmark, the boot id, u32 checksum. Format 1 has no run
// number, nonce or birthmark.
std::string EncodeRunMark(const RunMark& mark);
// Accepts any bytes. Returns nullopt if they are damaged or have an unknown format.
std::optional<RunMark> DecodeRunMark(std::string_view bytes);
// Returns the store's mark, or nullopt if the store has no mark or the mark cannot be decoded.
std::optional<RunMark> LoadRunMark(storage::Engine& engine);
inline constexpr std::string_view kRunKey = "run";  // the mark's key in the keyspace kMeta

// What a process knows of its own run when it starts.
struct RunStart {
  // Identifies the kernel's present boot. It is empty for a store that ends with its process, and
  // so is new at each start.
  std::string boot_id{};
  uint64_t nonce = 0;       // a random number that identifies this run
  std::string birthmark{};  // the birthmark that the directory has been given for this run
  // Whether the directory has the birthmark that the last run stored. If not, it is a copy.
  bool is_original = true;
  // Whether the log ended with bytes that could not be read. A crash leaves such bytes, but so does
  // damage to the last commits.
  bool has_torn_log = false;
};

enum class Past : uint8_t {
  kGoesOn,    // the data are as the last run left them
  kMayBeOld,  // no loss is known, but the data may be an older state, as on a cloned disk
  kMayLack,   // commits that others have seen may be missing
};
// Judges the data that this run has found. `stored` is the encoded mark of the last run, or nullopt
// if the store has no mark. A damaged mark gives kMayLack.
Past PastOf(std::optional<std::string_view> stored, const RunStart& start);

}  // namespace cartwheel::cluster
