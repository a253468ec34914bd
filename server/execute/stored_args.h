// Puts the stored names of keys (cluster/base/stored_name.h) into the arguments of a command.
//
// That happens after the ACL, MONITOR and tracking have seen the command, and again for each
// attempt. A coordinator trusts the names that a gateway sends, whose Tagging may be a step away
// from its own.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/ring/tag_rules.h"
#include "server/client/reply.h"
#include "server/table/command.h"

namespace cartwheel::server {

inline constexpr std::string_view kReservedKey =
    R"(ERR keys that begin with "\xffcartwheel:block:{" or "\xffcwtag:{" are reserved for the server)";
inline constexpr Failure kKeysPaused = {
    "TRYAGAIN a key is getting another tag, and the members have not finished that; nothing was "
    "done. See CLUSTER PLAN",
    Status::kRetry};

// Whether the command may use keys that are not among its arguments, or in another database.
bool UsesUnnamedKeys(const Command& command, Args args);
// Whether a key of the command looks like a stored name or a block record. No client may send one.
bool HasReservedKey(const Command& command, Args args);

class StoredArgs {
 public:
  // `tagging` must outlive this object.
  explicit StoredArgs(const cluster::Tagging& tagging) : tagging_(tagging) {}

  // Takes client names. Returns nullopt if the command may need a paused key. The result is
  // valid until the next call, and as long as `args` is, which must not be an earlier result.
  std::optional<Args> Of(const Command& command, Args args, cluster::Database database) {
    return tagging_.empty() ? args : OfKept(command, args, database);
  }
  // The same for a command that may have stored names of earlier rules.
  std::optional<Args> OfKept(const Command& command, Args args, cluster::Database database);

 private:
  const cluster::Tagging& tagging_;
  std::vector<size_t> indexes_;
  std::vector<std::string> names_;
  std::vector<std::string_view> words_;
};

}  // namespace cartwheel::server
