#include "server/features/search/document_eraser.h"

#include <utility>

#include "resp/reply_values.h"

namespace cartwheel::server {
namespace {

constexpr size_t kKeysOfSearch = 10'000;
constexpr size_t kDeletionsAtOnce = 250;

void AppendWords(std::initializer_list<std::string_view> words, std::string& requests) {
  resp::ReplyWriter out(requests, resp::Protocol::kResp2);
  out.Array(words.size());
  for (const std::string_view word : words) out.Bulk(word);
}

}  // namespace

void DocumentEraser::Work(Now now) {
  if (jobs_.empty()) return;
  if (!client_) client_.emplace(server_, "search", now);
  Job& job = jobs_.front();
  TakeReplies(job, now);
  if (const std::string why = client_->WhyClosed(); !why.empty()) {
    job.error = "ERR " + why;
    awaited_ = 0;
  }
  if (awaited_ > 0) return;
  if (job.error.empty() && (job.index || !job.keys.empty())) return Send(job, now);
  client_.reset();
  const Job ended = std::move(job);
  jobs_.pop_front();
  ended.done(ended.error, ended.deleted, now);
}

void DocumentEraser::TakeReplies(Job& job, Now now) {
  const std::string bytes = client_->TakeReplies(now);
  resp::ReplyValues replies(bytes);
  for (std::string_view reply = replies.TakeNested(); !reply.empty();
       reply = replies.TakeNested()) {
    --awaited_;
    if (reply.starts_with('-')) job.error = ErrorTextOf(reply);
    job.deleted += reply.starts_with(":1") ? 1 : 0;
    if (!reply.starts_with('*')) continue;
    resp::ReplyValues keys(reply);
    keys.TakeEncoded();  // the total
    for (std::string_view key = keys.TakeEncoded(); !key.empty(); key = keys.TakeEncoded())
      job.keys.emplace_back(resp::ReplyValues(key).TakeText());
    if (job.keys.size() < kKeysOfSearch) job.index.reset();
  }
}

// One key a command, so that none needs a block of several teams.
void DocumentEraser::Send(Job& job, Now now) {
  std::string requests;
  if (job.keys.empty()) {
    AppendWords({"FT.SEARCH", *job.index, "*", "NOCONTENT", "LIMIT", "0",
                 std::to_string(kKeysOfSearch), "TIMEOUT", "0"},
                requests);
    awaited_ = 1;
  }
  for (; !job.keys.empty() && awaited_ < kDeletionsAtOnce; job.keys.pop_back(), ++awaited_)
    AppendWords({"DEL", job.keys.back()}, requests);
  client_->Send(requests, now);
}

}  // namespace cartwheel::server
