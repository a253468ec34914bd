#include "server/features/backup/backup_files.h"

#include <charconv>
#include <utility>
#include <zstd.h>

#include <fmt/format.h>

#include "server/features/moment/piece.h"
#include "server/text/crc64.h"
#include "server/text/iso_time.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kBackupMagic = "cartwheel backup";
constexpr uint8_t kBackupFormat = 3;  // those of the flat history have 1 or 2

std::string_view Behind(std::string_view text, std::string_view mark) {
  const size_t at = text.find(mark);
  return at == std::string_view::npos ? "" : text.substr(at + mark.size());
}

// Returns the number with which `text` begins, or 0.
int64_t LeadingNumber(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return std::max<int64_t>(number, 0);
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
  if (static_cast<uint8_t>(file[kBackupMagic.size()]) > kBackupFormat)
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
  auto content = ReadBackupFile(store, name);
  if (!content) return std::unexpected(content.error());
  if (!*content) return FaultOfFile(name, "is missing");
  return **std::move(content);
}

void TakeLines(cluster::ByteReader& in, std::vector<std::string>& lines) {
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) lines.emplace_back(in.Bytes());
}

BackupHead TakeHead(cluster::ByteReader& in, bool is_flat) {
  BackupHead head{.earlier_parts = in.Varint()};
  if (is_flat) {
    head.states[SideState::kFunctions].emplace_back(in.Bytes());
    TakeLines(in, head.states[SideState::kUsers]);
    return head;
  }
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    TakeLines(in, head.states[SideState{in.U8()}]);
  return head;
}

}  // namespace

// ---- names

std::string NumberInName(int64_t number) {
  return fmt::format("{:014}", number);
}

std::string TimeInName(int64_t unix_ms) {
  std::string text = FormatIsoTime(unix_ms);
  std::erase_if(text, [](char c) { return c == '-' || c == ':' || c == '.'; });
  return text;
}

int64_t TimeOfName(std::string_view text) {
  constexpr size_t kTimeInNameBytes = 19;
  if (text.size() < kTimeInNameBytes) return 0;
  return ParseIsoTime(fmt::format("{}-{}-{}:{}:{}.{}", text.substr(0, 4), text.substr(4, 2),
                                  text.substr(6, 5), text.substr(11, 2), text.substr(13, 2),
                                  text.substr(15, 4)))
      .value_or(0);
}

std::string BackupName::Text() const {
  std::string text = folder + (is_full() ? "full/" : "changes/");
  if (folder.empty()) {
    text += TimeInName(number) + (is_full() ? "" : "-since-" + TimeInName(base));
  } else {
    text += NumberInName(number) + "-at-" + TimeInName(time_ms) +
            (is_full() ? "-from-" + NumberInName(first) : "-since-" + NumberInName(base));
  }
  if (occasion == Occasion::kFlush) text += "-flush";
  if (occasion == Occasion::kRestore) text += "-restore";
  return text;
}

std::string BackupName::OfPart(uint64_t part) const {
  if (folder.empty()) return fmt::format("{}.{}", Text(), part);
  return fmt::format("{}{}/{}.{}", folder, is_full() ? "full" : "changes", NumberInName(first),
                     part);
}

std::optional<BackupFile> BackupFile::Parse(const std::string& folder, std::string_view path) {
  const bool is_flat = folder.empty();
  const auto number_in = is_flat ? TimeOfName : LeadingNumber;
  const std::string_view text = path.substr(0, path.find('.'));
  const std::string_view rest = Behind(text.substr(folder.size()), "/");
  BackupFile file{.name = {.folder = folder, .number = number_in(rest)}};
  BackupName& name = file.name;
  name.time_ms = is_flat ? name.number : TimeOfName(Behind(rest, "-at-"));
  name.base = number_in(Behind(rest, "-since-"));
  name.first = rest.contains("-from-") ? LeadingNumber(Behind(rest, "-from-")) : name.number;
  if (rest.ends_with("-flush")) name.occasion = Occasion::kFlush;
  if (rest.ends_with("-restore")) name.occasion = Occasion::kRestore;
  if (text != path) file.kind = path.contains(".begun") ? Kind::kBegun : Kind::kEarlierPart;
  if (name.base < name.number && name.Text() == text) return file;
  if (is_flat || file.kind != Kind::kEarlierPart || name.number == 0) return std::nullopt;
  name.base = path.substr(folder.size()).starts_with("full/") ? 0 : 1;
  return file;
}

// ---- bytes

std::string BackupHead::Encode() const {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  out.Varint(earlier_parts).Varint(states.size());
  for (const auto& [state, lines] : states) {
    out.U8(std::to_underlying(state)).Varint(lines.size());
    for (const std::string& line : lines) out.Bytes(line);
  }
  return bytes;
}

OrError<> WriteBackupFile(FileStore& store, const std::string& name, std::string_view content) {
  std::string file(kBackupMagic);
  file += static_cast<char>(kBackupFormat);
  const size_t head = file.size();
  file.resize(head + ZSTD_compressBound(content.size()));
  const size_t size =
      ZSTD_compress(&file[head], file.size() - head, content.data(), content.size(), 1);
  if (ZSTD_isError(size) != 0) return FaultOfFile(name, "cannot be compressed");
  file.resize(head + size);
  cluster::ByteWriter(file).U64(Crc64(file, Crc64(name)));
  return store.Put(name, file);
}

OrError<std::optional<std::string>> ReadBackupFile(FileStore& store, const std::string& name) {
  auto file = store.Get(name);
  if (!file || !*file) return file;
  return ContentOf(name, **file);
}

OrError<BackupHead> ReadBackup(FileStore& store, const BackupName& name, const TakePieces& take) {
  const auto last = ReadContent(store, name.Text());
  if (!last) return std::unexpected(last.error());
  cluster::ByteReader in(*last);
  BackupHead head = TakeHead(in, name.folder.empty());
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

}  // namespace cartwheel::server
