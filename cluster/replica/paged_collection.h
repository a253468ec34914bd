// A large collection as commands see it. Each page that a command uses is loaded as a
// SmallCollection, which also collects the command's changes to that page. The directory finds the
// pages, and the order index gives the ranks in a sorted set.
//
// The store must not change during a command. An atomic block uses one object for all of its
// commands on the key.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/record/changing_collection.h"
#include "cluster/record/order_index_overlay.h"
#include "cluster/replica/page_work.h"

namespace cartwheel::cluster {

class SmallCollection;

class PagedCollection final : public ChangingCollection {
 public:
  // `large` must have items, and no sweep of it may be under way. Pass `lasts` as true if this
  // object serves more than one command. It then keeps its own copy of every page and value that it
  // changes.
  PagedCollection(PageStore& pages, PageWork& work, LargeCollection& large, bool lasts = false);
  ~PagedCollection() override;
  PagedCollection(const PagedCollection&) = delete;
  PagedCollection& operator=(const PagedCollection&) = delete;

  // Call this before each command after the first, with the key's collection as PageStore::Find
  // returns it now. Returns false if the stored collection has changed or is gone.
  bool Resume(LargeCollection* large);

  bool has_changes() const override { return !changed_.empty(); }
  bool is_damaged() const override;
  ElementsChange TakeChange() override;
  std::span<const ItemSiblings> siblings() override;

  Type type() const override { return type_; }
  uint64_t size() const override { return size_; }
  std::string_view Keep(std::string bytes) override;
  std::optional<uint64_t> stored_bytes() const override { return large_->directory.bytes(); }
  void ForEach(const Each& each) override { WalkPages(0, size_, each); }
  // Calls `each` for `count` items from the index `first` on, in the order of the pages. For a
  // sorted set, that is not the order of the scores.
  void WalkPages(uint64_t first, uint64_t count, const Each& each);

  std::optional<Item> Find(std::string_view name) override;
  void ForEachHidden(std::string_view name, const Each& each) override;
  std::optional<uint64_t> RankOf(std::string_view name) override;
  void Put(const Item& item) override;
  void PutOwned(std::string_view name, std::string value) override;
  bool Remove(std::string_view name) override;
  void AddInteger(std::string_view name, int64_t delta) override;
  void AddScore(std::string_view name, double delta) override;
  void Expire(std::string_view name, ExpireAt expire_at) override;
  ScanPlace Scan(ScanPlace from, size_t count, const Each& each) override;

  void Range(uint64_t first, uint64_t count, const Each& each) override;
  void RangeBack(uint64_t first, uint64_t count, const Each& each) override;
  Item At(uint64_t rank) override;
  void Erase(uint64_t first, uint64_t count) override;
  void EraseEach(std::span<const uint64_t> ranks) override;

  uint64_t CountBelow(double score, bool with_equal) override;
  uint64_t CountBefore(std::string_view member, bool with_equal) override;

  const PendingIndex* IndexOfPending() override;

  void Insert(uint64_t rank, std::span<const std::string_view> values) override;
  void Replace(uint64_t rank, std::string_view value) override;

 private:
  struct OpenPage;
  // The key of this map is the last place of each page.
  using OpenPages = std::map<ItemPlace, std::unique_ptr<OpenPage>>;

  OpenPage& PageAt(ItemPlace place);
  OpenPage& Load(const PageDirectory::Entry& entry);
  OpenPage* PageOfRank(uint64_t& rank);
  uint64_t ItemsBefore(const OpenPage& page) const;
  template <typename Look>
  void Visit(OpenPage& page, const Look& look);
  template <typename Edit>
  void ChangePage(OpenPage& page, const Edit& edit);
  void OwnBytes(OpenPage& page);
  template <typename Edit>
  void ChangeItem(std::string_view name, const Edit& edit);
  std::string_view Lasting(std::string_view bytes) {
    return lasts_ ? Keep(std::string(bytes)) : bytes;
  }
  bool HasOrder();
  uint64_t WalkPacked(uint64_t first, uint64_t count, const Each& each);
  uint64_t TrimPages(uint64_t first, uint64_t count);
  std::optional<PageRange> RangeOfTrim(uint64_t first, uint64_t count, PageRange pages);

  PageStore& pages_;
  PageWork& work_;
  LargeCollection* large_;
  uint64_t stamp_;
  Type type_;
  bool lasts_;
  bool is_damaged_ = false;
  bool may_change_pending_ = false;  // the stored index of pending entries may lack a change
  uint64_t size_;
  OpenPages changed_;
  OpenPages decoded_;  // unpacked pages, kept because returned items point into them
  // The page that was loaded last, unless that page has moved to `changed_` or `decoded_`.
  std::unique_ptr<OpenPage> last_;
  std::vector<PageRange> trimmed_;  // as in ElementsChange
  OrderIndexOverlay order_;
  std::vector<ItemSiblings> siblings_;
  std::forward_list<std::string> kept_;
};

}  // namespace cartwheel::cluster
