#include "server/shell/uv_sources.h"

#include "server/features/transfer/transfers.h"
#include "server/shell/uv_loop.h"

namespace cartwheel::server {

void UvSources::Flush() {
  Dialer& dialer = loop_.server().parts().transfers.dialer;
  for (SourceLink* const link : dialer.TakeRemote())
    link->is_dropped ? dialer.Forget(*link) : void(all_.emplace_back(loop_, *link));
  for (auto source = all_.begin(); source != all_.end();) {
    if (const SourceLink& link = source->link(); link.is_dropped) {
      source = all_.erase(source);
      dialer.Forget(link);
    } else {
      (source++)->Flush();
    }
  }
}

}  // namespace cartwheel::server
