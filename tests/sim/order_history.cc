#include "tests/sim/order_history.h"

#include <algorithm>
#include <span>
#include <utility>

namespace cartwheel::sim {
namespace order_history {
namespace {

using Outcome = ChainBlock::Outcome;

class Checker {
 public:
  Checker(const std::vector<ChainBlock>& history, const Chains& chains)
      : history_(history), chains_(chains), places_(history.size()) {}

  // Each step counts on those before it.
  Violations Run() {
    for (const auto step : {&Checker::CheckLinks, &Checker::CheckWhole, &Checker::CheckSights,
                            &Checker::CheckOneOrder}) {
      if (violations_.empty()) (this->*step)();
    }
    return std::move(violations_);
  }

 private:
  void Fail(const std::string& rule, const std::string& key, size_t block,
            const std::string& text) {
    violations_.push_back({rule, key, "block " + std::to_string(block) + ' ' + text});
  }
  std::span<const ChainLink> ChainOf(const std::string& key) const {
    const auto found = chains_.find(key);
    return found == chains_.end() ? std::span<const ChainLink>() : found->second;
  }

  void CheckLinks() {
    for (const auto& [key, chain] : chains_) {
      for (size_t place = 0; place < chain.size(); ++place) {
        const auto [block, found] = chain[place];
        if (block >= history_.size() || !history_[block].writes ||
            std::ranges::count(history_[block].keys, key) == 0 ||
            !places_[block].emplace(key, place).second)
          return Fail("D2 a block runs once, on its own keys", key, block, "has a stray link");
        if (found != place) {
          return Fail("D2 of two decisions that last, one has seen the other", key, block,
                      "saw " + std::to_string(found) + " links, and stands behind " +
                          std::to_string(place));
        }
      }
    }
  }

  void CheckWhole() {
    for (size_t i = 0; i < history_.size(); ++i) {
      const ChainBlock& block = history_[i];
      const size_t links = places_[i].size();
      const std::string text = "is in " + std::to_string(links) + " of its chains";
      if (links != 0 && links != block.keys.size())
        Fail("D2 a block lasts whole or not at all", block.keys[0], i, text);
      if (links == 0 && block.writes && block.outcome == Outcome::kAcknowledged)
        Fail("D1 an acknowledged decision lasts", block.keys[0], i, text);
      if (links != 0 && block.outcome == Outcome::kRefused)
        Fail("a block that is refused has no effect", block.keys[0], i, text);
    }
  }

  void CheckSights() {
    for (size_t i = 0; i < history_.size(); ++i) {
      const ChainBlock& block = history_[i];
      for (size_t k = 0; k < block.sights.size(); ++k) {
        const std::string& key = block.keys[k];
        const auto chain = ChainOf(key);
        const auto& [length, last] = block.sights[k];
        if (length > chain.size() || (length > 0 && last != chain[length - 1]) ||
            (block.writes && length != places_[i].at(key)))
          Fail("D2 a reply shows only what lasts", key, i, "saw " + std::to_string(length));
      }
    }
  }

  // The length of the chain that the block has seen; nullopt if it has left no trace.
  std::optional<size_t> Found(size_t block, size_t key) const {
    const ChainBlock& own = history_[block];
    if (!places_[block].empty()) return places_[block].at(own.keys[key]);
    return own.sights.empty() ? std::nullopt : std::optional(own.sights[key].length);
  }

  // Whether the chains put `a` before `b`.
  bool IsBefore(size_t a, size_t b) const {
    for (const auto& [chain, by_a] : found_[a]) {
      for (const auto& [other, by_b] : found_[b]) {
        if (chain == other && (by_a < by_b || (by_a == by_b && history_[b].writes))) return true;
      }
    }
    return false;
  }

  // Sorts the blocks by the chains and by real time. That fails if the two have a cycle.
  void CheckOneOrder() {
    std::vector<size_t> blocks;
    std::map<std::string, size_t> numbers;
    found_.resize(history_.size());
    for (size_t i = 0; i < history_.size(); ++i) {
      if (!Found(i, 0)) continue;
      blocks.push_back(i);
      for (size_t key = 0; key < history_[i].keys.size(); ++key) {
        const size_t chain =
            numbers.try_emplace(history_[i].keys[key], numbers.size()).first->second;
        found_[i].emplace_back(chain, Found(i, key).value());
      }
    }
    std::vector<std::vector<size_t>> later(history_.size());
    std::vector<size_t> earlier(history_.size());
    for (const size_t a : blocks) {
      for (const size_t b : blocks) {
        const bool was_answered = history_[a].outcome == Outcome::kAcknowledged &&
                                  history_[a].answered < history_[b].sent;
        if (was_answered && IsBefore(b, a)) {
          return Fail("D1 a decision sees every acknowledged one", history_[b].keys[0], b,
                      "misses what block " + std::to_string(a) + " has written or seen");
        }
        if (a == b || !(was_answered || IsBefore(a, b))) continue;
        later[a].push_back(b);
        ++earlier[b];
      }
    }
    std::erase_if(blocks, [&](size_t block) { return earlier[block] > 0; });
    for (size_t i = 0; i < blocks.size(); ++i) {
      for (const size_t b : later[blocks[i]]) {
        if (--earlier[b] == 0) blocks.push_back(b);
      }
    }
    const auto left = std::ranges::find_if(earlier, [](size_t count) { return count > 0; });
    if (left == earlier.end()) return;
    const auto block = static_cast<size_t>(left - earlier.begin());
    Fail("D2 all decisions have one order", history_[block].keys[0], block, "has no place in it");
  }

  const std::vector<ChainBlock>& history_;
  const Chains& chains_;
  // By block: the place of its link in each chain.
  std::vector<std::map<std::string, size_t>> places_;
  // By block, for each of its keys: a number for the chain, and the length that it has found.
  std::vector<std::vector<std::pair<size_t, size_t>>> found_;
  Violations violations_;
};

}  // namespace
}  // namespace order_history

Violations CheckOrder(const std::vector<ChainBlock>& history, const Chains& chains) {
  return order_history::Checker(history, chains).Run();
}

}  // namespace cartwheel::sim
