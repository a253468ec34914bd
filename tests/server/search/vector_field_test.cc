// Searches for vectors, beside a plain scan of the same vectors.
#include <algorithm>
#include <cmath>
#include <hwy/targets.h>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/random.h"
#include "tests/server/search/search_tester.h"

namespace cartwheel::server::vector_field_test {
namespace {

using Vector = std::vector<float>;

class Vectors : public testing::TestWithParam<std::pair<const char*, size_t>>,
                protected SearchTester {
 protected:
  void Create(const char* algorithm) {
    Say(
        fmt::format("FT.CREATE i SCHEMA n NUMERIC v VECTOR {} 6 TYPE FLOAT32 DIM {} "
                    "DISTANCE_METRIC {}",
                    algorithm, GetParam().second, GetParam().first));
  }
  // The vectors vary along 8 directions, and a little along all others.
  Vector Draw() {
    Vector vector(GetParam().second);
    for (size_t i = 0; i < vector.size(); ++i) {
      const float own = static_cast<float>(random_.Below(2001)) / 1000 - 1;
      vector[i] = i < 8 ? own : vector[i % 8] + own / 10;
    }
    return vector;
  }
  void Put(int key, const Vector& vector) {
    vectors_[key] = vector;
    Call({"HSET", std::to_string(key), "n", std::to_string(key), "v", BlobOf(vector)});
  }
  static double Distance(const Vector& a, const Vector& b) {
    double product = 0, of_a = 0, of_b = 0, apart = 0;
    for (size_t i = 0; i < a.size(); ++i) {
      const double x = a[i], y = b[i];
      product += x * y, of_a += x * x, of_b += y * y, apart += (x - y) * (x - y);
    }
    const std::string_view metric = GetParam().first;
    return metric == "L2" ? apart : 1 - product / (metric == "IP" ? 1 : std::sqrt(of_a * of_b));
  }
  std::vector<std::pair<double, int>> ByDistance(const Vector& query, int most_key) const {
    std::vector<std::pair<double, int>> all;
    for (const auto& [key, vector] : vectors_) {
      if (key <= most_key) all.emplace_back(Distance(query, vector), key);
    }
    std::ranges::sort(all);
    return all;
  }
  std::vector<int> Keys(const std::string& query, const Vector& near) {
    std::istringstream keys(Find(query, {"PARAMS", "2", "v", BlobOf(near), "SORTBY", "d", "LIMIT",
                                         "0", "999", "DIALECT", "2"}));
    return {std::istream_iterator<int>(keys), {}};
  }
  // Of the ten nearest among the keys up to `most_key`.
  double Recall(int most_key) {
    constexpr int kQueries = 20;
    int found = 0;
    for (int i = 0; i < kQueries; ++i) {
      const Vector query = Draw();
      const std::vector<int> keys =
          Keys(fmt::format("@n:[0 {}]=>[KNN 10 @v $v EF_RUNTIME 40 AS d]", most_key), query);
      EXPECT_EQ(keys.size(), 10U);
      for (const auto& [distance, key] : ByDistance(query, most_key) | std::views::take(10))
        found += std::ranges::contains(keys, key) ? 1 : 0;
    }
    return found / (10.0 * kQueries);
  }

  Random random_{7};
  std::map<int, Vector> vectors_;
};
INSTANTIATE_TEST_SUITE_P(Metrics, Vectors,
                         testing::Values(std::pair("L2", 11), std::pair("L2", 100),
                                         std::pair("COSINE", 129), std::pair("IP", 70)));

// The codes of the close vectors are all the same.
TEST_P(Vectors, FlatAndRangesAreExactWithEachKindOfProcessor) {
  Create("FLAT");
  const Vector close = Draw();
  for (int key = 0; key < 600; ++key) {
    Vector vector = key % 2 == 0 ? Draw() : close;
    vector[key % vector.size()] += static_cast<float>(key) * 2e-5F;
    Put(key, vector);
  }
  for (const int64_t target : hwy::SupportedAndGeneratedTargets()) {
    hwy::SetSupportedTargetsForTest(target);
    for (const Vector& query : {close, Draw()}) {
      const auto all = ByDistance(query, 999);
      const std::vector<int> keys = Keys("*=>[KNN 20 @v $v AS d]", query);
      ASSERT_EQ(keys.size(), 20U);
      const double of_floats = 2e-7 * (GetParam().first[0] == 'C' ? 1 : std::abs(all[20].first));
      for (size_t i = 0; i < keys.size(); ++i)
        ASSERT_NEAR(Distance(query, vectors_[keys[i]]), all[i].first, of_floats);
      const double radius = (all[449].first + all[450].first) / 2;
      if (radius < 0 || all[450].first - all[449].first < 1e-5) continue;
      EXPECT_EQ(
          Keys(fmt::format("@v:[VECTOR_RANGE {} $v]=>{{$yield_distance_as: d}}", radius), query)
              .size(),
          450U);
    }
  }
  hwy::SetSupportedTargetsForTest(0);
}

TEST_P(Vectors, AGraphFindsNearlyAllWhileVectorsComeAndGo) {
  constexpr int kKeys = 2000;
  Create("HNSW");
  for (int key = 0; key < kKeys; ++key) Put(key, Draw());
  EXPECT_GE(Recall(kKeys), 0.97);
  Rest();
  EXPECT_THAT(Ask("INFO search").text, testing::HasSubstr("unlinked=0"));
  for (const int most_key : {kKeys, kKeys / 2, 30}) EXPECT_GE(Recall(most_key), 0.97) << most_key;
  for (int key = 0; key < kKeys; ++key) Put(key, Draw());
  Rest();
  EXPECT_GE(Recall(kKeys), 0.97);
  for (int key = 0; key < kKeys; ++key) {
    if (key % 5 != 0) Say(fmt::format("DEL {}", key)), vectors_.erase(key);
  }
  EXPECT_GE(Recall(kKeys), 0.97);
}

TEST_P(Vectors, AVectorOfAnotherSizeIsNoDocumentAndNoQuery) {
  Create("HNSW");
  Say("HSET 1 v short");
  Put(2, Vector(GetParam().second, NAN));
  EXPECT_EQ(Find("*"), "");
  EXPECT_THAT(Find("*=>[KNN 1 @v $v]", {"PARAMS", "2", "v", "short", "DIALECT", "2"}),
              testing::HasSubstr("blob size (5)"));
}

}  // namespace
}  // namespace cartwheel::server::vector_field_test
