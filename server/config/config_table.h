// The one table of options: the file, the command line, CONFIG GET/SET/REWRITE and the
// documentation all read it.
//
// Besides the options that do something there are Redis's options without effect here, which are
// accepted, and those whose meaning would be silently broken, which are refused.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "server/config/config_field.h"

namespace cartwheel::server {

enum class ConfigSection : uint8_t {
  kNetwork,
  kSecurity,
  kStorage,
  kCluster,
  kLogging,
  kCompatibility
};
// The sections in their order, with the titles that people read.
inline constexpr std::pair<ConfigSection, std::string_view> kConfigSections[] = {
    {ConfigSection::kNetwork, "Network"},
    {ConfigSection::kSecurity, "Users and TLS"},
    {ConfigSection::kStorage, "Storage"},
    {ConfigSection::kCluster, "Cluster and versions"},
    {ConfigSection::kLogging, "Logging and observation"},
    {ConfigSection::kCompatibility, "One value only, for compatibility"},
};

enum class WhenSet : uint8_t { kAtStart, kAnyTime };  // kAnyTime: CONFIG SET takes it

struct Option {
  std::string_view name;
  ConfigSection section;
  WhenSet change;
  Field field;
  std::string_view help;
  bool is_secret = false;
};

// An option of Redis that means something other than "nothing" here unless it has the harmless
// value.
struct RefusedOption {
  std::string_view name;  // a trailing * stands for any ending
  std::optional<std::string_view> harmless;
  std::string_view reason;
};

std::span<const Option> Options();
std::span<const std::string_view> IgnoredOptions();
std::span<const RefusedOption> RefusedOptions();

// `name` in any case, or what others call it; nullptr or false when there is none.
const Option* FindOption(std::string_view name);
const RefusedOption* FindRefusedOption(std::string_view name);
bool IsIgnoredOption(std::string_view name);

// Of an option in lower case that has another name elsewhere: its name here; else the same.
std::string_view NameHere(std::string_view name);

// The known name nearest to a mistyped one by edit distance; "" when none is close enough to be
// what was meant.
std::string_view NearestOption(std::string_view name);

// Whether the value stands in no log, error or report. `name` may be one that only Redis has.
bool IsSecretOption(std::string_view name);

}  // namespace cartwheel::server
