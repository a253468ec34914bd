// A JSON document as Redis and Valkey dump it. Versions 2 and 3 have text, 4 has CBOR, and 0 a
// field for each value.
#pragma once

#include <expected>
#include <string>

#include "server/json/json_document.h"
#include "server/ops/module_value.h"

namespace cartwheel::server {

// The first appends the type and the id of version 3, and the second the rest.
void BeginDumpedJson(std::string& out);
void AppendDumpedJson(JsonDocument document, std::string& out);
// Accepts any bytes. `random` is as for a JsonEditor. An error is the text of a reply.
std::expected<cluster::ElementsChange, std::string> ReadDumpedJson(ModuleReader& in,
                                                                   size_t payload_bytes,
                                                                   uint64_t random,
                                                                   bool packs_arrays);

}  // namespace cartwheel::server
