#include "server/features/transfer/source_link.h"

#include <string_view>

#include "server/features/transfer/talk.h"

namespace cartwheel::server {

DialledLink Dialer::Dial(const SourceAddress& address) {
  DialledLink link(&all_.emplace_back(SourceLink{.address = address}));
  (address.is_self() ? own_ : remote_).push_back(link.get());
  if (address.is_self()) return link;
  std::vector<std::string_view> args = {address.auth.empty() ? "PING" : "AUTH"};
  args.insert(args.end(), address.auth.begin(), address.auth.end());
  AppendRequest(args, link->output);
  return link;
}

void Dialer::Forget(const SourceLink& link) {
  all_.remove_if([&link](const SourceLink& each) { return &each == &link; });
}

}  // namespace cartwheel::server
