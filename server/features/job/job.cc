#include "server/features/job/job.h"

#include <tuple>

#include "server/stats/talk_fields.h"

namespace cartwheel::server {

auto TalkFields(Job& it) {
  return std::tie(it.kind, it.id, it.runner, it.stage, it.is_cancelled, it.load, it.plan);
}

std::string Job::Encode() const {
  return EncodeFields(*this);
}

std::optional<Job> Job::Decode(std::string_view bytes) {
  return DecodeFields<Job>(bytes);
}

}  // namespace cartwheel::server
