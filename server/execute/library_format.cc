#include "server/execute/library_format.h"

#include "cluster/base/byte_fields.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr uint8_t kLibraryFormat = 1;

}  // namespace

std::string EncodeLibrary(const LatestValue& library) {
  std::string bytes;
  cluster::ByteWriter writer(bytes);
  writer.U8(kLibraryFormat).U64(library.time_ms).Name(library.node);
  writer.U8(library.is_deleted ? 1 : 0).Bytes(library.value);
  return bytes;
}

std::optional<LatestValue> DecodeLibrary(const std::string& name, std::string_view bytes) {
  cluster::ByteReader in(bytes);
  in.Require(in.U8() == kLibraryFormat);
  LatestValue library{.name = name,
                      .time_ms = in.U64(),
                      .node = in.Name<cluster::NodeId>(),
                      .is_deleted = in.Flag(),
                      .value = std::string(in.Bytes())};
  if (in.ok()) return library;
  LogWarning("the library of functions '" + name + "' cannot be read and is left out");
  return std::nullopt;
}

cluster::TellLibrary MessageOfLibrary(const LatestValue& library) {
  return {library.name, library.time_ms, library.node, library.is_deleted, library.value};
}

LatestValue LibraryIn(const cluster::TellLibrary& message) {
  return {std::string(message.name), message.time_ms, message.node, message.is_deleted,
          std::string(message.code)};
}

}  // namespace cartwheel::server
