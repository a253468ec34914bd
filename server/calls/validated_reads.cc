#include "server/calls/validated_reads.h"

#include <algorithm>
#include <boost/container/flat_map.hpp>
#include <boost/container/small_vector.hpp>
#include <limits>
#include <ranges>
#include <span>
#include <utility>

#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

Args ArgsOf(const CommandPart& part) {
  return {part.args.data(), part.args.size()};
}

}  // namespace

void ValidatedReads::Begin(uint64_t decision, Args args, cluster::Time now) {
  const DecisionAttempts::Decision& request = *router_.attempts().Find(decision);
  const auto [at, is_new] = reads_.try_emplace(decision);
  storage::Check(is_new, "a call has one attempt at a time");
  Read& read = at->second;
  read.kept.Assign(args, request.options.request);
  read.kept.List(words_);
  read.is_batch = request.command->HasTrait(kCarriesBatch);
  if (read.is_batch) {
    constexpr size_t kUsualCalls = 16;
    read.wholes.reserve(kUsualCalls);
    read.parts.reserve(kUsualCalls);
    cluster::ByteReader program(words_[1]);
    storage::Check(program.Varint() == 0, "a batch watches no key");
    while (TakeFromTransaction(program, words_))
      Split(read, *FindByArgs(words_), words_, request.options);
    storage::Check(program.ok(), "this node has encoded the batch");
  } else {
    Split(read, *request.command, words_, request.options);
  }
  BeginAttempt(decision, read, request.options, now);
}

void ValidatedReads::Split(Read& read, const Command& command, Args args,
                           const CallOptions& options) {
  storage::Check(command.HasFlag(kReadOnly), "only reads are validated");
  const cluster::NodeId peer = read.is_batch ? cluster::kNoNode : OnePeerFor(command, args);
  const auto place_of = [&](std::string_view key) {
    if (peer != cluster::kNoNode && !node_.ring().Owns(node_.self(), cluster::PartitionOfKey(key)))
      return PartPlace{peer};
    return PartPlace{
        router_.CoordinatorOf(command, Ordering::kNone, {options.database, key}, options.levels)};
  };
  Whole& whole = read.wholes.emplace_back(Whole{&command, read.parts.size(), 1});
  if (command.gather == Gather::kNever) {
    KeyIndexesOf(command, args, key_indexes_);
    read.parts.push_back(
        {&command, {place_of(args[key_indexes_.at(0)]), {args.begin(), args.end()}}});
    return;
  }
  SplitCommand split = SplitByPlace(command, args, place_of);
  whole.parts = split.parts.size();
  whole.part_of_key = std::move(split.part_of_key);
  for (CommandPart& part : split.parts) read.parts.push_back({&command, std::move(part)});
}

// Returns a peer that can read all keys which this node does not own, or kNoNode.
cluster::NodeId ValidatedReads::OnePeerFor(const Command& command, Args args) {
  KeyIndexesOf(command, args, key_indexes_);
  boost::container::small_vector<cluster::Partition, 16> of_others;
  for (const size_t index : key_indexes_) {
    const cluster::Partition partition = cluster::PartitionOfKey(args[index]);
    if (!node_.ring().Owns(node_.self(), partition)) of_others.push_back(partition);
  }
  return node_.routing().ReaderOfAll({of_others.data(), of_others.size()});
}

// Returns the part that needs no confirmation: the only one at a peer, if it is a snapshot. This
// node has read its own keys before that moment, and confirms them after it.
std::optional<size_t> ValidatedReads::PartOfTheMoment(const Read& read) const {
  if (read.is_batch || read.awaits_own_part) return std::nullopt;
  std::optional<size_t> at_peer;
  for (size_t i = 0; i < read.parts.size(); ++i) {
    if (!read.replies[i].summary.is_snapshot) return std::nullopt;
    if (read.parts[i].words.place.node == node_.self()) continue;
    if (std::exchange(at_peer, i)) return std::nullopt;
  }
  return at_peer;
}

void ValidatedReads::BeginAttempt(uint64_t id, Read& read, CallOptions options, cluster::Time now) {
  storage::Check(read.missing == 0 && !read.parts.empty(), "a read has one round at a time");
  ++read.attempts;
  read.replies.assign(read.parts.size(), {});
  for (Part& part : read.parts) part.is_joined = false;
  read.has_failed = read.awaits_own_part = false;
  read.versions = 0;
  options.wants_version = !options.levels.reads_any_owner();
  // A sloppy read is counted as a call of its own.
  if (read.is_batch && options.wants_version) return ReadJoined(id, read, options, now);
  ReadSingly(id, read, options, now);
}

void ValidatedReads::ReadJoined(uint64_t id, Read& read, const CallOptions& options,
                                cluster::Time now) {
  read.round = Round::kJoined;
  for (size_t first = 0; first < read.parts.size(); ++first) {
    Part& part = read.parts[first];
    if (part.is_joined) continue;
    const cluster::NodeId node = part.words.place.node;
    const auto is_there = [node](const Part& each) { return each.words.place.node == node; };
    const std::span<Part> rest = std::span(read.parts).subspan(first);
    ++read.missing;
    if (std::ranges::none_of(rest.subspan(1), is_there)) {
      router_.BeginAt(node, ForValidation{id, first}, *part.command, ArgsOf(part.words), options,
                      now);
      continue;
    }
    joined_.Clear();
    for (Part& each : rest | std::views::filter(is_there)) {
      each.is_joined = true;
      joined_.Add(*each.command, ArgsOf(each.words));
    }
    router_.BeginAt(node, ForValidation{id, first}, kJoinedReads, joined_.Finish(), options, now);
  }
}

void ValidatedReads::TakeJoined(Read& read, size_t first, const Reply& reply) {
  JoinedRepliesReader replies(reply);
  for (size_t i = first; i < read.parts.size(); ++i) {
    if (read.parts[i].words.place != read.parts[first].words.place) continue;
    storage::Check(std::exchange(read.parts[i].is_joined, false), "a node's parts go together");
    if (std::optional<Reply> own = replies.Next()) read.replies[i] = *std::move(own);
  }
}

// Reads the parts that have no reply yet. Those of a batch at one node are a line, so that their
// replies have a line's credit.
void ValidatedReads::ReadSingly(uint64_t id, Read& read, CallOptions options, cluster::Time now) {
  storage::Check(read.missing == 0, "a read has one round at a time");
  read.round = Round::kSingle;
  boost::container::flat_map<cluster::NodeId, uint64_t> last_at;
  size_t bytes_here = 0;
  for (size_t i = 0; i < read.parts.size() && !read.has_failed; ++i) {
    if (!read.replies[i].bytes.empty()) continue;
    const Command* const command = read.parts[i].command;
    const CommandPart& words = read.parts[i].words;
    const cluster::NodeId node = words.place.node;
    if (read.is_batch && node != node_.self()) {
      const uint64_t before = std::exchange(last_at[node], ++numbers_);
      options.place = {LineIdOf(id, kNoLine), numbers_, before};
    }
    ++read.missing;
    const auto run =
        router_.BeginAt(node, ForValidation{id, i}, *command, ArgsOf(words), options, now);
    options.place = {};
    read.awaits_own_part |= node == node_.self() && !run;
    bytes_here += run ? run->reply_bytes : 0;
    read.has_failed = read.is_batch && bytes_here >= kLineCreditBytes;
  }
}

// A part without a version is sloppy, or has failed by itself. Nothing can be confirmed of it.
void ValidatedReads::Confirm(uint64_t id, Read& read, CallOptions options, cluster::Time now) {
  storage::Check(read.missing == 0 && !read.has_failed,
                 "all parts are read before any is confirmed");
  read.round = Round::kConfirms;
  using Words = boost::container::small_vector<std::string_view, 8>;
  boost::container::small_flat_map<cluster::NodeId, Words, 4> asked;
  const std::optional<size_t> of_the_moment = PartOfTheMoment(read);
  for (size_t i = 0; i < read.parts.size() && !IsPlanted(Mutation::kSkipsValidation); ++i) {
    const uint64_t version = read.replies[i].summary.version;
    if (version == 0 || i == of_the_moment) continue;
    read.versions += version;
    const CommandPart& words = read.parts[i].words;
    auto& args = asked[words.place.node];
    if (args.empty()) args.push_back(kVersions.name);
    KeyIndexesOf(*read.parts[i].command, ArgsOf(words), key_indexes_);
    for (const size_t index : key_indexes_) args.push_back(words.args[index]);
  }
  options.session = nullptr;
  read.missing = asked.size();
  for (const auto& [node, args] : asked)
    router_.BeginAt(node, ForValidation{id, 0}, kVersions, {args.data(), args.size()}, options,
                    now);
}

void ValidatedReads::On(const ForValidation& part, Reply reply, cluster::Time now) {
  constexpr int kMostAttempts = 2;
  Read& read = reads_.at(part.read);
  storage::Check(read.missing > 0, "a part is answered once");
  if (read.round == Round::kConfirms) {
    read.versions -= reply.summary.version;
  } else if (read.parts.at(part.part).is_joined) {
    TakeJoined(read, part.part, reply);
    const cluster::NodeId node = read.parts[part.part].words.place.node;
    read.has_failed |= node != node_.self() && !node_.peers().health().Answers(node);
  } else {
    read.has_failed |= reply.summary.status == Status::kRetry;
    read.replies.at(part.part) = std::move(reply);
  }
  if (--read.missing > 0) return;

  const DecisionAttempts::Decision* const request = router_.attempts().Find(part.read);
  if (request == nullptr) return void(reads_.erase(part.read));
  CallOptions options = request->options;
  options.wants_version = true;
  if (read.round == Round::kJoined) ReadSingly(part.read, read, options, now);
  if (read.missing > 0) return;
  if (read.round == Round::kSingle && !read.has_failed) Confirm(part.read, read, options, now);
  if (read.missing > 0) return;
  if (!read.has_failed && read.versions == 0)
    return End(part.read, Combine(read, options.protocol));
  ++failures_;
  // The calls of a batch may as well go in smaller batches, or singly.
  if (read.is_batch && read.has_failed) return End(part.read, ErrorReply(kOvertakes));
  if (read.attempts < kMostAttempts) return BeginAttempt(part.read, read, options, now);
  reads_.erase(part.read);
  router_.Span(part.read);
}

Reply ValidatedReads::Combine(Read& read, resp::Protocol protocol) {
  storage::Check(read.round == Round::kConfirms && read.versions == 0,
                 "only a confirmed read is answered");
  const bool uncommitted = std::ranges::any_of(read.replies, &Reply::uncommitted);
  const auto reply_to = [&](const Whole& whole) {
    if (whole.part_of_key.empty()) return std::move(read.replies[whole.first_part]);
    const auto replies = std::span(read.replies).subspan(whole.first_part, whole.parts);
    return GatherReplies(*whole.command, replies, protocol, whole.part_of_key);
  };
  Reply all;
  if (read.is_batch) {
    size_t bytes = 0;
    for (const Reply& each : read.replies) bytes += each.bytes.size();
    all.bytes.reserve(bytes + std::numeric_limits<size_t>::digits10);
    resp::ReplyWriter(all.bytes, protocol).Array(read.wholes.size());
    for (const Whole& whole : read.wholes) all.bytes += reply_to(whole).bytes;
  } else {
    all = reply_to(read.wholes[0]);
  }
  all.uncommitted = uncommitted;
  return all;
}

void ValidatedReads::End(uint64_t id, Reply reply) {
  reads_.erase(id);
  results_.push_back({ForDecision{id}, std::move(reply)});
}

}  // namespace cartwheel::server
