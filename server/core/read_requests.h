// Input of one client that an I/O thread may be able to answer (thread_reads.h), as requests.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "resp/request_parser.h"
#include "server/table/command.h"

namespace cartwheel::server {

class ReadRequests {
 public:
  struct Request {
    const Command* command;
    size_t args_end;   // in `args_`
    size_t bytes_end;  // in the input
  };

  // Takes the complete requests of `input`, which must stay where it is. Takes none and returns
  // false if one is no such read: the main thread then answers all in one write.
  bool Parse(std::string_view input, resp::RequestParser& parser);

  std::span<const Request> all() const { return requests_; }
  Args ArgsOf(size_t request) const {
    return Args(args_)
        .first(requests_[request].args_end)
        .subspan(request == 0 ? 0 : requests_[request - 1].args_end);
  }

 private:
  std::vector<Request> requests_;
  std::vector<std::string_view> args_;
};

}  // namespace cartwheel::server
