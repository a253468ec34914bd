#include "server/shell/uv_sources.h"

#include "server/shell/uv_loop.h"

namespace cartwheel::server {

void UvSources::Flush() {
  for (const auto& dialled : loop_.server().parts().transfers.dialer.TakeRemote()) {
    if (const auto link = dialled.lock()) all_.emplace_back(loop_, link);
  }
  all_.remove_if([](UvSource& source) { return !source.Flush(); });
}

}  // namespace cartwheel::server
