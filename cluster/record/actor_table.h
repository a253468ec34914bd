// Gives a small number to each actor that the records of a partition name. A record stores that
// number in one byte, where the actor's id would take eight.
//
// Numbers are never reused and never change. The table is stored with the partition, in the same
// batch as the first record that uses a new number. Each replica has a table of its own, so
// messages carry the full ids.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/record/dot.h"

namespace cartwheel::cluster {

class ActorTable {
 public:
  // Returns the actor's number, and adds the actor first if it is new. `actor` must not be the id
  // 0, which names no actor.
  uint32_t NumberOf(ActorId actor) {
    for (size_t i = 0; i < actors_.size(); ++i) {
      if (actors_[i] == actor) return static_cast<uint32_t>(i);
    }
    return Append(actor);
  }
  // Returns nullopt if no actor has this number.
  std::optional<ActorId> ActorOf(uint64_t number) const {
    if (number >= actors_.size()) return std::nullopt;
    return actors_[number];
  }
  // The size only grows. When it has grown, the caller has to store the table again.
  size_t size() const { return actors_.size(); }

  // Appends the table to `out`: u8 format, u32 number of actors, and the u64 id of each actor.
  void EncodeTo(std::string& out) const;
  // Decodes a table from the front of `in` into `out`, and removes its bytes from `in`. Returns
  // false, and changes neither, if the bytes are not a valid table.
  static bool TakeFrom(std::string_view& in, ActorTable& out);
  bool operator==(const ActorTable&) const = default;

 private:
  uint32_t Append(ActorId actor);

  // The index is the actor's number. A partition has only a few actors in its whole life.
  boost::container::small_vector<ActorId, 4> actors_;
};

}  // namespace cartwheel::cluster
