#include "server/features/backup/restore_client.h"

#include <utility>

#include "server/features/backup/backup_question.h"
#include "server/features/job/jobs.h"
#include "server/features/moment/moment.h"
#include "server/features/moment/moments.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/access_control.h"
#include "server/peers/membership_driver.h"
#include "server/text/text.h"

namespace cartwheel::server {

RestoreClient::RestoreClient(const BackupParts& parts, const RestoreRequest& request)
    : parts_(parts),
      request_(request),
      turns_(parts.jobs.turns()),
      client_(parts.transfers.dialer, SourceAddress::Self("restore")) {}

// ---- other nodes

Task<BackupAnswer> RestoreClient::AskWriter(Occasion occasion, int64_t patience_us) {
  if (parts_.config.backup.empty()) co_return BackupAnswer{"this node has no backups"};
  BackupQuestion question(parts_.moments.post(), occasion, turns_.now_us() + patience_us);
  while (!question.Work(turns_.now_us())) co_await turns_.Poll();
  BackupAnswer answer = question.answer();
  answer.error = *question.Work(turns_.now_us());
  co_return answer;
}

Task<std::string> RestoreClient::AskForRoom(AskRoom ask) {
  constexpr int64_t kPatienceUs = 3'000'000;
  const Member& member = parts_.member;
  Mailbox mailbox(parts_.moments.post());
  Question<> question(turns_.now_us() + kPatienceUs);
  question.Await(member.self());
  for (const auto& [peer, since_ms] : member.links()) question.Await(peer);
  for (const cluster::NodeId node : question.awaited())
    mailbox.Send({node, kMailboxOfBackups}, ask);
  while (!question.IsOver(turns_.now_us())) {
    co_await turns_.Poll();
    for (const auto& [from, message] : mailbox.Take()) {
      const auto* const told = std::get_if<TellRoom>(&message);
      if (question.Take(from.node) && told != nullptr && !told->lack.empty())
        co_return NameOfNode(member, from.node) + ' ' + told->lack;
    }
  }
  co_return "";
}

Task<std::string> RestoreClient::MarkUndoPoint() {
  constexpr int64_t kPatienceUs = 60'000'000;
  const BackupAnswer taken = co_await AskWriter(Occasion::kRestore, kPatienceUs);
  BackupAnswer stored = taken;
  if (taken.error.empty()) stored = co_await AskWriter(Occasion::kReading, kPatienceUs);
  if (stored.error.empty() && stored.moment < taken.moment)
    stored.error = "the writer of the backups has changed";
  if (stored.error.empty()) co_return "";
  const OrError<PresentKeys> present = co_await CountKeys();
  co_return present && present->deleted == 0 ? "" : stored.error;
}

// ---- commands

Task<SourceClient::Answers> RestoreClient::AwaitAnswers() {
  for (parts_.transfers.Wake();;) {  // which passes the requests on
    co_await turns_.Poll();
    if (auto answers = client_.Take(turns_.now_us())) co_return *std::move(answers);
  }
}

Task<OrError<PresentKeys>> RestoreClient::CountKeys() {
  const cluster::DatabaseSet changed = request_.Changes();
  PresentKeys present;
  for (int database = 0; database < parts_.config.databases; ++database) {
    client_.Ask({"SELECT", std::to_string(database)});
    client_.Ask({"DBSIZE"});
    const SourceClient::Answers answers = co_await AwaitAnswers();
    if (!answers) co_return std::unexpected(answers.error());
    OrError<uint64_t> keys = static_cast<uint64_t>(ParseInteger(answers->back().text).value_or(0));
    present.all += *keys;
    if (*keys == 0 || !changed[static_cast<size_t>(database)] || request_.keeps_present) continue;
    if (request_.pattern) keys = co_await CountMatches();
    if (!keys) co_return std::unexpected(keys.error());
    present.deleted += *keys;
  }
  co_return present;
}

Task<OrError<uint64_t>> RestoreClient::CountMatches() {
  uint64_t count = 0;
  std::string cursor = "0";
  do {
    client_.Ask({"SCAN", cursor, "MATCH", *request_.pattern, "COUNT", "2048"});
    const SourceClient::Answers answers = co_await AwaitAnswers();
    if (!answers) co_return std::unexpected(answers.error());
    cursor = answers->back().items.at(0);
    count += answers->back().items.size() - 1;
  } while (cursor != "0");
  co_return count;
}

Task<OrError<>> RestoreClient::Run(std::span<const Restoration> restorations) {
  client_.Ask({"SELECT", "0"});  // which has the indexes
  for (const Restoration& each : restorations) {
    each.user
        ? parts_.access.Set(*each.user, parts_.member.ClusterTime(turns_.now()))
        : client_.TryAll(std::vector<std::string_view>(each.command.begin(), each.command.end()));
  }
  const SourceClient::Answers answers = co_await AwaitAnswers();
  if (!answers) co_return std::unexpected(answers.error());
  const auto failed = std::ranges::find(*answers, true, &FlatReply::is_error);
  co_return failed == answers->end() ? OrError<>() : std::unexpected(failed->text);
}

// CLUSTER COMMIT would also carry out what an operator has planned, or the cluster has learnt.
Task<OrError<>> RestoreClient::AddTagRules(std::span<const Restoration> rules) {
  constexpr int64_t kPatienceUs = 10'000'000;
  MembershipDriver* const members = parts_.member.driver();
  if (members == nullptr || members->membership().topology() == nullptr)
    co_return std::unexpected("only a cluster whose members can change has tag rules");
  const auto topology = [members] { return members->membership().topology(); };
  if (cluster::HasPlan(*topology()) || parts_.member.tagging().change)
    co_return std::unexpected("another change of the cluster is planned or under way");
  const int64_t until_us = turns_.now_us() + kPatienceUs;
  const auto planned = [&] {
    return topology() == nullptr || !topology()->planned_rules ? 0
                                                               : topology()->planned_rules->size();
  };
  size_t count = parts_.member.tagging().current.rules.size();
  for (const Restoration& rule : rules) {
    const OrError<> added = co_await Run({&rule, 1});
    if (!added) co_return added;
    for (++count; planned() < count && turns_.now_us() < until_us;) co_await turns_.Poll();
  }
  const uint64_t epoch = parts_.member.tagging().epoch;
  if (planned() != count) co_return std::unexpected("the members have not planned them in time");
  const std::string why = members->Request(cluster::CommitPlan{}, turns_.now());
  if (!why.empty()) co_return std::unexpected(why);
  while (parts_.member.tagging().epoch == epoch && turns_.now_us() < until_us)
    co_await turns_.Poll();
  if (planned() == 0) co_return OrError<>();
  co_return std::unexpected("they are only planned; see CLUSTER PLAN");
}

}  // namespace cartwheel::server
