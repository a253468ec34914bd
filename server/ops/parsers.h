// One parser for each command that works on keys; see OperationParser for the contract.
#pragma once

#include "server/ops/operation.h"

namespace cartwheel::server {

using ParseResult = std::expected<void, std::string>;

inline std::unexpected<std::string> Fail(std::string_view error) {
  return std::unexpected(std::string(error));
}

// strings_parse.cc
ParseResult ParseGet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSetEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePSetEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSetNx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGetSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGetDel(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDelEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDelIfEq(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDigest(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGetEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseMGet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseMSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseMSetNx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseMSetEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseAppend(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseStrLen(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGetRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSetRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseIncr(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDecr(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseIncrBy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDecrBy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseIncrByFloat(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLcs(Args args, const ParseContext& context, OperationRequest& request);

// The options of a command that sets a value: [EX seconds | PX milliseconds | EXAT
// unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]. `command_name` stands in "invalid
// expire time".
std::expected<ExpiryOption, std::string> ParseSetExpiry(Args options,
                                                        std::string_view command_name);

// bounded_increment.cc
ParseResult ParseIncrEx(Args args, const ParseContext& context, OperationRequest& request);

// stream_producers.cc
ParseResult ParseXCfgSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXIdmpRecord(Args args, const ParseContext& context, OperationRequest& request);

// keys_parse.cc
ParseResult ParseDel(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDeleteExpired(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseExists(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseTouch(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseType(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseTtl(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePTtl(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseExpireTime(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePExpireTime(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseExpire(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePExpire(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseExpireAt(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePExpireAt(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePersist(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRename(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRenameNx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseCopy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseMove(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseObjectEncoding(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseObjectIdleTime(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseObjectRefCount(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseObjectFreq(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseMemoryUsage(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynDump(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDump(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRestore(Args args, const ParseContext& context, OperationRequest& request);

// bits_parse.cc
ParseResult ParseSetBit(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGetBit(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBitCount(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBitPos(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBitOp(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBitField(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBitFieldRo(Args args, const ParseContext& context, OperationRequest& request);

// collections.cc
ParseResult ParseHLen(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSCard(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZCard(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLLen(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHScan(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSScan(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZScan(Args args, const ParseContext& context, OperationRequest& request);

// hashes.cc
ParseResult ParseHSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHMSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHSetNx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHDel(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHGet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHExists(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHStrLen(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHMGet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHGetAll(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHKeys(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHVals(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHIncrBy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHIncrByFloat(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHRandField(Args args, const ParseContext& context, OperationRequest& request);

// sort.cc
ParseResult ParseSort(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSortRo(Args args, const ParseContext& context, OperationRequest& request);

// sets.cc
ParseResult ParseSAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSRem(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSIsMember(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSMIsMember(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSMove(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSRandMember(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSInter(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSUnion(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSDiff(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSInterStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSUnionStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSDiffStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseSInterCard(Args args, const ParseContext& context, OperationRequest& request);

// lists_parse.cc
ParseResult ParseLPush(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRPush(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLPushX(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRPushX(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLIndex(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLInsert(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLRem(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLTrim(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLPos(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLMove(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseRPopLPush(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLMPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBLPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBRPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBLMove(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBRPopLPush(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBLMPop(Args args, const ParseContext& context, OperationRequest& request);

// sorted_sets.cc, sorted_set_pops.cc, sorted_set_ranges.cc, sorted_set_combinations.cc
ParseResult ParseZAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZIncrBy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynZIncrBy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRem(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZScore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZMScore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRank(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRevRank(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZCount(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZLexCount(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRandMember(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZPopMin(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZPopMax(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZMPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBZPopMin(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBZPopMax(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBZMPop(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRevRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRangeByScore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRevRangeByScore(Args args, const ParseContext& context,
                                  OperationRequest& request);
ParseResult ParseZRangeByLex(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRevRangeByLex(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRangeStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRemRangeByRank(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZRemRangeByScore(Args args, const ParseContext& context,
                                  OperationRequest& request);
ParseResult ParseZRemRangeByLex(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZUnion(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZInter(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZDiff(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZUnionStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZInterStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZDiffStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseZInterCard(Args args, const ParseContext& context, OperationRequest& request);

// geo_parse.cc
ParseResult ParseGeoAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoDist(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoHash(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoPos(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoSearch(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoSearchStore(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoRadius(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoRadiusRo(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseGeoRadiusByMember(Args args, const ParseContext& context,
                                   OperationRequest& request);
ParseResult ParseGeoRadiusByMemberRo(Args args, const ParseContext& context,
                                     OperationRequest& request);

// hyperloglogs.cc
ParseResult ParsePfAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePfCount(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePfMerge(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParsePfDebug(Args args, const ParseContext& context, OperationRequest& request);

// dyn.cc
ParseResult ParseDynGet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynVersion(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynToken(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynSet(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynDel(Args args, const ParseContext& context, OperationRequest& request);

// field_expiry_parse.cc
ParseResult ParseHExpire(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHPExpire(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHExpireAt(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHPExpireAt(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHPersist(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHTtl(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHPTtl(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHExpireTime(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHPExpireTime(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHGetDel(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHGetEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseHSetEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDeleteExpiredFields(Args args, const ParseContext& context,
                                     OperationRequest& request);

// streams_parse.cc
ParseResult ParseXAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXTrim(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXLen(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXRevRange(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXDel(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXDelEx(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXAckDel(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXSetId(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseDynExtend(Args args, const ParseContext& context, OperationRequest& request);

// stream_reads.cc
ParseResult ParseXRead(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXReadGroup(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseLastIds(Args args, const ParseContext& context, OperationRequest& request);

// stream_groups_parse.cc
ParseResult ParseXGroupCreate(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXGroupSetId(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXGroupDestroy(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXGroupCreateConsumer(Args args, const ParseContext& context,
                                      OperationRequest& request);
ParseResult ParseXGroupDelConsumer(Args args, const ParseContext& context,
                                   OperationRequest& request);
ParseResult ParseXAck(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXPending(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXClaim(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXAutoClaim(Args args, const ParseContext& context, OperationRequest& request);

// stream_info.cc
ParseResult ParseXInfoStream(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXInfoGroups(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseXInfoConsumers(Args args, const ParseContext& context, OperationRequest& request);

// bloom_parse.cc
ParseResult ParseBfReserve(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBfInsert(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBfAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBfMAdd(Args args, const ParseContext& context, OperationRequest& request);
ParseResult ParseBfLoadChunk(Args args, const ParseContext& context, OperationRequest& request);
template <BloomReadOp::Question kQuestion>
ParseResult ParseBfRead(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = BloomReadOp{kQuestion, args.subspan(2)};
  return {};
}

// json.cc
ParseResult ParseJsonOp(JsonOp op, size_t most_args, Args args, const ParseContext& context,
                        OperationRequest& request);
template <auto kRun, Access kAccess, size_t kMostArgs = SIZE_MAX, size_t kKeyAt = 1>
ParseResult ParseJson(Args args, const ParseContext& context, OperationRequest& request) {
  return ParseJsonOp({kRun, kAccess, args.subspan(kKeyAt), {}}, kMostArgs, args, context, request);
}

}  // namespace cartwheel::server
