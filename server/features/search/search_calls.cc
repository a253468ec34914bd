#include "server/features/search/search_calls.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

// FT.INFO does not wait long for the first build of an index, since clients ask it for the
// progress.
void SearchCalls::Begin(CommandContext& context, NamedIndex& named, SearchKind kind,
                        Budget& budget) {
  constexpr int64_t kPatienceOfInfoUs = 100'000;
  Session& session = context.session;
  Gathering::Options options{
      .id = next_id_++,
      .setting = {kind, context.reply.protocol(), parts_.config.search_default_dialect},
      .is_exact = !session.present_levels().reads_any_owner(),
      .is_in_block = session.view != nullptr};
  if (kind == SearchKind::kInfo && !named.is_of_start && !named.has_answered)
    options.patience_us = kPatienceOfInfoUs;
  ++named.uses;
  Call& call = calls_.emplace_back(parts_, named, context.args.subspan(2), options, context.now);
  const std::optional<std::string> reply = replies_.MayWait(session)
                                               ? Step(call, budget, context.now)
                                               : RunWithoutPause(call, context.now);
  if (!reply) return void(call.place = replies_.Await(session, context.command));
  context.reply.Raw(*reply);
  calls_.pop_back();
}

// No time passes here, so slices stand for milliseconds.
std::string SearchCalls::RunWithoutPause(Call& call, Now now) {
  constexpr int64_t kMillisecondNs = 1'000'000;
  constexpr int kSlicesOfBuild = 50;
  Indexer& indexer = parts_.indexer;
  Budget budget(kSlicesOfBuild * kMillisecondNs);
  indexer.reader().Begin(now.unix_ms(), budget);
  indexer.Build(*indexer.Find(call.gathering.index()), budget);
  for (;; now.monotonic_us += 1000) {
    budget = Budget(kMillisecondNs);
    if (std::optional<std::string> reply = Step(call, budget, now))
      return indexer.reader().End(), *std::move(reply);
  }
}

std::optional<std::string> SearchCalls::Step(Call& call, Budget& budget, Now now) {
  Gathering& gathering = call.gathering;
  const resp::Protocol protocol = call.options.setting.protocol;
  if (!call.writer) {
    if (!gathering.Step(budget, now)) return std::nullopt;
    NamedIndex* const named = parts_.indexer.Find(gathering.index());
    if (gathering.error().empty()) named->has_answered = true;
    if (call.options.setting.kind == SearchKind::kInfo && named != nullptr)
      return ReplyOfInfo(call);
    if (!gathering.error().empty()) return ErrorReply(gathering.error()).bytes;
    if (gathering.request().cursor) {
      const auto id = cursors_.Add(gathering.index(), gathering.request(), gathering.total(),
                                   std::move(gathering.rows()), now);
      return id ? cursors_.Answer({.index = gathering.index(), .cursor = *id, .protocol = protocol},
                                  now)
                : ErrorReply(id.error()).bytes;
    }
    call.format = RowFormat::Of(gathering.request());
    call.writer.emplace(call.format, gathering.rows(), gathering.total(), UINT64_MAX, protocol);
  }
  return call.writer->Step(budget) ? std::optional(std::move(call.writer->bytes())) : std::nullopt;
}

std::string SearchCalls::ReplyOfInfo(Call& call) const {
  const Gathering& gathering = call.gathering;
  const NamedIndex& named = *parts_.indexer.Find(gathering.index());
  IndexFigures figures{
      .uses = named.uses, .cursors = cursors_.CountOf(named.name), .all_cursors = cursors_.size()};
  if (gathering.error().empty()) {
    figures.documents = gathering.total();
    figures.unfit = gathering.unfit();
  } else if (gathering.error().starts_with(kIndexIsBuilt) && !named.is_of_start &&
             !named.has_answered) {
    constexpr double kNearlyAll = 0.99;  // another owner may be the slow one
    figures.documents = named.index.size();
    figures.built = std::min(named.share_built(), kNearlyAll);
  } else {
    return ErrorReply(gathering.error()).bytes;
  }
  std::string bytes;
  resp::ReplyWriter reply(bytes, call.options.setting.protocol);
  WriteIndexInfo(named.name, named.index, figures, reply);
  return bytes;
}

bool SearchCalls::has_work() const {
  return std::ranges::any_of(calls_, [](const Call& call) { return !call.gathering.waits(); });
}

void SearchCalls::Work(Budget& budget, Now now) {
  for (size_t left = calls_.size(); left > 0 && !budget.is_spent(); --left) {
    Call& call = calls_.front();
    std::optional<std::string> reply =
        replies_.IsAwaited(call.place) ? Step(call, budget, now) : "";
    if (reply) {
      replies_.Give(call.place, *std::move(reply), now);
      calls_.pop_front();
    } else {
      calls_.splice(calls_.end(), calls_, calls_.begin());
    }
  }
}

void SearchCalls::On(cluster::NodeId from, const TellShare& piece, Now /*now*/) {
  const auto call =
      std::ranges::find(calls_, piece.search, [](const Call& it) { return it.options.id; });
  if (call != calls_.end()) call->gathering.On(from, piece);
}

void SearchCalls::PeerDown(cluster::NodeId peer, Now now) {
  for (Call& call : calls_) call.gathering.PeerDown(peer);
  EndCursorReads([peer](cluster::NodeId node) { return node == peer; }, now);
}

// ---- cursors

void SearchCalls::UseCursor(CommandContext& context, AskCursor question) {
  const Member& member = parts_.member;
  question.question = next_id_++;
  for (const auto& [peer, since_ms] : member.links()) {
    if (Cursors::MayBeOf(question.cursor, member.self()) ||
        !Cursors::MayBeOf(question.cursor, peer) || !SendSearchMessage(member, peer, question))
      continue;
    cursor_reads_.emplace(question.question,
                          CursorRead{replies_.Await(context.session, context.command), peer});
    return;
  }
  context.reply.Raw(cursors_.Answer(question, context.now));
}

void SearchCalls::On(cluster::NodeId from, const AskCursor& question, Now now) {
  SendSearchMessage(parts_.member, from,
                    TellCursor{question.question, cursors_.Answer(question, now)});
}

void SearchCalls::On(cluster::NodeId /*from*/, TellCursor answer, Now now) {
  if (const auto read = cursor_reads_.extract(answer.question))
    replies_.Give(read.mapped().place, std::move(answer.reply), now);
}

void SearchCalls::EndCursorReads(const std::function<bool(cluster::NodeId)>& is_lost, Now now) {
  std::erase_if(cursor_reads_, [&](const auto& read) {
    if (!is_lost(read.second.node)) return false;
    replies_.Give(read.second.place,
                  ErrorReply("UNCERTAIN the node that has the cursor does not answer, and rows may "
                             "be lost; search again")
                      .bytes,
                  now);
    return true;
  });
}

void SearchCalls::Inspect(Now now) {
  cursors_.DropIdle(now);
  EndCursorReads(
      [this](cluster::NodeId node) { return !parts_.member.node().peers().IsHealthy(node); }, now);
}

}  // namespace cartwheel::server
