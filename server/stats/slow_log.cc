#include "server/stats/slow_log.h"

#include <utility>

namespace cartwheel::server {

SlowLog::ShownArgs SlowLog::Shorten(Args args) {
  ShownArgs shown;
  for (const std::string_view arg : args.first(ShownCount(args.size())))
    shown.push_back(Shorten(arg, arg.size()));
  NoteLeftOut(args.size(), shown);
  return shown;
}

std::string SlowLog::Shorten(std::string_view first_bytes, size_t size) {
  std::string text(first_bytes.substr(0, kMaxArgBytes));
  if (size > kMaxArgBytes) text += "... (" + std::to_string(size - kMaxArgBytes) + " more bytes)";
  return text;
}

void SlowLog::NoteLeftOut(size_t count, ShownArgs& shown) {
  if (count > shown.size())
    shown.push_back("... (" + std::to_string(count - shown.size()) + " more arguments)");
}

void SlowLog::Add(int64_t unix_s, int64_t microseconds, ShownArgs args,
                  std::string_view client_address, std::string_view client_name,
                  size_t max_entries) {
  entries_.push_front({.id = next_id_++,
                       .unix_s = unix_s,
                       .microseconds = microseconds,
                       .args = std::move(args),
                       .client_address = std::string(client_address),
                       .client_name = std::string(client_name)});
  while (entries_.size() > max_entries) entries_.pop_back();
}

}  // namespace cartwheel::server
