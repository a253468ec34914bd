#include "server/calls/joined_reads.h"

#include <algorithm>
#include <utility>

#include "cluster/replica/prefetcher.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

constexpr size_t kArgsBeforeKeys = 3;

// A session remembers its last keys, and `seen` takes no more than those.
void MakeRoomFor(size_t keys, cluster::SeenOfKeys& seen) {
  constexpr size_t kMost = cluster::SeenOfKeys::kMostNamed;
  const size_t kept = std::min(seen.named.size(), kMost - std::min(keys, kMost));
  seen.named.erase(seen.named.begin(), seen.named.end() - static_cast<ptrdiff_t>(kept));
}

}  // namespace

void JoinedReadsWriter::Clear() {
  program_.clear();
  args_.resize(kArgsBeforeKeys);
}

void JoinedReadsWriter::Add(const Command& command, Args args) {
  storage::Check(command.HasFlag(kReadOnly), "only reads are joined");
  AppendToTransaction(args, program_);
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) args_.push_back(args[index]);
}

Args JoinedReadsWriter::Finish() {
  storage::Check(args_.size() > kArgsBeforeKeys + 1, "a session names the keys only of several");
  count_ = std::to_string(args_.size() - kArgsBeforeKeys);
  args_[0] = kJoinedReads.name;
  args_[1] = program_;
  args_[2] = count_;
  return args_;
}

// The reply has a flag for each read, and behind a set one the read's summary and bytes. It may end
// early.
void JoinedReadsService::Answer(Args args, const CallOptions& options,
                                const cluster::SeenOfKeys& seen, cluster::Time now,
                                CallResult& result, ShownEntries& shown) {
  constexpr size_t kUsualBytesOfRead = 128;
  keys_.clear();
  for (const std::string_view key : args.subspan(kArgsBeforeKeys))
    keys_.push_back({options.database, key});
  store_.prefetcher().Prefetch(keys_);
  Reply all;
  all.bytes.reserve(keys_.size() * kUsualBytesOfRead);
  cluster::ByteWriter writer(all.bytes);
  Reply& one = result.reply;
  cluster::ByteReader program(args[1]);
  size_t keys_left = keys_.size();
  std::vector<size_t> key_indexes;
  while (all.bytes.size() < kMostReplyBytes && TakeFromTransaction(program, words_)) {
    const Command* const command = FindForwarded(words_);
    if (command != nullptr && keys_.size() > cluster::SeenOfKeys::kMostNamed) {
      if (result.seen != nullptr) MakeRoomFor(keys_left, *result.seen);
      KeyIndexesOf(*command, words_, key_indexes);
      keys_left -= std::min(keys_left, key_indexes.size());
    }
    one.bytes.clear();
    const bool has_read = command != nullptr && command->HasFlag(kReadOnly) &&
                          !command->HasTrait(kLongReply) &&
                          reads_.ReadForPeer(*command, words_, options, seen, now,
                                             /*names_keys=*/true, result, shown);
    writer.U8(has_read ? 1 : 0);
    if (!has_read) continue;
    writer.U8(std::to_underlying(one.summary.status)).U64(one.summary.version);
    writer.Varint(static_cast<uint64_t>(one.summary.integer)).Bytes(one.bytes);
    all.uncommitted |= one.uncommitted;
  }
  result.reply = program.ok() ? std::move(all) : ErrorReply(kNotForwardable);
}

std::optional<Reply> JoinedRepliesReader::Next() {
  if (!reader_.Flag()) return std::nullopt;
  Reply reply{.bytes = {}, .uncommitted = uncommitted_};
  reply.summary.status = Status{reader_.U8()};
  reader_.Require(reply.summary.status <= Status::kWrongType);
  reply.summary.version = reader_.U64();
  reply.summary.integer = static_cast<int64_t>(reader_.Varint());
  reply.bytes = reader_.Bytes();
  return reader_.ok() ? std::optional(std::move(reply)) : std::nullopt;
}

}  // namespace cartwheel::server
