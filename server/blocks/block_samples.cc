#include "server/blocks/block_samples.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

namespace cartwheel::server {
namespace {

// Returns the prefix of both names up to its last separator, as far as a pattern can spell it.
std::string_view SharedPrefix(std::string_view name, std::string_view other) {
  name = {name.begin(), std::ranges::mismatch(name, other).in1};
  name = name.substr(0, std::min(name.find_first_of("*{}"), cluster::kMaxTagRuleBytes - 1));
  return name.substr(0, name.find_last_of(":/._-|#") + 1);
}

std::vector<cluster::TagRule> RulesFor(const std::set<cluster::KeyRef, KeyBefore>& keys) {
  constexpr size_t kMostNames = 8;
  const cluster::KeyRef first = *keys.begin();
  if (first.database != keys.rbegin()->database) return {};
  const std::string prefix(SharedPrefix(first.key, keys.rbegin()->key));
  if (prefix.size() > 1)
    return {{prefix + '*', prefix.substr(0, prefix.size() - 1), first.database}};
  std::vector<cluster::TagRule> rules;
  for (const cluster::KeyRef& ref : keys) {
    rules.push_back({std::string(ref.key), std::string(first.key), first.database});
    if (keys.size() > kMostNames || ref.key.contains('*') || !rules.back().WhyInvalid().empty())
      return {};
  }
  return rules;
}

}  // namespace

// A key with a tag stays in its slot, so no rule can help its block.
void BlockSamples::Add(std::span<const cluster::KeyRef> keys,
                       std::span<const StoredKey> more_keys) {
  constexpr size_t kMostKeys = 64;
  const size_t count = keys.size() + more_keys.size();
  if (count < 2 || count > kMostKeys) return;
  std::vector<StoredKey> sample;
  for (size_t i = 0; i < count; ++i) {
    const cluster::KeyRef ref = i < keys.size() ? keys[i] : RefOf(more_keys[i - keys.size()]);
    if (cluster::HashTag(ref.key) != ref.key) return;
    if (!ref.key.empty())
      sample.emplace_back(ref.database, ref.key.substr(0, cluster::kMaxTagRuleBytes + 1));
  }
  std::ranges::sort(sample);
  sample.erase(std::ranges::unique(sample).begin(), sample.end());
  if (sample.size() < 2) return;
  if (samples_.size() == kMostSamples) samples_.pop_front();
  samples_.push_back(std::move(sample));
  ++added_;
}

std::vector<cluster::ProposedRule> BlockSamples::FindRules(
    std::span<const cluster::TagRule> known) const {
  const auto fits = [](const cluster::TagRule& rule, const std::vector<StoredKey>& sample) {
    return std::ranges::any_of(
        sample, [&](const StoredKey& key) { return rule.Match(RefOf(key)).has_value(); });
  };
  std::map<cluster::KeyRef, std::vector<size_t>, KeyBefore> samples_of;
  for (size_t i = 0; i < samples_.size(); ++i) {
    if (std::ranges::any_of(known, [&](const auto& rule) { return fits(rule, samples_[i]); }))
      continue;
    for (const StoredKey& key : samples_[i]) samples_of[RefOf(key)].push_back(i);
  }
  std::vector<cluster::ProposedRule> found;
  std::set<std::vector<size_t>> done;
  for (const auto& [hot, indexes] : samples_of) {
    if (indexes.size() < kLeastOfHotKey || !done.insert(indexes).second) continue;
    std::set<cluster::KeyRef, KeyBefore> together;
    for (const size_t i : indexes) {
      for (const StoredKey& key : samples_[i]) together.insert(RefOf(key));
    }
    const auto percent = static_cast<uint8_t>(100 * indexes.size() / samples_.size());
    for (cluster::TagRule& rule : RulesFor(together)) found.push_back({std::move(rule), percent});
  }
  KeepWidest(found);
  return found;
}

// Of the rules for one name, that of the hottest key wins. So the names beside it get one tag.
void KeepWidest(std::vector<cluster::ProposedRule>& rules) {
  std::ranges::sort(rules, {}, [](const cluster::ProposedRule& each) {
    return std::tuple(!each.rule.pattern.ends_with('*'), each.rule.pattern.size(),
                      -each.percent_of_blocks, std::string_view(each.rule.tag),
                      std::string_view(each.rule.pattern), each.rule.database, ~each.bytes);
  });
  for (cluster::ProposedRule& each : std::exchange(rules, {})) {
    const auto covers = [&](const cluster::ProposedRule& kept) {
      return kept.rule.Match({each.rule.database, each.rule.pattern}).has_value();
    };
    if (rules.size() < cluster::kMaxTagRules && std::ranges::none_of(rules, covers))
      rules.push_back(std::move(each));
  }
}

}  // namespace cartwheel::server
