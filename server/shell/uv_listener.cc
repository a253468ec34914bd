#include "server/shell/uv_listener.h"

#include <cerrno>
#include <filesystem>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "server/shell/uv_connection.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_numeric_address.h"

namespace cartwheel::server {
namespace {

std::unexpected<UvListener::Failure> CannotListen(const std::string& name, int code,
                                                  const std::string& advice = "") {
  return std::unexpected(
      UvListener::Failure{code, "cannot listen on " + name + ": " + uv_strerror(code) + advice});
}

int ParseAddress(const std::string& address, int port, sockaddr_storage& storage) {
  if (address == "*") return uv_ip4_addr("0.0.0.0", port, reinterpret_cast<sockaddr_in*>(&storage));
  const std::string text = address == "::*" ? "::" : address;
  if (uv_ip4_addr(text.c_str(), port, reinterpret_cast<sockaddr_in*>(&storage)) == 0) return 0;
  return uv_ip6_addr(text.c_str(), port, reinterpret_cast<sockaddr_in6*>(&storage));
}

// Whether a process listens on the socket file.
bool IsServed(const sockaddr_un& address) {
  const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const bool accepted =
      connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  // EAGAIN: it listens, only its backlog is full.
  const bool served = accepted || errno == EAGAIN;
  close(fd);
  return served;
}

// 0 when the path is free, and then `address` is its; else libuv's code.
int ClearSocketPath(const std::string& path, sockaddr_un& address) {
  address.sun_family = AF_UNIX;
  // A longer name, cut short, would be somewhere else.
  if (path.size() >= sizeof address.sun_path) return UV_ENAMETOOLONG;
  path.copy(address.sun_path, path.size());
  struct stat status{};
  if (lstat(path.c_str(), &status) != 0) return 0;
  if (!S_ISSOCK(status.st_mode)) return UV_EEXIST;
  if (IsServed(address)) return UV_EADDRINUSE;
  return unlink(path.c_str()) == 0 ? 0 : uv_translate_sys_error(errno);
}

UvAcceptor::Take ServeIn(UvLoop& loop, UvStream::Port port) {
  return [&loop, port](int file) { UvConnection::Serve(loop, file, port); };
}

}  // namespace

UvListener::Result UvListener::ListenTcp(UvLoop& loop, const std::string& address, int port,
                                         std::string_view option, int backlog,
                                         UvAcceptor::Take take) {
  const std::string name = address + ":" + std::to_string(port);
  sockaddr_storage storage{};
  if (ParseAddress(address, port, storage) != 0) {
    if (int code = LookUp(loop.loop(), address, port, storage); code != 0) {
      return CannotListen(name, code,
                          std::string(take ? "; 'metrics-bind'" : "; 'bind'") +
                              " takes addresses of this machine, or its names");
    }
  }
  const Config& config = loop.server().parts().config;
  const bool has_tls = port == config.tls_port || config.has_only_tls();
  if (!take) take = ServeIn(loop, has_tls ? UvStream::Port::kTls : UvStream::Port::kPlain);
  auto acceptor =
      UvAcceptor::Bind(loop.loop(), storage, {.name = name, .ipv6_only = true}, std::move(take));
  const int code = acceptor ? (*acceptor)->Listen(backlog) : acceptor.error();
  if (code == 0) return Owner(new UvListener(*std::move(acceptor), ""));
  const std::string advice = "; another server runs there, choose another with --";
  return CannotListen(name, code, code == UV_EADDRINUSE ? advice + std::string(option) : "");
}

UvListener::Result UvListener::ListenUnix(UvLoop& loop, const Config& config) {
  const std::string& path = config.unixsocket;
  sockaddr_storage storage{};
  if (int code = ClearSocketPath(path, reinterpret_cast<sockaddr_un&>(storage)); code != 0) {
    return CannotListen(path, code, "; choose another with --unixsocket");
  }
  auto acceptor =
      UvAcceptor::Bind(loop.loop(), storage, {.name = path}, ServeIn(loop, UvStream::Port::kUnix));
  if (!acceptor) {
    const std::filesystem::path directory = std::filesystem::path(path).parent_path();
    std::error_code ignored;
    const bool is_missing = !directory.empty() && !std::filesystem::exists(directory, ignored);
    return CannotListen(path, is_missing ? UV_ENOENT : acceptor.error(),
                        is_missing ? "; make the directory " + directory.string() : "");
  }
  Owner listener(new UvListener(*std::move(acceptor), path));
  int code = 0;
  // Before anyone can connect.
  if (config.unixsocketperm != 0 &&
      chmod(path.c_str(), static_cast<mode_t>(config.unixsocketperm)) != 0) {
    code = uv_translate_sys_error(errno);
  }
  if (code == 0) code = listener->acceptor_->Listen(config.tcp_backlog);
  if (code != 0) return CannotListen(path, code);
  return listener;
}

UvListener::~UvListener() {
  if (!socket_path_.empty()) unlink(socket_path_.c_str());
}

}  // namespace cartwheel::server
