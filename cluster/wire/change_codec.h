// The bytes of a key's changes (value.h), for changes that are made later or at another node.
// Intents store these bytes, so the numbers of kinds and types are part of a format.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"

namespace cartwheel::cluster {

// None of the changes is of a draft. Release 0.4 reads them only without tiebreaks (page_range.h).
std::string EncodeChanges(std::span<const Change> changes, bool with_tiebreaks = true);
// Returns nullopt if the bytes are ill-formed. The changes have views into `bytes`.
std::optional<std::vector<Change>> DecodeChanges(std::string_view bytes);

}  // namespace cartwheel::cluster
