#include "server/script/json_order.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <lua.hpp>

#include "server/script/interpreter.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

// Finds all objects first, so that each byte is copied once however deep it lies.
class MemberSorter {
 public:
  explicit MemberSorter(std::string_view text) : text_(text) {
    std::vector<Open> open;
    for (uint32_t at = 0; at < text.size(); ++at) {
      const char c = text[at];
      if (c == '"') {
        for (++at; text[at] != '"'; ++at) at += text[at] == '\\' ? 1 : 0;
      } else if (c == '{' || c == '[') {
        open.push_back({c == '{', objects_.size(), open_members_.size(), at + 1});
        if (c == '{') objects_.push_back({.text = {at, at}});
      } else if (c == ',' || c == '}' || c == ']') {
        if (open.back().is_object) EndMember(open.back(), at);
        if (c != ',') open.pop_back();
      }
    }
  }

  void AppendSorted(std::string& out) const {
    Append({0, static_cast<uint32_t>(text_.size())}, out);
  }

 private:
  struct Part {
    uint32_t begin;
    uint32_t end;
  };
  struct Object {
    Part text;
    Part members{};  // indexes into members_
  };
  // An object or array whose end has not come yet.
  struct Open {
    bool is_object;
    size_t object;
    size_t first_member;  // in open_members_
    uint32_t member_at;
  };

  std::string_view TextOf(Part part) const {
    return text_.substr(part.begin, part.end - part.begin);
  }

  void EndMember(Open& open, uint32_t at) {
    open_members_.push_back({open.member_at, at});
    open.member_at = at + 1;
    if (text_[at] != '}') return;
    const std::span own = std::span(open_members_).subspan(open.first_member);
    std::ranges::sort(own, {}, [this](Part member) { return TextOf(member); });
    Object& object = objects_[open.object];
    object.text.end = at + 1;
    object.members.begin = static_cast<uint32_t>(members_.size());
    members_.insert(members_.end(), own.begin(), own.end());
    object.members.end = static_cast<uint32_t>(members_.size());
    open_members_.resize(open.first_member);
  }

  void Append(Part part, std::string& out) const {
    for (;;) {
      const auto object = std::ranges::lower_bound(
          objects_, part.begin, {}, [](const Object& each) { return each.text.begin; });
      if (object == objects_.end() || object->text.begin >= part.end) break;
      out += TextOf({part.begin, object->text.begin + 1});
      for (uint32_t i = object->members.begin; i < object->members.end; ++i) {
        Append(members_[i], out);
        out += i + 1 < object->members.end ? ',' : '}';
      }
      part.begin = object->text.end;
    }
    out += TextOf(part);
  }

  std::string_view text_;
  std::vector<Object> objects_;  // in the order of the text
  std::vector<Part> members_;    // an empty object has one that is empty
  std::vector<Part> open_members_;
};

// Runs cjson's function in this frame, so that its errors name the line of the script. It finds its
// settings in the first upvalue.
int EncodeSorted(lua_State* lua) {
  lua_tocfunction(lua, lua_upvalueindex(2))(lua);
  size_t size = 0;
  const char* const bytes = lua_tolstring(lua, -1, &size);
  const std::string_view text(bytes, size);
  if (!text.contains('{') || !text.contains(',')) return 1;
  std::string& sorted = Interpreter::Of(lua).run().scratch;
  sorted.clear();
  MemberSorter(text).AppendSorted(sorted);
  lua_pushlstring(lua, sorted.data(), sorted.size());
  return 1;
}

}  // namespace

int MakeSortingEncoder(lua_State* lua) {
  storage::Check(lua_getupvalue(lua, 1, 1) != nullptr, "cjson's functions hold their settings");
  lua_pushvalue(lua, 1);
  lua_pushcclosure(lua, EncodeSorted, 2);
  return 1;
}

}  // namespace cartwheel::server
