#include "server/blocks/spanning/flush.h"

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "cluster/wire/change_codec.h"
#include "resp/reply_values.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kTooManyToFlush =
    "ERR in a cluster a transaction can flush a database of up to 16000 keys; nothing was done. "
    "Send the flush by itself";
// The rest of kMostKeysOfBlock is for the transaction's other keys.
constexpr int64_t kMostFlushedKeys = 16'000;

}  // namespace

Task<bool> FlushInBlock(cluster::Database database, const cluster::Tagging& tagging,
                        BlockAttempt& attempt) {
  KeyspaceRequest request;
  request.kind = WalkKind::kDbSize;
  Task<Reply> counting = attempt.Walk(request, database, resp::Protocol::kResp2);
  const Reply size = co_await counting;
  if (size.summary.integer > kMostFlushedKeys) attempt.Fail(ErrorReply(kTooManyToFlush));
  request.kind = WalkKind::kKeys;
  Task<Reply> listing = attempt.Walk(request, database, resp::Protocol::kResp2);
  const Reply keys = co_await listing;
  if (attempt.has_failed()) co_return false;

  const cluster::Change change = cluster::Change::Delete();
  const std::string deletion = cluster::EncodeChanges({&change, 1});
  std::deque<std::string> names;
  std::vector<Action> deletions;
  resp::ReplyValues values(keys.bytes);
  for (auto value = values.TakeEncoded(); !value.empty(); value = values.TakeEncoded()) {
    names.push_back(tagging.StoredNameOf({database, resp::ReplyValues(value).TakeText()}));
    deletions.push_back(Action::On({database, names.back()}, Action::Kind::kImport));
    deletions.back().words.emplace_back(deletion);
  }
  co_await attempt.Run(deletions);
  co_return !attempt.has_failed();
}

}  // namespace cartwheel::server
