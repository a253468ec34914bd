#include "server/blocks/spanning/swap.h"

#include <algorithm>
#include <array>
#include <deque>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/wire/change_codec.h"
#include "resp/reply_values.h"
#include "server/execute/swap_errors.h"

namespace cartwheel::server {
namespace {

class Swap {
 public:
  Swap(DatabasePair pair, const cluster::Tagging& tagging, BlockAttempt& attempt)
      : databases_{pair.first, pair.second}, tagging_(tagging), attempt_(attempt) {}

  // List and Read return false if the databases are too large.
  Task<bool> List();
  Task<bool> Read();
  Task<Reply> Write();

 private:
  void AddKeys(const Reply& listing);

  std::array<cluster::Database, 2> databases_;
  const cluster::Tagging& tagging_;
  BlockAttempt& attempt_;
  std::set<std::string> names_;
  std::deque<StoredKey> keys_;       // for each name, its key in the one database and in the other
  std::vector<std::string> values_;  // of the first keys
  uint64_t bytes_ = 0;
};

Task<bool> Swap::List() {
  KeyspaceRequest request;
  int64_t count = 0;
  for (const cluster::Database database : databases_) {
    request.kind = WalkKind::kDbSize;
    Task<Reply> counting = attempt_.Walk(request, database, resp::Protocol::kResp2);
    const Reply size = co_await counting;
    count += size.summary.integer;
    if (std::cmp_greater(count, kMostSwappedKeys)) co_return false;
    request.kind = WalkKind::kKeys;
    Task<Reply> listing = attempt_.Walk(request, database, resp::Protocol::kResp2);
    const Reply keys = co_await listing;
    if (!attempt_.has_failed()) AddKeys(keys);
  }
  co_return true;
}

void Swap::AddKeys(const Reply& listing) {
  resp::ReplyValues values(listing.bytes);
  for (auto value = values.TakeEncoded(); !value.empty(); value = values.TakeEncoded()) {
    const auto [name, is_new] = names_.emplace(resp::ReplyValues(value).TakeText());
    if (!is_new) continue;
    for (const cluster::Database database : databases_)
      keys_.emplace_back(database, tagging_.StoredNameOf({database, *name}));
  }
}

Task<bool> Swap::Read() {
  constexpr size_t kKeysAtOnce = 256;
  while (values_.size() < keys_.size() && bytes_ <= kMostSwappedBytes && !attempt_.has_failed()) {
    std::vector<Action> exports(std::min(kKeysAtOnce, keys_.size() - values_.size()));
    for (size_t i = 0; i < exports.size(); ++i)
      exports[i] = Action::On(RefOf(keys_[values_.size() + i]), Action::Kind::kExport);
    std::vector<Reply> replies = co_await attempt_.Run(exports);
    for (Reply& reply : replies) {
      if (reply.summary.is_error()) attempt_.Fail(reply);
      bytes_ += values_.emplace_back(std::move(reply.bytes)).size();
    }
  }
  co_return bytes_ <= kMostSwappedBytes;
}

Task<Reply> Swap::Write() {
  if (attempt_.has_failed()) co_return Reply();
  const cluster::Change change = cluster::Change::Delete();
  const std::string deletion = cluster::EncodeChanges({&change, 1});
  std::vector<Action> imports(keys_.size());
  for (size_t i = 0; i < keys_.size(); ++i) {
    const std::string& other = values_[i ^ 1];
    imports[i] = Action::On(RefOf(keys_[i]), Action::Kind::kImport);
    imports[i].words.emplace_back(other.empty() ? deletion : other);
  }
  co_await attempt_.Run(imports);
  co_return OkReply();
}

}  // namespace

Task<Reply> SwapOverTeams(DatabasePair pair, const cluster::Tagging& tagging,
                          BlockAttempt& attempt) {
  if (pair.first == pair.second) co_return OkReply();
  Swap swap(pair, tagging, attempt);
  bool fits = co_await swap.List();
  if (fits) fits = co_await swap.Read();
  if (!fits) co_return ErrorReply(TooLargeToSwap());
  co_return co_await swap.Write();
}

}  // namespace cartwheel::server
