// The changes of one step of a spanning block, with the bytes that they point to.
#pragma once

#include <forward_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/execute/key_view.h"

namespace cartwheel::server {

class StepWrites {
 public:
  explicit StepWrites(std::vector<KeyView::Changed> first = {}) : all_(std::move(first)) {}

  std::string_view Keep(std::string bytes) { return bytes_.emplace_front(std::move(bytes)); }
  void Add(const cluster::KeyRef& ref, std::vector<cluster::Change> changes,
           const cluster::Seen* seen) {
    if (changes.empty()) return;
    all_.push_back({ref, changes_.emplace_front(std::move(changes)),
                    seen == nullptr ? nullptr : &seen_.emplace_front(*seen)});
  }
  void Add(const cluster::KeyRef& ref, cluster::Change change) {
    all_.push_back({ref, std::span(&changes_.emplace_front().emplace_back(std::move(change)), 1)});
  }
  std::span<const KeyView::Changed> all() const { return all_; }

 private:
  std::vector<KeyView::Changed> all_;
  std::forward_list<std::string> bytes_;
  std::forward_list<std::vector<cluster::Change>> changes_;
  std::forward_list<cluster::Seen> seen_;
};

}  // namespace cartwheel::server
