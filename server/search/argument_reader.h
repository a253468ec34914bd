// Takes the arguments of a command from the front. After the first error it has none left, so each
// loop over them ends.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/text/args.h"

namespace cartwheel::server {

// A client's words as an error or the log shows them: short, and without control characters.
std::string Cited(std::string_view words);

class ArgumentReader {
 public:
  explicit ArgumentReader(Args args) : rest_(args) {}

  bool empty() const { return rest_.empty(); }
  Args rest() const { return rest_; }
  // Takes the next argument if it is this keyword, in any case.
  bool Take(std::string_view keyword);

  // Each of these reads the value of `option`, and an error names that.
  std::string_view Word(std::string_view option);
  uint64_t Integer(std::string_view option, uint64_t least = 0, uint64_t most = INT64_MAX);
  double Number(std::string_view option);
  // A count, and so many arguments.
  Args Counted(std::string_view option);

  // `text` gets the code ERR. Only the first error is kept.
  void Fail(std::string_view text) { FailWith("ERR " + std::string(text)); }
  void FailWith(std::string reply);
  void FailAsUnknown(std::string_view where);
  void FailAsMissing(std::string_view feature);
  bool ok() const { return error_.empty(); }
  const std::string& error() const { return error_; }

 private:
  Args rest_;
  std::string error_;
};

}  // namespace cartwheel::server
