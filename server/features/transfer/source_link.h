// A connection of a transfer, without its socket: to a Redis, or to this server itself.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace cartwheel::server {

struct SourceAddress {
  std::string host;
  int port = 0;
  bool tls = false;
  std::vector<std::string> auth{};   // the arguments of AUTH
  std::string_view role = "source";  // for messages

  // This server. The name stands in its CLIENT LIST.
  static SourceAddress Self(std::string name) { return {.host = std::move(name)}; }
  bool is_self() const { return port == 0; }
  std::string name() const { return host + ':' + std::to_string(port); }
  bool operator==(const SourceAddress&) const = default;
};

struct SourceLink {
  // With so much input no more is read.
  static constexpr size_t kMostInput = 1UL << 20;

  SourceAddress address;
  std::string output{};
  std::string input{};
  std::optional<std::string> end{};  // why the connection has ended, behind its input
  bool is_dropped = false;           // by its transfer
};

// The connection lasts for as long as its transfer keeps this.
struct DropLink {
  void operator()(SourceLink* link) const { *link = {.address = {}, .is_dropped = true}; }
};
using DialledLink = std::unique_ptr<SourceLink, DropLink>;

// Owns all links, and hands new ones to whatever moves their bytes: the shell, or OwnLinks. It
// outlives the transfers.
class Dialer {
 public:
  using Links = std::vector<SourceLink*>;

  // A link to a Redis begins with one request: AUTH if there is a password, else PING.
  DialledLink Dial(const SourceAddress& address);

  Links TakeRemote() { return std::exchange(remote_, {}); }
  Links TakeOwn() { return std::exchange(own_, {}); }
  // Deletes a link that was taken, and that its transfer has dropped.
  void Forget(const SourceLink& link);

 private:
  std::list<SourceLink> all_;
  Links remote_;
  Links own_;
};

}  // namespace cartwheel::server
