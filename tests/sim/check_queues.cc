#include "tests/sim/check_queues.h"

#include <algorithm>

namespace cartwheel::sim {
namespace {

using Takes = std::vector<const Operation*>;

// The item is still there at the end, so it was there since it was pushed.
void CheckNoneWaited(const Evidence& evidence, const Operation& push, const Takes& takes,
                     Violations& violations) {
  constexpr int64_t kLongestBesideUs = 10'000'000;
  for (const Operation* take : takes) {
    if (take->outcome != Outcome::kOk) continue;
    const int64_t since_us = take->returned_us - kLongestBesideUs;
    if (std::max(take->invoked_us, push.returned_us) > since_us) continue;
    if (!evidence.Calm(since_us, take->returned_us)) continue;
    violations.push_back({"P41 no client waits 10 s beside an item", push.key,
                          "client " + std::to_string(take->client) + " did, beside " + push.value});
  }
}

// On one node. In a cluster a client that looks at its keys can be faster than one that is woken.
void CheckTurns(const Evidence& evidence, const Takes& takes, Violations& violations) {
  constexpr int64_t kOnItsWayUs = 300'000;
  for (const Operation* first : takes) {
    for (const Operation* second : takes) {
      const bool overtook = first->outcome == Outcome::kOk && !second->values.empty() &&
                            first->invoked_us + kOnItsWayUs < second->invoked_us &&
                            second->returned_us + kOnItsWayUs < first->returned_us;
      if (!overtook || !evidence.Calm(first->invoked_us, first->returned_us)) continue;
      violations.push_back({"P41 the client that waits longest comes first", first->key,
                            "client " + std::to_string(second->client) + " came before it"});
    }
  }
}

}  // namespace

Violations CheckQueues(const Evidence& evidence) {
  Violations violations;
  Takes takes;
  for (const Operation& operation : evidence.history) {
    if (operation.kind == Kind::kTake) takes.push_back(&operation);
  }
  auto may_be_lost = std::ranges::count(takes, Outcome::kUncertain, &Operation::outcome);
  for (const Operation& push : evidence.history) {
    if (push.kind != Kind::kEnqueue || push.outcome != Outcome::kOk) continue;
    const auto end = evidence.end.find(push.key);
    const bool stays =
        end != evidence.end.end() && std::ranges::count(end->second.items, push.value) > 0;
    const bool is_taken = std::ranges::any_of(takes, [&](const Operation* take) {
      return take->outcome == Outcome::kOk && std::ranges::count(take->values, push.value) > 0;
    });
    if (stays) CheckNoneWaited(evidence, push, takes, violations);
    if (stays != is_taken || (!stays && may_be_lost-- > 0)) continue;
    violations.push_back({"P34 an item of a queue is taken or stays", push.key,
                          push.value + (stays ? " does both" : " does neither")});
  }
  if (evidence.alone) CheckTurns(evidence, takes, violations);
  return violations;
}

}  // namespace cartwheel::sim
