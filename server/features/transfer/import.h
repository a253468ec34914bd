// What an import from files and one from a running Redis have in common (docs/migration.md).
//
// The caller repeats TakeReplies, Work and SendRequests.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/features/transfer/loader.h"
#include "server/features/transfer/source_link.h"
#include "server/text/now.h"
#include "server/text/progress.h"

namespace cartwheel::server {

struct ImportStatus {
  enum class State : uint8_t {
    kNone,
    kConnecting,
    kChecking,
    kLoading,
    kFollowing,
    kCuttingOver,
    kDone,
    kStopped,
    kFailed
  };
  State state = State::kNone;
  std::string source;
  std::string_view method{};  // by which a running source is followed
  uint64_t primaries = 0;
  uint64_t lag_bytes = 0;
  uint64_t keys_in_doubt = 0;
  ImportCounts counts;
  std::string error;
  std::string remark{};  // what the operator has to know besides OK

  bool is_over() const { return state >= State::kDone; }
};

constexpr std::string_view NameOf(ImportStatus::State state) {
  constexpr std::string_view kNames[] = {"none",    "connecting", "checking",
                                         "loading", "following",  "cutting-over",
                                         "done",    "stopped",    "failed"};
  return kNames[static_cast<size_t>(state)];
}

class Import {
 public:
  virtual ~Import() = default;

  void TakeReplies(int64_t now_ms, Loader::Target target, cluster::LargeCollectionCache& large);
  // Does a bounded piece of work. Returns true if more can be done without any news.
  virtual bool Work(Now now, ImportStatus& status) = 0;
  void SendRequests(int64_t now_us);

  const ImportCounts& counts() const { return tally_.counts; }
  const Progress* progress() const { return progress_ ? &*progress_ : nullptr; }  // or nullptr

 protected:
  // The dialer outlives it.
  Import(Dialer& dialer, int databases) : dialer_(dialer), databases_(databases) {}

  // Each loader is a client of this server, and lasts as long as the import.
  Loader& AddLoader(Loader::Source source);
  // Returns the first error of any loader's queue, or "".
  std::string Failure() const;
  bool AreIdleBut(const Loader& loader) const;
  size_t CountUncertainKeys() const;  // write_queue.h

  Tally tally_;
  std::optional<Progress> progress_;

 private:
  struct Writer {
    Writer(Loader its_loader, DialledLink its_link)
        : loader(std::move(its_loader)), link(std::move(its_link)) {}
    Loader loader;
    DialledLink link;
  };

  Dialer& dialer_;
  int databases_;
  std::list<Writer> writers_;
};

}  // namespace cartwheel::server
