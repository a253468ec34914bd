// A session of the server itself, for an import or an export. It may run every command, and sees
// replies only after their commit.
#pragma once

#include <string>
#include <string_view>

#include "server/acl/user.h"
#include "server/client/clients.h"

namespace cartwheel::server {

class Server;

class OwnClient {
 public:
  // `name` stands in CLIENT LIST. Not to be destroyed while a command runs.
  OwnClient(Server& server, const std::string& name, Now now);
  ~OwnClient();
  OwnClient(const OwnClient&) = delete;
  OwnClient& operator=(const OwnClient&) = delete;

  void Send(std::string_view requests, Now now);
  std::string TakeReplies(Now now);
  // Returns why the server has closed the session, or "".
  std::string WhyClosed() const;

 private:
  Server& server_;
  User user_;
  Session& session_;
};

// A client whose command is answered when a transfer has come far enough.
class Caller {
 public:
  Caller() = default;
  // The session is blocked from here on. If it `streams`, the transfer writes to its output.
  Caller(Clients& clients, Session& session, bool streams = false);

  // Returns nullptr if the client is gone or waits no more.
  Session* Find(const Clients& clients) const;
  // Replies OK, with the remark if there is one, if `error` is empty. Only the first call counts.
  void Answer(Clients& clients, std::string_view error, Now now, std::string_view remark = {});
  void AnswerWith(Clients& clients, std::string reply, Now now);

 private:
  SessionId id_ = 0;
  uint64_t ticket_ = 0;
};

}  // namespace cartwheel::server
