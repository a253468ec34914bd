#include "server/transfer/source_link.h"

#include <string_view>

#include "server/transfer/talk.h"

namespace cartwheel::server {

std::shared_ptr<SourceLink> Dialer::Dial(const SourceAddress& address) {
  auto link = std::make_shared<SourceLink>(SourceLink{.address = address});
  (address.is_self() ? own_ : remote_).push_back(link);
  if (address.is_self()) return link;
  std::vector<std::string_view> args = {address.auth.empty() ? "PING" : "AUTH"};
  args.insert(args.end(), address.auth.begin(), address.auth.end());
  AppendRequest(args, link->output);
  return link;
}

}  // namespace cartwheel::server
