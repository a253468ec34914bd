// Carries the messages of moments, backups and jobs between mailboxes, at this node or at others.
// So a node without peers runs the same code as a cluster. A message for a mailbox that is gone is
// dropped.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "server/features/moment/moment_messages.h"
#include "server/peers/member.h"

namespace cartwheel::server {

// The mailboxes that every node has.
inline constexpr uint64_t kMailboxOfMoments = 1;
inline constexpr uint64_t kMailboxOfBackups = 2;
inline constexpr uint64_t kMailboxOfJobs = 3;

struct MailAddress {
  cluster::NodeId node = cluster::kNoNode;
  uint64_t mailbox = 0;

  auto operator<=>(const MailAddress&) const = default;
};

struct Letter {
  MailAddress from;
  MomentMessage message;
};

class PostOffice {
 public:
  // `member` must outlive this object. `first_mailbox` differs from start to start.
  PostOffice(const Member& member, uint64_t first_mailbox)
      : member_(member), next_mailbox_(first_mailbox) {}

  const Member& member() const { return member_; }
  void Receive(cluster::NodeId from, std::string_view bytes);
  void PeerDown(cluster::NodeId peer);
  // How many letters the mailboxes have got so far.
  uint64_t delivered() const { return delivered_; }

 private:
  friend class Mailbox;

  void Deliver(cluster::NodeId from, MomentEnvelope envelope);

  const Member& member_;
  uint64_t next_mailbox_;
  std::map<uint64_t, std::vector<Letter>*> mailboxes_;
  uint64_t delivered_ = 0;
};

class Mailbox {
 public:
  // `post` must outlive this object.
  explicit Mailbox(PostOffice& post) : Mailbox(post, post.next_mailbox_++) {}
  Mailbox(PostOffice& post, uint64_t number) : post_(post), number_(number) {
    post.mailboxes_[number] = &letters_;
  }
  ~Mailbox() { post_.mailboxes_.erase(number_); }
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;

  uint64_t number() const { return number_; }
  // Without a link to that node, this mailbox gets LinkLost.
  void Send(MailAddress to, MomentMessage message);
  bool empty() const { return letters_.empty(); }
  std::vector<Letter> Take() { return std::exchange(letters_, {}); }

 private:
  PostOffice& post_;
  uint64_t number_;
  std::vector<Letter> letters_;
};

}  // namespace cartwheel::server
