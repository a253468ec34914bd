// The *side states*: what a cluster has beside its keys. Backups, restores, imports and
// DYN.IMPORT CHECK all go by this list.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cartwheel::server {

// The numbers are stored in backups.
enum class SideState : uint8_t {
  kFunctions = 0,
  kUsers = 1,
  kTagRules = 2,
  kOptions = 3,
  kIndexes = 4
};

struct SideStateRow {
  SideState state;
  std::string_view name;
  // With this word a restore brings it. Without a word, each restore of all keys does.
  std::string_view word;
  bool is_imported;  // with its word, if it has one
};

inline constexpr SideStateRow kSideStates[] = {
    {SideState::kFunctions, "functions", "", true},
    {SideState::kUsers, "users", "USERS", true},
    {SideState::kTagRules, "tag rules", "", false},
    {SideState::kIndexes, "indexes", "", true},
    {SideState::kOptions, "shared options", "OPTIONS", false}};

inline std::string WhatImportsLack() {
  std::string names;
  for (const SideStateRow& row : kSideStates) {
    if (row.is_imported && row.word.empty()) continue;
    names.append(names.empty() ? "" : ", ").append(row.name);
    if (row.is_imported) names.append(" (but for DYN.IMPORT CUTOVER ").append(row.word).append(")");
  }
  return "an import does not bring: " + names + ", and from an RDB file the indexes of search";
}

}  // namespace cartwheel::server
