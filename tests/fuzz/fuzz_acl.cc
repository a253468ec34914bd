// The input as an aclfile, as requests of its users, and as a record from another node. A user must
// have the same rights after its way to another node.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/acl/user_files.h"
#include "server/acl/user_record.h"
#include "server/text/config_text.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"

namespace {

using namespace cartwheel::server;
using cartwheel::fuzz::Require;

void CheckRecord(const UserRecord& record) {
  std::string bytes;
  record.EncodeTo(bytes);
  cartwheel::cluster::ByteReader in(bytes);
  Require(UserRecord::Take(in) == record && in.empty(), "what we write, we read");
}

void CheckUser(const User& user, std::string_view requests) {
  std::vector<std::string> rules = user.Rules();
  CheckRecord({.name = user.name(), .rules = rules});
  // The planted fault: of three passwords one is lost. No seed has three.
  if (cartwheel::kIsCanary && user.hashes().size() == 3) std::erase(rules, '#' + user.hashes()[0]);
  User told(user.name());
  Require(told.Apply(std::vector<std::string_view>(rules.begin(), rules.end())).has_value(),
          "its rules are valid");
  Require(told.Rules() == user.Rules(), "they give the same rules again");
  for (const Command& command : CommandTable()) {
    const std::vector<std::string_view> args = {command.name};
    Require(told.Check(command, args, 0) == user.Check(command, args, 0), "and the same commands");
  }
  for (const std::string_view line : SplitLines(requests)) {
    const auto args = WordsOfRules(line);
    if (const Command* const command = args.empty() ? nullptr : FindByArgs(args))
      Require(told.Check(*command, args, 0) == user.Check(*command, args, 0), "and the same keys");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  cartwheel::cluster::ByteReader in(text);
  if (const auto record = UserRecord::Take(in)) CheckRecord(*record);
  const auto users = ParseAclFile(text.substr(0, text.find("\n\n")), "fuzz.acl", size % 2 == 0);
  Require(users || users.error().starts_with("fuzz.acl:"), "an error names the file");
  for (const auto& [name, user] : users.value_or(Users())) CheckUser(user, text);
  return 0;
}
