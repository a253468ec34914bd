// Makes the commands of the clients in region_world.h, and knows from their replies what each key
// may hold. Every item and string is written once, so no two commands compete for one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tests/doubles/reply.h"
#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/history.h"
#include "tests/sim/lock_history.h"

namespace cartwheel::sim {

class RegionLedger {
 public:
  struct Command {
    enum class Needs : uint8_t { kOwnRegion, kOtherRegions };
    Caller::Words words;
    Needs needs = Needs::kOwnRegion;
    std::function<void(const resp::Reply&)> on_reply;
  };

  explicit RegionLedger(uint64_t seed) : random_(seed) {}

  // All regions must have this write before the first other command.
  static Caller::Words First() { return {"JSON.SET", "document", "$", R"({"elements":[]})"}; }
  Command Next(size_t region);
  // What the region has done may not have reached the others, unless its client waited for that.
  void LoseRegion(size_t region, bool was_home);

  // Returns what is wrong with the replicas that the caller's node reads alone.
  Violations CheckKeys(Caller& caller) const;
  Violations CheckDecisions() const;

 private:
  enum class Fate : uint8_t { kThere, kMaybe, kGone };
  struct Item {
    Fate fate = Fate::kMaybe;
    size_t region = 0;  // of the command that settled its fate
    bool is_in_two_regions = false;
    bool is_busy = true;  // a command on it has no reply yet
  };
  using Items = std::map<std::string, Item>;
  struct Count {
    std::map<size_t, int64_t> acknowledged;  // by region
    int64_t uncertain = 0;
  };
  struct Kind {
    const char* key;
    Caller::Words add;     // the item stands for the %
    Caller::Words remove;  // likewise
    Caller::Words read;
  };

  static const std::vector<Kind>& Kinds();
  std::string NewName() { return "i" + std::to_string(++order_); }
  Command Add(Item& item, size_t region, Caller::Words words);
  Command Remove(Item& item, size_t region, Caller::Words words);
  Command ChangeString(size_t region);
  Command ChangeCollection(size_t region);
  Command ExpireField(size_t region);
  Command Increment(size_t region);
  Command Pop();
  Command Lock();
  Items::iterator AnyThere(Items& items);
  void CheckCollection(const Kind& kind, Caller& caller, Violations& found) const;
  void CheckFields(Caller& caller, Violations& found) const;
  void CheckFilter(const Kind& kind, Caller& caller, Violations& found) const;

  Random random_;
  int64_t order_ = 0;
  Items strings_;
  std::map<std::string, Items> collections_;
  std::map<std::string, std::string> newest_fields_;  // by key; a field begins with its key
  std::map<Caller::Words, Count> counts_;             // by the command that reads it
  size_t uncertain_pops_ = 0;
  std::vector<std::vector<LockCall>> locks_{1};
  std::string last_value_ = "none";
  Violations popped_twice_;
};

}  // namespace cartwheel::sim
