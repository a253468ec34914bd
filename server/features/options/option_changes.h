// Changes the options of a running node, and writes them to its file.
#pragma once

#include <expected>
#include <string>

#include "cluster/replica/replica.h"
#include "server/config/config.h"
#include "server/config/secret_files.h"
#include "server/features/options/option_agreement.h"
#include "server/invoke/access_control.h"
#include "server/invoke/space_limits.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/text/args.h"
#include "server/tls/tls_context.h"

namespace cartwheel::server {

class OptionChanges final : public TurnPart {
 public:
  using Result = std::expected<void, std::string>;  // the error is a reply

  // All arguments must outlive this object.
  OptionChanges(Config& config, cluster::Replica& replica, Member& member, AccessControl& access,
                TlsContext& tls, SpaceLimits& space, OptionAgreement& agreement)
      : config_(config),
        replica_(replica),
        member_(member),
        access_(access),
        tls_(tls),
        space_(space),
        agreement_(agreement),
        in_files_(SecretsInUse(config)) {}

  // Sets all options or none.
  Result Set(Args names_and_values, Now now);
  Result Rewrite();
  // For SIGHUP. Takes the certificates, and the secrets whose files have changed. The log tells.
  void ReadFilesAgain(Now now);
  // Makes dyn-n the N that the cluster has.
  void AfterCopies(const storage::Error* /*failure*/, Now /*now*/) override {
    if (member_.driver() != nullptr && member_.default_levels().n != config_.dyn_n) TakeCopies();
  }

 private:
  Result Check(Args names_and_values, const Config& before);
  void Apply(const Config& before, Now now);
  Result TakeChangedSecrets(Now now);
  void TakeCopies();
  void TakeQuorums();

  Config& config_;
  cluster::Replica& replica_;
  Member& member_;
  AccessControl& access_;
  TlsContext& tls_;
  SpaceLimits& space_;
  OptionAgreement& agreement_;
  Secrets in_files_;  // as they were read last
};

}  // namespace cartwheel::server
