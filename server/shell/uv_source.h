// The socket of one SourceLink.
#pragma once

#include <string>
#include <vector>

#include <uv.h>

#include "server/shell/uv_stream.h"

namespace cartwheel::server {

struct SourceLink;

class UvSource final : UvStream::Owner {
 public:
  // Begins to connect.
  UvSource(UvLoop& loop, SourceLink& link);
  UvSource(const UvSource&) = delete;
  UvSource& operator=(const UvSource&) = delete;
  ~UvSource();

  const SourceLink& link() const { return link_; }
  // Sends and reads on, as the link wants.
  void Flush();

 private:
  void OnResolved(int status, const addrinfo* found);
  void Connect();
  void OnConnected() override { is_connected_ = true; }
  void OnBytes(std::string_view bytes) override;
  void OnEnd(const std::string& reason) override;

  UvLoop& loop_;
  SourceLink& link_;
  uv_getaddrinfo_t* lookup_ = nullptr;       // deletes itself
  std::vector<sockaddr_storage> addresses_;  // not yet tried, the next one last
  UvStream* stream_ = nullptr;
  bool is_connected_ = false;
};

}  // namespace cartwheel::server
