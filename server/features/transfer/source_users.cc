#include "server/features/transfer/source_users.h"

#include <algorithm>

#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

bool IsOn(const User& user) {
  return std::ranges::contains(user.Flags(), "on");
}

// AUTH without a name fails if the default user has no password.
bool LogsInAs(const User& there, const User& here) {
  if (!IsOn(there)) return true;
  if (!IsOn(here)) return false;
  if (here.has_no_password()) return there.name() != kDefaultUser;
  return !there.has_no_password() && std::ranges::all_of(there.hashes(), [&](const auto& hash) {
    return std::ranges::contains(here.hashes(), hash);
  });
}

}  // namespace

std::vector<std::string> TakeSourceUsers(std::span<const std::string> lines, bool brings,
                                         AccessControl& access, Now now) {
  std::vector<std::string> missing;
  for (const std::string& line : lines) {
    const std::vector<std::string_view> words = WordsOfRules(line);
    if (words.size() < 2) continue;
    User user(words[1]);
    if (const auto applied = user.Apply(Args(words).subspan(2)); !applied) {
      LogWarning("the rules of the source's user " + Quoted(user.name()) +
                 " do not hold here: " + applied.error());
      if (!access.users().contains(user.name())) missing.push_back(user.name());
      continue;
    }
    if (user.name() == kDefaultUser && user.IsOpen()) continue;
    if (brings && access.UserNamed(user.name()).Rules() != user.Rules()) access.Set(user, now);
    if (!LogsInAs(user, access.UserNamed(user.name()))) missing.push_back(user.name());
  }
  return missing;
}

}  // namespace cartwheel::server
