#include "server/text/damaged_record.h"

#include "cluster/base/stored_name.h"
#include "server/text/config_text.h"
#include "server/text/errors.h"

namespace cartwheel::server {
namespace {

constexpr size_t kShownOfKey = 128;

}  // namespace

std::string DamagedRecord(const cluster::KeyRef& ref, cluster::ContainerFault fault) {
  return std::string(kDamagedRecord)
      .append(cluster::Describe(fault))
      .append(" (key ")
      .append(QuoteWord(cluster::ClientNameOf(ref.key).substr(0, kShownOfKey)))
      .append(")");
}

}  // namespace cartwheel::server
