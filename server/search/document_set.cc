#include "server/search/document_set.h"

#include <algorithm>

#include <roaring/roaring.h>

#include "storage/check.h"

namespace cartwheel::server {

struct DocumentSet::Bitmap {
  explicit Bitmap(roaring_bitmap_t* made) : bits(made) {
    storage::Check(bits != nullptr, "there is memory for a bitmap");
  }
  Bitmap(const Bitmap&) = delete;
  Bitmap& operator=(const Bitmap&) = delete;
  ~Bitmap() { roaring_bitmap_free(bits); }

  void AppendTo(std::vector<DocumentId>& out) const {
    const size_t at = out.size();
    out.resize(at + roaring_bitmap_get_cardinality(bits));
    if (out.size() > at) roaring_bitmap_to_uint32_array(bits, out.data() + at);
  }

  roaring_bitmap_t* bits;
};

DocumentSet::DocumentSet() = default;
DocumentSet::DocumentSet(const DocumentSet& other) {
  storage::Check(other.empty(), "only a blank set is copied");
}
DocumentSet::DocumentSet(DocumentSet&& other) noexcept = default;
DocumentSet& DocumentSet::operator=(DocumentSet&& other) noexcept = default;
DocumentSet::~DocumentSet() = default;

bool DocumentSet::Has(DocumentId document) const {
  return many_ != nullptr ? roaring_bitmap_contains(many_->bits, document)
                          : std::ranges::binary_search(few_, document);
}

DocumentId DocumentSet::First() const {
  storage::Check(!empty(), "the set has a document");
  return many_ != nullptr ? roaring_bitmap_minimum(many_->bits) : few_.front();
}

void DocumentSet::AppendTo(std::vector<DocumentId>& out, DocumentRange range) const {
  if (many_ == nullptr) {
    out.insert(out.end(), std::ranges::lower_bound(few_, range.begin),
               std::ranges::lower_bound(few_, range.end));
  } else if (range.Has(First()) && range.Has(roaring_bitmap_maximum(many_->bits))) {
    many_->AppendTo(out);
  } else if (range.begin < range.end) {
    const Bitmap all(roaring_bitmap_from_range(range.begin, range.end, 1));
    Bitmap(roaring_bitmap_and(all.bits, many_->bits)).AppendTo(out);
  }
}

// A bitmap needs an allocation for each 65,536 numbers in which it has any.
bool DocumentSet::Add(DocumentId document) {
  constexpr size_t kMostInList = 1024;
  if (many_ == nullptr && size_ == kMostInList) {
    many_ = std::make_unique<Bitmap>(roaring_bitmap_of_ptr(few_.size(), few_.data()));
    few_.clear();
    few_.shrink_to_fit();
  }
  if (many_ != nullptr) {
    if (!roaring_bitmap_add_checked(many_->bits, document)) return false;
  } else if (few_.empty() || few_.back() < document) {
    few_.push_back(document);
  } else {
    auto at = std::ranges::lower_bound(few_, document);
    if (*at == document) return false;
    few_.insert(at, document);
  }
  ++size_;
  return true;
}

bool DocumentSet::Remove(DocumentId document) {
  if (!Has(document)) return false;
  many_ != nullptr ? roaring_bitmap_remove(many_->bits, document)
                   : void(few_.erase(std::ranges::lower_bound(few_, document)));
  if (--size_ > 0) return true;
  many_.reset();
  few_.shrink_to_fit();
  return true;
}

}  // namespace cartwheel::server
