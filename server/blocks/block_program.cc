#include "server/blocks/block_program.h"

#include <utility>

#include "server/client/transaction.h"
#include "storage/check.h"

namespace cartwheel::server {

std::optional<BlockProgram> BlockProgram::Of(const Command& command, Args args) {
  BlockProgram program;
  program.is_transaction_ = command.HasTrait(kCarriesTransaction);
  if (!program.is_transaction_) {
    program.lines_.push_back({&command, args});
    return program;
  }
  auto transaction = DecodeTransaction(args[1]);
  if (!transaction) return std::nullopt;
  program.transaction_ = *std::move(transaction);
  program.lines_.reserve(program.transaction_.commands.size());
  for (const Args words : program.transaction_.commands) {
    const Command* const found = FindByArgs(words);
    if (found == nullptr || (found->parse == nullptr && found->handler == nullptr) ||
        !ArityMatches(*found, words.size()))
      return std::nullopt;
    program.lines_.push_back({found, words});
  }
  return program;
}

void BlockProgram::Begin(bool is_unchanged, resp::Protocol protocol, Reply& reply) {
  storage::Check(is_unchanged || is_transaction_, "only a transaction watches keys");
  next_ = is_unchanged ? 0 : lines_.size();
  if (!is_unchanged) {
    reply = NullArrayReply(protocol);
  } else if (is_transaction_) {
    resp::ReplyWriter(reply.bytes, protocol).Array(lines_.size());
  }
}

std::span<const BlockProgram::Line> BlockProgram::Next() {
  const size_t first = next_;
  while (next_ < lines_.size() && lines_[next_].is_on_keys()) ++next_;
  if (next_ == first && next_ < lines_.size()) ++next_;
  return lines().subspan(first, next_ - first);
}

void BlockProgram::Add(Reply of_line, Reply& reply) const {
  is_transaction_ ? void(reply.bytes += of_line.bytes) : void(reply = std::move(of_line));
}

std::string_view BlockProgram::WhyNotGoOn(const Reply& reply) const {
  const bool is_too_long = is_transaction_ && reply.bytes.size() > ExecReplySize::kMostBytes;
  return is_too_long ? ExecReplySize::kNotRun : "";
}

}  // namespace cartwheel::server
