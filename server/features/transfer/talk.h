// A client's end of RESP2: requests out, replies in.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/text/args.h"

namespace cartwheel::server {

void AppendRequest(Args args, std::string& out);
inline void AppendRequest(std::initializer_list<std::string_view> args, std::string& out) {
  AppendRequest(Args(args.begin(), args.size()), out);
}

struct FlatReply {
  bool is_error = false;
  bool is_null = false;
  std::string text;                // of anything but an array
  std::vector<std::string> items;  // of an array and the arrays in it, in order
  std::string encoded{};           // an array as it has come
  std::string error_inside{};      // the first item that is an error
};

class IncomingReplies {
 public:
  void Feed(std::string_view bytes);
  // Returns the next reply, or nullopt if it is not whole yet. Bytes that are no reply become an
  // error.
  std::optional<FlatReply> Next();
  size_t bytes() const { return bytes_.size() - taken_; }

 private:
  FlatReply Refuse();

  std::string bytes_;
  size_t taken_ = 0;
};

// Whether a request that got this error may succeed a little later.
bool MayPass(std::string_view error);
std::string NoSuchDatabase(uint64_t database, uint64_t databases);
// For messages: the key "k" of database 0.
std::string NameOfKey(uint64_t database, std::string_view key);

}  // namespace cartwheel::server
