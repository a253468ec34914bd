#include "server/ops/dyn.h"

#include <algorithm>
#include <deque>
#include <set>
#include <vector>

#include "cluster/record/container_digest.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/siblings.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/string_bytes.h"
#include "server/ops/encodings.h"
#include "server/ops/expiry.h"
#include "server/ops/parsers.h"
#include "server/ops/version_text.h"
#include "server/text/base64.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kBadContext =
    "BADCTX the context is of another key or cluster, or damaged; get one with DYN.GET";
// Far more than 64 siblings by as many actors need.
constexpr size_t kMaxContextText = 1 << 20;
// What a record takes beside its values, at most; the store bounds the sum.
constexpr uint64_t kRecordRoom = 64 << 10;

std::string ContextText(const cluster::KeyRef& ref, const cluster::Seen& seen,
                        const cluster::Identities& identities) {
  return EncodeBase64(cluster::MakeContextToken(identities.own.token_key(), ref, seen));
}

std::expected<cluster::Seen, std::string> ReadContext(const cluster::KeyRef& ref,
                                                      std::string_view text,
                                                      const cluster::Identities& identities) {
  if (text.size() <= kMaxContextText) {
    if (const auto token = DecodeBase64(text)) {
      const auto& [own, also] = identities;
      auto seen = cluster::ReadContextToken(own.token_key(), ref, *token);
      if (!seen && also) seen = cluster::ReadContextToken(also->token_key(), ref, *token);
      if (seen) return *std::move(seen);
    }
  }
  return std::unexpected(std::string(kBadContext));
}

int64_t TtlOf(const cluster::Version& version, int64_t now_ms) {
  return version.expire_at == cluster::kNoExpiry ? -1 : version.expire_at - now_ms;
}

void ReplySiblings(const std::vector<cluster::Version>& siblings, int64_t now_ms,
                   resp::ReplyWriter& reply) {
  const bool values_only = reply.protocol() == resp::Protocol::kResp2;
  reply.Array(siblings.size());
  for (const cluster::Version& sibling : siblings) {
    const std::string whole =
        sibling.is_sparse ? cluster::WholeBytesOf({.is_sparse = true, .bytes = sibling.bytes}) : "";
    const std::string_view bytes = sibling.is_sparse ? whole : sibling.bytes;
    if (values_only) {
      reply.Bulk(bytes);
      continue;
    }
    reply.Map(3);
    reply.Bulk("value");
    reply.Bulk(bytes);
    reply.Bulk("hlc");
    reply.Bulk(TextOf(sibling.hlc));
    reply.Bulk("ttl");
    reply.Integer(TtlOf(sibling, now_ms));
  }
}

constexpr std::string_view kNoContextOfPages =
    "WRONGTYPE a context cannot name the items of a large collection; use SET or DEL";

// Of a collection: what it is, and which others concurrent writes have left behind it.
void ReplyCollection(cluster::Type type, const OpInput& in, OpOutput& out) {
  std::set<cluster::Type> hidden;
  for (const cluster::Element& element : in.container->elements) {
    if (element.type != type && element.type != cluster::Type::kExpiry) hidden.insert(element.type);
  }
  for (const cluster::ElementCounter& each : in.container->element_counters) {
    if (each.type != type && each.counter.IsLive()) hidden.insert(each.type);
  }
  uint64_t size = cluster::SmallCollection(in.container, type, {}).size();
  for (size_t i = 0; in.pages != nullptr && i < in.pages->items.size(); ++i) {
    const cluster::Type each = cluster::kCollectionTypes[i];
    if (each == type) size = in.pages->items[i];
    if (each != type && in.pages->items[i] > 0) hidden.insert(each);
  }
  out.reply.Map(4);
  out.reply.Bulk("context");
  out.reply.Bulk(ContextText(in.keys[0], cluster::SeenOf(*in.container), *in.identities));
  out.reply.Bulk("type");
  out.reply.Bulk(NameOf(type));
  out.reply.Bulk("size");
  out.reply.Integer(static_cast<int64_t>(size));
  out.reply.Bulk("hidden");
  out.reply.Array(hidden.size());
  for (const cluster::Type each : hidden) out.reply.Bulk(NameOf(each));
  out.siblings_shown = 1;
}

// A path names the item of a document.
std::vector<cluster::Version> SiblingsIn(cluster::Type type, std::string_view item,
                                         const OpInput& in, std::deque<std::string>& texts) {
  if (type != cluster::Type::kJson)
    return cluster::SiblingsOfItem(in.pages != nullptr ? in.pages->page : *in.container, item,
                                   in.now_ms, texts);
  cluster::SmallCollection small(in.container, type, {});
  return JsonSiblingsAt(in.pages != nullptr ? *in.pages->all : small, item, texts);
}

// Would there be too many siblings, or too much of them for one record?
std::optional<std::string> TooManySiblings(const cluster::Container& container,
                                           const cluster::ValuesStored& after,
                                           uint64_t max_string_bytes) {
  const size_t before = cluster::StoredIn(container).values;
  const bool too_many = after.values > cluster::kMaxSiblings && after.values >= before;
  const bool too_large = after.values > 1 && after.bytes + kRecordRoom > max_string_bytes;
  if (!too_many && !too_large) return std::nullopt;
  const std::string what = too_many
                               ? std::to_string(before) + " concurrent values"
                               : "concurrent values that together would exceed proto-max-bulk-len";
  return "SIBLINGSLIMIT the key has " + what +
         "; read them with DYN.GET and write one value with its CONTEXT";
}

// Whether anything that a client could be shown is among what `seen` covers.
bool CoversShown(const cluster::Container& container, const cluster::Seen& seen, int64_t now_ms) {
  std::string text;
  const auto shown = cluster::ShownValue(container, now_ms, text);
  if (!shown) return false;
  const bool covers_version =
      std::ranges::any_of(container.versions, [&](const cluster::Version& version) {
        return !cluster::IsExpired(version.expire_at, now_ms) && seen.context.Covers(version.dot);
      });
  const auto covers_element = [&](const cluster::Element& element) {
    return seen.context.Covers(element.dot);
  };
  if (covers_version || std::ranges::any_of(container.elements, covers_element)) return true;
  return std::ranges::any_of(
      container.counter.entries(), [&](const cluster::Counter::Entry& entry) {
        const cluster::Counter::Entry* known = seen.counter.Find(entry.first);
        return entry.IsLive() && known != nullptr && known->total.number > entry.reset.number;
      });
}

}  // namespace

// ---- parsers

ParseResult ParseDynGet(Args args, const ParseContext&, OperationRequest& request) {
  if (args.size() > 3) return Fail(kSyntaxError);
  request.operation = DynGetOp{.item = args.size() == 3 ? std::optional(args[2]) : std::nullopt};
  return {};
}

ParseResult ParseDynVersion(Args, const ParseContext&, OperationRequest& request) {
  request.operation = DynVersionOp{};
  return {};
}

ParseResult ParseDynSet(Args args, const ParseContext& context, OperationRequest& request) {
  std::optional<std::string_view> token;
  std::vector<std::string_view> others;
  for (size_t i = 3; i < args.size(); ++i) {
    if (!EqualsIgnoreCase(args[i], "context")) {
      others.push_back(args[i]);
    } else if (token || i + 1 == args.size()) {
      return Fail(kSyntaxError);
    } else {
      token = args[++i];
    }
  }
  const auto expiry = ParseSetExpiry(others, "dyn.set");
  if (!expiry) return Fail(expiry.error());
  DynSetOp set{.seen = {}, .value = args[2], .expiry = *expiry};
  if (token) {
    auto seen = ReadContext(request.keys[0], *token, *context.identities);
    if (!seen) return Fail(seen.error());
    set.seen = *std::move(seen);
  }
  request.operation = std::move(set);
  return {};
}

ParseResult ParseDynDel(Args args, const ParseContext& context, OperationRequest& request) {
  if (!EqualsIgnoreCase(args[2], "context")) return Fail(kSyntaxError);
  auto seen = ReadContext(request.keys[0], args[3], *context.identities);
  if (!seen) return Fail(seen.error());
  request.operation = DynDelOp{*std::move(seen)};
  return {};
}

// ---- operations

void Apply(const DynGetOp& op, const OpInput& in, OpOutput& out) {
  std::string text;
  const auto shown = cluster::ShownValue(*in.container, in.now_ms, text);
  const bool is_collection = shown && cluster::IsCollection(shown->type);
  if (is_collection && !op.item) return ReplyCollection(shown->type, in, out);
  if (!is_collection && op.item && shown) return out.ReplyWrongType();
  std::deque<std::string> texts;
  const auto siblings = op.item && shown ? SiblingsIn(shown->type, *op.item, in, texts)
                                         : cluster::SiblingsOf(*in.container, in.now_ms, text);
  const std::string seen = ContextText(in.keys[0], cluster::SeenOf(*in.container), *in.identities);
  if (out.reply.protocol() == resp::Protocol::kResp2) {
    out.reply.Array(2);
    out.reply.Bulk(seen);
  } else {
    out.reply.Map(2);
    out.reply.Bulk("context");
    out.reply.Bulk(seen);
    out.reply.Bulk("siblings");
  }
  ReplySiblings(siblings, in.now_ms, out.reply);
  out.siblings_shown = siblings.size();
}

void Apply(const DynVersionOp&, const OpInput& in, OpOutput& out) {
  out.reply.Bulk(cluster::StateOf(*in.container, in.now_ms, in.are_members_exact,
                                  in.pages == nullptr ? 0 : in.pages->digest));
}

void Apply(const DynSetOp& op, const OpInput& in, OpOutput& out) {
  if (in.pages != nullptr) return out.reply.Error(kNoContextOfPages);
  const cluster::Container& container = *in.container;
  std::string text;
  const auto shown = cluster::ShownValue(container, in.now_ms, text);
  const auto expire_at =
      ResolveExpiry(op.expiry, shown ? shown->expire_at : cluster::kNoExpiry, in.now_ms);
  if (!expire_at) return out.reply.Error(InvalidExpireTime("dyn.set"));
  const auto after = cluster::StoredAfterWrite(container, op.seen, op.value.size());
  if (const auto refusal = TooManySiblings(container, after, in.max_string_bytes)) {
    return out.reply.Error(*refusal);
  }
  if (cluster::StoredIn(container).values < cluster::kSiblingsWarned &&
      after.values >= cluster::kSiblingsWarned) {
    out.siblings_to_warn_of = after.values;
  }
  // A time that has passed is stored too: the context that goes back names a write.
  out.changes[0] = cluster::Change::Put(op.value, *expire_at);
  out.Tell(kSetEvent);
}

// What is not there makes no event: a stale context deletes nothing.
void Apply(const DynDelOp& op, const OpInput& in, OpOutput& out) {
  if (in.pages != nullptr) return out.reply.Error(kNoContextOfPages);
  const bool covers = CoversShown(*in.container, op.seen, in.now_ms);
  if (covers) out.changes[0] = cluster::Change::Delete();
  out.reply.Integer(covers ? 1 : 0);
}

void ReplyWritten(const cluster::KeyRef& ref, const cluster::Seen& seen,
                  const cluster::Identities& identities, resp::ReplyWriter& reply) {
  reply.Array(2);
  reply.Ok();
  reply.Bulk(ContextText(ref, seen, identities));
}

ParseResult ParseDynToken(Args args, const ParseContext&, OperationRequest& request) {
  request.operation = DynTokenOp{args[2]};
  return {};
}

void Apply(const DynTokenOp& op, const OpInput& in, OpOutput& out) {
  if (in.token == 0)
    return out.reply.Error("NOREPLICAS a token needs a majority of the key's owners");
  const auto& value = in.values[0];
  if (value && value->type != cluster::Type::kString) return out.ReplyWrongType();
  value && value->bytes == op.holder ? out.reply.Integer(static_cast<int64_t>(in.token))
                                     : out.reply.Null();
}

}  // namespace cartwheel::server
