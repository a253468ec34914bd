// Ends the spanning blocks whose records stay for long, as after the loss of their gateway.
//
// An old intent is applied or erased, as the team of its outcome says. For an old outcome all
// intents are applied, and then it is erased. Each step is a decision that may be repeated, so it
// does no harm if the gateway or another owner is at the same work.
//
// While a team of a block is cut off, its intents are marked as passable or stranded.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/blocks/spanning/step_calls.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class Recovery {
 public:
  // All references must outlive this object.
  Recovery(cluster::Replica& replica, const Member& member, StepCalls& calls)
      : replica_(replica), member_(member), calls_(calls) {}

  void Beat();
  bool is_idle() const { return under_way_.empty() && replica_.block_records().all().empty(); }

 private:
  using Work = std::pair<uint64_t, cluster::BlockRecordName::Kind>;  // of a block
  struct Found {
    StepHead head;
    std::string outcome;
    std::vector<StoredKey> with_intents;
  };

  void JudgeIntent(const std::string& name, const cluster::BlockRecords::Listed& record);
  bool IsDue(const cluster::BlockRecords::Listed& record) const;
  static void Add(const std::string& name, const cluster::BlockRecordName& parts,
                  std::string_view value, Found& found);
  Task<bool> Resolve(Found found, bool has_all_intents);

  cluster::Replica& replica_;
  const Member& member_;
  StepCalls& calls_;
  std::map<Work, Task<bool>> under_way_;
};

}  // namespace cartwheel::server
