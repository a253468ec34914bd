#include "server/client/survey.h"

namespace cartwheel::server {

Survey AfterAsking(Survey before, const Command& command) {
  if (before == Survey::kIsNone) return before;
  if (command.HasTrait(kListsNodes)) return Survey::kKnowsNodes;
  return command.HasTrait(kPartOfSurvey) ? before : Survey::kIsNone;
}

}  // namespace cartwheel::server
