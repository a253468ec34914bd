// A reply as one short line. Of an error it has only the first word.
#pragma once

#include <string>

#include "tests/server/server_tester.h"

namespace cartwheel::server {

inline std::string InOneLine(const resp::Reply& reply) {
  using Type = resp::Reply::Type;
  switch (reply.type) {
    case Type::kNull:
    case Type::kNullArray: return "nil";
    case Type::kInteger: return std::to_string(reply.integer);
    case Type::kBulk: return '"' + reply.text + '"';
    case Type::kError: return '-' + reply.text.substr(0, reply.text.find(' '));
    case Type::kArray: break;
    default: return reply.text;
  }
  std::string elements;
  for (const resp::Reply& element : reply.elements)
    elements += (elements.empty() ? "" : " ") + InOneLine(element);
  return '[' + elements + ']';
}

}  // namespace cartwheel::server
