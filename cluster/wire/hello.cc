#include "cluster/wire/hello.h"

#include <algorithm>
#include <string>

#include "cluster/wire/message_codec.h"
#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {
namespace {

// It becomes a word of lines that clients read.
bool IsOfHost(char c) {
  return c > ' ' && c <= '~';
}

}  // namespace

bool AppendFrame(const Hello& message, std::string& out) {
  MessageWriter writer(out);
  writer.Little<2>(message.oldest_protocol)
      .Little<2>(message.newest_protocol)
      .U64(message.cluster_id)
      .Name(message.node)
      .U64(message.boot_nonce)
      .U64(message.epoch)
      .U64(message.flags)
      .Little<2>(message.client_port)
      .Bytes(message.client_host)
      .Value(message.challenge)
      .U64(message.run_number)
      .U64(message.known.run.number)
      .U64(message.known.run.nonce)
      .U8(message.known.goes_on ? 1 : 0)
      .U64(message.known.linked_ms)
      .Bytes(message.known.at);
  if (message.client_tls_port != 0) writer.Little<2>(message.client_tls_port);
  return writer.End(MessageType::kHello);
}

Hello TakeHello(MessageReader& in) {
  Hello hello;
  hello.oldest_protocol = static_cast<uint16_t>(in.Little<2>());
  hello.newest_protocol = static_cast<uint16_t>(in.Little<2>());
  hello.cluster_id = in.U64();
  hello.node = in.Name<NodeId>();
  hello.boot_nonce = in.U64();
  hello.epoch = in.U64();
  hello.flags = in.U64();
  if (in.ok() && !in.empty()) {  // not of the first nodes
    hello.client_port = static_cast<uint16_t>(in.Little<2>());
    hello.client_host = in.Bytes();
    in.Require(std::ranges::all_of(hello.client_host, IsOfHost));
  }
  if (in.ok() && !in.empty()) {  // not of those that prove nothing
    hello.challenge = in.Fixed<std::tuple_size_v<Challenge>>();
  }
  if (in.ok() && !in.empty()) {  // not of those that do not count their runs
    hello.run_number = in.U64();
    hello.known.run.number = in.U64();
    hello.known.run.nonce = in.U64();
    hello.known.goes_on = in.Flag();
    hello.known.linked_ms = in.U64();
    hello.known.at = in.Bytes();
    in.Require(std::ranges::all_of(hello.known.at, IsOfHost));
  }
  if (!IsBeforeRelease03(hello) && in.ok() && !in.empty())
    hello.client_tls_port = static_cast<uint16_t>(in.Little<2>());
  in.Require(hello.oldest_protocol <= hello.newest_protocol && hello.node != kNoNode);
  return hello;
}

}  // namespace cartwheel::cluster
