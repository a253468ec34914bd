#include "server/ops/restored_collection.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/ops/intset.h"
#include "server/ops/listpack.h"
#include "server/ops/payload_budget.h"
#include "server/ops/redis_dump.h"
#include "server/ops/ziplist.h"
#include "server/ops/zipmap.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using cluster::Type;

constexpr size_t kLargestPack = 1UL << 30;  // Redis makes no larger ones

Type CollectionTypeOf(RdbObject object) {
  switch (object) {
    case RdbObject::kList:
    case RdbObject::kListZiplist:
    case RdbObject::kListOfZiplists:
    case RdbObject::kListOfListpacks: return Type::kList;
    case RdbObject::kSet:
    case RdbObject::kSetIntset:
    case RdbObject::kSetListpack: return Type::kSet;
    case RdbObject::kSortedSet:
    case RdbObject::kSortedSetOfTexts:
    case RdbObject::kSortedSetZiplist:
    case RdbObject::kSortedSetListpack: return Type::kSortedSet;
    default: return Type::kHash;
  }
}

double ParseDumpedScore(std::string_view text) {
  double score = 0;
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, score);
  const bool whole = parsed.ec == std::errc() && parsed.ptr == end;
  return whole ? score : std::numeric_limits<double>::quiet_NaN();
}

// A length and text, or a byte that stands for what has no digits.
double ReadScoreText(RdbReader& in) {
  const uint8_t length = in.U8();
  switch (length) {
    case 253: return std::numeric_limits<double>::quiet_NaN();
    case 254: return std::numeric_limits<double>::infinity();
    case 255: return -std::numeric_limits<double>::infinity();
    default: return ParseDumpedScore(in.Take(length));
  }
}

// Reads a collection in one of its forms. A fault is one of `in`, which then gives nothing more.
class DumpedReader {
 public:
  DumpedReader(Type type, RdbReader& in, size_t max_string_bytes)
      : in_(in),
        max_string_bytes_(max_string_bytes),
        payload_bytes_(in.left() + 1),
        elements_(cluster::ElementsChange::Replacing(type)) {}

  void Read(RdbObject object);
  std::expected<cluster::ElementsChange, std::string_view> Finish();

 private:
  using Unpack = bool (*)(std::string_view, const EachEntry&);

  // Calls `read` as often as the length says that comes first.
  template <typename ReadOne>
  void Repeat(ReadOne read) {
    for (uint64_t left = in_.Length(); left > 0 && in_.ok(); --left) read();
  }
  std::string String() { return Counted(in_.String(max_string_bytes_)); }
  std::string Counted(std::string string) {
    budget_.Count(0, string.size());
    in_.Require(budget_.FitsIn(payload_bytes_));
    return string;
  }
  void Packed(Unpack unpack);
  void ListNode();
  void ExpiringListpack();

  // Takes the texts of items one after the other: names, and what belongs to them.
  bool Add(std::string_view text);
  bool AddItem(const cluster::Item& item);
  bool ExpireLast(uint64_t at_ms);
  bool HasDuplicates() const;

  RdbReader& in_;
  size_t max_string_bytes_;
  size_t payload_bytes_;  // with the byte of the type
  PayloadBudget budget_;
  cluster::ElementsChange elements_;
  std::string name_;
  bool has_name_ = false;  // the value or score of `name_` comes next
};

void DumpedReader::Read(RdbObject object) {
  switch (object) {
    case RdbObject::kList:
    case RdbObject::kSet: return Repeat([&] { in_.Require(Add(String())); });
    case RdbObject::kHash: return Repeat([&] { in_.Require(Add(String()) && Add(String())); });
    case RdbObject::kSortedSetOfTexts:
    case RdbObject::kSortedSet:
      return Repeat([&] {
        const std::string member = String();
        const double score =
            object == RdbObject::kSortedSet ? std::bit_cast<double>(in_.U64()) : ReadScoreText(in_);
        in_.Require(AddItem({.name = member, .score = score}));
      });
    case RdbObject::kListOfZiplists: return Repeat([&] { Packed(ReadZiplist); });
    case RdbObject::kListOfListpacks: return Repeat([&] { ListNode(); });
    case RdbObject::kHashExpiringInValkey:
      return Repeat([&] {
        in_.Require(Add(String()) && Add(String()));
        if (const uint64_t at_ms = in_.U64(); at_ms != UINT64_MAX)
          in_.Require(ExpireLast(std::max<uint64_t>(at_ms, 1)));
      });
    case RdbObject::kHashExpiring:
      return Repeat([&, first_ms = in_.U64()] {
        const uint64_t behind_first = in_.Length();
        in_.Require(Add(String()) && Add(String()));
        if (behind_first != 0) in_.Require(ExpireLast(first_ms + behind_first - 1));
      });
    case RdbObject::kHashExpiringListpack: return ExpiringListpack();
    case RdbObject::kHashZipmap: return Packed(ReadZipmap);
    case RdbObject::kSetIntset: return Packed(ReadIntset);
    case RdbObject::kListZiplist:
    case RdbObject::kSortedSetZiplist:
    case RdbObject::kHashZiplist: return Packed(ReadZiplist);
    case RdbObject::kSetListpack:
    case RdbObject::kSortedSetListpack:
    case RdbObject::kHashListpack: return Packed(ReadListpack);
    default: return in_.Fail();
  }
}

void DumpedReader::Packed(Unpack unpack) {
  const std::string bytes = Counted(in_.String(kLargestPack));
  in_.Require(unpack(bytes, [this](std::string_view text) { return Add(text); }));
}

void DumpedReader::ListNode() {
  const uint64_t kind = in_.Length();
  if (kind == kListpackNode) return Packed(ReadListpack);
  const std::string element = String();
  in_.Require(kind == kPlainNode && !element.empty() && Add(element));
}

// Fields, values and times in turn; the time 0 says that the field stays.
void DumpedReader::ExpiringListpack() {
  in_.U64();  // the time at which the first field expires
  const std::string bytes = Counted(in_.String(kLargestPack));
  uint64_t texts = 0;
  in_.Require(ReadListpack(bytes, [&](std::string_view text) {
    if (++texts % 3 != 0) return Add(text);
    const std::optional<int64_t> time = ParseInteger(text);
    return time >= 0 && ExpireLast(static_cast<uint64_t>(*time));
  }));
  in_.Require(texts % 3 == 0);
}

bool DumpedReader::Add(std::string_view text) {
  if (elements_.type == Type::kList) return AddItem({.value = text});
  if (elements_.type == Type::kSet) return AddItem({.name = text});
  has_name_ = !has_name_;
  if (has_name_) {
    name_ = text;
    return true;
  }
  if (elements_.type == Type::kHash) return AddItem({.name = name_, .value = text});
  return AddItem({.name = name_, .score = ParseDumpedScore(text)});
}

bool DumpedReader::AddItem(const cluster::Item& item) {
  if (std::max(item.name.size(), item.value.size()) > max_string_bytes_) return false;
  budget_.Count(1, 0);
  if (!in_.ok() || std::isnan(item.score) || !budget_.FitsIn(payload_bytes_)) return false;
  elements_.Append(item);
  return true;
}

// A time beyond what can be stored is as good as the last one.
bool DumpedReader::ExpireLast(uint64_t at_ms) {
  if (!in_.ok() || at_ms > INT64_MAX) return false;
  elements_.puts.back().expire_at = std::min(static_cast<int64_t>(at_ms), cluster::kMaxExpireAt);
  return true;
}

// By sorting: names that a client has chosen can be slow in a table of hashes. Their hashes only
// save most comparisons of the names.
bool DumpedReader::HasDuplicates() const {
  if (elements_.type == Type::kList) return false;
  std::vector<std::pair<uint64_t, std::string_view>> names;
  names.reserve(elements_.puts.size());
  for (const auto& put : elements_.puts)
    names.emplace_back(cluster::ScanPlaceOfItem(put.name), put.name);
  std::ranges::sort(names);
  return std::ranges::adjacent_find(names) != names.end();
}

std::expected<cluster::ElementsChange, std::string_view> DumpedReader::Finish() {
  if (!budget_.FitsIn(payload_bytes_)) return std::unexpected(kDumpTooManyItems);
  const bool at_end = in_.ok() && in_.empty() && !has_name_;
  if (!at_end || elements_.puts.empty() || HasDuplicates()) return std::unexpected(kDumpBadFormat);
  return std::move(elements_);
}

}  // namespace

std::expected<cluster::ElementsChange, std::string_view> ReadDumped(RdbObject object, RdbReader& in,
                                                                    size_t max_string_bytes) {
  DumpedReader reader(CollectionTypeOf(object), in, max_string_bytes);
  reader.Read(object);
  return reader.Finish();
}

}  // namespace cartwheel::server
