// The input as a peer's bytes. Its first byte says how the rest is taken: even, as it came from the
// connection; odd, as types, lengths and payloads that are put into frames with checksums made
// right, since no mutation guesses one. Read in one piece and in random pieces the frames must be
// the same; what decodes must encode to the same bytes again, or with items to the same message.
// Every call gets its bytes in a new buffer of exactly their size, so that ASan sees stale views
// and reads past the end.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "cluster/wire/message_codec.h"
#include "server/features/moment/moment_messages.h"
#include "server/features/search/search_talk.h"
#include "server/stats/report_talk.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"

namespace {

using namespace cartwheel::cluster;
using cartwheel::fuzz::Pieces;
using cartwheel::fuzz::Require;
using Status = FrameReader::Status;

constexpr size_t kFuzzedFrameBytes = 2048;  // small enough for short inputs to reach it

std::string Encoded(const Message& message) {
  std::string out;
  std::visit(
      [&out](const auto& each) {
        if constexpr (!std::is_same_v<std::decay_t<decltype(each)>, UnknownMessage>) {
          Require(AppendFrame(each, out), "what came in a frame fits into one");
        }
      },
      message);
  return out;
}

bool HasItems(const Container& container) {
  return !container.elements.empty() ||
         (container.paging &&
          std::ranges::any_of(container.paging->pages, HasItems, &Page::container));
}

// Items are encoded as distances from a base that their writer may choose (element_codec.h).
constexpr auto kCarriesItems = []<typename Kind>(const Kind& message) {
  if constexpr (std::is_same_v<Kind, Replicate>) {
    return HasItems(message.container);
  } else if constexpr (std::is_same_v<Kind, ReadReply>) {
    return (message.container && HasItems(*message.container)) ||
           (message.pages && HasItems(message.pages->pages));
  } else if constexpr (requires { message.items[0].container; }) {
    return std::ranges::any_of(message.items, HasItems, &Fetched::Item::container);
  } else {
    return false;
  }
};

void CheckMessage(const Frame& frame, std::string_view bytes) {
  const auto message = DecodeMessage(frame);
  if (!message) {
    Require(message.error().starts_with("an ill-formed "), "a fault has a line for the log");
    return;
  }
  if (std::holds_alternative<UnknownMessage>(*message)) {
    Require(NameOfMessage(frame.type) == "unknown message", "only unknown types are unknown");
    return;
  }
  if (const auto* const report = std::get_if<ReportTalk>(&*message)) {
    using cartwheel::server::DecodeTalk;
    const auto talk = DecodeTalk(report->bytes);
    Require(!talk || DecodeTalk(EncodeTalk(*talk)) == talk, "a report survives its encoding");
  }
  if (const auto* const talk = std::get_if<MomentTalk>(&*message)) {
    using cartwheel::server::DecodeEnvelope;
    const auto envelope = DecodeEnvelope(talk->bytes);
    Require(!envelope || DecodeEnvelope(EncodeEnvelope(*envelope)),
            "an envelope survives its encoding");
  }
  if (const auto* const talk = std::get_if<SearchTalk>(&*message)) {
    using cartwheel::server::DecodeSearchMessage;
    const auto told = DecodeSearchMessage(talk->bytes);
    Require(!told || DecodeSearchMessage(EncodeSearchMessage(*told)), "it survives its encoding");
  }
  std::string encoded = Encoded(*message);
  // The planted fault: a Read whose id takes more than 32 bits is encoded wrongly. No sample has
  // one.
  if (cartwheel::kIsCanary) {
    const auto* read = std::get_if<Read>(&*message);
    if (read != nullptr && static_cast<uint64_t>(read->id) > UINT32_MAX) encoded.back() ^= 1;
  }
  if (std::holds_alternative<Hello>(*message)) {
    // It may go on with what a later version added, or end where that of earlier ones does.
    constexpr size_t kFirstHello = 44;
    constexpr size_t kRuns = 34;  // what says of runs, where nothing is said
    const std::string_view sent = bytes.substr(kFrameHead);
    const std::string_view all = std::string_view(encoded).substr(kFrameHead);
    const size_t uncounted = all.size() - kRuns;
    const size_t unproven = uncounted - std::tuple_size_v<Challenge>;
    const bool is_earlier =
        sent.size() == kFirstHello || sent.size() == unproven || sent.size() == uncounted;
    Require(sent.starts_with(all) || (is_earlier && all.starts_with(sent)),
            "a Hello begins with what it decodes to");
  } else if (std::visit(kCarriesItems, *message)) {
    FrameReader reader;
    Require(reader.Parse(encoded, encoded.size()) == Status::kComplete &&
                DecodeMessage(reader.frame()) == message,
            "a message with items survives its encoding");
  } else {
    Require(encoded == bytes, "a message has one encoded form");
  }
}

struct Outcome {
  std::vector<std::string> frames;
  std::string error;
  std::string rest;
};

class Connection {
 public:
  void Receive(std::string_view piece) {
    outcome_.rest += piece;
    while (outcome_.error.empty() && ReadOne()) {
    }
  }
  const Outcome& outcome() const { return outcome_; }

 private:
  bool ReadOne() {
    const size_t size = outcome_.rest.size();
    const auto buffer = std::make_unique<char[]>(size);
    outcome_.rest.copy(buffer.get(), size);
    const std::string_view input(buffer.get(), size);
    const Status status = reader_.Parse(input, kFuzzedFrameBytes);
    if (status == Status::kComplete) {
      const size_t consumed = reader_.consumed();
      Require(consumed >= kFrameHead && consumed <= size, "a frame takes bytes it was given");
      CheckMessage(reader_.frame(), input.substr(0, consumed));
      outcome_.frames.push_back(outcome_.rest.substr(0, consumed));
      outcome_.rest.erase(0, consumed);
      return true;
    }
    if (status == Status::kError) {
      outcome_.error = reader_.error();
      Require(outcome_.error.starts_with("a frame of "), "an error has a line for the log");
      Require(reader_.Parse({}, kFuzzedFrameBytes) == Status::kError, "an error is final");
      return false;
    }
    Require(reader_.bytes_needed() > size, "bytes_needed() asks for more than there is");
    Require(reader_.bytes_needed() <= kFuzzedFrameBytes, "and for no more than a frame may have");
    return false;
  }

  FrameReader reader_;
  Outcome outcome_;
};

Outcome InPieces(std::string_view bytes, Pieces& pieces) {
  Connection connection;
  const size_t longest = 1 + pieces.Below(64);
  while (!bytes.empty() && connection.outcome().error.empty()) {
    const std::string_view piece = bytes.substr(0, 1 + pieces.Below(longest));
    connection.Receive(piece);
    bytes.remove_prefix(piece.size());
  }
  return connection.outcome();
}

// Type, length, payload; type, length, payload ...; the last one may be shorter than it says.
std::string Framed(std::string_view input) {
  std::string out;
  while (input.size() >= 2) {
    const auto type = static_cast<uint8_t>(input[0]);
    const auto length = static_cast<uint8_t>(input[1]);
    const size_t begin = BeginFrame(out);
    out += input.substr(2, length);
    EndFrame(type, begin, out);
    input.remove_prefix(std::min<size_t>(input.size(), 2 + length));
  }
  return out;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string_view input(reinterpret_cast<const char*>(data) + 1, size - 1);
  const std::string bytes = data[0] % 2 == 0 ? std::string(input) : Framed(input);
  Pieces pieces(bytes);
  Connection whole;
  whole.Receive(bytes);
  const Outcome cut = InPieces(bytes, pieces);
  Require(whole.outcome().frames == cut.frames, "pieces give the same frames");
  Require(whole.outcome().error == cut.error, "pieces give the same error");
  Require(!cut.error.empty() || whole.outcome().rest == cut.rest, "pieces leave the same rest");
  return 0;
}
