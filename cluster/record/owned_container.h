// A container with its own copy of the bytes of its versions and elements. A plain Container has
// only views into the record or message that it was decoded from; this one can outlive both.
#pragma once

#include <memory>

#include "cluster/record/container.h"

namespace cartwheel::cluster {

class OwnedContainer {
 public:
  OwnedContainer() = default;
  // Copies the bytes that `container` refers to. Moving this object leaves the copied bytes where
  // they are, so views into them stay valid.
  explicit OwnedContainer(Container container);
  OwnedContainer(OwnedContainer&&) noexcept = default;
  OwnedContainer& operator=(OwnedContainer&&) noexcept = default;
  OwnedContainer(const OwnedContainer& other) : OwnedContainer(other.container_) {}
  OwnedContainer& operator=(const OwnedContainer& other) {
    if (this != &other) *this = OwnedContainer(other.container_);
    return *this;
  }
  ~OwnedContainer() = default;

  const Container& get() const { return container_; }
  // The caller has to keep alive the bytes of whatever it adds.
  Container& get() { return container_; }

 private:
  Container container_;
  std::unique_ptr<char[]> bytes_;  // the bytes of all versions and elements, one after the other
};

}  // namespace cartwheel::cluster
