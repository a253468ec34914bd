// How many subscribers each channel and pattern has at one node.
//
// The table has a limit. A name that does not fit is left out, so its subscribers are not counted.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "cluster/wire/client_news.h"

namespace cartwheel::server {

class SubscriberCounts {
 public:
  using Kind = cluster::ChannelKind;
  using Names = std::map<std::string, uint32_t, std::less<>>;

  // A new link carries the whole table at once. This is half of the backlog at which a peer counts
  // as overloaded, and has room for about 350,000 names of 30 bytes.
  static constexpr size_t kMostBytes = 32UL << 20;
  static constexpr size_t kMostNameBytes = 64UL << 10;

  // A count of 0 removes the name. Returns false if nothing has changed.
  bool Set(Kind kind, std::string_view name, uint32_t subscribers);

  const Names& names(Kind kind) const { return names_[static_cast<size_t>(kind)]; }
  size_t SubscriberCount(Kind kind, std::string_view name) const;
  // Returns how many subscribers get a message to the channel, by its name or by a pattern.
  size_t ReceiverCount(Kind kind, std::string_view channel) const;
  bool has_key_listeners() const { return key_listeners_ > 0; }

 private:
  std::array<Names, cluster::kChannelKinds> names_;
  size_t bytes_ = 0;
  size_t key_listeners_ = 0;  // names for which MayHearOfKeys
};

}  // namespace cartwheel::server
