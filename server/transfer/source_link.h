// A connection of a transfer, without its socket: to a Redis, or to this server itself.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace cartwheel::server {

struct SourceAddress {
  std::string host;
  int port = 0;
  bool tls = false;
  std::vector<std::string> auth{};  // the arguments of AUTH

  // This server. The name stands in its CLIENT LIST.
  static SourceAddress Self(std::string name) { return {.host = std::move(name)}; }
  bool is_self() const { return port == 0; }
  std::string name() const { return host + ':' + std::to_string(port); }
  bool operator==(const SourceAddress&) const = default;
};

// The connection lasts for as long as its transfer keeps this.
struct SourceLink {
  // With so much input no more is read.
  static constexpr size_t kMostInput = 1UL << 20;

  SourceAddress address;
  std::string output{};
  std::string input{};
  std::optional<std::string> end{};  // why the connection has ended, behind its input
};

// Hands new links to whatever moves their bytes: the shell, or OwnLinks.
class Dialer {
 public:
  using Links = std::vector<std::weak_ptr<SourceLink>>;

  // A link to a Redis begins with one request: AUTH if there is a password, else PING.
  std::shared_ptr<SourceLink> Dial(const SourceAddress& address);

  Links TakeRemote() { return std::exchange(remote_, {}); }
  Links TakeOwn() { return std::exchange(own_, {}); }

 private:
  Links remote_;
  Links own_;
};

}  // namespace cartwheel::server
