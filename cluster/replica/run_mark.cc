#include "cluster/replica/run_mark.h"

#include "cluster/base/byte_fields.h"
#include "cluster/record/record_checksum.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr uint8_t kMarkFormat = 2;
constexpr uint8_t kFormatWithoutRun = 1;
constexpr uint8_t kAlwaysDurable = 1;
constexpr uint8_t kEnded = 2;

}  // namespace

std::string EncodeRunMark(const RunMark& mark) {
  std::string out;
  ByteWriter(out)
      .U8(kMarkFormat)
      .U8((mark.always_durable ? kAlwaysDurable : 0) | (mark.ended ? kEnded : 0))
      .U64(mark.run.number)
      .U64(mark.run.nonce)
      .Bytes(mark.birthmark);
  out += mark.boot_id;
  ByteWriter(out).Little<kChecksumBytes>(RecordChecksum({}, out));
  return out;
}

std::optional<RunMark> DecodeRunMark(std::string_view bytes) {
  if (bytes.size() < kChecksumBytes) return std::nullopt;
  const std::string_view covered = bytes.substr(0, bytes.size() - kChecksumBytes);
  const uint64_t stored = LoadLittle<kChecksumBytes>(covered.data() + covered.size());
  if (stored != RecordChecksum({}, covered)) return std::nullopt;
  ByteReader in(covered);
  const uint8_t format = in.U8();
  const uint8_t flags = in.U8();
  in.Require(format == kMarkFormat || format == kFormatWithoutRun);
  in.Require(flags <= (kAlwaysDurable | kEnded));
  RunMark mark{.boot_id = {},
               .always_durable = (flags & kAlwaysDurable) != 0,
               .ended = (flags & kEnded) != 0};
  if (format == kMarkFormat) {
    mark.run.number = in.U64();
    mark.run.nonce = in.U64();
    mark.birthmark = in.Bytes();
  }
  if (!in.ok()) return std::nullopt;
  mark.boot_id = in.Rest();
  return mark;
}

std::optional<RunMark> LoadRunMark(storage::Engine& engine) {
  const auto stored = engine.Get(storage::Keyspace::kMeta, kRunKey);
  return stored ? DecodeRunMark(*stored) : std::nullopt;
}

Past PastOf(std::optional<std::string_view> stored, const RunStart& start) {
  // Without a mark, either nobody has seen a commit of this store yet, or the store was written by
  // an early version that could not have peers.
  if (!stored) return Past::kGoesOn;
  const auto mark = DecodeRunMark(*stored);
  if (!mark) return Past::kMayLack;
  const bool is_same_boot = mark->boot_id == start.boot_id;
  const bool is_copy = !mark->birthmark.empty() && !start.is_original;
  if (is_copy && !IsPlanted(Mutation::kTrustsCopies)) return Past::kMayLack;
  if (is_same_boot && start.has_torn_log) return Past::kMayLack;
  if (!is_same_boot && !mark->ended && !mark->always_durable) return Past::kMayLack;
  const bool is_proven = is_same_boot && !mark->birthmark.empty();
  return is_proven ? Past::kGoesOn : Past::kMayBeOld;
}

}  // namespace cartwheel::cluster
