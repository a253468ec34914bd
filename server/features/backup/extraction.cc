#include "server/features/backup/extraction.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <system_error>
#include <unistd.h>

#include "server/features/backup/catalog.h"
#include "server/features/backup/record_pile.h"
#include "server/features/transfer/rdb_writer.h"
#include "server/ops/redis_dump.h"
#include "server/text/file.h"
#include "server/text/iso_time.h"
#include "storage/durable_engine.h"
#include "storage/posix_file.h"

namespace cartwheel::server {
namespace {

constexpr uint64_t kMemoryOfPile = 128UL << 20;
constexpr uint64_t kShareOfPiling = 700;

std::unexpected<std::string> FailureAt(const std::string& path) {
  const std::string why = std::generic_category().message(errno);
  return std::unexpected(path + ": " + why);
}

// A client of Redis Cluster sends FLUSHALL to each node.
std::vector<std::string> RemarksOn(const Catalog& catalog, RestoreTime when,
                                   const BackupName& chosen) {
  constexpr int64_t kShortlyMs = 60'000;
  std::vector<std::string> remarks = catalog.Faults();
  for (std::string& fault : remarks) fault.insert(0, "Damage that does not concern this time: ");
  if (when.kind == RestoreTime::Kind::kBeforeFlush && chosen.occasion != Occasion::kFlush)
    remarks.push_back("The last flush has no moment of its own. Writes between " +
                      FormatIsoTime(chosen.time_ms) + " and the flush are missing.");
  for (const BackupName& name : catalog.Finished()) {
    if (name.occasion != Occasion::kFlush || name.time_ms >= chosen.time_ms ||
        name.time_ms < chosen.time_ms - kShortlyMs)
      continue;
    remarks.push_back("Keys were flushed shortly before this time. To get those back, name " +
                      FormatIsoTime(name.time_ms));
    break;
  }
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

// `goes_on` sees each piece after the writer.
OrError<> WriteRdb(storage::Engine& engine, RdbWriter& rdb, int64_t time_ms,
                   const std::string& path, const std::function<bool(const Piece&)>& goes_on) {
  constexpr size_t kBytesAtOnce = 1UL << 20;
  const storage::UniqueFd file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file.valid()) return FailureAt(path);
  OrError<> result;
  RecordPile(engine).ForEach([&](const Piece& piece) {
    rdb.Add(piece, time_ms);
    if (!rdb.error().empty()) result = std::unexpected(rdb.error());
    if (!goes_on(piece)) result = std::unexpected("it was stopped");
    if (rdb.waiting_bytes() >= kBytesAtOnce && !WriteAll(file.get(), rdb.Take()))
      result = FailureAt(path);
    return result.has_value();
  });
  if (!result) return result;
  if (const auto read = engine.Commit(); !read) return std::unexpected(read.error().message);
  rdb.End();
  return WriteAll(file.get(), rdb.Take()) && fsync(file.get()) == 0 ? result : FailureAt(path);
}

}  // namespace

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

OrError<Extracted> ExtractBackup(FileStore& store, const RestoreRequest& request,
                                 const EncodingLimits& limits, const WorkDirectory& directory,
                                 const OnProgress& on_progress) {
  const auto catalog = Catalog::Read(store);
  if (!catalog) return std::unexpected(catalog.error());
  const auto chain = catalog->ChainFor(request.when);
  if (!chain) return std::unexpected(chain.error());
  WorkDirectory of_pile;
  if (auto created = of_pile.Create(directory.path() + '/'); !created)
    return std::unexpected(created.error());
  const auto engine = storage::OpenDurableEngine(
      of_pile.path(),
      {.settings = {.durability = storage::Durability::kNo, .memory_bytes = kMemoryOfPile},
       .lmdb = {},
       .reserve_bytes = 0});
  if (!engine) return std::unexpected(engine.error().message);

  Extracted extracted{.time_ms = chain->back().time_ms,
                      .full_ms = chain->front().time_ms,
                      .remarks = RemarksOn(*catalog, request.when, chain->back())};
  size_t all_files = 1;
  for (const BackupName& name : *chain) all_files += catalog->FilesOf(name);
  OrError<BackupHead> head;
  for (const BackupName& name : *chain) {
    head = ReadBackup(store, name, [&](std::string_view pieces) {
      on_progress(kShareOfPiling * extracted.files++ / all_files);
      return Pile(pieces, request, **engine);
    });
    if (!head) return std::unexpected(head.error());
  }
  extracted.users = head->users;

  RdbWriter rdb({limits}, request.is_of_all() ? head->functions : EncodeFunctionsDump({}));
  const auto written =
      WriteRdb(**engine, rdb, extracted.time_ms, directory.rdb_file(), [&](const Piece& piece) {
        if (std::exchange(extracted.keys, rdb.keys()) != rdb.keys())
          extracted.databases = std::max(extracted.databases, piece.ref().database + 1);
        if (rdb.keys() % 1024 == 0)
          on_progress(kShareOfPiling + (1000 - kShareOfPiling) * cluster::SlotIn(piece.store_key) /
                                           cluster::kSlotCount);
        return !store.is_stopped();
      });
  if (!written) return std::unexpected(written.error());
  return extracted;
}

}  // namespace cartwheel::server
