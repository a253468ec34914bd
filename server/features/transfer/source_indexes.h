// Gives this server the indexes of a running source. It reads their definitions from FT.INFO: at
// the beginning, after each command of the source that may have changed one, and at the cutover.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "server/features/transfer/source_client.h"
#include "server/features/transfer/tally.h"
#include "server/features/transfer/write_queue.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Returns the words of FT.CREATE behind the index's name. Accepts any bytes as the reply, in RESP2.
std::vector<std::string> DefinitionInInfo(std::string_view reply);

class SourceIndexes {
 public:
  // All references must outlive this object.
  SourceIndexes(Dialer& dialer, const SourceAddress& address, WriteQueue& queue, Tally& tally)
      : client_(dialer, address), queue_(queue), tally_(tally) {}

  void MoveTo(const SourceAddress& address);
  void ReadAgain() { is_wanted_ = true; }
  // Call for each command of the source's stream that may change an index or an alias.
  void Note(Args command);
  void Work(Now now);
  bool is_current() const { return !is_wanted_ && !client_.is_asking(); }

 private:
  void OnList(const FlatReply& list);
  void OnDefinitions(const std::vector<FlatReply>& answers);
  void Create(const std::string& name, const std::vector<std::string>& words, bool is_new);

  SourceClient client_;
  WriteQueue& queue_;
  Tally& tally_;
  bool is_wanted_ = true;
  int64_t ask_at_us_ = 0;
  std::vector<std::string> listed_;  // while their definitions are asked for
  std::map<std::string, std::vector<std::string>> definitions_;
  // Before Redis 8.10 no command lists them, so only those of the stream are known.
  std::map<std::string, std::string> aliases_;
};

}  // namespace cartwheel::server
