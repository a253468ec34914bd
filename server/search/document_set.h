// A set of documents: a short list while it is small, as that of most words is, and else a bitmap.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <memory>
#include <vector>

#include "server/search/paged_array.h"

namespace cartwheel::server {

struct DocumentRange {
  DocumentId begin = 0;
  DocumentId end = kNoDocument;

  bool Has(DocumentId document) const { return document >= begin && document < end; }
};

class DocumentSet {
 public:
  DocumentSet();
  DocumentSet(const DocumentSet& other);  // which must be empty
  DocumentSet(DocumentSet&& other) noexcept;
  DocumentSet& operator=(DocumentSet&& other) noexcept;
  ~DocumentSet();

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  bool Has(DocumentId document) const;
  // The set must not be empty.
  DocumentId First() const;
  // Appends those within the range, in ascending order.
  void AppendTo(std::vector<DocumentId>& out, DocumentRange range = {}) const;

  // Both return whether the set has changed.
  bool Add(DocumentId document);
  bool Remove(DocumentId document);

 private:
  struct Bitmap;

  boost::container::small_vector<DocumentId, 2> few_;  // sorted
  std::unique_ptr<Bitmap> many_;
  size_t size_ = 0;
};

}  // namespace cartwheel::server
