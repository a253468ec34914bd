#include "cluster/team/entry.h"

#include <utility>

#include "cluster/base/byte_fields.h"

namespace cartwheel::cluster {
namespace {

void TakeName(ByteReader& in, LoggedWrite& write) {
  write.ref.database = in.U8();
  write.ref.key = in.Bytes();
  in.Require(write.ref.database < kMaxDatabases);
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Dot dot{in.Name<ActorId>(), in.Varint()};
    in.Require(dot.actor != ActorId{} && dot.number > 0 && dot.number <= kMaxDotNumber);
    write.dots.push_back(dot);
  }
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const PageRange range = TakeRange([&in] { return in.U64(); });
    in.Require(range.first <= range.last);
    write.pages.push_back(range);
  }
}

void TakeBody(ByteReader& in, LoggedWrite& write) {
  write.form = LoggedWrite::Form{in.U8()};
  write.body = in.Bytes();
  in.Require(write.form <= LoggedWrite::Form::kDeltaInPlace && !write.body.empty());
}

// `put` writes at its argument, and returns the end of what it has written.
void AppendAtMost(size_t bytes, std::string& out, const auto& put) {
  const size_t before = out.size();
  out.resize_and_overwrite(before + bytes,
                           [&](char* begin, size_t) { return put(begin + before) - begin; });
}

}  // namespace

void EntryWriter::Add(const KeyRef& ref, const DotList& dots, const PageRanges& pages,
                      LoggedWrite::Form form, std::string_view body) {
  const size_t most = 1 + 3 * kMaxVarintBytes + ref.key.size() +
                      dots.size() * (sizeof(ActorId) + kMaxVarintBytes) +
                      pages.size() * kMostRangeBytes;
  AppendAtMost(most, names_, [&](char* at) {
    const auto put_word = [&at](uint64_t word) {
      StoreLittle<sizeof(word)>(word, at);
      at += sizeof(word);
    };
    *at++ = static_cast<char>(ref.database);
    at = PutVarint(dots.size(), PutBytes(ref.key, PutVarint(ref.key.size(), at)));
    for (const Dot dot : dots) {
      put_word(static_cast<uint64_t>(dot.actor));
      at = PutVarint(dot.number, at);
    }
    at = PutVarint(pages.size(), at);
    for (const PageRange range : pages) PutRange(range, put_word);
    return at;
  });
  AppendAtMost(1 + kMaxVarintBytes + body.size(), bodies_, [&](char* at) {
    *at++ = static_cast<char>(form);
    return PutBytes(body, PutVarint(body.size(), at));
  });
  is_whole_ &= form == LoggedWrite::Form::kCopy;
}

std::string EntryWriter::Take() {
  constexpr size_t kKeptBytes = 1UL << 20;
  std::string entry;
  if (names_.empty()) return entry;
  entry.reserve(1 + kMaxVarintBytes + names_.size() + bodies_.size());
  ByteWriter(entry).U8(std::exchange(is_whole_, true) ? 1 : 0).Bytes(names_);
  entry += bodies_;
  for (std::string* const part : {&names_, &bodies_})
    part->capacity() > kKeptBytes ? std::string().swap(*part) : part->clear();
  return entry;
}

bool ParseEntry(std::string_view entry, std::vector<LoggedWrite>& writes) {
  if (entry.empty()) return true;
  ByteReader bodies(entry);
  const bool is_whole = bodies.Flag();
  ByteReader names(bodies.Bytes());
  const bool has_bodies = !bodies.empty();
  while (!names.empty() && bodies.ok()) {
    LoggedWrite& write = writes.emplace_back();
    TakeName(names, write);
    if (has_bodies) TakeBody(bodies, write);
    bodies.Require(!is_whole || write.form == LoggedWrite::Form::kCopy);
  }
  return names.ok() && bodies.ok() && bodies.empty();
}

bool IsWholeEntry(std::string_view entry) {
  return entry.empty() || (entry[0] == 1 && NamesOfEntry(entry).size() < entry.size());
}

std::string_view NamesOfEntry(std::string_view entry) {
  if (entry.empty()) return entry;
  ByteReader in(entry.substr(1));
  in.Bytes();
  return entry.substr(0, entry.size() - in.Rest().size());
}

}  // namespace cartwheel::cluster
