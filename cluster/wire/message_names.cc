#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {

std::string_view NameOf(MessageType type) {
  switch (type) {
    case MessageType::kHello: return "Hello";
    case MessageType::kReplicate: return "Replicate";
    case MessageType::kReplicateReply: return "ReplicateReply";
    case MessageType::kRead: return "Read";
    case MessageType::kReadReply: return "ReadReply";
    case MessageType::kForward: return "Forward";
    case MessageType::kForwardReply: return "ForwardReply";
    case MessageType::kPing: return "Ping";
    case MessageType::kPong: return "Pong";
    case MessageType::kTellReceived: return "TellReceived";
    case MessageType::kListKeys: return "ListKeys";
    case MessageType::kKeyList: return "KeyList";
    case MessageType::kPublished: return "Published";
    case MessageType::kMemberNews: return "MemberNews";
    case MessageType::kRegisterTalk: return "RegisterTalk";
    case MessageType::kJoinTalk: return "JoinTalk";
    case MessageType::kProof: return "Proof";
    case MessageType::kSwimTalk: return "SwimTalk";
    case MessageType::kAskReceived: return "AskReceived";
    case MessageType::kReceivedReply: return "ReceivedReply";
    case MessageType::kFetch: return "Fetch";
    case MessageType::kFetched: return "Fetched";
    case MessageType::kAskWord: return "AskWord";
    case MessageType::kAskTree: return "AskTree";
    case MessageType::kTreeReply: return "TreeReply";
    case MessageType::kAskKeys: return "AskKeys";
    case MessageType::kKeysReply: return "KeysReply";
    case MessageType::kSwap: return "Swap";
    case MessageType::kSwapped: return "Swapped";
    case MessageType::kAskRoots: return "AskRoots";
    case MessageType::kRootsReply: return "RootsReply";
    case MessageType::kEvictRequest: return "EvictRequest";
    case MessageType::kEvict: return "Evict";
    case MessageType::kUsed: return "Used";
    case MessageType::kSameRoots: return "SameRoots";
    case MessageType::kOtherRoots: return "OtherRoots";
    case MessageType::kAskDigests: return "AskDigests";
    case MessageType::kDigests: return "Digests";
    case MessageType::kAskFormer: return "AskFormer";
    case MessageType::kFormerReply: return "FormerReply";
    case MessageType::kClocks: return "Clocks";
    case MessageType::kTimedForward: return "Forward";
    case MessageType::kRebuildingReplicas: return "RebuildingReplicas";
    case MessageType::kTogether: return "Together";
    case MessageType::kAskScript: return "AskScript";
    case MessageType::kTellScript: return "TellScript";
    case MessageType::kAwaitKey: return "AwaitKey";
    case MessageType::kKeyReady: return "KeyReady";
    case MessageType::kForgetScripts: return "ForgetScripts";
    case MessageType::kTellLibrary: return "TellLibrary";
    case MessageType::kAskNews: return "AskNews";
    case MessageType::kTellNews: return "TellNews";
    case MessageType::kAskPromise: return "AskPromise";
    case MessageType::kTellPromise: return "TellPromise";
    case MessageType::kStored: return "Stored";
    case MessageType::kTellUsers: return "TellUsers";
    case MessageType::kStarted: return "Started";
    case MessageType::kStopping: return "Stopping";
    case MessageType::kReleased: return "Released";
    case MessageType::kTellAudience: return "TellAudience";
    case MessageType::kAudienceKnown: return "AudienceKnown";
    case MessageType::kMonitored: return "Monitored";
    case MessageType::kSlowCall: return "SlowCall";
    case MessageType::kSpanningScript: return "SpanningScript";
    case MessageType::kKeysChanged: return "KeysChanged";
    case MessageType::kTellOption: return "TellOption";
    case MessageType::kLongScript: return "LongScript";
    case MessageType::kKillScript: return "KillScript";
    case MessageType::kReportTalk: return "ReportTalk";
    case MessageType::kTeamTalk: return "TeamTalk";
    case MessageType::kStanding: return "Standing";
    case MessageType::kTellHorizons: return "TellHorizons";
  }
  return "unknown message";
}

}  // namespace cartwheel::cluster
