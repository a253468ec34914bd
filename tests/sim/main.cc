// simulate: runs the simulator over many seeds, or tells one.
//   simulate [--seeds N] [--first S] [--nodes N] [--steps N] [--jobs N] [--memory] [--no-faults]
//            [--moves]
//                                    --moves: members and owners change meanwhile
//   simulate --feed ...              also checks each node's feed of changes (feed_checker.h)
//   simulate --small-moves ...       one partition that moves again and again (move_world.h)
//   simulate --birth ...             nodes that start for the first time (birth_world.h)
//   simulate --items ...             concurrent commands on collections (item_world.h)
//   simulate --pages ...             the same on large ones (page_world.h)
//   simulate --locks ...             deciders and lone reads (lock_world.h)
//   simulate --model ...             a cluster beside a lone node, in episodes (model_world.h)
//   simulate --regions ...           two and three regions (region_world.h)
//   simulate --log ...               the log of a team, without servers (log_world.h)
//   simulate --order ...             blocks under faults that follow each other (order_world.h)
//   simulate --spanning ...          the same on keys of several teams
//   simulate --tags ...              the same while tag rules change
//   simulate --absence ...           owners that stay away, and are given up (absence_world.h)
//   simulate --exact ...             plain reads and writes, exact or counted (exact_world.h)
//   simulate --pipelines ...         pipelines and blocks over teams (pipeline_world.h)
//   simulate --restore ...           a restore under faults (restore_world.h)
//   simulate --search ...            searches beside writes, faults and moves (search_world.h)
//   simulate --upgrade ...           the first world or --order, beside the previous protocol
//   simulate --md5 ...               any of these on a ring of MD5
//   simulate --seed S [--messages] [--key KEY] ...
//                                    --messages: the story has what nodes said about the key, too
//   simulate --until-broken ...      stops at the first seed that breaks something
//   simulate --mutation NAME ...     with a planted fault (storage/mutation.h), in build-mutations/
//   simulate --list-mutations
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <map>
#include <string>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

#include "cluster/base/ring_hash.h"
#include "server/text/log.h"
#include "storage/mutation.h"
#include "tests/sim/absence_world.h"
#include "tests/sim/birth_world.h"
#include "tests/sim/exact_world.h"
#include "tests/sim/item_world.h"
#include "tests/sim/lock_world.h"
#include "tests/sim/log_world.h"
#include "tests/sim/model_world.h"
#include "tests/sim/move_world.h"
#include "tests/sim/order_world.h"
#include "tests/sim/page_world.h"
#include "tests/sim/pipeline_world.h"
#include "tests/sim/region_world.h"
#include "tests/sim/restore_world.h"
#include "tests/sim/search_world.h"
#include "tests/sim/world.h"

namespace cartwheel::sim {
namespace {

struct Plan {
  WorldOptions world;
  uint64_t first = 1;
  uint64_t seeds = 100;
  uint64_t jobs = 1;
  bool one = false;
  bool until_broken = false;
  WorldResult (*run)(const WorldOptions&) = RunWorld;
  bool list = false;
  std::string flags;  // that were given, and that a seed needs to run the same again
};

// A CHECK that fails ends the process: at least the seed is told.
volatile uint64_t running_seed = 0;
void TellSeed(int /*signal*/) {
  char text[80];
  const int length =
      std::snprintf(text, sizeof(text), "BROKEN, seed %llu: a CHECK of the server failed\n",
                    static_cast<unsigned long long>(running_seed));
  if (write(STDOUT_FILENO, text, static_cast<size_t>(length)) < 0) _exit(1);
}

void Print(const Plan& plan, const WorldOptions& options, const WorldResult& result) {
  std::cout << "seed " << options.seed << ": trace " << std::hex << result.trace << std::dec << ", "
            << result.operations << " operations (" << result.acknowledged << " acknowledged, "
            << result.uncertain << " uncertain, " << result.failed << " failed), " << result.faults
            << " faults, " << result.virtual_us / 1'000'000 << " s\n";
  for (const Violation& violation : result.violations) {
    std::cout << "BROKEN, seed " << options.seed << ", nodes " << options.nodes << ": "
              << violation.rule << ", key " << violation.key << ": " << violation.text << '\n';
  }
  if (!result.story.empty()) {
    std::cout << "how it came about (again: --seed " << options.seed << " --nodes " << options.nodes
              << " --steps " << options.operations << plan.flags << "):\n"
              << result.story;
  }
  std::cout.flush();
}

// Every jobs-th seed from `from` on. The number of those that broke something.
int RunSeeds(const Plan& plan, uint64_t from) {
  int broken = 0;
  WorldResult sum;
  uint64_t runs = 0;
  for (uint64_t seed = from; seed < plan.first + plan.seeds; seed += plan.jobs) {
    WorldOptions options = plan.world;
    options.seed = seed;
    running_seed = seed;
    const WorldResult result = plan.run(options);
    ++runs;
    sum.operations += result.operations;
    sum.acknowledged += result.acknowledged;
    sum.uncertain += result.uncertain;
    sum.failed += result.failed;
    sum.faults += result.faults;
    sum.virtual_us += result.virtual_us;
    if (plan.one || !result.violations.empty()) Print(plan, options, result);
    if (!result.violations.empty()) ++broken;
    if (broken > 0 && plan.until_broken) break;
  }
  if (plan.one) return broken;
  std::cout << runs << " seeds, " << broken << " broke something; " << sum.operations
            << " operations (" << sum.acknowledged << " acknowledged, " << sum.uncertain
            << " uncertain, " << sum.failed << " failed), " << sum.faults << " faults, "
            << sum.virtual_us / 3'600'000'000 << " hours of virtual time\n";
  std::cout.flush();
  return broken;
}

// A process each: a run is one thread's.
int RunJobs(const Plan& plan) {
  std::vector<pid_t> children;
  for (uint64_t job = 0; job < plan.jobs; ++job) {
    const pid_t child = fork();
    if (child == 0) _exit(RunSeeds(plan, plan.first + job) == 0 ? 0 : 1);
    children.push_back(child);
  }
  int failed = 0;
  for (const pid_t child : children) {
    int status = 0;
    waitpid(child, &status, 0);
    if (!WIFEXITED(status) || WEXITSTATUS(status) != 0) ++failed;
  }
  return failed;
}

// Returns false if there is no such fault.
bool PlantByName(std::string_view name) {
  for (size_t i = 0; i < kMutationNames.size(); ++i) {
    if (kMutationNames[i] != name) continue;
    if (!kHasMutations) std::cerr << "this build has no planted faults; see `make sim-mutations`\n";
    Plant(static_cast<Mutation>(i));
    return kHasMutations;
  }
  return false;
}

bool Parse(const std::vector<std::string>& words, Plan& plan) {
  const std::map<std::string, uint64_t*> numbers = {{"--seeds", &plan.seeds},
                                                    {"--first", &plan.first},
                                                    {"--seed", &plan.first},
                                                    {"--nodes", &plan.world.nodes},
                                                    {"--steps", &plan.world.operations},
                                                    {"--jobs", &plan.jobs}};
  const std::map<std::string, decltype(plan.run)> worlds = {
      {"--small-moves", RunMoveWorld}, {"--birth", RunBirthWorld},
      {"--items", RunItemWorld},       {"--pages", RunPageWorld},
      {"--locks", RunLockWorld},       {"--model", RunModelWorld},
      {"--regions", RunRegionWorld},   {"--log", RunLogWorld},
      {"--order", RunOrderWorld},      {"--spanning", RunSpanningWorld},
      {"--tags", RunTagWorld},         {"--absence", RunAbsenceWorld},
      {"--exact", RunExactWorld},      {"--pipelines", RunPipelineWorld},
      {"--restore", RunRestoreWorld},  {"--search", RunSearchWorld}};
  for (size_t i = 0; i < words.size(); ++i) {
    if (!numbers.contains(words[i])) plan.flags += " " + words[i];
    if (words[i] == "--memory") {
      plan.world.in_memory = true;
    } else if (words[i] == "--no-faults") {
      plan.world.faults = false;
    } else if (words[i] == "--feed") {
      plan.world.checks_feed = true;
    } else if (words[i] == "--upgrade") {
      plan.world.upgrades = true;
    } else if (words[i] == "--moves") {
      plan.world.moves = true;
    } else if (const auto world = worlds.find(words[i]); world != worlds.end()) {
      plan.run = world->second;
    } else if (words[i] == "--md5") {
      cluster::UseRingHash(cluster::RingHash::kMd5);
    } else if (words[i] == "--until-broken") {
      plan.until_broken = true;
    } else if (words[i] == "--messages") {
      plan.world.tells_messages = true;
    } else if (words[i] == "--key") {
      if (++i == words.size()) return false;
      plan.world.key = words[i];
      plan.flags += " " + words[i];
    } else if (words[i] == "--list-mutations") {
      plan.list = true;
    } else if (words[i] == "--mutation") {
      if (++i == words.size() || !PlantByName(words[i])) return false;
      plan.flags += " " + words[i];
    } else {
      const auto number = numbers.find(words[i]);
      if (number == numbers.end() || ++i == words.size()) return false;
      const auto [end, error] =
          std::from_chars(words[i].data(), words[i].data() + words[i].size(), *number->second);
      if (error != std::errc() || end != words[i].data() + words[i].size()) return false;
      if (number->first == "--seed") plan.one = true;
    }
  }
  if (plan.one) plan.seeds = plan.jobs = 1;
  return plan.world.nodes > 0 && plan.jobs > 0;
}

int Main(const std::vector<std::string>& words) {
  Plan plan;
  if (!Parse(words, plan)) {
    std::cerr << "usage: simulate [--seeds N] [--first S] [--nodes N] [--steps N] [--jobs N] "
                 "[--memory] [--no-faults] [--feed] [--upgrade] [--moves | --small-moves | --birth "
                 "| --items | "
                 "--pages | --locks | --model | --regions | --log | --order | --spanning | "
                 "--tags | --absence | --exact | --pipelines | --restore | --search] [--md5] "
                 "[--until-broken] | --seed S [--messages] [--key KEY] ... | --list-mutations\n";
    return 2;
  }
  if (plan.list) {
    for (size_t i = 1; i < kMutationNames.size(); ++i) std::cout << kMutationNames[i] << '\n';
    return 0;
  }
  std::signal(SIGABRT, TellSeed);
  const auto opened = server::OpenLog("/dev/null", server::LogLevel::kWarning);
  if (!opened) std::cerr << opened.error() << '\n';
  const int broken = plan.jobs == 1 ? RunSeeds(plan, plan.first) : RunJobs(plan);
  return broken == 0 ? 0 : 1;
}

}  // namespace
}  // namespace cartwheel::sim

int main(int argc, char** argv) {
  return cartwheel::sim::Main(std::vector<std::string>(argv + 1, argv + argc));
}
