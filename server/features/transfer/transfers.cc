#include "server/features/transfer/transfers.h"

#include <algorithm>
#include <utility>

#include "server/core/server_options.h"
#include "server/features/moment/mailbox.h"

namespace cartwheel::server {

Transfers::Transfers(Server& server, const CoreParts& core, PostOffice& post, Jobs& jobs,
                     const KeyNews& news)
    : own_links(server),
      importer(dialer, core.config, core.replica, core.member, core.clients, core.access,
               core.lifecycle, jobs),
      inspector(core.clients),
      exporter(core.config, post, core.blocks, core.space, core.clients, core.options.seed),
      replicas(core.config, core.replica, core.member, core.clients, core.subscribers, news),
      drain(core.member, core.cluster_calls),
      post_(post) {}

void Transfers::EndTurn(bool has_own_replies, Now /*now*/) {
  if (std::exchange(letters_seen_, post_.delivered()) != post_.delivered() || has_own_replies)
    Wake();
}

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
