// What clients did with one lock, and whether one server could have given their replies (Wing and
// Gong, "Testing and Verifying Concurrent Objects", 1993). For the simulator and for real
// processes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::sim {

struct LockCall {
  enum class Kind : uint8_t { kTake, kReplace, kExchange, kRelease, kSwap, kLook, kToken };
  static constexpr uint64_t kKinds = 7;
  static constexpr int64_t kOpen = INT64_MAX;

  Kind kind = Kind::kTake;
  std::string value{};     // that it writes
  std::string expected{};  // of kSwap and kToken
  int64_t invoked = 0;
  int64_t returned = kOpen;  // so it happens at any later time, or never
  bool is_refused = false;   // so it never happens
  std::string reply{};       // empty for nil

  std::vector<std::string> Command(const std::string& key) const;
  // An error begins with '-'.
  void Answer(std::string_view text, int64_t now);
};

// The search takes time exponential in the calls that stay open.
// A client takes another lock when this returns true.
bool IsFull(const std::vector<LockCall>& calls);

bool IsLinearizable(const std::vector<LockCall>& calls);
bool TokensGrow(const std::vector<LockCall>& calls);
std::string Describe(const std::vector<LockCall>& calls);

}  // namespace cartwheel::sim
