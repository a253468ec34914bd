#include "storage/gaps.h"

#include <iterator>
#include <utility>

namespace cartwheel::storage {
namespace {

// Of two ends, of which "" is behind all others.
bool IsBefore(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty()) return !a.empty();
  return KeyOrder()(a, b);
}

}  // namespace

Gaps::Ends::const_iterator Gaps::Find(std::string_view key) const {
  auto gap = gaps_.upper_bound(key);
  if (gap == gaps_.begin()) return gaps_.end();
  --gap;
  return gap->second.empty() || KeyOrder()(key, gap->second) ? gap : gaps_.end();
}

const std::string* Gaps::EndOf(std::string_view key) const {
  const auto gap = Find(key);
  return gap == gaps_.end() ? nullptr : &gap->second;
}

void Gaps::Learn(std::string_view begin, std::string_view end) {
  std::string first(begin);
  std::string last(end);
  auto gap = gaps_.upper_bound(begin);
  if (gap != gaps_.begin()) {
    const auto before = std::prev(gap);
    if (!IsBefore(before->second, begin)) gap = before;
  }
  // Those that it overlaps or touches are one with it.
  while (gap != gaps_.end() && !IsBefore(last, gap->first)) {
    if (KeyOrder()(gap->first, first)) first = gap->first;
    if (IsBefore(last, gap->second)) last = gap->second;
    gap = gaps_.erase(gap);
  }
  if (gaps_.size() >= kMost) gaps_.clear();
  gaps_.emplace(std::move(first), std::move(last));
}

void Gaps::Fill(std::string_view key) {
  if (gaps_.empty()) return;
  const auto gap = Find(key);
  if (gap == gaps_.end()) return;
  std::string behind;  // the next key that there can be, in the order of short ones
  behind.reserve(key.size() + 1);
  behind.append(key).push_back('\0');
  const bool goes_on = !IsLongKey(behind) && IsBefore(behind, gap->second);
  const auto next = std::next(gap);
  auto node = gaps_.extract(gap);
  if (KeyOrder()(node.key(), key)) {
    if (goes_on) gaps_.emplace_hint(next, std::move(behind), std::move(node.mapped()));
    node.mapped() = key;
  } else if (goes_on) {
    node.key() = std::move(behind);
  } else {
    return;
  }
  gaps_.insert(std::move(node));
}

}  // namespace cartwheel::storage
