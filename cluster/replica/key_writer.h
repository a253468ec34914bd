// Applies a write to the record of one key, or to its root and pages, and builds the copy that is
// sent to other nodes. A KeyWriter lives for one call of Replica::Write.
#pragma once

#include <optional>

#include "cluster/replica/effect.h"
#include "cluster/replica/item_writer.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class KeyWriter {
 public:
  // Empties `effect`. All arguments must outlive the writer.
  KeyWriter(PageStore& pages, ItemWriter& items, HybridClock& clock, StoredRecord& record,
            const WriteOptions& options, Effect& effect);

  // The state of the key before a change, as a client would have seen it.
  struct Before {
    std::optional<Type> type;      // nullopt if the key is absent, expired or damaged
    const Value* value = nullptr;  // the value of that type, or nullptr
    bool is_damaged = false;
    bool is_as_read = false;  // the record is unchanged since the command read it
  };
  // Applies one change to the record, which the caller has loaded for changing. After several
  // calls, the effect holds a single copy for other nodes, which contains all of the changes.
  void Make(const Change& change, const Before& before);

 private:
  bool WritePlain(const Change& change, bool is_shown);
  void FollowEra(const Change& change, const Before& before);
  bool MarkChunksAsDecided(const Change& change, const Before& before);
  void RetractAll(const Seen* seen, bool vanishes = false);
  void WriteRecord(const Change& change, std::optional<Type> shown);
  bool SplicesInPlace(const Change& change, const Before& before);
  void Delete();
  void Supersede(const Seen* seen);
  Version NewValue(Type type, std::string_view bytes, bool is_sparse, ExpireAt expire_at);
  Version WithExpiry(const Version* shown, Dot dot, ExpireAt expire_at);
  void PutValue(Type type, std::string_view bytes, bool is_sparse, ExpireAt expire_at);
  void MoveExpiryOfWinner(ExpireAt expire_at);
  void MoveExpiryOfAll(ExpireAt expire_at);
  void MoveExpiryOfCollection(ExpireAt expire_at) { items_.MoveExpiry(record_, Mint(), expire_at); }
  void ChangeElements(const ElementsChange& change);

  void WritePaged(const Change& change, std::optional<Type> shown);
  void WriteDraft(const ElementsChange& items);
  bool SendsInPlace(const ElementsChange& change);
  void SendWhole();
  void Copy();
  void CopyPaged(const ElementsChange* change);
  bool IsWorthDelta(const ElementsChange& change) const;
  void MakeDelta(Container copy, const ElementsChange& change);
  void MakeDelta(const Version& before);

  Dot Mint();
  Hlc TimeOfWrite() { return options_.time ? *options_.time : clock_.Next(options_.now_ms); }
  DecisionNumber decision() const {
    const Decision& decision = options_.decision;
    return decision.number != 0 && record_.partition() == decision.partition ? decision.number : 0;
  }
  bool is_alone() const { return records_.ownership().alone; }
  const DotList& minted() const { return items_.minted(); }  // the current change's new dots

  PageStore& pages_;
  RecordStore& records_;
  ItemWriter& items_;
  HybridClock& clock_;
  StoredRecord& record_;
  const WriteOptions& options_;
  Effect& effect_;
  bool is_as_read_ = false;
  // Whether the change must keep the key's expired data, which are hidden as an earlier era
  // (eras.h).
  bool spares_hidden_ = false;
  // Whether the key's own record was written. If so, the copy for other nodes must include it.
  bool wrote_root_ = false;
};

}  // namespace cartwheel::cluster
