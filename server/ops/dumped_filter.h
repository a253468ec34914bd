// A Bloom filter as Redis dumps it, and the first chunk of BF.SCANDUMP. The readers accept any
// bytes. They refuse the hashes of 32 bits that the first releases of
// RedisBloom had.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "server/ops/bloom_editor.h"
#include "server/ops/module_value.h"

namespace cartwheel::server {

inline constexpr std::string_view kBadChunk = "ERR received bad data";

// Appends the type, and then the value.
void BeginDumpedFilter(std::string& out);
void AppendDumpedFilter(std::string_view filter, std::string& out);
// Returns the stored form. The error is a reply.
std::expected<std::string, std::string_view> ReadDumpedFilter(ModuleReader& in);

std::string FirstChunkOf(const BloomEditor& filter);
// The error is a reply.
std::expected<cluster::BloomLayout, std::string_view> LayoutInFirstChunk(std::string_view chunk,
                                                                         uint64_t most_bytes);

}  // namespace cartwheel::server
