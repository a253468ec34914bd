// All messages between nodes, as one variant. The variant is built at compile time from the KindOf
// functions (message_kind.h) of the included headers, in the order of their type numbers.
//
// In a decoded message, keys, arguments, replies and values are views into the message's frame.
#pragma once

#include <boost/mp11/algorithm.hpp>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/wire/client_news.h"
#include "cluster/wire/copy_messages.h"
#include "cluster/wire/forward.h"
#include "cluster/wire/hello.h"
#include "cluster/wire/member_messages.h"
#include "cluster/wire/message_kind.h"
#include "cluster/wire/owner_talk.h"
#include "cluster/wire/repair_messages.h"
#include "cluster/wire/tag_messages.h"

namespace cartwheel::cluster {

// A message of a kind that only a later release knows. The receiver counts it, and skips it.
struct UnknownMessage {
  uint8_t type = 0;
  bool operator==(const UnknownMessage&) const = default;
};

namespace message_kinds {
namespace mp11 = boost::mp11;

template <typename Number>
using StructOf = decltype(KindOf(MessageType<Number::value>{}))::Struct;
template <typename Number>
using IsInUse = mp11::mp_valid<StructOf, Number>;

// The type numbers that are in use, and the struct of each.
using Numbers = mp11::mp_copy_if<mp11::mp_iota_c<kMessageTypes>, IsInUse>;
using Structs = mp11::mp_transform<StructOf, Numbers>;

using Variant =
    mp11::mp_rename<mp11::mp_push_back<mp11::mp_unique<Structs>, UnknownMessage>, std::variant>;
template <typename M>
using NumberOf = mp11::mp_at<Numbers, mp11::mp_find<Structs, M>>;

}  // namespace message_kinds

using Message = message_kinds::Variant;

template <typename M>
concept KnownMessage = boost::mp11::mp_contains<message_kinds::Structs, M>::value;

template <KnownMessage M>
inline constexpr uint8_t kTypeOf = message_kinds::NumberOf<M>::value;
template <KnownMessage M>
inline constexpr Taker kTakerOf = KindOf(MessageType<kTypeOf<M>>{}).taker;

template <typename Part, typename M>
concept TakerOf = requires(Part& part, const M& message) { part.On(NodeId{}, message, Time{}); };

// Calls On of the one object among `parts` that has an On for this kind of message.
template <typename M, typename... Parts>
void HandToTaker(NodeId from, const M& message, Time now, Parts&... parts) {
  static_assert((int{TakerOf<Parts, M>} + ...) == 1, "a kind of message has exactly one taker");
  const auto offer = [&]<typename Part>(Part& part) {
    if constexpr (TakerOf<Part, M>) part.On(from, message, now);
  };
  (offer(parts), ...);
}

template <typename M, typename... Some>
inline constexpr bool kIsAmong = (std::is_same_v<M, Some> || ...);

}  // namespace cartwheel::cluster
