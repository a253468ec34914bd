#include "server/features/search/cursors.h"

#include <algorithm>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "server/client/reply.h"
#include "server/search/search_limits.h"

namespace cartwheel::server {
namespace {

// An id has 52 bits, so that it fits a double: 24 of the node, and 28 random ones.
constexpr int kRandomBitsOfCursor = 28;

uint64_t MarkOfNode(cluster::NodeId node) {
  return cluster::Mix(std::to_underlying(node) + 1) >> 40;
}

}  // namespace

RowWriter::RowWriter(const RowFormat& format, RowQueue& rows, uint64_t total, uint64_t count,
                     resp::Protocol protocol)
    : format_(format),
      rows_(rows),
      total_(total),
      left_(std::min<uint64_t>(count, rows.size())),
      reply_(bytes_, protocol) {
  if (left_ == rows.size()) bytes_.reserve(rows.memory_bytes());
  format_.WriteHead(total, left_, reply_);
}

bool RowWriter::Step(Budget& budget) {
  for (; left_ > 0; --left_) {
    if (budget.is_spent()) return false;
    const size_t before = bytes_.size();
    format_.WriteRow(rows_.Pop(), reply_);
    budget.Spend(150 + 100 * format_.shown.size() + (bytes_.size() - before) / 4);
  }
  RowFormat::WriteEnd(total_, reply_);
  return true;
}

bool Cursors::MayBeOf(uint64_t cursor, cluster::NodeId node) {
  return cursor >> kRandomBitsOfCursor == MarkOfNode(node);
}

OrError<uint64_t> Cursors::Add(std::string_view index, const SearchRequest& request, uint64_t total,
                               RowQueue rows, Now now) {
  if (size() == kMostCursors || memory_bytes() + rows.memory_bytes() > 2 * kMostSearchBytes)
    return std::unexpected("ERR a node has at most 128 cursors, with 512 MiB; read or delete some");
  uint64_t id = 0;
  while (id == 0 || cursors_.contains(id))
    id = MarkOfNode(self_) << kRandomBitsOfCursor |
         cluster::NextRandom(random_state_) >> (64 - kRandomBitsOfCursor);
  cursors_.emplace(id, Cursor{std::string(index), RowFormat::Of(request), *request.cursor, total,
                              std::move(rows), now.monotonic_us});
  return id;
}

// COUNT is a wish, as in Redis. So one reply takes no more than some slices.
std::string Cursors::Answer(const AskCursor& question, Now now) {
  constexpr uint64_t kMostRowsOfRead = 10'000;
  const auto found = cursors_.find(question.cursor);
  if (found == cursors_.end() || found->second.index != question.index)
    return ErrorReply(question.deletes ? "Cursor does not exist"
                                       : "Cursor not found, id: " + std::to_string(question.cursor))
        .bytes;
  if (question.deletes) return cursors_.erase(found), OkReply().bytes;
  Cursor& cursor = found->second;
  cursor.used_us = now.monotonic_us;
  if (question.count != 0) cursor.options.count = question.count;
  RowWriter writer(cursor.format, cursor.rows, cursor.total,
                   std::min(cursor.options.count, kMostRowsOfRead), question.protocol);
  Budget whole(INT64_MAX);
  writer.Step(whole);
  std::string bytes;
  resp::ReplyWriter reply(bytes, question.protocol);
  reply.Array(2);
  reply.Raw(writer.bytes());
  reply.Integer(cursor.rows.empty() ? 0 : static_cast<int64_t>(question.cursor));
  if (cursor.rows.empty()) cursors_.erase(found);
  return bytes;
}

void Cursors::DropIdle(Now now) {
  std::erase_if(cursors_, [now](const auto& it) {
    return std::cmp_greater((now.monotonic_us - it.second.used_us) / 1000,
                            it.second.options.most_idle_ms);
  });
}

size_t Cursors::CountOf(std::string_view index) const {
  return static_cast<size_t>(std::ranges::count_if(
      cursors_, [index](const auto& it) { return it.second.index == index; }));
}

size_t Cursors::memory_bytes() const {
  size_t bytes = 0;
  for (const auto& [id, cursor] : cursors_) bytes += cursor.rows.memory_bytes();
  return bytes;
}

}  // namespace cartwheel::server
