// Remembers which writes are in each entry of the holder's log, and which followers have them. The
// log only knows indexes. This class turns these into news of the single writes (LogNews), and
// names the entries that a follower has missed.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "cluster/decision/team_context.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class LoggedWriteTracker {
 public:
  // Is called with a follower, and the names of an entry that the log has not brought to it.
  using OnMissed = std::function<void(NodeId, std::string_view)>;

  // `news` must outlive this object. The team has `followers` owners besides this one.
  LoggedWriteTracker(LogNews& news, size_t followers) : news_(news), all_followers_(followers) {}

  // A write with a quorum gets receipts, and that quorum sees to the followers that miss it.
  void Add(LogIndex index, RequestId write, bool has_quorum, int64_t now_us);
  // Notes that the entry has a merged copy, for which no client waits.
  void AddCopy(LogIndex index, int64_t now_us) { EntryAt(index, now_us).needs_hints = true; }
  // Whether a write that began before `id` has no outcome yet.
  bool HasWriteBefore(RequestId id) const;

  // Whether writes of a term that has ended still wait for its leases.
  bool has_ending() const { return !ending_.empty(); }
  bool has_entries() const { return !entries_.empty(); }

  // These two keep the set of linked followers. The log sends entries to those only.
  void PeerUp(NodeId follower);
  void PeerDown(NodeId follower);
  void On(NodeId follower, const LogAck& ack);

  // Reports the writes of the entries up to `index` as released. `log` must still have these.
  void Release(LogIndex index, const LogEntries& log);
  // Reports what each follower has newly applied or missed of the released entries, and forgets the
  // entries of which all is reported. One that was added before `since_us` counts as missed.
  void Report(int64_t since_us, const OnMissed& on_missed);

  // Call this when this node stops holding the term. The writes up to the entry `by_majority` last,
  // and OnTime reports them as released at `leases_end_us`. Each later write is reported as
  // kTakenBack, or as kNotStored if its entry comes after `stored`, the last committed entry.
  void End(LogIndex by_majority, int64_t leases_end_us, LogIndex stored, const OnMissed& on_missed);
  // Returns when it has to be called next.
  int64_t OnTime(int64_t now_us);

 private:
  struct Write {
    RequestId id;
    LogIndex index;
    bool has_quorum;
  };
  struct Entry {
    LogIndex index = 0;
    int64_t added_us = 0;
    bool needs_hints = false;  // for a follower that misses it
    std::vector<RequestId> with_quorum{};
    std::string names{};  // kept from its release on, if it needs hints and a follower may lack it
  };
  struct Follower {
    bool Has(LogIndex index) const { return ack.skipped < index && index <= ack.applied; }

    bool is_linked = true;
    LogAck ack{};
    LogIndex lost = 0;  // up to this entry the link may have lost what it had not acknowledged
    LogIndex told = 0;
  };

  Entry& EntryAt(LogIndex index, int64_t now_us);
  std::deque<Entry>::iterator Behind(LogIndex index);

  LogNews& news_;
  size_t all_followers_;
  std::deque<Write> writes_;  // those that are not released
  std::deque<Entry> entries_;
  LogIndex released_ = 0;
  boost::container::flat_map<NodeId, Follower> followers_;
  std::vector<std::pair<int64_t, Write>> ending_;  // of earlier terms, each with its release
};

}  // namespace cartwheel::cluster
