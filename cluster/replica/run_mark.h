// What a store says of the run (one process, from start to end) that used it last. The next run
// learns from this mark whether it finds the data as that run left them.
//
// A process that is killed loses nothing that it committed: the kernel has it. Only with the kernel
// itself, or the power, commits go that were not yet forced to the disk. So a run that did not end
// in order, under another boot of the kernel, without appendfsync always, may have lost some. So
// has a copy of the directory that is put in its place, or started beside it: the original went on.
//
// Data that lack nothing may be those of an earlier time all the same, as a cloned disk holds them.
// The numbers of their next writes have been given to others then, and clients' contexts name them.
// So a run that cannot prove that it goes on where the last one ended writes as another actor.
//
// The mark of a run that began has to be on the disk before anybody sees one of its commits.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/base/run.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

struct RunMark {
  std::string boot_id;          // of the kernel it ran under
  bool always_durable = false;  // all through it no commit was seen before it was on the disk
  bool ended = false;           // in order, and all of it is on the disk
  Run run{};                    // 0 in a mark of format 1
  std::string birthmark{};      // of the directory (storage/birthmark.h); empty: it has none

  bool operator==(const RunMark&) const = default;
};

// u8 format 2, u8 flags (1 always durable, 2 ended), u64 number, u64 nonce, varint length and
// birthmark, the boot id, u32 checksum. Format 1 had neither run nor birthmark.
std::string EncodeRunMark(const RunMark& mark);
// Never trusts the bytes.
std::optional<RunMark> DecodeRunMark(std::string_view bytes);
// nullopt: the store has none that can be read.
std::optional<RunMark> LoadRunMark(storage::Engine& engine);
inline constexpr std::string_view kRunKey = "run";  // in kMeta

// What a process knows of its own run when it starts.
struct RunStart {
  // Of the kernel's present boot. Empty: the store lives no longer than its process, and is new.
  std::string boot_id{};
  uint64_t nonce = 0;       // of the run
  std::string birthmark{};  // that the directory has been given for this run
  // The directory has the birthmark of the run before, so it is no copy.
  bool is_original = true;
  // The log ended with bytes that could not be read. A crash leaves such bytes, but so does damage
  // to the last commits.
  bool has_torn_log = false;
};

enum class Past : uint8_t {
  kGoesOn,    // the data are as the last run left them
  kMayBeOld,  // they lack nothing that this machine knows of, but may be of an earlier time
  kMayLack,   // commits that others have seen may be missing
};
// `stored` is the mark of the run before, if any. A damaged mark gives kMayLack.
Past PastOf(std::optional<std::string_view> stored, const RunStart& start);

}  // namespace cartwheel::cluster
