// Makes the row of a document that matches, from the index and from its record.
#pragma once

#include <string>

#include "server/search/matcher.h"
#include "server/search/search_request.h"

namespace cartwheel::server {

class RowMaker {
 public:
  // All references must outlive this object.
  RowMaker(const SearchIndex& index, const SearchRequest& request, Matcher& matcher,
           DocumentReader& reader)
      : index_(index), request_(request), matcher_(matcher), reader_(reader) {}

  SearchValue ValueOf(DocumentId document, const SearchColumn& column, Budget& budget);
  // `ranked` is the value of the request's ranking, if it has one.
  SearchRow RowOf(DocumentId document, SearchValue ranked, Budget& budget);

 private:
  bool Open(DocumentId document);
  SearchValue FromRecord(DocumentId document, const FieldPath& path, bool is_numeric);
  SearchValue FromIndex(DocumentId document, FieldId id);
  std::string HitOf(DocumentId document, const SearchRow& row, Budget& budget);
  void WriteFields(DocumentId document, const SearchRow& row, resp::ReplyWriter& reply,
                   Budget& budget);

  const SearchIndex& index_;
  const SearchRequest& request_;
  Matcher& matcher_;
  DocumentReader& reader_;
};

}  // namespace cartwheel::server
