#include "server/core/read_requests.h"

#include "server/execute/stored_args.h"

namespace cartwheel::server {

bool ReadRequests::Parse(std::string_view input, resp::RequestParser& parser) {
  // They bound the memory of a thread. A longer key may also exceed proto-max-bulk-len.
  constexpr resp::RequestLimits kLimits{.max_bulk_bytes = 1024, .max_args = 1024};
  requests_.clear();
  args_.clear();
  // The arguments of an inline request may lie in the parser.
  for (size_t used = 0; used < input.size() && input[used] == '*';) {
    if (parser.Parse(input.substr(used), kLimits) != resp::RequestParser::Status::kComplete) {
      parser = {};
      break;
    }
    const Args args = parser.args();
    const Command* const command = args.empty() ? nullptr : FindCommand(args[0]);
    if (command == nullptr || !command->HasTrait(kReadsOnThread) ||
        !ArityMatches(*command, args.size()) || HasReservedKey(*command, args)) {
      requests_.clear();
      break;
    }
    for (const std::string_view arg : args) args_.push_back(arg);
    requests_.push_back({command, args_.size(), used += parser.consumed()});
  }
  return !requests_.empty();
}

}  // namespace cartwheel::server
