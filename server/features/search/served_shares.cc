#include "server/features/search/served_shares.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

void ServedShares::On(cluster::NodeId from, const AskShare& question, Now now) {
  Served& served = shares_.emplace_front(from, TellShare{question.search, question.share});
  const NamedIndex* const named = parts_.indexer.Find(question.order.index, question.order.version);
  if (named == nullptr) {
    served.answer = {.why = std::string(kOtherDefinition)};
    return;
  }
  auto request =
      SearchRequest::Parse(SplitWords(question.words), named->index.definition(), question.setting);
  if (!request) {
    served.answer = {.kind = TellShare::Kind::kFailed, .why = std::move(request.error())};
    return;
  }
  served.share.emplace(parts_, served.request.emplace(*std::move(request)), question.order, false,
                       now);
}

void ServedShares::On(cluster::NodeId from, const CancelSearch& cancel) {
  shares_.remove_if(
      [&](const Served& it) { return it.gateway == from && it.head.search == cancel.search; });
}

void ServedShares::PeerDown(cluster::NodeId peer) {
  shares_.remove_if([peer](const Served& it) { return it.gateway == peer; });
}

void ServedShares::Work(Budget& budget, Now now) {
  for (size_t left = shares_.size(); left > 0 && !budget.is_spent(); --left) {
    Served& served = shares_.front();
    if (served.share) served.answer = served.share->Step(budget, now);
    if (served.answer) served.share.reset();
    shares_.splice(shares_.end(), shares_, shares_.begin());
  }
}

void ServedShares::Committed(bool has_failed) {
  shares_.remove_if([&](Served& served) {
    if (!served.answer) return false;
    if (std::exchange(served.is_uncommitted, false) && has_failed)
      served.answer = {.why = "TRYAGAIN the data directory of an owner has failed"};
    return HasRoom(served) && !SendPiece(served);
  });
}

bool ServedShares::HasRoom(const Served& served) const {
  return !parts_.member.links().contains(served.gateway) ||
         parts_.member.node().peers().outbox().HasRoom(served.gateway);
}

bool ServedShares::has_work() const {
  return std::ranges::any_of(
      shares_, [this](const Served& it) { return it.share ? !it.share->waits() : HasRoom(it); });
}

// Returns whether more are to follow.
bool ServedShares::SendPiece(Served& served) {
  constexpr size_t kPieceBytes = 128 << 10;
  ShareAnswer& answer = *served.answer;
  TellShare piece = served.head;
  cluster::ByteWriter out(piece.rows);
  while (!answer.result.rows.empty() && piece.rows.size() < kPieceBytes)
    SearchValue(answer.result.rows.Pop()).Encode(out);
  const bool is_last = answer.result.rows.empty();
  if (is_last) {
    piece.kind = answer.kind;
    piece.why = std::move(answer.why);
    piece.served = answer.served;
    piece.total = answer.result.total;
    piece.skipped = answer.result.skipped;
    piece.unfit = answer.result.unfit;
  }
  return SendSearchMessage(parts_.member, served.gateway, std::move(piece)) && !is_last;
}

}  // namespace cartwheel::server
