#include "server/stats/slow_log.h"

#include <utility>

namespace cartwheel::server {

SlowLog::ShownArgs SlowLog::Shorten(Args args) {
  ShownArgs shown;
  for (const std::string_view arg : args.first(ShownCount(args.size())))
    Shorten(arg, arg.size(), shown.emplace_back());
  NoteLeftOut(args.size(), shown);
  return shown;
}

void SlowLog::Shorten(std::string_view first_bytes, size_t size, std::string& out) {
  out = first_bytes.substr(0, kMaxArgBytes);
  if (size > kMaxArgBytes) out += "... (" + std::to_string(size - kMaxArgBytes) + " more bytes)";
}

void SlowLog::NoteLeftOut(size_t count, ShownArgs& shown) {
  if (count > shown.size())
    shown.push_back("... (" + std::to_string(count - shown.size()) + " more arguments)");
}

void SlowLog::Add(int64_t unix_s, int64_t microseconds, ShownArgs args,
                  std::string_view client_address, std::string_view client_name,
                  size_t max_entries) {
  Entry& entry = entries_.emplace_front(std::move(spare_));
  entry.id = next_id_++;
  entry.unix_s = unix_s;
  entry.microseconds = microseconds;
  entry.args = std::move(args);
  entry.client_address = client_address;
  entry.client_name = client_name;
  for (; entries_.size() > max_entries; entries_.pop_back()) spare_ = std::move(entries_.back());
}

}  // namespace cartwheel::server
