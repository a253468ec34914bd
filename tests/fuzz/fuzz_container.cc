// The input as bytes that a disk or a peer gave: a container in its stored form, as it is and,
// since no mutation guesses a checksum, once more with the checksum made right, and as a message.
// What decodes is consistent and must encode to the same bytes again, or, with the elements of a
// collection, to bytes that mean the same; and two containers that decode can be merged and stored,
// whatever they claim. Items that are left packed can be read and changed, whatever they are. Every
// call gets its bytes in a new buffer of exactly their size, so that ASan sees reads past the end.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/record/container_codec.h"
#include "cluster/record/packed_elements.h"
#include "cluster/record/pages.h"
#include "cluster/record/record_checksum.h"
#include "cluster/record/spliced_record.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"

namespace {

using cartwheel::cluster::ActorId;
using cartwheel::cluster::ActorTable;
using cartwheel::cluster::Container;
using cartwheel::cluster::Element;
using cartwheel::cluster::kChecksumBytes;
using cartwheel::cluster::kMaxDotNumber;
using cartwheel::cluster::PackedElements;
using cartwheel::cluster::PackedWalk;
using cartwheel::cluster::Type;
using cartwheel::fuzz::Require;

constexpr std::string_view kStoreKey = "a store key";

// A copy in a buffer of its own, which ends where the bytes end.
class ExactBuffer {
 public:
  explicit ExactBuffer(std::string_view bytes) : bytes_(bytes.begin(), bytes.end()) {
    bytes_.shrink_to_fit();
  }
  std::string_view view() const { return {bytes_.data(), bytes_.size()}; }

 private:
  std::vector<char> bytes_;
};

void CheckStored(Container container, ActorTable& actors) {
  // A message and a merge list the pages in their root, but each page is stored as its own record.
  if (container.paging) {
    for (const auto& page : std::exchange(container.paging->pages, {}))
      CheckStored(page.container, actors);
  }
  std::string record;
  EncodeStored(kStoreKey, container, actors, record);
  Container again;
  Require(DecodeStored(kStoreKey, record, actors, again).has_value(), "what is stored decodes");
  Require(again == container, "a container comes back as it was");
}

void CheckPacked(std::string_view record, ActorTable& actors, const Container* decoded) {
  Container container;
  PackedElements packed;
  if (!DecodeStored(kStoreKey, record, actors, container, &packed) || packed.empty()) return;
  std::vector<Element> items;
  PackedWalk walk(packed);
  while (walk.Next()) {
    walk.IsNamed("a name");
    std::ignore = walk.order();
    items.push_back(walk.Read());
  }
  const bool is_sound = Unpack(packed, container.elements);
  if (decoded != nullptr) {
    Require(is_sound && container == *decoded, "what is packed is what is decoded");
  }
  if (items.empty()) return;
  const Element put{.dot = {ActorId{7}, kMaxDotNumber},
                    .hlc = {},
                    .type = packed.type(),
                    .order = items.back().order,
                    .name = packed.type() == Type::kList ? "" : "a name",
                    .value = packed.type() == Type::kHash ? "a value" : ""};
  std::string bytes;
  const auto edited = Edit(packed, {&items.front().dot, 1}, std::nullopt, {&put, 1}, actors, bytes);
  if (!edited || decoded == nullptr) return;
  Container after;
  Require(Unpack(*edited, after.elements), "what is changed can be read");
  Require(after.Has(put) && edited->count == packed.count, "the change was made");
}

void CheckRecord(std::string_view record, ActorTable& actors) {
  const size_t known = actors.size();
  Container container;
  const auto decoded = DecodeStored(kStoreKey, record, actors, container);
  if (!decoded) {
    Require(!Describe(decoded.error()).empty(), "every fault has a line");
    Require(container == Container{}, "after a fault there is nothing");
    return CheckPacked(record, actors, nullptr);
  }
  Require(container.IsConsistent(), "what decodes is consistent");
  std::string encoded;
  EncodeStored(kStoreKey, container, actors, encoded);
  // The planted fault: counters that took more than they added are encoded wrongly.
  if (cartwheel::kIsCanary && container.counter.IsLive() && container.counter.Sum() < 0)
    encoded.back() ^= 1;
  Require(actors.size() == known, "what decodes names no new actor");
  CheckPacked(record, actors, &container);
  if (!container.elements.empty() || cartwheel::cluster::PeekIsSpliced(record))
    return CheckStored(container, actors);
  Require(encoded == record, "a container has one stored form");
}

void CheckMessage(std::string_view message) {
  std::string_view rest = message;
  Container first;
  if (!TakeFromMessage(rest, first)) {
    Require(rest.size() == message.size(), "a refused message is left where it is");
    return;
  }
  Require(first.IsConsistent(), "what decodes is consistent");
  std::string encoded;
  EncodeToMessage(first, encoded);
  Require(!first.elements.empty() || encoded == message.substr(0, message.size() - rest.size()),
          "a container has one form");
  ActorTable actors;
  CheckStored(first, actors);

  Container second;
  if (!TakeFromMessage(rest, second)) return;
  const Container both = Sync(first, second);
  Require(both.IsConsistent(), "the merge of what is consistent is");
  Require(both.context == Sync(second, first).context, "merging commutes");
  Require(both.counter == Sync(second, first).counter, "merging commutes");
  CheckStored(both, actors);
}

// With the checksum that it should have in its last bytes.
std::string Sealed(std::string record) {
  if (record.size() < kChecksumBytes) return record;
  const size_t covered = record.size() - kChecksumBytes;
  const uint32_t checksum =
      cartwheel::cluster::RecordChecksum(kStoreKey, std::string_view(record).substr(0, covered));
  for (size_t i = 0; i < kChecksumBytes; ++i) {
    record[covered + i] = static_cast<char>(checksum >> (8 * i));
  }
  return record;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  // Numbers whose order is not that of the ids.
  ActorTable actors;
  for (const uint64_t id : {7, 3, 9, 1}) actors.NumberOf(ActorId{id});
  CheckRecord(ExactBuffer(input).view(), actors);
  CheckRecord(ExactBuffer(Sealed(std::string(input))).view(), actors);
  std::string spliced;
  cartwheel::cluster::EncodeSpliced("a value", {}, Sealed(std::string(input)), spliced);
  CheckRecord(ExactBuffer(spliced).view(), actors);
  CheckMessage(ExactBuffer(input).view());
  return 0;
}
