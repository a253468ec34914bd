#include "storage/patch.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <optional>

#include "storage/varint.h"

namespace cartwheel::storage {
namespace {

constexpr size_t kPatchTail = 4;
constexpr size_t kAnchor = 16;  // so many equal bytes begin a range

size_t CommonLength(std::string_view a, std::string_view b) {
  const size_t most = std::min(a.size(), b.size());
  constexpr size_t kLongBlock = 1024;
  constexpr size_t kBlock = 32;
  size_t length = 0;
  while (length + kLongBlock <= most && std::memcmp(&a[length], &b[length], kLongBlock) == 0)
    length += kLongBlock;
  while (length + kBlock <= most && std::memcmp(&a[length], &b[length], kBlock) == 0)
    length += kBlock;
  while (length + 4 <= most && std::memcmp(&a[length], &b[length], 4) == 0) length += 4;
  while (length < most && a[length] == b[length]) ++length;
  return length;
}

// Finds the bytes of the new value in the earlier one. Most have moved as far as the bytes before
// them, or as far as the value's end. Others are searched nearby, and only a few times.
class Anchors {
 public:
  Anchors(std::string_view before, std::string_view after) : before_(before), after_(after) {}

  std::optional<size_t> Find(size_t at, bool searches) {
    for (const size_t from : {at + shift_, at + before_.size() - after_.size()}) {  // they may wrap
      if (from <= before_.size() - kAnchor && IsAt(from, at)) return Found(from, at);
    }
    if (!searches || searches_left_ == 0) return std::nullopt;
    --searches_left_;
    const size_t end = std::min(at + kNearby, before_.size() - kAnchor);
    for (size_t from = at - std::min(at, kNearby); from <= end; ++from) {
      if (IsAt(from, at)) return Found(from, at);
    }
    return std::nullopt;
  }

 private:
  static constexpr size_t kNearby = 96;
  bool IsAt(size_t from, size_t at) const {
    return std::memcmp(&before_[from], &after_[at], kAnchor) == 0;
  }
  size_t Found(size_t from, size_t at) {
    shift_ = from - at;
    return from;
  }

  std::string_view before_;
  std::string_view after_;
  size_t shift_ = 0;
  int searches_left_ = 6;
};

void AppendPiece(std::string_view fresh, size_t length, size_t from, std::string& patch) {
  const size_t size = patch.size();
  patch.resize_and_overwrite(size + fresh.size() + 3 * kMostVarintBytes, [&](char* begin, size_t) {
    char* const at = PutVarint(fresh.size(), begin + size);
    return PutVarint(from, PutVarint(length, at + fresh.copy(at, fresh.size()))) - begin;
  });
}

void BeginPatch(std::string_view before, std::string& patch) {
  patch.resize_and_overwrite(kMostVarintBytes + kPatchTail, [&](char* begin, size_t) {
    char* const at = PutVarint(before.size(), begin);
    return at + before.copy(at, kPatchTail, before.size() - kPatchTail) - begin;
  });
}

bool IsWithin(std::string_view value, size_t earliest, size_t begin, size_t bytes) {
  return begin >= earliest && begin <= value.size() && bytes <= value.size() - begin;
}

}  // namespace

bool MakePatch(std::string_view before, std::string_view after,
               std::span<const Unchanged> unchanged, std::string& patch) {
  if (before.size() < kPatchTail) return false;
  BeginPatch(before, patch);
  size_t read = 0;
  size_t done = 0;
  for (const auto& [from, to, bytes] : unchanged) {
    if (bytes == 0 || !IsWithin(before, read, from, bytes) || !IsWithin(after, done, to, bytes) ||
        before.substr(from, bytes) != after.substr(to, bytes))
      return false;
    AppendPiece(after.substr(done, to - done), bytes, from, patch);
    read = from + bytes;
    done = to + bytes;
  }
  if (patch.size() + after.size() - done >= after.size() / 2) return false;
  AppendPiece(after.substr(done), 0, 0, patch);
  return true;
}

bool MakePatch(std::string_view before, std::string_view after, std::string& patch) {
  if (before.size() < std::max(kAnchor, after.size() / 2)) return false;
  BeginPatch(before, patch);
  Anchors anchors(before, after);
  size_t done = 0;
  size_t copied = 0;
  const size_t growth = after.size() - std::min(after.size(), before.size());  // new for certain
  const auto is_worth = [&](size_t at) { return patch.size() + at - done < after.size() / 2; };
  for (size_t at = 0; at + kAnchor <= after.size() && is_worth(at);) {
    const bool searches = at - done > 3 * kAnchor && at - copied > growth + kAnchor;
    auto from = anchors.Find(at, searches);
    if (!from) {
      at += kAnchor / 2 + (at - done) / 4;  // ever faster through what is new
      continue;
    }
    for (; at > done && *from > 0 && before[*from - 1] == after[at - 1]; --at) --*from;
    const size_t length =
        CommonLength(before.substr(*from, before.size() - copied), after.substr(at));
    if (length < kAnchor) break;
    AppendPiece(after.substr(done, at - done), length, *from, patch);
    copied += length;
    done = at += length;
  }
  if (!is_worth(after.size())) return false;
  AppendPiece(after.substr(done), 0, 0, patch);
  return true;
}

bool ApplyPatch(std::string_view before, std::string_view patch, std::string& after) {
  if (before.size() < kPatchTail || TakeVarint(patch) != before.size()) return false;
  if (TakeBytes(patch, kPatchTail) != before.substr(before.size() - kPatchTail)) return false;
  after.clear();
  after.reserve(before.size() + patch.size());
  for (size_t may_copy = before.size();;) {
    const auto fresh = TakeBytes(patch, TakeVarint(patch).value_or(UINT64_MAX));
    const auto length = TakeVarint(patch);
    const auto from = TakeVarint(patch);
    if (!fresh || !length || !from || *length > may_copy || *from > before.size() - *length)
      return false;
    after.append(*fresh).append(before.substr(*from, *length));
    if (*length == 0) return patch.empty();
    may_copy -= *length;
  }
}

}  // namespace cartwheel::storage
