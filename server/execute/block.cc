#include "server/execute/block.h"

#include <algorithm>

#include "server/execute/block_step.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {

const Command* FindForwarded(Args args) {
  if (args.empty()) return nullptr;
  const Command* command = nullptr;
  for (const Command* const internal : {&kTransactionBlock, &kSwapBlock, &kLastIds, &kJoinedReads,
                                        &kVersions, &kRunStep, &kOtherStep}) {
    if (args[0] == internal->name) command = internal;
  }
  if (command == nullptr) command = FindByArgs(args);
  if (command == nullptr || !ArityMatches(*command, args.size())) return nullptr;
  return command->parse != nullptr || IsBlock(*command) ? command : nullptr;
}

std::string EncodeTransaction(const ForwardedTransaction& transaction) {
  constexpr size_t kUsualBytes = 240;
  std::string program;
  program.reserve(kUsualBytes);
  cluster::ByteWriter writer(program);
  writer.Varint(transaction.watched.size());
  for (const auto& [ref, state] : transaction.watched) {
    writer.U8(ref.database).Bytes(ref.key).Bytes(state);
  }
  for (const Args command : transaction.commands) AppendToTransaction(command, program);
  return program;
}

void AppendToTransaction(Args command, std::string& program) {
  cluster::ByteWriter writer(program);
  writer.Varint(command.size());
  for (const std::string_view arg : command) writer.Bytes(arg);
}

bool TakeFromTransaction(cluster::ByteReader& program, std::vector<std::string_view>& command) {
  constexpr uint64_t kUsualArgs = 8;
  if (program.empty()) return false;
  uint64_t left = program.Varint();
  program.Require(left > 0);
  command.clear();
  command.reserve(std::min(left, kUsualArgs));
  for (; left > 0 && program.ok(); --left) command.push_back(program.Bytes());
  return program.ok();
}

std::optional<ForwardedTransaction> DecodeTransaction(std::string_view program) {
  constexpr uint64_t kUsualCount = 8;  // of commands
  ForwardedTransaction transaction;
  transaction.commands.reserve(kUsualCount);
  cluster::ByteReader reader(program);
  for (uint64_t left = reader.Varint(); left > 0 && reader.ok(); --left) {
    const uint8_t database = reader.U8();
    const std::string_view key = reader.Bytes();
    reader.Require(database < cluster::kMaxDatabases);
    transaction.watched.push_back({.ref = {database, key}, .state = reader.Bytes()});
  }
  while (!reader.empty()) TakeFromTransaction(reader, transaction.commands.emplace_back());
  if (!reader.ok()) return std::nullopt;
  return transaction;
}

std::expected<BlockArgs, std::string> ParseBlockArgs(const Command& command, Args args) {
  const auto count = ParseInteger(args[2]);
  if (!count) {
    return std::unexpected(std::string(
        command.program == Program::kFunction ? "ERR Bad number of keys provided" : kNotInteger));
  }
  if (*count > static_cast<int64_t>(args.size()) - 3) {
    return std::unexpected("ERR Number of keys can't be greater than number of args");
  }
  if (*count < 0) return std::unexpected("ERR Number of keys can't be negative");
  const auto keys = static_cast<size_t>(*count);
  return BlockArgs{.keys = args.subspan(3, keys), .rest = args.subspan(3 + keys)};
}

}  // namespace cartwheel::server
