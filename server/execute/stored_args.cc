#include "server/execute/stored_args.h"

#include <algorithm>

#include "cluster/record/block_record.h"
#include "server/execute/block.h"

namespace cartwheel::server {
namespace {

[[gnu::noinline]] bool FindsReservedKey(const Command& command, Args args) {
  std::vector<size_t> indexes;
  KeyIndexesOf(command, args, indexes);
  return std::ranges::any_of(indexes, [&](size_t index) {
    return cluster::IsTagged(args[index]) || cluster::IsBlockRecord(args[index]);
  });
}

}  // namespace

bool UsesUnnamedKeys(const Command& command, Args args) {
  constexpr size_t kWordsOfCopyWithDatabase = 5;
  return FindsKeys(command, args) || command.walk != WalkKind::kNone ||
         command.HasTrait(kCarriesSwap) ||
         (command.HasTrait(kMovesKey) && command.keys.last == 1) ||
         (command.HasTrait(kCopiesKey) && args.size() >= kWordsOfCopyWithDatabase);
}

bool HasReservedKey(const Command& command, Args args) {
  static_assert(cluster::kTaggedPrefix[0] == cluster::kBlockRecordPrefix[0]);
  const auto may_be = [](std::string_view arg) {
    return arg.starts_with(cluster::kTaggedPrefix[0]);
  };
  return std::ranges::any_of(args.subspan(1), may_be) && FindsReservedKey(command, args);
}

std::optional<Args> StoredArgs::OfKept(const Command& command, Args args,
                                       cluster::Database database) {
  constexpr size_t kKeptNames = 256;
  if (tagging_.has_pause() && UsesUnnamedKeys(command, args)) return std::nullopt;
  KeyIndexesOf(command, args, indexes_);
  names_.resize(std::max(indexes_.size(), std::min(names_.size(), kKeptNames)));
  size_t renamed = 0;
  for (const size_t index : indexes_) {
    const auto [tag, is_paused] = tagging_.Find({database, args[index]});
    if (is_paused) return std::nullopt;
    if (tag == cluster::RuleTagOf(args[index])) continue;
    if (renamed == 0) words_.assign(args.begin(), args.end());
    std::string& name = names_[renamed++];
    name.clear();
    cluster::AppendStoredName(tag, cluster::ClientNameOf(args[index]), name);
    words_[index] = name;
  }
  return renamed == 0 ? args : words_;
}

}  // namespace cartwheel::server
