#include "server/stats/kept_args.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace cartwheel::server {
namespace {

// Numbers are varints: seven bits in each byte, and the eighth says that another byte follows.
constexpr unsigned kBitsInByte = 7;
constexpr size_t kGoesOn = 1U << kBitsInByte;

}  // namespace

void KeptArgs::Add(Args args) {
  AddNumber(args.size());
  for (const std::string_view arg : args.first(SlowLog::ShownCount(args.size()))) {
    AddNumber(arg.size());
    const std::string_view shown = arg.substr(0, SlowLog::kMaxArgBytes);
    bytes_.insert(bytes_.end(), shown.begin(), shown.end());
  }
}

size_t KeptArgs::Show(size_t at, SlowLog::ShownArgs& shown) const {
  const size_t count = TakeNumber(at);
  shown.resize(SlowLog::ShownCount(count));
  for (std::string& arg : shown) {
    const size_t size = TakeNumber(at);
    const std::string_view kept(bytes_.data() + at, std::min(size, SlowLog::kMaxArgBytes));
    at += kept.size();
    SlowLog::Shorten(kept, size, arg);
  }
  SlowLog::NoteLeftOut(count, shown);
  return at;
}

void KeptArgs::AddNumber(size_t number) {
  for (; number >= kGoesOn; number >>= kBitsInByte)
    bytes_.push_back(static_cast<char>(number | kGoesOn));
  bytes_.push_back(static_cast<char>(number));
}

size_t KeptArgs::TakeNumber(size_t& at) const {
  size_t number = 0;
  for (unsigned shift = 0;; shift += kBitsInByte) {
    const size_t byte = static_cast<uint8_t>(bytes_[at++]);
    number |= (byte % kGoesOn) << shift;
    if (byte < kGoesOn) return number;
  }
}

}  // namespace cartwheel::server
