// rename-command: the names under which clients and scripts of this node reach the commands. Nodes,
// rules of users and logs go on using the names of the command table.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::server {

class RenamedCommands {
 public:
  struct Line {
    std::string place;  // for errors: "file:line: "
    std::string name;
    std::string new_name;  // empty: the command is taken away
  };

  bool empty() const { return lines_.empty(); }
  const std::vector<Line>& lines() const { return lines_; }
  void Add(Line line);
  // Returns the table's name for what a client has sent, or nullopt if that name was taken away.
  std::optional<std::string_view> MeaningOf(std::string_view word) const;

 private:
  std::vector<Line> lines_;
  std::map<std::string, std::string, std::less<>> meanings_;  // in lower case; "" is no command
};

}  // namespace cartwheel::server
