// The handlers of the command table: commands that are not operations on keys.
#pragma once

#include "server/ops/op.h"
#include "server/table/command.h"
#include "server/table/parts.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Session;

struct CommandContext {
  Session& session;
  const Command& command;
  Args args;
  Now now;
  resp::ReplyWriter reply;

  // A script's handler tells the statistics these.
  bool is_error_counted = false;  // its reply is the error of one of its commands
  bool is_paused = false;         // it is counted when it has ended
};

// commands/connection.cc
void Hello(CommandContext& context, const Member& member, AccessControl& access);
void Auth(CommandContext& context, AccessControl& access);
void Ping(CommandContext& context);
void Echo(CommandContext& context);
void Quit(CommandContext& context, Clients& clients);
void Reset(CommandContext& context, Clients& clients, const Member& member, AccessControl& access);
void Select(CommandContext& context, const Config& config);

// commands/cluster.cc
void ClusterHelp(CommandContext& context, const Member& member);
void ClusterInfo(CommandContext& context, const Member& member);
void ClusterSlots(CommandContext& context, const Config& config, const Member& member);
void ClusterShards(CommandContext& context, const Member& member);
void ClusterNodes(CommandContext& context, const Member& member);
void ClusterRing(CommandContext& context, const Member& member);
void ClusterMyId(CommandContext& context, const Member& member);
void ClusterMyShardId(CommandContext& context, const Member& member);
void ClusterKeySlot(CommandContext& context, const Member& member);
void ClusterLinks(CommandContext& context, const Member& member);
void ClusterMeet(CommandContext& context, const Member& member);
void ClusterJoin(CommandContext& context, const Member& member);
void ClusterPlan(CommandContext& context, const Config& config, const Member& member,
                 Oversight& oversight);
void ClusterLeave(CommandContext& context, const Member& member);
void ClusterReweight(CommandContext& context, const Member& member);
void ClusterReplace(CommandContext& context, const Member& member);
void ClusterCopies(CommandContext& context, const Member& member);
void ClusterHome(CommandContext& context, const Member& member);
void ClusterWait(CommandContext& context, const Member& member, Oversight& oversight);
void ClusterCancel(CommandContext& context, const Member& member);
void ClusterVerify(CommandContext& context, const Member& member, ClusterCalls* cluster_calls);
void ClusterRepair(CommandContext& context, const Member& member);
void ClusterTag(CommandContext& context, const Config& config, const Member& member);
void ClusterCommit(CommandContext& context, const Member& member, Oversight& oversight);
void ClusterForget(CommandContext& context, const Member& member);
void ClusterRecover(CommandContext& context, const Member& member);
void ClusterCountKeysInSlot(CommandContext& context, cluster::Replica& replica,
                            const Member& member);
void ClusterGetKeysInSlot(CommandContext& context, cluster::Replica& replica, const Member& member);
void ClusterReplicas(CommandContext& context, const Member& member);
void ClusterCountFailureReports(CommandContext& context, const Member& member);
void ClusterReset(CommandContext& context, const Member& member);
void Asking(CommandContext& context, const Member& member);
void ReadOnly(CommandContext& context, const Member& member);
void ReadWrite(CommandContext& context, const Member& member);

// commands/client.cc
void ClientId(CommandContext& context);
void ClientGetName(CommandContext& context);
void ClientSetName(CommandContext& context);
void ClientSetInfo(CommandContext& context);
void ClientInfo(CommandContext& context);
void ClientList(CommandContext& context, Clients& clients);
void ClientKill(CommandContext& context, Clients& clients, AccessControl& access);
void ClientReply(CommandContext& context);
void ClientPause(CommandContext& context, Pauses& pauses);
void ClientUnpause(CommandContext& context, Pauses& pauses);
void ClientUnblock(CommandContext& context, Clients& clients, Calls& calls);
void ClientNoEvict(CommandContext& context);
void ClientNoTouch(CommandContext& context);

// commands/client_tracking.cc
void ClientTracking(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void ClientCaching(CommandContext& context);
void ClientGetRedir(CommandContext& context);
void ClientTrackingInfo(CommandContext& context);

// commands/help.cc: HELP of every container, from the table.
void ContainerHelp(CommandContext& context);
// The error of a subcommand that has too many arguments.
void ReplyTooManyArguments(CommandContext& context);

// commands/command.cc
void CommandAll(CommandContext& context, const Member& member);
void CommandCount(CommandContext& context);
void CommandDocs(CommandContext& context);
void CommandInfo(CommandContext& context, const Member& member);
void CommandList(CommandContext& context);
void CommandGetKeys(CommandContext& context);
void CommandGetKeysAndFlags(CommandContext& context);

// features/options/config_commands.cc
void ConfigGet(CommandContext& context, const Config& config);
void ConfigSet(CommandContext& context, OptionChanges& changes, SharedOptions& shared,
               RemoteSubscribers& subscribers);
void ConfigRewrite(CommandContext& context, OptionChanges& changes);
void ConfigResetStat(CommandContext& context, Telemetry& telemetry);

// commands/info.cc
void Info(CommandContext& context, const Parts& parts);

// commands/admin.cc
void Time(CommandContext& context);
void LastSave(CommandContext& context, Saves& saves);
void Save(CommandContext& context, const Config& config, Saves& saves, Transfers& transfers);
void BgSave(CommandContext& context, const Config& config, cluster::Replica& replica, Saves& saves,
            Transfers& transfers);
void BgRewriteAof(CommandContext& context, cluster::Replica& replica, Saves& saves);
void Shutdown(CommandContext& context, Lifecycle& lifecycle, Saves& saves);
void ModuleList(CommandContext& context);
void Role(CommandContext& context, Transfers& transfers, Sentinel& sentinel);
void Wait(CommandContext& context, Calls& calls);
void WaitAof(CommandContext& context, const Config& config, Calls& calls);
void Monitor(CommandContext& context, Clients& clients, const Member& member,
             RemoteSubscribers& subscribers);
void Debug(CommandContext& context, const Parts& parts);
void PfSelfTest(CommandContext& context);

// commands/scripting.cc
void RunScript(CommandContext& context, Scripts& scripts);
void ScriptExists(CommandContext& context, BlockRunner& blocks);
void ScriptFlush(CommandContext& context, Scripts& scripts);
void ScriptKill(CommandContext& context, Scripts& scripts);
void ScriptLoad(CommandContext& context, Scripts& scripts);

// commands/functions.cc
void FunctionDelete(CommandContext& context, SharedFunctions& functions);
void FunctionDump(CommandContext& context, BlockRunner& blocks);
void FunctionFlush(CommandContext& context, SharedFunctions& functions);
void FunctionKill(CommandContext& context, Scripts& scripts);
void FunctionList(CommandContext& context, BlockRunner& blocks);
void FunctionLoad(CommandContext& context, SharedFunctions& functions);
void FunctionRestore(CommandContext& context, const Config& config, SharedFunctions& functions);
void FunctionStats(CommandContext& context, BlockRunner& blocks, Scripts& scripts);

// features/search/search_commands.cc
void FtCreate(CommandContext& context, Search& search);
void FtAlter(CommandContext& context, Search& search);
void FtDropIndex(CommandContext& context, Search& search);
void FtAliasAdd(CommandContext& context, Search& search);
void FtAliasUpdate(CommandContext& context, Search& search);
void FtAliasDel(CommandContext& context, Search& search);
void FtList(CommandContext& context, Search& search);
void FtInfo(CommandContext& context, Search& search);
void FtSearch(CommandContext& context, Search& search);
void FtAggregate(CommandContext& context, Search& search);
void FtCursor(CommandContext& context, Search& search);
void FtExplain(CommandContext& context, Search& search);
void FtExplainCli(CommandContext& context, Search& search);

// commands/memory.cc
void MemoryStats(CommandContext& context, const Config& config, cluster::Replica& replica,
                 Clients& clients);
void MemoryDoctor(CommandContext& context, const Config& config, cluster::Replica& replica,
                  Clients& clients);
void MemoryPurge(CommandContext& context);

// commands/observe.cc
void SlowLogGet(CommandContext& context, Telemetry& telemetry);
void SlowLogLen(CommandContext& context, Telemetry& telemetry);
void SlowLogReset(CommandContext& context, Telemetry& telemetry);
void LatencyHistogram(CommandContext& context, Telemetry& telemetry);
void LatencyLatest(CommandContext& context, Telemetry& telemetry);
void LatencyHistory(CommandContext& context, Telemetry& telemetry);
void LatencyReset(CommandContext& context, Telemetry& telemetry);
void LatencyDoctor(CommandContext& context, const Config& config, Telemetry& telemetry);

// commands/keyspace.cc
void WalkKeyspace(CommandContext& context, Calls& calls, Backups& backups);
void SwapDb(CommandContext& context, const Config& config, BlockRunner& blocks,
            ClusterCalls* cluster_calls);

// commands/transactions.cc
void Multi(CommandContext& context);
void Exec(CommandContext& context, Transactions& transactions);
void Discard(CommandContext& context, Clients& clients);
void Watch(CommandContext& context, Calls& calls);
void Unwatch(CommandContext& context, Clients& clients);

// commands/dyn_show.cc
void DynKeyInfo(CommandContext& context, cluster::Replica& replica, const Member& member);
void DynConflictsGet(CommandContext& context, Telemetry& telemetry);
void DynConflictsLen(CommandContext& context, Telemetry& telemetry);
void DynConflictsReset(CommandContext& context, Telemetry& telemetry);
void DynQuorum(CommandContext& context, const Member& member);

// commands/pubsub.cc
void Subscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void Unsubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void PSubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void PUnsubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void SSubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void SUnsubscribe(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers);
void Publish(CommandContext& context, Clients& clients, const Member& member,
             const RemoteSubscribers& subscribers);
void SPublish(CommandContext& context, Clients& clients, const Member& member,
              const RemoteSubscribers& subscribers);
void PubSubChannels(CommandContext& context, const RemoteSubscribers& subscribers);
void PubSubNumSub(CommandContext& context, const RemoteSubscribers& subscribers);
void PubSubNumPat(CommandContext& context, const RemoteSubscribers& subscribers);
void PubSubShardChannels(CommandContext& context, const RemoteSubscribers& subscribers);
void PubSubShardNumSub(CommandContext& context, const RemoteSubscribers& subscribers);

// acl.cc
void AclCat(CommandContext& context);
void AclDelUser(CommandContext& context, AccessControl& access, RemoteSubscribers& subscribers);
void AclDryRun(CommandContext& context, AccessControl& access);
void AclGenPass(CommandContext& context);
void AclGetUser(CommandContext& context, AccessControl& access);
void AclList(CommandContext& context, AccessControl& access);
void AclLoad(CommandContext& context, const Config& config, AccessControl& access,
             RemoteSubscribers& subscribers);
void AclShowLog(CommandContext& context, AccessControl& access);
void AclSave(CommandContext& context, const Config& config, AccessControl& access);
void AclSetUser(CommandContext& context, const Config& config, AccessControl& access,
                RemoteSubscribers& subscribers);
void AclUsers(CommandContext& context, AccessControl& access);
void AclWhoAmI(CommandContext& context);

// features/transfer/transfer_commands.cc
void DynImportCutover(CommandContext& context, AccessControl& access, Transfers& transfers);
void DynImportFile(CommandContext& context, const Member& member, Transfers& transfers);
void DynImportFrom(CommandContext& context, const Member& member, Transfers& transfers);
void DynImportStop(CommandContext& context, Transfers& transfers);
void DynImportCheck(CommandContext& context, const Config& config, const Member& member,
                    Transfers& transfers);
void DynImportCompare(CommandContext& context, const Config& config, const Member& member,
                      Transfers& transfers);
void DynBackupCancel(CommandContext& context, Backups& backups);
void DynBackupCommit(CommandContext& context, Backups& backups);
void DynBackupList(CommandContext& context, Backups& backups);
void DynBackupNow(CommandContext& context, Backups& backups);
void DynBackupRestore(CommandContext& context, Backups& backups);
void DynExportCutover(CommandContext& context, const Config& config, const Member& member,
                      Clients& clients, Transfers& transfers);
void ReplConf(CommandContext& context, Transfers& transfers);
void PSync(CommandContext& context, const Member& member, Transfers& transfers);
void Sync(CommandContext& context, const Member& member, Transfers& transfers);

// sentinel.cc
void SentinelGetMasterAddress(CommandContext& context, Sentinel& sentinel);
void SentinelMaster(CommandContext& context, const Member& member, Sentinel& sentinel);
void SentinelMasters(CommandContext& context, const Member& member, Sentinel& sentinel);
void SentinelReplicas(CommandContext& context);
void SentinelSentinels(CommandContext& context, const Member& member, Sentinel& sentinel);

// features/oversight/all_nodes.cc
void DynConfigDiff(CommandContext& context, const Parts& parts);
void DynConfigGet(CommandContext& context, const Parts& parts);
void DynConfigRewrite(CommandContext& context, const Parts& parts);
void DynConfigSet(CommandContext& context, const Parts& parts);
void DynHotKeys(CommandContext& context, const Parts& parts);
void DynSlowLog(CommandContext& context, const Parts& parts);

}  // namespace cartwheel::server
