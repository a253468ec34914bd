#include "server/core/own_client.h"

#include <utility>

#include "server/core/server.h"
#include "storage/check.h"

namespace cartwheel::server {

OwnClient::OwnClient(Server& server, const std::string& name, Now now)
    : server_(server),
      user_("(" + name + ")"),
      session_(server.Connect(
          {.address = name + ":0", .local_address = name + ":0", .loopback = true}, now)) {
  storage::Check(user_.Apply(WordsOfRules("on ~* &* +@all")).has_value(), "these rules are good");
  session_.user = &user_;
  session_.authenticated = session_.is_own = true;
  session_.is_stranger = false;
  session_.order.is_by_key = true;
  session_.settings.name = name;
}

OwnClient::~OwnClient() {
  server_.Disconnect(session_);
}

void OwnClient::Send(std::string_view requests, Now now) {
  if (!requests.empty()) server_.Receive(session_, requests, now);
}

std::string OwnClient::TakeReplies(Now now) {
  if (session_.touched || session_.replies.output().empty()) return {};
  std::string replies = std::exchange(session_.replies.output(), {});
  server_.Sent(session_, replies.size(), now);
  return replies;
}

std::string OwnClient::WhyClosed() const {
  return session_.closing() ? "the server closed its session: " + session_.close_reason : "";
}

Caller::Caller(Clients& clients, Session& session, bool streams) : id_(session.id) {
  clients.Hold(session,
               Blocked{.reply = streams ? kNoReply : session.ReserveReply().reply,
                       .at_timeout = ErrorReply("ERR the wait was ended; the work goes on").bytes});
  ticket_ = session.hold_ticket;
}

Session* Caller::Find(const Clients& clients) const {
  Session* const session = clients.Find(id_);
  return session != nullptr && session->hold_ticket == ticket_ && session->Is<Blocked>() ? session
                                                                                         : nullptr;
}

void Caller::Answer(Clients& clients, std::string_view error, Now now, std::string_view remark) {
  if (!error.empty())
    return AnswerWith(clients, ErrorReply("ERR " + std::string(error)).bytes, now);
  AnswerWith(clients, remark.empty() ? OkReply().bytes : "+OK; " + std::string(remark) + "\r\n",
             now);
}

void Caller::AnswerWith(Clients& clients, std::string reply, Now now) {
  if (Session* const session = std::exchange(*this, {}).Find(clients))
    clients.Answer(*session, std::move(reply), Position::RestsOn::kNothing, now);
}

}  // namespace cartwheel::server
