#include "server/json/json_item.h"

#include "cluster/base/byte_fields.h"
#include "storage/checksum.h"

namespace cartwheel::server {

JsonId JsonIdIn(std::string_view bytes) {
  return bytes.size() < kJsonIdBytes ? UINT64_MAX : cluster::LoadBig<kJsonIdBytes>(bytes.data());
}

JsonName::JsonName(JsonId id, std::string_view rest)
    : bytes_(kJsonIdBytes + rest.size(), boost::container::default_init) {
  cluster::StoreBig<kJsonIdBytes>(id, bytes_.data());
  rest.copy(bytes_.data() + kJsonIdBytes, rest.size());
}

// The hash lets pages be split between members whose names begin alike.
JsonName JsonName::OfMember(JsonId object, std::string_view member) {
  JsonName name(object);
  name.bytes_.resize(kMemberNameAt + member.size(), boost::container::default_init);
  cluster::StoreLittle<kMemberNameAt - kJsonIdBytes>(storage::ChecksumOf(member, 0),
                                                     name.bytes_.data() + kJsonIdBytes);
  member.copy(name.bytes_.data() + kMemberNameAt, member.size());
  return name;
}

JsonNode JsonNode::Of(const cluster::Item& item, int depth) {
  cluster::ByteReader in(item.value);
  const uint64_t ordinal = in.Varint();
  return {item.name, in.empty() ? "null" : in.Rest(), ordinal, depth};
}

std::optional<std::string_view> NameOfJsonConflict(std::span<const cluster::Element> siblings) {
  const auto text_of = [](const cluster::Element& each) {
    return JsonNode::Of({each.name, each.value}, 0).text;
  };
  const std::string_view name = siblings[0].name;
  const std::string_view text = text_of(siblings[0]);
  const bool are_one_object =
      text[0] == '{' && std::ranges::count(siblings, text, text_of) == std::ssize(siblings);
  if (name.size() == kJsonIdBytes || IsOfPackedArray(name) || are_one_object) return std::nullopt;
  return JsonIdIn(name) % 2 == 0 ? JsonNode{name}.member() : "";
}

}  // namespace cartwheel::server
