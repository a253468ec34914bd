#include "server/commands/operator_log.h"

#include <algorithm>
#include <cctype>
#include <string>

#include "server/acl/user.h"
#include "server/client/session.h"
#include "server/table/command.h"
#include "server/text/log.h"

namespace cartwheel::server {

void LogOperatorsCommand(const CommandContext& context) {
  const Session& session = context.session;
  std::string line(context.command.name);
  const size_t words = line.contains('|') ? 2 : 1;
  std::ranges::transform(line, line.begin(), [](unsigned char each) {
    return each == '|' ? ' ' : static_cast<char>(std::toupper(each));
  });
  for (const std::string_view arg : context.args.subspan(words)) line.append(" ").append(arg);
  if (context.command.HasFlag(kWrite) && session.database != 0)
    line += " in database " + std::to_string(session.database);
  line +=
      session.is_script() ? ", from a script or transaction" : ", from " + session.endpoint.address;
  if (session.user != nullptr) line += " as the user " + session.user->name();
  LogNotice(line);
}

}  // namespace cartwheel::server
