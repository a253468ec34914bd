#include "server/features/moment/mailbox.h"

#include <string>

#include "cluster/coordinator/node.h"

namespace cartwheel::server {

void PostOffice::Receive(cluster::NodeId from, std::string_view bytes) {
  if (auto envelope = DecodeEnvelope(bytes)) Deliver(from, *std::move(envelope));
}

void PostOffice::PeerDown(cluster::NodeId peer) {
  for (const auto& [number, letters] : mailboxes_) Deliver(peer, {number, 0, LinkLost{}});
}

void PostOffice::Deliver(cluster::NodeId from, MomentEnvelope envelope) {
  const auto found = mailboxes_.find(envelope.to_mailbox);
  if (found == mailboxes_.end()) return;
  found->second->push_back({{from, envelope.from_mailbox}, std::move(envelope.message)});
  ++delivered_;
}

void Mailbox::Send(MailAddress to, MomentMessage message) {
  MomentEnvelope envelope{to.mailbox, number_, std::move(message)};
  if (to.node == post_.member().self()) return post_.Deliver(to.node, std::move(envelope));
  const std::string bytes = EncodeEnvelope(std::move(envelope));
  if (!post_.member().node().peers().SendAnyway(to.node, cluster::MomentTalk{bytes}))
    post_.Deliver(to.node, {number_, 0, LinkLost{}});
}

}  // namespace cartwheel::server
