// Random JSON writes beside a plain tree, which changes one match of a path after the other.
#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <ranges>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/base/rendezvous.h"
#include "tests/server/cluster_tester.h"
#include "tests/server/large_collections.h"

namespace cartwheel::server::json_model_test {
namespace {

namespace json = boost::json;

// The names and indexes that lead to a value. An index begins with `#`.
using Place = std::vector<std::string>;

json::value* At(json::value& root, const Place& place) {
  json::value* at = &root;
  for (auto step = place.begin(); step != place.end() && at != nullptr; ++step) {
    if (step->starts_with('#')) {
      at = at->is_array() ? at->get_array().if_contains(std::stoul(step->substr(1))) : nullptr;
    } else {
      at = at->is_object() ? at->get_object().if_contains(*step) : nullptr;
    }
  }
  return at;
}

Place Below(Place place, std::string step) {
  place.push_back(std::move(step));
  return place;
}

std::vector<Place> ChildrenOf(json::value& root, const Place& place) {
  std::vector<Place> children;
  const json::value& value = *At(root, place);
  for (size_t i = 0; value.is_array() && i < value.get_array().size(); ++i)
    children.push_back(Below(place, "#" + std::to_string(i)));
  if (!value.is_object()) return children;
  for (const auto& member : value.get_object()) children.push_back(Below(place, member.key()));
  return children;
}

// A step is ".name", "[index]", "[*]", or "." before one of the first kind for a descent.
void Match(json::value& root, const Place& place, std::span<const std::string> steps,
           std::vector<Place>& matches) {
  if (At(root, place) == nullptr) return;
  if (steps.empty()) return matches.push_back(place);
  const std::string& step = steps[0];
  if (step == ".") Match(root, place, steps.subspan(1), matches);
  if (step == "." || step == "[*]") {
    for (const Place& child : ChildrenOf(root, place))
      Match(root, child, steps.subspan(step == "." ? 0 : 1), matches);
    return;
  }
  const std::string next = step[0] == '.' ? step.substr(1) : "#" + step.substr(1, 1);
  Match(root, Below(place, next), steps.subspan(1), matches);
}

void Merge(json::value& value, const json::value& patch) {
  if (!patch.is_object()) return void(value = patch);
  json::object& object = value.is_object() ? value.get_object() : value.emplace_object();
  for (const auto& [name, change] : patch.get_object())
    change.is_null() ? void(object.stable_erase(name)) : Merge(object[name], change);
}

void Remove(json::value& root, Place place) {
  const std::string last = place.back();
  place.pop_back();
  json::value& parent = *At(root, place);
  if (parent.is_object()) return void(parent.get_object().stable_erase(last));
  parent.get_array().erase(parent.get_array().begin() + std::stol(last.substr(1)));
}

class Model {
 public:
  explicit Model(uint64_t seed) : random_(seed) {}

  json::value DrawValue(int depth) {
    if (depth == 0 || Draw(4) == 0) return Draw(2) == 0 ? json::value() : json::value(Draw(9));
    json::value value = Draw(3) == 0 ? json::value(json::array_kind) : json::object_kind;
    for (int64_t left = Draw(4); left > 0; --left) {
      json::value& child = value.is_array() ? value.get_array().emplace_back(nullptr)
                                            : value.get_object()[DrawName()];
      child = DrawValue(depth - 1);
    }
    return value;
  }

  // Changes the document, and returns the command that does the same. Its path has a match.
  std::vector<std::string> Change(json::value& root) {
    std::string path;
    std::vector<Place> matches;
    while (matches.empty()) path = DrawPath(root, matches);
    // A value comes before those within it, and an element before the later ones.
    std::ranges::sort(matches);
    matches.erase(std::ranges::unique(matches).begin(), matches.end());
    const json::value value = DrawValue(2);
    const auto for_each = [&](auto&& places, const std::function<void(json::value&)>& change) {
      for (const Place& place : places) {
        if (json::value* const match = At(root, place)) change(*match);
      }
    };
    const auto inner_first = matches | std::views::reverse;
    switch (Draw(6)) {
      case 0:
        for_each(inner_first, [&](json::value& match) { match = value; });
        return {"JSON.SET", "j", path, json::serialize(value)};
      case 1:
        for (const Place& place : inner_first) Remove(root, place);
        return {"JSON.DEL", "j", path};
      case 2:
        for_each(inner_first, [&](json::value& match) {
          if (match.is_array()) match.get_array().insert(match.get_array().begin(), value);
        });
        return {"JSON.ARRINSERT", "j", path, "0", json::serialize(value)};
      case 3:
        for_each(matches, [](json::value& match) {
          if (match.is_int64()) ++match.get_int64();
        });
        return {"JSON.NUMINCRBY", "j", path, "1"};
      default:
        for_each(matches, [&](json::value& match) { Merge(match, value); });
        return {"JSON.MERGE", "j", path, json::serialize(value)};
    }
  }

 private:
  int64_t Draw(uint64_t below) {
    return static_cast<int64_t>(cluster::NextRandom(random_) % below);
  }
  std::string DrawName() { return {static_cast<char>('a' + Draw(3))}; }
  std::string DrawPath(json::value& root, std::vector<Place>& matches) {
    std::vector<std::string> steps;
    for (int64_t left = 1 + Draw(3); left > 0; --left) {
      const int64_t kind = Draw(5);
      if (kind < 2) steps.emplace_back(".");
      steps.push_back(kind < 3    ? "." + DrawName()
                      : kind == 3 ? "[*]"
                                  : "[" + std::to_string(Draw(3)) + "]");
    }
    Match(root, {}, steps, matches);
    return std::ranges::fold_left(steps, std::string("$"), std::plus());
  }

  uint64_t random_;
};

TEST(JsonModel, WritesChangeADocumentAsTheyChangeAPlainTree) {
  for (const uint64_t page_bytes : {128, 1024}) {
    ClusterTester cluster(3, {}, WithPagesOf(page_bytes));
    const auto send = [&cluster](const std::vector<std::string>& command) {
      std::string line;
      for (const std::string& word : command) line += "'" + word + "' ";
      cluster.Ask(0, "writer", line);
    };
    for (uint64_t seed = page_bytes; seed < page_bytes + 500; ++seed) {
      Model model(seed);
      json::value root = json::object{{"a", model.DrawValue(4)}, {"b", model.DrawValue(4)}};
      send({"JSON.SET", "j", "$", json::serialize(root)});
      // The key goes with the last value of its root.
      for (int step = 0; step < 8 && !root.get_object().empty(); ++step) {
        const std::string before = json::serialize(root);
        const std::vector<std::string> command = model.Change(root);
        send(command);
        ASSERT_EQ(cluster.Ask(1, "reader", "JSON.GET j").text,
                  root.get_object().empty() ? "" : json::serialize(root))
            << "seed " << seed << ": " << testing::PrintToString(command) << " on " << before;
      }
    }
  }
}

}  // namespace
}  // namespace cartwheel::server::json_model_test
