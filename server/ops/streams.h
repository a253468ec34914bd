// Operations on the entries of streams. stream_groups.h has those of consumer groups.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

#include "server/ops/op.h"
#include "server/ops/stream_id.h"

namespace cartwheel::server {

class Stream;

using StreamIds = boost::container::small_vector<StreamId, 1>;

// What becomes of an entry that is to go while a group has yet to read or acknowledge it.
enum class References : uint8_t {
  kKeep,          // KEEPREF: it goes, and stays pending
  kDelete,        // DELREF: it goes, and is pending no more
  kAcknowledged,  // ACKED: it stays
};

struct Trim {
  enum class By : uint8_t { kNothing, kLength, kId };
  By by = By::kNothing;
  bool is_approximate = false;
  References references = References::kKeep;
  uint64_t most_entries = 0;
  StreamId first_id{};
  std::optional<uint64_t> limit{};  // of the entries that go; 0: none
};

struct XAddOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  enum class Given : uint8_t { kNothing, kMs, kId };
  Given given = Given::kNothing;
  bool creates = true;
  StreamId id{};
  Trim trim{};
  Args fields_and_values{};
  Args idempotence{};  // the arguments of IDMP (producer, message) or IDMPAUTO (producer)
};

struct XTrimOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  Trim trim;
};

struct XLenOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
};

// XRANGE, XREVRANGE.
struct XRangeOp {
  static constexpr Access kAccess = Access::kRead;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  IdRange range;
  uint64_t most = UINT64_MAX;
  bool from_end = false;
};

// XDEL replies a count. XDELEX and XACKDEL reply what became of each id.
struct XDelOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  Args ids;                                 // Redis reads them with the stream at hand
  std::optional<References> references{};   // nullopt for XDEL
  std::optional<std::string_view> group{};  // of XACKDEL
};

struct XSetIdOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  StreamId last_id;
  std::optional<uint64_t> entries_added{};
  StreamId max_deleted_id{};  // 0-0: it stays
};

// DYN.EXTEND: adds a part of a dumped stream, whose other parts come before and after it.
struct ExtendStreamOp {
  static constexpr Access kAccess = Access::kUpdate;
  static constexpr cluster::Type kAbsentIs = cluster::Type::kStream;
  std::string_view payload;
};

void Apply(const XAddOp& op, const OpInput& in, OpOutput& out);
void Apply(const XTrimOp& op, const OpInput& in, OpOutput& out);
void Apply(const XLenOp& op, const OpInput& in, OpOutput& out);
void Apply(const XRangeOp& op, const OpInput& in, OpOutput& out);
void Apply(const XDelOp& op, const OpInput& in, OpOutput& out);
void Apply(const XSetIdOp& op, const OpInput& in, OpOutput& out);
void Apply(const ExtendStreamOp& op, const OpInput& in, OpOutput& out);

// Returns nullopt, with the error replied, if one of them is no id.
std::optional<StreamIds> ParseStreamIds(Args texts, OpOutput& out);
// Returns how many entries Redis would keep in one node of this stream. XTRIM with ~ removes whole
// nodes.
uint64_t EntriesInNode(Stream& stream, const EncodingLimits& limits);

}  // namespace cartwheel::server
