// A large collection as commands see it. Each page that they look at is a SmallCollection, and
// keeps their changes of it. The directory finds pages, and the order index ranks a sorted set.
//
// The store must not change during a command. A step uses one of these for all of its commands.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/record/changed_order.h"
#include "cluster/record/changing_collection.h"
#include "cluster/replica/page_work.h"

namespace cartwheel::cluster {

class SmallCollection;

class PagedCollection final : public ChangingCollection {
 public:
  // `large` has items, and is not being swept. With `lasts`, this object serves more than one
  // command, so it keeps its own copy of all that it changes.
  PagedCollection(PageStore& pages, PageWork& work, LargeCollection& large, bool lasts = false);
  ~PagedCollection() override;
  PagedCollection(const PagedCollection&) = delete;
  PagedCollection& operator=(const PagedCollection&) = delete;

  // Call it before each further command. Returns false if the stored collection has changed.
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
  // Calls `each` for a part of what ForEach gives.
  void WalkPages(uint64_t first, uint64_t count, const Each& each);

  std::optional<Item> Find(std::string_view name) override;
  std::optional<uint64_t> RankOf(std::string_view name) override;
  void Put(const Item& item) override;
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

  void Insert(uint64_t rank, std::span<const std::string_view> values) override;
  void Replace(uint64_t rank, std::string_view value) override;

 private:
  struct OpenPage;
  using OpenPages = std::map<ItemPlace, std::unique_ptr<OpenPage>>;  // by their last places

  OpenPage& PageAt(ItemPlace place);
  OpenPage& Load(const PageDirectory::Entry& entry);
  OpenPage* PageOfRank(uint64_t& rank);
  uint64_t ItemsBefore(const OpenPage& page) const;
  template <typename Look>
  void Visit(OpenPage& page, const Look& look);
  template <typename Edit>
  void ChangePage(OpenPage& page, const Edit& edit);
  template <typename Edit>
  void ChangeItem(std::string_view name, const Edit& edit);
  std::string_view Lasting(std::string_view bytes) {
    return lasts_ ? Keep(std::string(bytes)) : bytes;
  }
  bool HasOrder();

  PageStore& pages_;
  PageWork& work_;
  LargeCollection* large_;
  uint64_t stamp_;
  Type type_;
  bool lasts_;
  bool is_damaged_ = false;
  uint64_t size_;
  OpenPages changed_;
  OpenPages decoded_;               // items borrow from these
  std::unique_ptr<OpenPage> last_;  // the page loaded last, unless it is in one of these maps
  ChangedOrder order_;
  std::vector<ItemSiblings> siblings_;
  std::forward_list<std::string> kept_;
};

}  // namespace cartwheel::cluster
