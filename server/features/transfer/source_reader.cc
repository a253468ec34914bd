#include "server/features/transfer/source_reader.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/format.h>

#include "server/text/text.h"

namespace cartwheel::server {

void SourceReader::Feed(std::string_view bytes) {
  bytes_.erase(0, std::exchange(taken_, 0));
  bytes_ += bytes;
}

std::expected<SourceReader::Stop, std::string> SourceReader::Read(Loader* loader, int64_t now_ms) {
  constexpr size_t kLongestEntry = 1UL << 30;
  while (unread_bytes() > 0) {
    const std::string_view input = std::string_view(bytes_).substr(taken_);
    if (loader != nullptr && (!loader->queue().has_room() ||
                              (part_ != Part::kSnapshot && !loader->queue().is_settled())))
      return Stop::kLoaderIsBusy;
    if (part_ == Part::kUnknown)
      part_ = input[0] == '*' || input[0] == '#' ? Part::kCommands : Part::kSnapshot;
    Taken taken =
        is_in_commands() ? ReadCommand(input, loader, now_ms) : ReadSnapshot(input, loader, now_ms);
    if (taken && *taken == 0 && input.size() > kLongestEntry)
      taken = std::unexpected("an entry is longer than 1 GiB");
    if (!taken) return std::unexpected(fmt::format("at byte {}: {}", position_, taken.error()));
    if (*taken == 0) break;
    taken_ += *taken;
    position_ += *taken;
    if (is_in_commands() && !in_transaction_) whole_until_ = position_;
  }
  return Stop::kNeedsBytes;
}

SourceReader::Taken SourceReader::ReadSnapshot(std::string_view input, Loader* loader,
                                               int64_t now_ms) {
  using enum RdbParser::Status;
  if (part_ == Part::kTrailer) {
    if (input.size() < trailer_bytes_) return 0;
    part_ = Part::kCommands;
    return trailer_bytes_;
  }
  const RdbParser::Status status = snapshot_.Parse(input);
  if (status == kError) return std::unexpected(snapshot_.text());
  if (status == kEnd) part_ = trailer_bytes_ > 0 ? Part::kTrailer : Part::kCommands;
  may_have_end_mark_ = status == kEnd && trailer_bytes_ == 0;
  if (status == kEnd && loader != nullptr) loader->BeginStream(snapshot_.stream_database());
  if (status == kPiece && loader != nullptr) loader->Put(snapshot_.piece(), now_ms);
  if (status == kFunction && loader != nullptr) loader->LoadFunction(snapshot_.text());
  const bool was_empty = status == kPiece && snapshot_.consumed() == 0;
  return was_empty ? ReadSnapshot(input, loader, now_ms) : snapshot_.consumed();
}

SourceReader::Taken SourceReader::ReadCommand(std::string_view input, Loader* loader,
                                              int64_t now_ms) {
  using enum resp::RequestParser::Status;
  const bool is_note = input[0] == '#';  // aof-timestamp-enabled
  // A tool that saves a diskless transfer leaves the 40 digits that end it.
  if (may_have_end_mark_ && std::isxdigit(static_cast<unsigned char>(input[0])) != 0) {
    constexpr size_t kEndMarkBytes = 40;
    if (input.size() < kEndMarkBytes) return 0;
    may_have_end_mark_ = false;
    const auto is_digit = [](unsigned char c) { return std::isxdigit(c) != 0; };
    if (std::ranges::all_of(input.substr(0, kEndMarkBytes), is_digit)) return kEndMarkBytes;
  }
  may_have_end_mark_ = false;
  if (!is_note && input[0] != '*') return std::unexpected("no command begins here");
  constexpr size_t kLongestCount = 24;
  const size_t line_end = input.substr(0, kLongestCount).find_first_of("\r\n");
  if (!is_note && line_end != std::string_view::npos && input[line_end] == '\n')
    return std::unexpected("a line ends without CR, as after a transfer of the file as text");
  const auto status = commands_.Parse(input, {});
  if (status == kError) return std::unexpected(commands_.error());
  if (status == kIncomplete) return 0;
  command_bytes_ += commands_.consumed();
  if (const Args args = commands_.args(); !is_note && !args.empty()) {
    in_transaction_ =
        in_transaction_ ? !EqualsIgnoreCase(args[0], "exec") : EqualsIgnoreCase(args[0], "multi");
    if (loader != nullptr) loader->Run(args, now_ms);
  }
  if (loader != nullptr) loader->queue().Mark(command_bytes_);
  return commands_.consumed();
}

}  // namespace cartwheel::server
