#include "server/client/pipeline_order.h"

#include <algorithm>

#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {

PipelineOrder::Start PipelineOrder::Ask(const Call& call, const View& view) const {
  using How = Start::How;
  if (is_idle()) return {.how = How::kFree, .node = call.node};
  if (is_closed_ || under_way_ >= window_ || !call.partition) return {};
  const Line* line = lines_.data();
  if (is_by_key || IsPlanted(Mutation::kOrdersNoTeams)) {
    const auto is_its = [&](const Line& each) {
      return view.AreOfOneTeam(each.partition, *call.partition);
    };
    line = std::find_if(line, line + lines_.size(), is_its);
  } else if (lines_.size() > 1) {
    return {};
  }
  const auto index = static_cast<LineIndex>(line - lines_.data());
  const How how =
      index == lines_.size() || line->under_way == 0 ? How::kFree : HowBehind(*line, call, view);
  if (how == How::kFree) return {.how = how, .line = index, .node = call.node};
  return {how, index, line->node, line->last, line->partition};
}

PipelineOrder::Start::How PipelineOrder::HowBehind(const Line& line, const Call& call,
                                                   const View& view) {
  using How = Start::How;
  if (line.waits_here != kNoReply) return How::kWaits;
  const bool is_here = line.node == view.self();
  const bool is_at_its_node = call.node == line.node;
  if (!view.AreOfOneTeam(line.partition, *call.partition)) {
    return is_here && is_at_its_node && view.HoldsTerm(line.partition) &&
                   view.HoldsTerm(*call.partition)
               ? How::kCrosses
               : How::kWaits;
  }
  // Whatever reads here have shown is in their team's log already.
  if (is_here && !is_at_its_node && line.kind != Kind::kWrite) return How::kFree;
  if (!is_at_its_node && call.kind != Kind::kRead) return How::kWaits;
  if (is_here) return How::kFollows;
  return (line.kind == Kind::kLongRead) == (call.kind == Kind::kLongRead) &&
                 view.TakesFollower(line.node, !is_at_its_node)
             ? How::kFollows
             : How::kWaits;
}

void PipelineOrder::Begin(ReplyId id, const Call& call, const Start& start, size_t bytes) {
  using How = Start::How;
  storage::Check(start.how != How::kWaits, "a call that waits does not begin");
  if (is_idle()) {
    lines_.clear();
    bytes_ = 0;
    is_closed_ = false;
  }
  storage::Check(start.line <= lines_.size() && start.line < kNoLine, "a team has one line");
  Line& line = start.line == lines_.size() ? lines_.emplace_back() : lines_[start.line];
  line.partition = call.partition.value_or(0);
  line.node = start.node;
  line.kind = start.how == How::kFree      ? call.kind
              : start.how == How::kCrosses ? Kind::kWrite
                                           : std::max(line.kind, call.kind);
  line.last = id;
  ++line.under_way;
  ++under_way_;
  is_closed_ |= !call.partition || (bytes_ += bytes) >= kLineCreditBytes / 2;
}

void PipelineOrder::NoteHasRun(LineIndex line, ReplyId id) {
  if (line < lines_.size() && lines_[line].waits_here == id) lines_[line].waits_here = kNoReply;
}

void PipelineOrder::End(LineIndex index, ReplyId id, Effect effect, size_t reply_bytes) {
  storage::Check(index < lines_.size() && lines_[index].under_way > 0, "a call ends once");
  Line& line = lines_[index];
  --line.under_way;
  --under_way_;
  if (line.waits_here == id) line.waits_here = kNoReply;
  is_closed_ |= effect == Effect::kUncertain || (bytes_ += reply_bytes) >= kLineCreditBytes / 2;
  if (effect == Effect::kUncertain) line.last_uncertain = std::max(line.last_uncertain, id);
  if (effect != Effect::kDone) return;
  line.last_done = std::max(line.last_done, id);
  Widen();
}

bool PipelineOrder::HasLater(LineIndex line, ReplyId id, Effect effect) const {
  storage::Check(line < lines_.size() && effect != Effect::kNothingDone, "the line knows that");
  return id < (effect == Effect::kDone ? lines_[line].last_done : lines_[line].last_uncertain);
}

}  // namespace cartwheel::server
