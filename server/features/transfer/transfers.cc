#include "server/features/transfer/transfers.h"

#include <algorithm>

namespace cartwheel::server {

void Transfers::Wake() {
  importer.Wake();
  inspector.Wake();
  exporter.Wake();
  replicas.Wake();
}

void Transfers::Tick(Now now) {
  if (now.monotonic_us < NextDeadline()) return;
  own_links.TakeReplies(now);
  importer.Work(now);
  inspector.Work(now);
  exporter.Work(now);
  replicas.Work(now, export_cutover && export_cutover->is_urgent());
  if (export_cutover && export_cutover->Work(now)) export_cutover.reset();
  own_links.SendRequests(dialer, now);
}

int64_t Transfers::NextDeadline() const {
  return std::min({importer.due_us(), inspector.due_us(), exporter.due_us(), replicas.due_us()});
}

}  // namespace cartwheel::server
