// A Bloom filter as Redis dumps it, and the first chunk of BF.SCANDUMP. The readers accept any
// bytes, and return the stored form, or nullopt. They refuse the hashes of 32 bits that the first
// releases of RedisBloom had.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/ops/bloom_editor.h"
#include "server/ops/module_value.h"

namespace cartwheel::server {

// Appends the type and the value.
void AppendDumpedFilter(std::string_view filter, std::string& out);
std::optional<std::string> ReadDumpedFilter(ModuleReader& in);

std::string FirstChunkOf(const BloomEditor& filter);
// No bit of the result is set.
std::optional<std::string> FilterOfFirstChunk(std::string_view chunk, uint64_t most_bytes);

}  // namespace cartwheel::server
