// Queries for a second of CPU, of a server's HNSW index and of hnswlib as a bare library, at equal
// recall. search.py runs it.
//
//   bench_vectors PORT PID fashion|clustered DIRECTORY
//
// DIRECTORY has Fashion-MNIST's images, unpacked, and keeps hnswlib's graphs for the next run.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <filesystem>
#include <format>
#include <fstream>
#include <functional>
#include <hnswlib/hnswlib.h>
#include <memory>
#include <numbers>
#include <numeric>
#include <print>
#include <span>
#include <string>
#include <thread>
#include <vector>

#include <hiredis/hiredis.h>

#include "tests/bench/thread_cpu.h"
#include "tests/random.h"

namespace cartwheel {
namespace {

constexpr size_t kNearest = 10;
constexpr size_t kQueries = 1000;
constexpr size_t kLinks = 16;
constexpr size_t kEfConstruction = 200;
constexpr size_t kClients = 10;
constexpr size_t kRounds = 5;

using Vector = std::vector<float>;
using Answers = std::vector<std::vector<size_t>>;  // the numbers of the vectors, for each query

[[noreturn]] void Fail(std::string_view why) {
  std::println(stderr, "{}", why);
  std::quick_exit(1);
}

// ---- the vectors

struct Data {
  std::vector<Vector> vectors;
  std::vector<Vector> queries;
  std::string metric;
};

// Each vector has a number of 0 to 99, and a filter takes those below its percentage.
size_t PercentileOf(size_t vector) {
  return vector % 100;
}

float ProductOf(const Vector& a, const Vector& b) {
  return std::transform_reduce(a.begin(), a.end(), b.begin(), 0.0F);
}

Vector UnitOf(Vector vector) {
  const float length = std::sqrt(ProductOf(vector, vector));
  for (float& number : vector) number /= length;
  return vector;
}

Vector RandomVector(size_t dimensions, Random& random) {
  const auto uniform = [&] { return static_cast<float>(1 + random.Below(1 << 24)) / (1 << 24); };
  Vector vector(dimensions);
  for (float& number : vector) {  // Box and Muller
    number = std::sqrt(-2 * std::log(uniform()));
    number *= std::cos(2 * std::numbers::pi_v<float> * uniform());
  }
  return vector;
}

Vector Times(const std::vector<Vector>& matrix, const Vector& vector) {
  Vector result;
  for (const Vector& row : matrix) result.push_back(ProductOf(row, vector));
  return result;
}

// The pixels are bytes, which would flatter codes of one byte. A rotation keeps all distances.
Data RotatedFashion(const std::filesystem::path& directory, Random& random) {
  constexpr size_t kPixels = 784;
  constexpr size_t kHeadBytes = 16;
  std::vector<Vector> rotation;
  while (rotation.size() < kPixels) {
    Vector row = RandomVector(kPixels, random);
    for (const Vector& other : rotation) {
      const float along = ProductOf(row, other);
      for (size_t i = 0; i < kPixels; ++i) row[i] -= along * other[i];
    }
    rotation.push_back(UnitOf(row));
  }
  const auto read = [&](const char* name, size_t count) {
    std::ifstream file(directory / name, std::ios::binary);
    file.ignore(kHeadBytes);
    std::vector<Vector> images;
    for (std::vector<uint8_t> pixels(kPixels); images.size() < count;) {
      if (!file.read(reinterpret_cast<char*>(pixels.data()), kPixels)) Fail(name);
      images.push_back(Times(rotation, Vector(pixels.begin(), pixels.end())));
    }
    return images;
  };
  return {read("train-images-idx3-ubyte", 60'000), read("t10k-images-idx3-ubyte", kQueries), "L2"};
}

// Like embeddings, they vary along far fewer directions than they have dimensions.
Data Clustered(Random& random) {
  constexpr size_t kDimensions = 768;
  constexpr size_t kDirections = 64;
  std::vector<Vector> centers(100);
  for (Vector& center : centers) center = RandomVector(kDirections, random);
  std::vector<Vector> spread(kDimensions);
  for (Vector& row : spread) row = UnitOf(RandomVector(kDirections, random));
  const auto make = [&](size_t count) {
    std::vector<Vector> vectors(count);
    for (Vector& vector : vectors) {
      Vector place = RandomVector(kDirections, random);
      std::ranges::transform(place, centers[random.Below(centers.size())], place.begin(),
                             std::plus());
      vector = Times(spread, place);
      const Vector noise = RandomVector(kDimensions, random);
      for (size_t i = 0; i < kDimensions; ++i) vector[i] += 0.3F * noise[i];
      vector = UnitOf(vector);
    }
    return vectors;
  };
  return {make(100'000), make(kQueries), "COSINE"};
}

// ---- hnswlib. All vectors for the cosine have the length 1, so the Euclidean order is the same.

class Library {
 public:
  Library(const Data& data, const std::filesystem::path& file)
      : data_(data),
        space_(data.queries[0].size()),
        graph_(&space_, data.vectors.size(), kLinks, kEfConstruction) {
    if (!std::filesystem::exists(file)) {
      for (size_t i = 0; i < data.vectors.size(); ++i) graph_.addPoint(data.vectors[i].data(), i);
      graph_.saveIndex(file);
    }
    graph_.loadIndex(file, &space_);
    memory_bytes_ = std::filesystem::file_size(file);
  }

  size_t memory_bytes() const { return memory_bytes_; }

  // A walk passes through deleted vectors as later releases do through those outside a filter.
  void SetFilter(size_t percent) {
    for (size_t i = 0; i < data_.vectors.size(); ++i) {
      if (PercentileOf(i) >= percent && !graph_.isMarkedDeleted(i)) graph_.markDelete(i);
    }
    percent_ = percent;
  }

  Answers Walk(size_t ef) {
    graph_.setEf(ef);
    Answers answers;
    for (const Vector& query : data_.queries)
      answers.push_back(ListOf(graph_.searchKnn(query.data(), kNearest)));
    return answers;
  }

  // Looks at each vector within the filter, for `at_once` queries in one pass.
  Answers Scan(size_t at_once) {
    const auto distance = space_.get_dist_func();
    Answers answers;
    for (size_t first = 0; first < kQueries; first += at_once) {
      std::vector<Heap> heaps(at_once);
      for (size_t i = 0; i < data_.vectors.size();
           i += PercentileOf(i + 1) < percent_ ? 1 : 101 - percent_) {
        for (size_t j = 0; j < at_once; ++j) {
          const float it = distance(data_.queries[first + j].data(), data_.vectors[i].data(),
                                    space_.get_dist_func_param());
          if (heaps[j].size() < kNearest || it < heaps[j].top().first) heaps[j].emplace(it, i);
          if (heaps[j].size() > kNearest) heaps[j].pop();
        }
      }
      for (Heap& heap : heaps) answers.push_back(ListOf(std::move(heap)));
    }
    return answers;
  }

 private:
  using Heap = std::priority_queue<std::pair<float, hnswlib::labeltype>>;

  static std::vector<size_t> ListOf(Heap heap) {
    std::vector<size_t> list;
    for (; !heap.empty(); heap.pop()) list.push_back(heap.top().second);
    return list;
  }

  const Data& data_;
  hnswlib::L2Space space_;
  hnswlib::HierarchicalNSW<float> graph_;
  size_t percent_ = 100;
  size_t memory_bytes_ = 0;
};

// ---- the server

class Server {
 public:
  Server(const Data& data, int port, pid_t pid) : data_(data) {
    while (clients_.size() < kClients)
      clients_.emplace_back(redisConnect("127.0.0.1", port), redisFree);
    if (clock_getcpuclockid(pid, &clock_) != 0) Fail("there is no such process");
  }

  void Load() {
    Send(0, {"FT.CREATE", "i", "SCHEMA", "percentile", "NUMERIC", "v", "VECTOR", "HNSW", "10",
             "TYPE", "FLOAT32", "DIM", std::to_string(data_.queries[0].size()), "DISTANCE_METRIC",
             data_.metric, "M", std::to_string(kLinks), "EF_CONSTRUCTION",
             std::to_string(kEfConstruction)});
    Receive(0);
    for (size_t i = 0; i < data_.vectors.size(); ++i) {
      Send(0, {"HSET", std::to_string(i), "percentile", std::to_string(PercentileOf(i)), "v",
               BytesOf(data_.vectors[i])});
      for (size_t left = i % 100 == 99 ? 100 : 0; left > 0; --left) Receive(0);
    }
  }

  uint64_t Figure(std::string_view name) {
    Send(0, {"INFO", "search"});
    const std::string text = Receive(0)->str;
    const size_t at = text.find(name);
    if (at == std::string::npos) Fail(name);
    return std::stoull(text.substr(at + name.size() + 1));
  }

  // Each client has one query under way.
  Answers Search(size_t percent, size_t ef) {
    const std::string filter = percent == 100 ? "*" : std::format("@percentile:[0 ({}]", percent);
    const std::string query =
        std::format("{}=>[KNN {} @v $v EF_RUNTIME {} AS distance]", filter, kNearest, ef);
    Answers answers;
    for (size_t i = 0; i < kQueries + kClients; ++i) {
      if (i >= kClients) {
        const Reply reply = Receive(i % kClients);
        answers.emplace_back();
        for (size_t at = 1; at < reply->elements; at += 2)
          answers.back().push_back(std::stoul(reply->element[at]->str));
      }
      if (i >= kQueries) continue;
      Send(i % kClients, {"FT.SEARCH", "i", query, "PARAMS", "2", "v", BytesOf(data_.queries[i]),
                          "SORTBY", "distance", "RETURN", "1", "distance", "DIALECT", "2"});
      for (int is_sent = 0;
           is_sent == 0 && redisBufferWrite(clients_[i % kClients].get(), &is_sent) == REDIS_OK;) {
      }
    }
    return answers;
  }

  int64_t CpuNs() const {
    timespec used{};
    clock_gettime(clock_, &used);
    return used.tv_sec * 1'000'000'000 + used.tv_nsec;
  }

 private:
  using Reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

  static std::string_view BytesOf(const Vector& vector) {
    return {reinterpret_cast<const char*>(vector.data()), vector.size() * sizeof(float)};
  }

  void Send(size_t client, std::initializer_list<std::string_view> words) {
    std::vector<const char*> starts;
    std::vector<size_t> sizes;
    for (const std::string_view word : words)
      starts.push_back(word.data()), sizes.push_back(word.size());
    redisAppendCommandArgv(clients_[client].get(), static_cast<int>(words.size()), starts.data(),
                           sizes.data());
  }

  Reply Receive(size_t client) {
    void* bytes = nullptr;
    if (redisGetReply(clients_[client].get(), &bytes) != REDIS_OK) Fail(clients_[client]->errstr);
    Reply reply(static_cast<redisReply*>(bytes), freeReplyObject);
    if (reply->type == REDIS_REPLY_ERROR) Fail(reply->str);
    return reply;
  }

  const Data& data_;
  std::vector<std::unique_ptr<redisContext, decltype(&redisFree)>> clients_;
  clockid_t clock_{};
};

// ---- the comparison

double RecallOf(const Answers& answers, const Answers& right) {
  size_t found = 0;
  for (size_t i = 0; i < kQueries; ++i) {
    for (const size_t vector : right[i]) found += std::ranges::contains(answers[i], vector) ? 1 : 0;
  }
  return static_cast<double>(found) / (kQueries * kNearest);
}

// Returns the least ef that reaches the recall, within a tenth. The search begins at `ef`.
size_t LeastEf(const std::function<Answers(size_t)>& search, const Answers& right, double recall,
               size_t ef) {
  while (RecallOf(search(ef), right) < recall) {
    if (ef > 2000) Fail("the recall is not reached");
    ef += ef / 10;
  }
  return ef;
}

void Compare(std::string_view name, size_t percent, Library& library, Server& server) {
  constexpr size_t kMostPercentOfScan = 2;  // below it, a walk of hnswlib takes much longer
  library.SetFilter(percent);
  const Answers right = library.Scan(50);
  const auto ours = [&](size_t ef) { return server.Search(percent, ef); };
  const auto theirs = [&](size_t ef) {
    return percent <= kMostPercentOfScan ? library.Scan(1) : library.Walk(ef);
  };
  size_t our_ef = kNearest;
  size_t their_ef = kNearest;
  for (const double recall : {0.95, 0.99}) {
    our_ef = LeastEf(ours, right, recall, our_ef);
    their_ef = LeastEf(theirs, right, recall, their_ef);
    std::vector<double> our_us;
    std::vector<double> their_us;
    for (size_t round = 0; round < kRounds; ++round) {
      const int64_t before = server.CpuNs();
      ours(our_ef);
      our_us.push_back(static_cast<double>(server.CpuNs() - before) / 1e3 / kQueries);
      const int64_t began = ThreadCpuNs();
      theirs(their_ef);
      their_us.push_back(static_cast<double>(ThreadCpuNs() - began) / 1e3 / kQueries);
    }
    std::ranges::sort(our_us);
    std::ranges::sort(their_us);
    std::println("| {} | {} % | {} | {} | {:.0f} | {} | {:.0f} | {:.2f} |", name, percent, recall,
                 our_ef, our_us[kRounds / 2],
                 percent <= kMostPercentOfScan ? "scan" : std::to_string(their_ef),
                 their_us[kRounds / 2], their_us[kRounds / 2] / our_us[kRounds / 2]);
  }
}

void Run(std::span<char*> arguments) {
  if (arguments.size() != 5) Fail("usage: bench_vectors PORT PID fashion|clustered DIRECTORY");
  const std::string name = arguments[3];
  const std::filesystem::path directory = arguments[4];
  Random random(1);
  const Data data = name == "fashion" ? RotatedFashion(directory, random) : Clustered(random);
  Server server(data, std::stoi(arguments[1]), std::stoi(arguments[2]));
  server.Load();
  Library library(data, directory / std::format("{} {}.hnswlib", name, data.vectors.back()[0]));
  while (server.Figure("unlinked") > 0) std::this_thread::sleep_for(std::chrono::seconds(1));
  const double built_s = static_cast<double>(server.CpuNs()) / 1e9;
  for (const size_t percent : {100, 20, 1}) Compare(name, percent, library, server);
  const auto bytes = static_cast<double>(server.Figure("search_used_memory_indexes"));
  std::println(
      "{}: the index takes {:.0f} bytes a vector, {:.2f} of hnswlib's; loading and linking took "
      "{:.0f} s of CPU",
      name, bytes / static_cast<double>(data.vectors.size()),
      bytes / static_cast<double>(library.memory_bytes()), built_s);
}

}  // namespace
}  // namespace cartwheel

int main(int argc, char** argv) {
  cartwheel::Run({argv, static_cast<size_t>(argc)});
}
