#include "server/client/reply.h"

namespace cartwheel::server {

Reply ErrorReply(std::string_view text, Status status) {
  Reply reply{.bytes = {}, .summary = {.status = status}};
  resp::ReplyWriter(reply.bytes, resp::Protocol::kResp2).Error(text);
  return reply;
}

Reply IntegerPairReply(int64_t first, int64_t second) {
  return {"*2\r\n" + IntegerReply(first).bytes + IntegerReply(second).bytes};
}

Reply IntegerReply(int64_t integer) {
  Reply reply{.bytes = {}, .summary = {.integer = integer}};
  resp::ReplyWriter(reply.bytes, resp::Protocol::kResp2).Integer(integer);
  return reply;
}

Reply NullArrayReply(resp::Protocol protocol) {
  Reply reply{.bytes = {}, .summary = {.status = Status::kEmpty}};
  resp::ReplyWriter(reply.bytes, protocol).NullArray();
  return reply;
}

Reply OkReply() {
  return {.bytes = "+OK\r\n"};
}

}  // namespace cartwheel::server
