#include "server/ops/json.h"

#include "server/config/config.h"
#include "server/json/json_printer.h"
#include "server/ops/json_call.h"
#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {

ParseResult ParseJsonOp(JsonOp op, size_t most_args, Args args, const ParseContext& context,
                        OperationRequest& request) {
  if (args.size() > most_args || (op.run == JsonMSet && args.size() % 3 != 1))
    return Fail(WrongNumberOfArguments(ToLower(args[0])));
  if (const Config* const config = context.config)
    op.rules = {
        config->json_max_document_size == 0 ? op.rules.most_bytes : config->json_max_document_size,
        config->json_max_path_limit, config->json_dialect_is_valkey};
  request.operation = op;
  return {};
}

void Apply(const JsonOp& op, const OpInput& in, OpOutput& out) {
  if (op.run != JsonMGet && !CheckTypes(in, cluster::Type::kJson, out)) return;
  const size_t began = out.reply.size();
  JsonOp here = op;
  here.rules.packs_arrays = in.are_members_exact;
  here.rules.moves_elements = in.concurrency == Concurrency::kNone;
  here.rules.stopwatch_us = in.stopwatch_us;
  JsonCall call(here, in, out, 0);
  op.run(call);
  if (call.ok()) return;
  out.reply.TakeBack(began, out.reply.size());
  out.reply.Error(call.document.error().Reply(op.rules));
}

std::vector<cluster::Version> JsonSiblingsAt(cluster::Collection& items, std::string_view path,
                                             std::deque<std::string>& texts) {
  const JsonRules rules;
  JsonDocument document(items);
  const JsonNodes found = JsonSearch(document, rules).Find(JsonPath(path, rules));
  if (found.empty()) return {};
  std::vector<cluster::Version> siblings(1);
  siblings[0].bytes = texts.emplace_back(JsonOfNode(document, found[0]));
  for (const JsonNode& hidden : document.HiddenBy(found[0]))
    siblings.emplace_back().bytes = texts.emplace_back(JsonOfNode(document, hidden));
  return siblings;
}

}  // namespace cartwheel::server
