// The searches of this node's clients, and their cursors. Most searches end within their command.
// The others take turns, in slices.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "server/features/search/cursors.h"
#include "server/features/search/gathering.h"
#include "server/features/search/later_replies.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

class SearchCalls {
 public:
  // All references must outlive this object.
  SearchCalls(const SearchParts& parts, LaterReplies& replies, uint64_t seed)
      : parts_(parts),
        replies_(replies),
        cursors_(parts.member.self(), seed),
        next_id_(seed >> 2) {}

  // Runs FT.SEARCH, FT.AGGREGATE or FT.INFO, at first within `budget`.
  void Begin(CommandContext& context, NamedIndex& named, SearchKind kind, Budget& budget);
  void UseCursor(CommandContext& context, AskCursor question);

  size_t size() const { return calls_.size(); }
  bool empty() const { return calls_.empty() && cursor_reads_.empty(); }
  bool has_work() const;
  // The reader must have begun its slice with this budget.
  void Work(Budget& budget, Now now);
  void Inspect(Now now);
  const Cursors& cursors() const { return cursors_; }

  void On(cluster::NodeId from, const TellShare& piece, Now now);
  void On(cluster::NodeId from, const AskCursor& question, Now now);
  void On(cluster::NodeId from, TellCursor answer, Now now);
  void PeerDown(cluster::NodeId peer, Now now);

 private:
  struct Call {
    Call(const SearchParts& parts, const NamedIndex& named, Args words,
         const Gathering::Options& with, Now now)
        : options(with), gathering(parts, named, words, with, now) {}

    Gathering::Options options;
    Gathering gathering;
    ReplyPlace place{};
    RowFormat format{};
    std::optional<RowWriter> writer{};
  };
  struct CursorRead {
    ReplyPlace place;
    cluster::NodeId node;
  };

  std::optional<std::string> Step(Call& call, Budget& budget, Now now);
  std::string RunWithoutPause(Call& call, Now now);
  std::string ReplyOfInfo(Call& call) const;
  void EndCursorReads(const std::function<bool(cluster::NodeId)>& is_lost, Now now);

  const SearchParts& parts_;
  LaterReplies& replies_;
  Cursors cursors_;
  std::list<Call> calls_;
  std::map<uint64_t, CursorRead> cursor_reads_;
  uint64_t next_id_;
};

}  // namespace cartwheel::server
