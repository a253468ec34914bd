// The stored forms of a vnode and of its actor table. Each form ends with a checksum whose seed is
// the key under which the form is stored.
//
//   vnode:  u8 format 2, u64 actor, varint counter, actor table, received dots,
//           u8 0, u8 flags (1 rebuilding), u32 checksum
//   actors: u8 format 1, actor table, u32 checksum
//
// The actor table is stored twice, with the vnode and by itself. Records name actors by their
// numbers in this table, so no record of a partition can be read if its table is lost.
#pragma once

#include <string>
#include <string_view>

#include "cluster/record/vnode.h"

namespace cartwheel::cluster {

// Both functions replace the contents of `out` with the stored form, and reuse its capacity.
void EncodeVnode(std::string_view key, const Vnode& vnode, std::string& out);
void EncodeActors(std::string_view key, const ActorTable& actors, std::string& out);

// Both functions accept any bytes. They return false, and leave `out` unchanged, if the bytes are
// damaged or were not encoded under `key`.
bool DecodeVnode(std::string_view key, std::string_view bytes, Vnode& out);
bool DecodeActors(std::string_view key, std::string_view bytes, ActorTable& out);

}  // namespace cartwheel::cluster
