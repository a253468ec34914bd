#include "server/features/backup/backup_files.h"

#include <utility>
#include <zstd.h>

#include <fmt/format.h>

#include "server/features/moment/piece.h"
#include "server/text/crc64.h"
#include "server/text/iso_time.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kBackupMagic = "cartwheel backup";
constexpr uint8_t kBackupFormat = 1;
// The same bytes, in a file that release 0.4 must not restore (new_formats.h).
constexpr uint8_t kBackupOfNewFormats = 2;
constexpr size_t kTimeInNameBytes = 19;
constexpr const char* kLatestName = "latest";

int64_t TimeOfName(std::string_view text) {
  if (text.size() < kTimeInNameBytes) return 0;
  return ParseIsoTime(fmt::format("{}-{}-{}:{}:{}.{}", text.substr(0, 4), text.substr(4, 2),
                                  text.substr(6, 5), text.substr(11, 2), text.substr(13, 2),
                                  text.substr(15, 4)))
      .value_or(0);
}

std::unexpected<std::string> FaultOfFile(const std::string& name, std::string_view what) {
  return std::unexpected(fmt::format("the file {} {}", name, what));
}

OrError<std::string> ContentOf(const std::string& name, std::string_view file) {
  constexpr uint64_t kLargestContent = 1UL << 30;  // a record has up to half of that
  if (file.size() < kBackupMagic.size() + 1 + 8) return FaultOfFile(name, "is cut off");
  const std::string_view summed = file.substr(0, file.size() - 8);
  if (Crc64(summed, Crc64(name)) != cluster::LoadLittle<8>(&file[summed.size()]))
    return FaultOfFile(name, "has a wrong checksum");
  if (static_cast<uint8_t>(file[kBackupMagic.size()]) > kBackupOfNewFormats)
    return FaultOfFile(name, "is of a later release");
  const std::string_view frame = summed.substr(kBackupMagic.size() + 1);
  const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
  std::string content(size <= kLargestContent ? size : 0, '\0');
  if (size > kLargestContent ||
      ZSTD_decompress(content.data(), size, frame.data(), frame.size()) != size)
    return FaultOfFile(name, "is ill-formed");
  return content;
}

OrError<std::string> ReadContent(FileStore& store, const std::string& name) {
  const auto file = store.Get(name);
  if (!file) return std::unexpected(file.error());
  return *file ? ContentOf(name, **file) : FaultOfFile(name, "is missing");
}

}  // namespace

std::string TimeInName(int64_t unix_ms) {
  std::string text = FormatIsoTime(unix_ms);
  std::erase_if(text, [](char c) { return c == '-' || c == ':' || c == '.'; });
  return text;
}

std::string BackupName::Text() const {
  return (base_ms == 0 ? "full/" + TimeInName(time_ms)
                       : "changes/" + TimeInName(time_ms) + "-since-" + TimeInName(base_ms)) +
         (occasion == Occasion::kFlush     ? "-flush"
          : occasion == Occasion::kRestore ? "-restore"
                                           : "");
}

std::optional<BackupName> BackupName::Parse(std::string_view text) {
  constexpr std::string_view kSince = "-since-";
  text = text.substr(0, text.find('.'));
  BackupName name{.time_ms = TimeOfName(text.substr(text.find('/') + 1))};
  if (const size_t at = text.find(kSince); at != std::string_view::npos)
    name.base_ms = TimeOfName(text.substr(at + kSince.size()));
  if (text.ends_with("-flush")) name.occasion = Occasion::kFlush;
  if (text.ends_with("-restore")) name.occasion = Occasion::kRestore;
  return name.base_ms < name.time_ms && name.Text() == text ? std::optional(name) : std::nullopt;
}

std::string BackupHead::Encode() const {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  out.Varint(earlier_parts).Bytes(functions).Varint(users.size());
  for (const std::string& user : users) out.Bytes(user);
  return bytes;
}

OrError<> WriteBackupFile(FileStore& store, const std::string& name, std::string_view content,
                          bool has_new_formats) {
  std::string file(kBackupMagic);
  file += static_cast<char>(has_new_formats ? kBackupOfNewFormats : kBackupFormat);
  const size_t head = file.size();
  file.resize(head + ZSTD_compressBound(content.size()));
  const size_t size =
      ZSTD_compress(&file[head], file.size() - head, content.data(), content.size(), 1);
  if (ZSTD_isError(size) != 0) return FaultOfFile(name, "cannot be compressed");
  file.resize(head + size);
  cluster::ByteWriter(file).U64(Crc64(file, Crc64(name)));
  return store.Put(name, file);
}

OrError<BackupHead> ReadBackup(FileStore& store, const BackupName& name, const TakePieces& take) {
  const auto last = ReadContent(store, name.Text());
  if (!last) return std::unexpected(last.error());
  cluster::ByteReader in(*last);
  BackupHead head{.earlier_parts = in.Varint(), .functions = std::string(in.Bytes())};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    head.users.emplace_back(in.Bytes());
  if (!in.ok()) return FaultOfFile(name.Text(), "is ill-formed");
  for (uint64_t number = 1; number <= head.earlier_parts; ++number) {
    const auto part = ReadContent(store, name.OfPart(number));
    if (!part) return std::unexpected(part.error());
    if (const auto taken = take(*part); !taken)
      return FaultOfFile(name.OfPart(number), "cannot be used: " + taken.error());
  }
  if (const auto taken = take(in.Rest()); !taken)
    return FaultOfFile(name.Text(), "cannot be used: " + taken.error());
  return head;
}

OrError<> VerifyBackup(FileStore& store, const BackupName& name) {
  cluster::Container container;
  const auto head = ReadBackup(store, name, [&](std::string_view pieces) {
    cluster::ByteReader in(pieces);
    while (const auto piece = TakePiece(in))
      in.Require(DecodeContainer(piece->container, container));
    return in.ok() ? OrError<>() : std::unexpected("a record is ill-formed");
  });
  return head ? OrError<>() : std::unexpected(head.error());
}

OrError<LatestBackup> ReadLatest(FileStore& store) {
  const auto file = store.Get(kLatestName);
  if (!file) return std::unexpected(file.error());
  if (!*file) return LatestBackup{};
  const auto content = ContentOf(kLatestName, **file);
  if (!content) return std::unexpected(content.error());
  cluster::ByteReader in(*content);
  const LatestBackup latest{in.U64(), static_cast<int64_t>(in.Little<6>()),
                            static_cast<int64_t>(in.Little<6>()),
                            static_cast<int64_t>(in.Little<6>())};
  return in.ok() ? OrError<LatestBackup>(latest) : FaultOfFile(kLatestName, "is ill-formed");
}

OrError<> WriteLatest(FileStore& store, const LatestBackup& latest) {
  std::string content;
  cluster::ByteWriter(content)
      .U64(latest.series)
      .Little<6>(static_cast<uint64_t>(latest.time_ms))
      .Little<6>(static_cast<uint64_t>(latest.full_ms))
      .Little<6>(static_cast<uint64_t>(latest.before_flush_ms));
  return WriteBackupFile(store, kLatestName, content);
}

}  // namespace cartwheel::server
