// The parsers of the commands that change Bloom filters.
#include <algorithm>

#include "server/config/config.h"
#include "server/ops/parsers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr double kMostBloomError = 0.25;

BloomShape DefaultBloomShape(const ParseContext& context) {
  const Config* const config = context.config;
  if (config == nullptr) return {};
  return {std::min(config->bf_error_rate, kMostBloomError), config->bf_initial_size,
          config->bf_expansion_factor};
}

// `option` is "error", "capacity" or "expansion".
ParseResult ParseOfBloomShape(std::string_view option, std::string_view text, BloomShape& shape) {
  if (option == "error") {
    const auto error = ParseDouble(text);
    if (!error) return Fail("ERR bad error rate");
    if (*error <= 0 || *error >= 1)
      return Fail("ERR error rate must be in the range (0.000000, 1.000000)");
    shape.error = std::min(*error, kMostBloomError);
    return {};
  }
  const auto number = ParseInteger(text);
  if (!number) return Fail("ERR bad " + std::string(option));
  if (option == "capacity" && (*number < 1 || *number > BloomShape::kMostCapacity))
    return Fail("ERR capacity must be in the range [1, 1073741824]");
  if (option == "expansion" && (*number < 0 || *number > BloomShape::kMostExpansion))
    return Fail("ERR expansion must be in the range [0, 32768]");
  (option == "capacity" ? shape.capacity : shape.expansion) = static_cast<uint64_t>(*number);
  return {};
}

ParseResult ParseBloomOptions(Args options, BloomAddOp op, OperationRequest& request) {
  const bool inserts = op.form != BloomAddOp::Form::kReserve;
  bool scales = true;
  bool expands = false;
  for (size_t i = 0; i < options.size() && op.items.empty(); ++i) {
    const std::string word = ToLower(options[i]);
    if (word == "nonscaling") {
      scales = false;
    } else if (inserts && word == "nocreate") {
      op.form = BloomAddOp::Form::kManyIfExists;
    } else if (inserts && word == "items") {
      op.items = options.subspan(i + 1);
    } else if (++i < options.size() &&
               (word == "expansion" || (inserts && (word == "error" || word == "capacity")))) {
      if (auto parsed = ParseOfBloomShape(word, options[i], op.shape); !parsed) return parsed;
      expands |= word == "expansion" && op.shape.expansion != 0;
    } else {
      return Fail(kSyntaxError);
    }
  }
  if (inserts && op.items.empty()) return Fail(WrongNumberOfArguments("bf.insert"));
  if (!inserts && expands && !scales) return Fail("ERR Nonscaling filters cannot expand");
  if (!scales) op.shape.expansion = 0;
  request.operation = op;
  return {};
}

}  // namespace

ParseResult ParseBfReserve(Args args, const ParseContext& context, OperationRequest& request) {
  BloomAddOp op{BloomAddOp::Form::kReserve, DefaultBloomShape(context), {}};
  if (auto parsed = ParseOfBloomShape("error", args[2], op.shape); !parsed) return parsed;
  if (auto parsed = ParseOfBloomShape("capacity", args[3], op.shape); !parsed) return parsed;
  return ParseBloomOptions(args.subspan(4), op, request);
}

ParseResult ParseBfInsert(Args args, const ParseContext& context, OperationRequest& request) {
  return ParseBloomOptions(args.subspan(2),
                           {BloomAddOp::Form::kMany, DefaultBloomShape(context), {}}, request);
}

ParseResult ParseBfAdd(Args args, const ParseContext& context, OperationRequest& request) {
  request.operation =
      BloomAddOp{BloomAddOp::Form::kOne, DefaultBloomShape(context), args.subspan(2)};
  return {};
}

ParseResult ParseBfMAdd(Args args, const ParseContext& context, OperationRequest& request) {
  request.operation =
      BloomAddOp{BloomAddOp::Form::kMany, DefaultBloomShape(context), args.subspan(2)};
  return {};
}

ParseResult ParseBfLoadChunk(Args args, const ParseContext&, OperationRequest& request) {
  const auto cursor = ParseInteger(args[2]);
  if (!cursor) return Fail(kBloomCursorIsNoNumber);
  request.operation = BloomLoadChunkOp{*cursor, args[3]};
  return {};
}

}  // namespace cartwheel::server
