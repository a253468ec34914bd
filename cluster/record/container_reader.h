// Reads the fields of an encoded container one after another, and checks each read against the end
// of the bytes. After the first fault, ok() is false and each read returns 0 or an empty view.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "cluster/base/encoding.h"
#include "cluster/base/varint.h"
#include "cluster/record/actor_table.h"
#include "cluster/record/container_codec.h"
#include "cluster/record/dot.h"

namespace cartwheel::cluster {

class ContainerReader {
 public:
  // `actors` is the partition's table if the bytes are a stored record, and nullptr for a message.
  ContainerReader(std::string_view bytes, const ActorTable* actors)
      : at_(bytes.data()), end_(bytes.data() + bytes.size()), actors_(actors) {}

  bool ok() const { return is_ok_; }
  ContainerFault fault() const { return fault_; }
  std::string_view rest() const { return {at_, end_}; }
  void SkipRest() { at_ = end_; }
  const ActorTable* actors() const { return actors_; }

  void Fail(ContainerFault fault) {
    if (std::exchange(is_ok_, false)) fault_ = fault;
    at_ = end_;
  }
  void Require(bool holds) {
    if (!holds) [[unlikely]]
      Fail(ContainerFault::kMalformed);
  }
  uint8_t Byte() {
    if (at_ != end_) [[likely]]
      return static_cast<uint8_t>(*at_++);
    Fail(ContainerFault::kTooShort);
    return 0;
  }
  [[gnu::always_inline]] uint64_t Varint() {
    // Nearly all varints take only one byte.
    if (at_ != end_ && static_cast<uint8_t>(*at_) < 0x80) return static_cast<uint8_t>(*at_++);
    const auto [number, end] = LongVarint(at_, end_);
    if (end == nullptr) [[unlikely]] {
      Fail(at_ == end_ ? ContainerFault::kTooShort : ContainerFault::kMalformed);
      return 0;
    }
    at_ = end;
    return number;
  }
  template <size_t kBytes>
  uint64_t Little() {
    const std::string_view bytes = Bytes(kBytes);
    return bytes.empty() ? 0 : LoadLittle<kBytes>(bytes.data());
  }
  std::string_view Bytes(uint64_t length) {
    if (static_cast<uint64_t>(end_ - at_) < length) [[unlikely]] {
      Fail(ContainerFault::kTooShort);
      return {};
    }
    at_ += length;
    return {at_ - length, length};
  }
  ActorId Actor() {
    if (actors_ == nullptr) return ActorId{Little<kActorBytes>()};
    const auto actor = actors_->ActorOf(Varint());
    if (!actor) Fail(ContainerFault::kUnknownActor);
    return actor.value_or(ActorId{});
  }
  Dot TakeDot() {
    const ActorId actor = Actor();
    return {actor, Varint()};
  }

 private:
  // Static, so that a reader that is a local variable can stay in registers.
  [[gnu::noinline]] static std::pair<uint64_t, const char*> LongVarint(const char* at,
                                                                       const char* end) {
    uint64_t number = 0;
    const char* const behind = TakeVarint(at, end, number);
    return {number, behind};
  }

  const char* at_;
  const char* end_;
  const ActorTable* actors_;
  bool is_ok_ = true;
  ContainerFault fault_ = ContainerFault::kMalformed;
};

}  // namespace cartwheel::cluster
