// A key that a tag rule fits (ring/tag_rules.h) has two names. Clients know its *client name*. Its
// *stored name* has a hash tag before that, and is the only one that cluster/ and storage/ see:
//
//   kTaggedPrefix, the tag, '}', the client name
//
// For any other key both names are the same.
#pragma once

#include <string>
#include <string_view>

namespace cartwheel::cluster {

inline constexpr std::string_view kTaggedPrefix = "\377cwtag:{";

inline bool IsTagged(std::string_view name) {
  return name.starts_with(kTaggedPrefix[0]) && name.starts_with(kTaggedPrefix);
}

// Takes either name of a key.
inline std::string_view ClientNameOf(std::string_view name) {
  return IsTagged(name) ? name.substr(name.find('}') + 1) : name;
}

// Returns the tag that a rule has given the key, or "".
inline std::string_view RuleTagOf(std::string_view stored_name) {
  if (!IsTagged(stored_name)) return {};
  return stored_name.substr(0, stored_name.find('}')).substr(kTaggedPrefix.size());
}

// `tag` has no '}', and may be empty.
inline void AppendStoredName(std::string_view tag, std::string_view client_name, std::string& out) {
  if (!tag.empty()) out.append(kTaggedPrefix).append(tag).push_back('}');
  out.append(client_name);
}

}  // namespace cartwheel::cluster
