#include "server/features/transfer/talk.h"

#include <cstdint>
#include <utility>

#include <fmt/format.h>

#include "resp/reply_writer.h"
#include "server/text/text.h"

namespace cartwheel::server {

void AppendRequest(Args args, std::string& out) {
  resp::ReplyWriter writer(out, resp::Protocol::kResp2);
  writer.Array(args.size());
  for (const std::string_view arg : args) writer.Bulk(arg);
}

void IncomingReplies::Feed(std::string_view bytes) {
  bytes_.erase(0, std::exchange(taken_, 0));
  bytes_ += bytes;
}

std::optional<FlatReply> IncomingReplies::Next() {
  std::string_view rest = std::string_view(bytes_).substr(taken_);
  const bool is_array = rest.starts_with('*');
  FlatReply reply{.is_error = rest.starts_with('-'), .text = {}, .items = {}};
  for (int64_t missing = 1; missing > 0; --missing) {
    const size_t end = rest.find("\r\n");
    if (end == std::string_view::npos) return std::nullopt;
    const char kind = rest[0];
    if (!std::string_view("+-:$*").contains(kind)) return Refuse();
    std::string_view text = rest.substr(1, end - 1);
    rest.remove_prefix(end + 2);
    if (kind == '$' || kind == '*') {
      const auto length = ParseInteger(text);
      if (!length || *length < -1 || *length > UINT32_MAX) return Refuse();
      reply.is_null = *length < 0;
      if (kind == '*' && !reply.is_null) missing += *length;
      if (kind == '*' || reply.is_null) continue;
      if (rest.size() < static_cast<size_t>(*length) + 2) return std::nullopt;
      text = rest.substr(0, static_cast<size_t>(*length));
      rest.remove_prefix(text.size() + 2);
    }
    if (is_array && kind == '-' && reply.error_inside.empty()) reply.error_inside = text;
    (is_array ? reply.items.emplace_back() : reply.text) = text;
  }
  if (is_array) reply.encoded = bytes_.substr(taken_, bytes_.size() - rest.size() - taken_);
  taken_ = bytes_.size() - rest.size();
  return reply;
}

FlatReply IncomingReplies::Refuse() {
  taken_ = bytes_.size();
  return {.is_error = true, .text = "ERR the answer is not in Redis's protocol", .items = {}};
}

bool MayPass(std::string_view error) {
  const std::string_view code = error.substr(0, error.find(' '));
  return code == "NOREPLICAS" || code == "UNCERTAIN" || code == "CLUSTERDOWN" || code == "BUSY" ||
         code == "TRYAGAIN";
}

std::string NoSuchDatabase(uint64_t database, uint64_t databases) {
  return fmt::format("the source uses database {}, and this server has 0 to {}", database,
                     databases - 1);
}

std::string NameOfKey(uint64_t database, std::string_view key) {
  constexpr size_t kShown = 100;
  return fmt::format("the key {} of database {}", Quoted(key.substr(0, kShown)), database);
}

}  // namespace cartwheel::server
