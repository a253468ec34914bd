// Operations on JSON documents. They share one struct, since each parses its paths and values only
// where it runs.
#pragma once

#include <deque>

#include "server/json/json_rules.h"
#include "server/ops/op.h"

namespace cartwheel::server {

class JsonCall;

struct JsonOp {
  static constexpr cluster::Type kAbsentIs = cluster::Type::kJson;
  void (*run)(JsonCall& call) = nullptr;
  Access access = Access::kRead;
  Args args;  // from the first key on
  JsonRules rules;
};

void Apply(const JsonOp& op, const OpInput& in, OpOutput& out);

// For DYN.GET: the first value at the path and each sibling that it hides, as JSON in `texts`.
std::vector<cluster::Version> JsonSiblingsAt(cluster::Collection& items, std::string_view path,
                                             std::deque<std::string>& texts);

// json_reads.cc
void JsonGet(JsonCall& call);
void JsonMGet(JsonCall& call);
void JsonType(JsonCall& call);
void JsonStrLen(JsonCall& call);
void JsonArrLen(JsonCall& call);
void JsonArrIndex(JsonCall& call);
void JsonObjLen(JsonCall& call);
void JsonObjKeys(JsonCall& call);
void JsonResp(JsonCall& call);
void JsonDebugMemory(JsonCall& call);
void JsonDebugFields(JsonCall& call);
void JsonDebugDepth(JsonCall& call);
// json_sets.cc
void JsonSet(JsonCall& call);
void JsonMSet(JsonCall& call);
void JsonCheckSet(JsonCall& call);
void JsonMerge(JsonCall& call);
// json_updates.cc
void JsonDel(JsonCall& call);
void JsonClear(JsonCall& call);
void JsonToggle(JsonCall& call);
void JsonNumIncrBy(JsonCall& call);
void JsonNumMultBy(JsonCall& call);
void JsonStrAppend(JsonCall& call);
void JsonArrAppend(JsonCall& call);
void JsonArrInsert(JsonCall& call);
void JsonArrPop(JsonCall& call);
void JsonArrTrim(JsonCall& call);

}  // namespace cartwheel::server
