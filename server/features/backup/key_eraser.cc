#include "server/features/backup/key_eraser.h"

#include <utility>
#include <vector>

namespace cartwheel::server {

std::optional<std::string> KeyEraser::Work(int64_t now_us) {
  if (const auto answers = client_.Take(now_us)) {
    if (!*answers) return answers->error();
    if (scans_) {
      const std::vector<std::string>& page = (*answers)->back().items;
      for (size_t i = 1; i < page.size(); ++i) client_.Ask({"UNLINK", page[i]});
      scans_ = page[0] != "0";
      if (scans_) client_.Ask({"SCAN", page[0], "MATCH", *request_.pattern, "COUNT", "512"});
    }
  }
  if (client_.is_asking()) return std::nullopt;
  if (database_ == end_) return "";
  AskForDatabase();
  return std::nullopt;
}

void KeyEraser::AskForDatabase() {
  if (request_.is_of_all()) {
    client_.Ask({"FLUSHALL"});
    client_.Ask({"FUNCTION", "FLUSH"});
    database_ = end_;
    return;
  }
  client_.Ask({"SELECT", std::to_string(database_++)});
  scans_ = request_.pattern.has_value();
  scans_ ? client_.Ask({"SCAN", "0", "MATCH", *request_.pattern, "COUNT", "512"})
         : client_.Ask({"FLUSHDB"});
}

}  // namespace cartwheel::server
