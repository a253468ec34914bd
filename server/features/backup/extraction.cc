#include "server/features/backup/extraction.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <optional>
#include <system_error>
#include <unistd.h>

#include "server/features/backup/record_pile.h"
#include "server/features/transfer/rdb_writer.h"
#include "server/ops/redis_dump.h"
#include "server/text/file.h"
#include "server/text/iso_time.h"
#include "server/text/log.h"
#include "storage/durable_engine.h"
#include "storage/posix_file.h"

namespace cartwheel::server {
namespace {

constexpr uint64_t kMemoryOfPile = 128UL << 20;
constexpr uint64_t kShareOfPiling = 700;

// A client of Redis Cluster sends FLUSHALL to each node.
std::vector<std::string> RemarksOn(const Catalog& catalog, RestoreTime when,
                                   const BackupName& chosen) {
  constexpr int64_t kShortlyMs = 60'000;
  std::vector<std::string> remarks = catalog.Faults();
  for (std::string& fault : remarks) fault.insert(0, "Damage that does not concern this time: ");
  if (when.kind == RestoreTime::Kind::kBeforeFlush && chosen.occasion != Occasion::kFlush)
    remarks.push_back("The last flush has no moment of its own. Writes between " +
                      FormatIsoTime(chosen.time_ms) + " and the flush are missing.");
  const std::vector<BackupName> names = catalog.Finished();
  const auto flush = std::ranges::find_if(names, [&chosen](const BackupName& name) {
    return name.occasion == Occasion::kFlush && name.number < chosen.number &&
           name.number >= chosen.number - kShortlyMs;
  });
  if (flush != names.end())
    remarks.push_back("Keys were flushed shortly before this time. To get those back, name " +
                      FormatIsoTime(flush->time_ms));
  if (when.kind == RestoreTime::Kind::kAt &&
      std::ranges::any_of(names, [&](const BackupName& name) {
        return name.number > chosen.number && name.time_ms <= when.value;
      }))
    remarks.emplace_back("The clock was set back: later moments have times before this one.");
  return remarks;
}

OrError<> Pile(std::string_view pieces, const RestoreRequest& request, storage::Engine& engine) {
  RecordPile pile(engine);
  cluster::ByteReader in(pieces);
  for (size_t count = 1; const auto piece = TakePiece(in); ++count) {
    const bool is_of_key = piece->kind == Piece::Kind::kRecord || piece->is_page();
    if (!is_of_key || request.Covers(piece->ref())) in.Require(pile.Add(*piece));
    if (is_of_key && count % 256 != 0) continue;
    auto stored = engine.Commit();
    if (stored && engine.WritesMustWait()) stored = engine.Flush();
    if (!stored) return std::unexpected(stored.error().message);
  }
  return in.ok() ? OrError<>() : std::unexpected("a record is ill-formed");
}

}  // namespace

std::unexpected<std::string> FailureAt(const std::string& path) {
  const std::string why = std::generic_category().message(errno);
  return std::unexpected(path + ": " + why);
}

WorkDirectory::~WorkDirectory() {
  std::error_code ignored;
  if (!path_.empty()) std::filesystem::remove_all(path_, ignored);
}

OrError<> WorkDirectory::Create(const std::string& prefix) {
  std::string path = prefix + "XXXXXX";
  if (mkdtemp(path.data()) == nullptr) return FailureAt(path);
  path_ = path;
  return {};
}

OrError<ChosenMoment> ChooseMoment(FileStore& store, const HistoryChoice& choice,
                                   RestoreTime when) {
  const auto catalog = Catalog::Read(store, choice);
  if (!catalog) return std::unexpected(catalog.error());
  const auto chain = catalog->ChainFor(when);
  if (!chain) return std::unexpected(chain.error());
  ChosenMoment chosen{catalog->history(), *chain, 0, RemarksOn(*catalog, when, chain->back())};
  for (const BackupName& name : *chain) chosen.files += catalog->FilesOf(name);
  return chosen;
}

OrError<> ExtractPieces(const Extraction& from, const std::function<void(SideStateLines)>& begin,
                        const std::function<OrError<>(const Piece&)>& take) {
  WorkDirectory of_pile;
  if (auto created = of_pile.Create(from.directory.path() + '/'); !created) return created;
  const auto engine = storage::OpenDurableEngine(
      of_pile.path(),
      {.settings = {.durability = storage::Durability::kNo, .memory_bytes = kMemoryOfPile},
       .lmdb = {},
       .reserve_bytes = 0});
  if (!engine) return std::unexpected(engine.error().message);
  size_t files = 0;
  OrError<BackupHead> head;
  for (const BackupName& name : from.moment.chain) {
    head = ReadBackup(from.store, name, [&](std::string_view pieces) {
      from.on_progress(kShareOfPiling * files++ / (from.moment.files + 1));
      return Pile(pieces, from.request, **engine);
    });
    if (!head) return std::unexpected(head.error());
  }
  begin(std::move(head->states));
  OrError<> result;
  size_t pieces = 0;
  RecordPile(**engine).ForEach([&](const Piece& piece) {
    if (++pieces % 1024 == 0)
      from.on_progress(kShareOfPiling + (1000 - kShareOfPiling) * cluster::SlotIn(piece.store_key) /
                                            cluster::kSlotCount);
    result = from.store.is_stopped() ? std::unexpected("it was stopped") : take(piece);
    return result.has_value();
  });
  if (const auto read = (*engine)->Commit(); !read) return std::unexpected(read.error().message);
  return result;
}

OrError<uint64_t> ExtractRdbFile(const Extraction& from, const EncodingLimits& limits,
                                 const std::string& path) {
  constexpr size_t kBytesAtOnce = 1UL << 20;
  const storage::UniqueFd file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) return FailureAt(path);
  std::optional<RdbWriter> rdb;
  const auto begin = [&](SideStateLines states) {
    const std::vector<std::string>& functions = states[SideState::kFunctions];
    rdb.emplace(RdbWriter::Options{limits}, from.request.is_of_all() && !functions.empty()
                                                ? functions[0]
                                                : EncodeFunctionsDump({}));
  };
  const auto extracted = ExtractPieces(from, begin, [&](const Piece& piece) -> OrError<> {
    rdb->Add(piece, from.moment.time_ms());
    if (!rdb->error().empty()) return std::unexpected(rdb->error());
    if (rdb->waiting_bytes() >= kBytesAtOnce && !WriteAll(file.get(), rdb->Take()))
      return FailureAt(path);
    return {};
  });
  if (!extracted) return std::unexpected(extracted.error());
  rdb->End();
  if (!WriteAll(file.get(), rdb->Take()) || fsync(file.get()) != 0) return FailureAt(path);
  if (const std::string dropped = rdb->DescribeDropped(); !dropped.empty()) LogWarning(dropped);
  return rdb->keys();
}

}  // namespace cartwheel::server
