#include "cluster/record/value.h"

#include <utility>

namespace cartwheel::cluster {

Change Change::Put(std::string_view borrowed, ExpireAt expire_at, Type type) {
  Change change;
  change.kind_ = Kind::kPut;
  change.type_ = type;
  change.expire_at_ = expire_at;
  change.borrowed_ = borrowed;
  return change;
}

Change Change::PutOwned(std::string bytes, ExpireAt expire_at, Type type) {
  Change change;
  change.kind_ = Kind::kPut;
  change.type_ = type;
  change.owns_ = true;
  change.expire_at_ = expire_at;
  change.owned_ = std::move(bytes);
  return change;
}

Change Change::PutSparse(std::string table, ExpireAt expire_at) {
  Change change = PutOwned(std::move(table), expire_at);
  change.is_sparse_ = true;
  return change;
}

Change Change::Sibling(Change put, Hlc time) {
  put.kind_ = Kind::kSibling;
  put.delta_ = static_cast<int64_t>(time.bits);
  return put;
}

Change Change::Splice(Splices splices, ExpireAt expire_at, Type type) {
  Change change;
  change.type_ = type;
  change.kind_ = Kind::kSplice;
  change.expire_at_ = expire_at;
  change.splices_ = std::make_unique<Splices>(std::move(splices));
  return change;
}

Change Change::Delete() {
  Change change;
  change.kind_ = Kind::kDelete;
  return change;
}

Change Change::Vanish() {
  Change change = Delete();
  change.vanishes_ = true;
  return change;
}

Change Change::Expire(ExpireAt expire_at) {
  Change change;
  change.kind_ = Kind::kExpire;
  change.expire_at_ = expire_at;
  return change;
}

Change Change::Add(int64_t delta) {
  Change change;
  change.kind_ = Kind::kAdd;
  change.delta_ = delta;
  return change;
}

Change Change::Elements(ElementsChange&& elements) {
  return Elements(std::make_unique<ElementsChange>(std::move(elements)));
}

Change Change::Elements(std::unique_ptr<ElementsChange> elements) {
  Change change;
  if (elements->empty()) return change;
  change.kind_ = Kind::kElements;
  change.type_ = elements->type;
  change.elements_ = std::move(elements);
  return change;
}

}  // namespace cartwheel::cluster
