// Each checker passes over a sound history, and finds the fault in one that was made for it.
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/sim/check_counters.h"
#include "tests/sim/check_items.h"
#include "tests/sim/check_queues.h"
#include "tests/sim/check_reads.h"
#include "tests/sim/check_replicas.h"
#include "tests/sim/check_steps.h"
#include "tests/sim/check_waits.h"
#include "tests/sim/check_writes.h"

namespace cartwheel::sim::checkers_test {
namespace {

// Operations one after the other, a second each, all acknowledged, on one connection a client.
class Script {
 public:
  Operation& Add(Kind kind, const std::string& key, const std::string& value = "") {
    Operation& operation = evidence.history.emplace_back();
    operation.kind = kind;
    operation.key = key;
    if (kind != Kind::kGet) operation.value = value;
    if (kind == Kind::kGet && !value.empty()) operation.values = {value};
    operation.invoked_us = time_us_;
    operation.returned_us = time_us_ + 500'000;
    operation.outcome = Outcome::kOk;
    operation.number = 1;
    time_us_ += 1'000'000;
    return operation;
  }
  Operation& Set(const std::string& value) { return Add(Kind::kSet, "k", value); }
  Operation& Get(const std::string& value) { return Add(Kind::kGet, "k", value); }
  Operation& Write(const std::string& value, std::vector<std::string> observed) {
    Operation& operation = Add(Kind::kWriteContext, "k", value);
    operation.observed = std::move(observed);
    return operation;
  }
  Operation& Count(int64_t delta, int64_t reply) {
    Operation& operation = Add(Kind::kIncrement, "c");
    operation.delta = delta;
    operation.number = reply;
    return operation;
  }
  void End(std::vector<std::string> live) { evidence.end["k"].live = std::move(live); }

  Evidence evidence;

 private:
  int64_t time_us_ = 0;
};

Script OnOneNode() {
  Script script;
  script.evidence.alone = true;
  return script;
}

// ---- lost writes

TEST(CheckLostWrites, TheLastOfSeveralBlindWritesIsEnough) {
  Script script;
  script.Set("a");
  script.Set("b");
  script.End({"b"});
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty());
}

TEST(CheckLostWrites, FindsAnAcknowledgedWriteThatIsGone) {
  Script script;
  script.Set("a");
  script.Set("b");
  script.End({"a"});
  const Violations found = CheckLostWrites(script.evidence);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].key, "k");
  EXPECT_TRUE(found[0].text.starts_with("b was acknowledged")) << found[0].text;
}

TEST(CheckLostWrites, FindsOneInAKeyThatHasNoRecord) {
  Script script;
  script.Set("a");
  EXPECT_EQ(CheckLostWrites(script.evidence).size(), 1u);
}

TEST(CheckLostWrites, AnUncertainWriteMayBeLostAndMayHaveSuperseded) {
  Script script;
  script.Set("a");
  script.Set("b").outcome = Outcome::kUncertain;
  script.End({"a"});
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty());
  script.End({"b"});
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty());
}

TEST(CheckLostWrites, FindsWhatACommandThatWasGivenUpHasTakenAway) {
  Script script;
  script.Add(Kind::kDelete, "k").outcome = Outcome::kUncertain;
  script.Set("a");
  EXPECT_EQ(CheckLostWrites(script.evidence).size(), 1u);
  script.evidence.history.front().returned_us = kNever;
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty()) << "nobody was told that it is over";
}

TEST(CheckLostWrites, AnUpdateThatFoundNothingSupersedesNothing) {
  Script script;
  script.Set("a");
  Operation& update = script.Add(Kind::kExchange, "k", "b");
  script.End({"b"});
  EXPECT_EQ(CheckLostWrites(script.evidence).size(), 1u);
  update.values = {"a"};
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty());
}

TEST(CheckLostWrites, ARefusedWriteSupersedesNothing) {
  Script script;
  script.Set("a");
  script.Set("b").outcome = Outcome::kFailed;
  EXPECT_EQ(CheckLostWrites(script.evidence).size(), 1u);
}

TEST(CheckLostWrites, ADeletionThatFoundNothingSupersedesNothing) {
  Script script;
  script.Set("a");
  Operation& deletion = script.Add(Kind::kDelete, "k");
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty());
  deletion.number = 0;
  EXPECT_EQ(CheckLostWrites(script.evidence).size(), 1u);
}

// The mistake of a token that covers what its bearer was not shown.
TEST(CheckLostWrites, AContextSupersedesOnlyWhatItWasReadWith) {
  Script script;
  script.Write("a", {});
  script.Write("b", {});
  script.Write("c", {"a"});
  script.End({"b", "c"});
  EXPECT_TRUE(CheckLostWrites(script.evidence).empty());
  script.End({"c"});
  const Violations found = CheckLostWrites(script.evidence);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_TRUE(found[0].text.starts_with("b ")) << found[0].text;
}

// ---- resurrections

TEST(CheckResurrections, FindsWhatAnAcknowledgedWriteHadRead) {
  Script script;
  script.Write("a", {});
  script.Write("b", {"a"});
  script.End({"b"});
  EXPECT_TRUE(CheckResurrections(script.evidence).empty());
  script.End({"a", "b"});
  EXPECT_EQ(CheckResurrections(script.evidence).size(), 1u);
}

TEST(CheckResurrections, FindsWhatItsConnectionHadSeen) {
  Script script;
  script.Set("a");
  script.Set("b");
  script.End({"a", "b"});
  EXPECT_EQ(CheckResurrections(script.evidence).size(), 1u);
  script.evidence.history.back().connection = 7;  // had not seen it
  EXPECT_TRUE(CheckResurrections(script.evidence).empty());
}

TEST(CheckResurrections, FindsADeletedValue) {
  Script script;
  script.Set("a");
  script.Add(Kind::kDelete, "k");
  script.End({"a"});
  EXPECT_EQ(CheckResurrections(script.evidence).size(), 1u);
}

// ---- phantoms

TEST(CheckPhantoms, FindsAValueThatWasRefused) {
  Script script;
  script.Set("a").outcome = Outcome::kFailed;
  EXPECT_TRUE(CheckPhantoms(script.evidence).empty());
  script.End({"a"});
  EXPECT_EQ(CheckPhantoms(script.evidence).size(), 1u);
}

TEST(CheckPhantoms, FindsAValueThatNobodyWroteThere) {
  Script script;
  script.Set("a");
  script.Add(Kind::kGet, "other", "a");
  script.Get("b");
  EXPECT_EQ(CheckPhantoms(script.evidence).size(), 2u);
}

TEST(CheckPhantoms, AValueOfAPairBelongsUnderBothKeys) {
  Script script;
  script.Add(Kind::kWritePair, "{p}a", "v").other_key = "{p}b";
  script.evidence.end["{p}a"].live = script.evidence.end["{p}b"].live = {"v"};
  EXPECT_TRUE(CheckPhantoms(script.evidence).empty());
  script.evidence.end["{p}c"].live = {"v"};
  EXPECT_EQ(CheckPhantoms(script.evidence).size(), 1u);
}

// ---- steps

Operation& ReadPair(Script& script, std::vector<std::string> values) {
  Operation& read = script.Add(Kind::kReadPair, "{p}a");
  read.other_key = "{p}b";
  read.values = std::move(values);
  return read;
}

TEST(CheckSteps, FindsAReaderOfHalfAStep) {
  Script script;
  Operation& read = ReadPair(script, {});
  for (const std::vector<std::string>& whole : {std::vector<std::string>{}, {"v", "v"}}) {
    read.values = whole;
    EXPECT_TRUE(CheckSteps(script.evidence).empty());
  }
  for (const std::vector<std::string>& half : {std::vector<std::string>{"v"}, {"v", "w"}}) {
    read.values = half;
    EXPECT_EQ(CheckSteps(script.evidence).size(), 1u);
  }
  read.outcome = Outcome::kUncertain;
  EXPECT_TRUE(CheckSteps(script.evidence).empty());
}

TEST(CheckSteps, ReplicasMayHaveHalfOfItOnceAKeyWasReadAlone) {
  Script script;
  script.evidence.strict = true;
  script.Add(Kind::kWritePair, "{p}a", "v");
  script.Add(Kind::kWritePair, "{p}a", "w");
  ReadPair(script, {"v", "w"}).asks_one = true;
  script.Add(Kind::kGet, "{p}b", "v");
  EXPECT_EQ(CheckSteps(script.evidence).size(), 1u) << "it was read alone only later";
  script.evidence.history[2].values = {};
  Operation& read = ReadPair(script, {"v", "w"});
  EXPECT_EQ(CheckSteps(script.evidence).size(), 1u) << "a quorum knows all of it";
  read.asks_one = true;
  EXPECT_TRUE(CheckSteps(script.evidence).empty());
  script.evidence.healed_us = read.invoked_us;
  EXPECT_EQ(CheckSteps(script.evidence).size(), 1u) << "all replicas have all of it";
  script.evidence.healed_us = kNever;
  read.asks_one = false;
  script.evidence.faults = {{0, 10}};
  EXPECT_TRUE(CheckSteps(script.evidence).empty());
}

// ---- counters

TEST(CheckCounters, UncertainIncrementsMayCount) {
  Script script;
  script.Count(3, 3);
  script.Count(4, 0).outcome = Outcome::kUncertain;
  script.evidence.end["c"].sum = 3;
  EXPECT_TRUE(CheckCounters(script.evidence).empty());
  script.evidence.end["c"].sum = 7;
  EXPECT_TRUE(CheckCounters(script.evidence).empty());
}

TEST(CheckCounters, FindsLostIncrementsTooManyAndHalfOnes) {
  Script script;
  script.Count(3, 3);
  script.Count(4, 0).outcome = Outcome::kUncertain;
  for (const int64_t sum : {0, 2, 5, 8}) {
    script.evidence.end["c"].sum = sum;
    EXPECT_EQ(CheckCounters(script.evidence).size(), 1u) << sum;
  }
}

TEST(CheckCounters, FindsAReplyThatCountsTooMuch) {
  Script script;
  script.Count(3, 4);
  script.evidence.end["c"].sum = 3;
  EXPECT_EQ(CheckCounters(script.evidence).size(), 1u);
}

TEST(CheckCounters, FindsAConnectionThatGoesBack) {
  Script script = OnOneNode();
  script.Count(3, 3);
  script.Count(4, 7);
  script.Count(1, 4);
  script.evidence.end["c"].sum = 8;
  EXPECT_EQ(CheckCounters(script.evidence).size(), 1u);
}

// ---- sessions

TEST(CheckSessions, FindsThatAConnectionDoesNotReadItsWrite) {
  Script script;
  script.Set("a");
  script.Set("b");
  Operation& read = script.Get("b");
  EXPECT_TRUE(CheckSessions(script.evidence).empty());
  read.values = {"a"};
  EXPECT_EQ(CheckSessions(script.evidence).size(), 1u);
  read.values = {};
  EXPECT_FALSE(CheckSessions(script.evidence).empty());
}

TEST(CheckSessions, AConcurrentWriteOrADeletionMayBeRead) {
  Script script;
  script.Set("a");
  script.Set("b").connection = 7;
  script.Get("b");
  EXPECT_TRUE(CheckSessions(script.evidence).empty());
  script.Add(Kind::kDelete, "k");
  script.Get("");
  EXPECT_TRUE(CheckSessions(script.evidence).empty());
}

TEST(CheckSessions, ForgivesWhileSomethingIsBroken) {
  Script script;
  script.Set("a");
  script.Get("");
  EXPECT_EQ(CheckSessions(script.evidence).size(), 1u);
  script.evidence.faults = {{200'000, 300'000}};
  EXPECT_TRUE(CheckSessions(script.evidence).empty());
  script.evidence.alone = true;
  EXPECT_EQ(CheckSessions(script.evidence).size(), 1u);
}

TEST(CheckPipelines, FindsAReadThatShowsALaterWriteOfItsConnection) {
  Script script;
  script.Set("a");
  Operation& read = script.Get("a");
  Operation& write = script.Set("b");
  EXPECT_TRUE(CheckPipelines(script.evidence).empty());
  read.values = {"b"};
  EXPECT_EQ(CheckPipelines(script.evidence).size(), 1u);
  write.connection = 7;
  EXPECT_TRUE(CheckPipelines(script.evidence).empty());
}

// ---- strict reads

TEST(CheckStrictReads, FindsAReadThatMissesAnAcknowledgedWrite) {
  Script script = OnOneNode();
  script.Set("a");
  script.Set("b").connection = 1;
  Operation& read = script.Get("b");
  read.connection = 2;
  EXPECT_TRUE(CheckStrictReads(script.evidence).empty());
  read.values = {"a"};
  EXPECT_EQ(CheckStrictReads(script.evidence).size(), 1u);
  read.values = {};
  EXPECT_EQ(CheckStrictReads(script.evidence).size(), 2u);
}

TEST(CheckStrictReads, AWriteUnderWayMayOrMayNotBeRead) {
  Script script = OnOneNode();
  script.Set("a");
  script.Set("b").returned_us = 9'000'000;
  script.Get("a");
  script.Get("b");
  EXPECT_TRUE(CheckStrictReads(script.evidence).empty());
}

TEST(CheckStrictReads, ReadersOfSiblingsSeeEachOfThem) {
  Script script;
  script.evidence.strict = true;
  script.Write("a", {});
  script.Write("b", {});
  script.Write("c", {"a"});
  Operation& read = script.Add(Kind::kReadSiblings, "k");
  read.values = {"b", "c"};
  EXPECT_TRUE(CheckStrictReads(script.evidence).empty());
  read.values = {"c"};
  EXPECT_EQ(CheckStrictReads(script.evidence).size(), 1u);
}

TEST(CheckHealedReads, FindsAReadThatMissesWhatIsThere) {
  Script script;
  script.evidence.healed_us = 1'000'000;
  script.Set("a");
  script.Get("");
  script.evidence.strict = true;
  EXPECT_TRUE(CheckHealedReads(script.evidence).empty()) << "it is lost, which others find";
  script.End({"a"});
  EXPECT_EQ(CheckHealedReads(script.evidence).size(), 1U);
  script.evidence.strict = false;
  EXPECT_TRUE(CheckHealedReads(script.evidence).empty()) << "R and W need not meet";
  script.evidence.strict = true;
  script.evidence.healed_us = 2'000'000;
  EXPECT_TRUE(CheckHealedReads(script.evidence).empty()) << "not yet healed";
  script.evidence.healed_us = 1'000'000;
  script.evidence.copies_lost_us = script.evidence.history.front().invoked_us;
  EXPECT_TRUE(CheckHealedReads(script.evidence).empty()) << "one of its copies may be gone";
  script.evidence.alone = true;
  EXPECT_EQ(CheckHealedReads(script.evidence).size(), 1U) << "what is there, is here";
}

TEST(CheckListings, FindsAKeyThatIsMissingAndOneThatNobodyWrote) {
  Script script = OnOneNode();
  script.Add(Kind::kSet, "o1", "1");
  script.Add(Kind::kSet, "o2", "2").outcome = Outcome::kUncertain;
  script.Add(Kind::kSet, "o3", "3").outcome = Outcome::kFailed;
  Operation& list = script.Add(Kind::kList, "o*");
  for (const std::vector<std::string>& sound : {std::vector<std::string>{"o1"}, {"o1", "o2"}}) {
    list.listed = sound;
    EXPECT_TRUE(CheckListings(script.evidence).empty());
  }
  list.listed = {"o2"};
  EXPECT_EQ(CheckListings(script.evidence).front().key, "o1");
  list.listed = {"o1", "o3"};
  EXPECT_EQ(CheckListings(script.evidence).front().key, "o3");
}

TEST(CheckListings, InAClusterItPromisesWhatWasWrittenInCalmAndEverythingOnceHealed) {
  Script script;
  script.evidence.strict = true;
  script.Add(Kind::kSet, "o1", "1");
  script.evidence.history.back().returned_us = 0;
  script.Add(Kind::kList, "o*").invoked_us += 5'000'000;
  script.evidence.history.back().returned_us += 5'000'000;
  EXPECT_EQ(CheckListings(script.evidence).front().key, "o1");
  script.evidence.faults = {{0, 10}};
  EXPECT_TRUE(CheckListings(script.evidence).empty());
  script.evidence.end["o1"].live = {"1"};
  EXPECT_TRUE(CheckListings(script.evidence).empty());
  script.evidence.healed_us = 20;
  EXPECT_EQ(CheckListings(script.evidence).front().key, "o1");
}

// ---- replicas

cluster::Container Holding(std::string_view bytes, cluster::Dot dot) {
  cluster::Container container;
  cluster::Put(container, {.dot = dot, .value_dot = dot, .hlc = {5}, .bytes = bytes});
  return container;
}

constexpr cluster::ActorId kActor{0x1234567890abcdef};

TEST(DotRegister, FindsADotOfTwoWrites) {
  DotRegister dots;
  dots.NoteStore("k", Holding("a", {kActor, 1}), 0);
  dots.NoteStore("k", Holding("a", {kActor, 1}), 1);
  dots.NoteMessage("k", Holding("b", {kActor, 2}), 1);
  EXPECT_TRUE(dots.violations().empty());
  dots.NoteStore("k", Holding("b", {kActor, 1}), 1);
  dots.NoteMessage("other", Holding("b", {kActor, 2}), 1);
  EXPECT_EQ(dots.violations().size(), 2u);
}

TEST(DotRegister, KnowsWhatIsStoredAndNotLost) {
  DotRegister dots;
  dots.NoteStore("k", Holding("a", {kActor, 1}), 0);
  dots.NoteStore("k", Holding("a", {kActor, 1}), 1);
  dots.NoteStore("k", Holding("b", {kActor, 2}), 1);
  dots.NoteMessage("k", Holding("c", {kActor, 3}), 0);
  EXPECT_EQ(dots.StoredDotsOf("k").size(), 2u);
  dots.LoseStore(1);
  EXPECT_EQ(dots.StoredDotsOf("k"), (std::set<cluster::Dot>{{kActor, 1}}));
  EXPECT_TRUE(dots.StoredDotsOf("other").empty());
}

TEST(OwedRegister, KnowsWhatIsOwedByWhoKeptItToWhoKeptEverything) {
  OwedRegister owed;
  owed.Note(0, {"k", 2, {kActor, 1}});
  owed.Note(1, {"k", 2, {kActor, 1}});
  owed.Note(1, {"k", 2, {kActor, 2}});
  owed.Note(0, {"k", 3, {kActor, 3}});
  EXPECT_EQ(owed.All().size(), 3U);
  owed.LoseStore(1);
  ASSERT_EQ(owed.All().size(), 2U);
  EXPECT_EQ(owed.All().front(), (OwedRegister::Debt{"k", 2, {kActor, 1}}));
  owed.LoseStore(3);
  EXPECT_EQ(owed.All().size(), 1U);
}

TEST(OwedRegister, ReleasesOnlyWhatTheHolderOwedToTheNodeThatItHasGivenUp) {
  OwedRegister owed;
  owed.Note(0, {"k", 2, {kActor, 1}});
  owed.Note(1, {"k", 2, {kActor, 1}});
  owed.Note(0, {"k", 2, {kActor, 2}});
  owed.Note(0, {"k", 3, {kActor, 2}});
  owed.GiveUp(0, 2);
  EXPECT_EQ(owed.All(),
            (std::vector<OwedRegister::Debt>{{"k", 2, {kActor, 1}}, {"k", 3, {kActor, 2}}}));
}

TEST(CheckConvergence, FindsOwnersThatDiffer) {
  OwnerRecord a{.owner = "a", .has_record = true, .container = Holding("a", {kActor, 1})};
  OwnerRecord b = a;
  b.container.own_contiguous = !a.container.own_contiguous;
  EXPECT_TRUE(CheckConvergence("k", {a, b}).empty());
  b.container = Holding("b", {kActor, 2});
  EXPECT_EQ(CheckConvergence("k", {a, b}).size(), 1u);
  b = {.owner = "b", .container = {}};
  EXPECT_EQ(CheckConvergence("k", {a, b}).size(), 1u);
  b.damaged = true;
  EXPECT_EQ(CheckConvergence("k", {b, b}).size(), 1u);
}

TEST(CheckConvergence, AForgottenDeletionIsARememberedOne) {
  OwnerRecord deleted{.owner = "a", .has_record = true, .container = {}};
  cluster::NoteDeletion(deleted.container, {kActor, 1});
  const OwnerRecord forgotten{.owner = "b", .container = {}};
  EXPECT_TRUE(CheckConvergence("k", {deleted, forgotten}).empty());
}

TEST(CheckCompared, FindsWhatOneOfThemHasLiveAlone) {
  OwnerRecord a{.owner = "a", .has_record = true, .container = Holding("a", {kActor, 1})};
  OwnerRecord b = a;
  b.container.context.Join(Holding("b", {kActor, 2}).context);
  EXPECT_TRUE(CheckCompared("k", {a, b}).empty()) << "contexts are not compared";
  b.container = Holding("b", {kActor, 2});
  EXPECT_EQ(CheckCompared("k", {a, b}).size(), 1u);
  b = {.owner = "b", .container = {}};
  EXPECT_EQ(CheckCompared("k", {a, b}).size(), 1u);
  EXPECT_TRUE(CheckCompared("k", {b, b}).empty());
  b.damaged = true;
  EXPECT_EQ(CheckCompared("k", {b, b}).size(), 1u);
}

TEST(CheckAllArrived, FindsAWriteThatNoOwnerKnows) {
  const OwnerRecord owner{.owner = "a", .has_record = true, .container = Holding("a", {kActor, 1})};
  EXPECT_TRUE(CheckAllArrived("k", {owner}, {{kActor, 1}}).empty());
  EXPECT_EQ(CheckAllArrived("k", {owner}, {{kActor, 1}, {kActor, 2}}).size(), 1u);
}

// ---- WAIT

TEST(CheckWait, FindsAWriteThatFewerHaveThanWasTold) {
  Script script;
  const Operation write = script.Set("a");
  Operation& wait = script.Add(Kind::kWait, "w*");
  wait.number = 1;
  EXPECT_TRUE(CheckWait(wait, write, 2).empty());
  EXPECT_TRUE(CheckWait(wait, write, 3).empty());
  ASSERT_EQ(CheckWait(wait, write, 1).size(), 1U);
  EXPECT_EQ(CheckWait(wait, write, 1).front().key, "k");
  wait.number = 0;
  EXPECT_TRUE(CheckWait(wait, write, 0).empty());
}

TEST(DotRegister, DoesNotNameAValueByAnAttemptThatMayBeTakenBack) {
  DotRegister dots;
  dots.NoteOpenKey("k", Holding("a", {kActor, 1}), 0);
  EXPECT_EQ(dots.DotOf("a"), std::nullopt);
  dots.NoteOpenKey("k", Holding("a", {kActor, 2}), 1);
  dots.NoteStore("k", Holding("a", {kActor, 2}), 1);
  EXPECT_EQ(dots.DotOf("a"), (cluster::Dot{kActor, 2}));
}

TEST(DotRegister, KnowsTheNameOfAValue) {
  DotRegister dots;
  dots.NoteMessage("k", Holding("a", {kActor, 3}), 0);
  EXPECT_EQ(dots.DotOf("a"), (cluster::Dot{kActor, 3}));
  EXPECT_EQ(dots.DotOf("b"), std::nullopt);
}

// ---- expiry

TEST(CheckExpiry, FindsAKeyThatIsGoneTooEarly) {
  Script script;
  script.evidence.strict = true;
  Operation& write = script.Set("a");
  write.expires = true;
  write.expires_after_us = 10'000'000;
  script.Get("");
  EXPECT_EQ(CheckExpiry(script.evidence).size(), 1u);
  script.evidence.faults = {{0, 10, /*one_clock=*/true}};
  EXPECT_EQ(CheckExpiry(script.evidence).size(), 1u);
  script.evidence.faults = {{0, 10}};
  EXPECT_TRUE(CheckExpiry(script.evidence).empty());
  script.evidence.faults.clear();
  write.expires_after_us = 2'000'000;
  EXPECT_TRUE(CheckExpiry(script.evidence).empty());
}

// ---- collections

Operation PutItem(std::string value, int64_t invoked_us, int64_t returned_us) {
  return {.connection = 1,
          .kind = Kind::kPutItem,
          .key = "l1",
          .value = std::move(value),
          .invoked_us = invoked_us,
          .returned_us = returned_us,
          .outcome = Outcome::kOk,
          .number = 1};
}

Evidence TwoPushes(std::vector<std::string> end) {
  Evidence evidence;
  evidence.history = {PutItem("a", 1, 2), PutItem("b", 3, 4)};
  evidence.end["l1"].items = std::move(end);
  return evidence;
}

TEST(CheckItems, WhatWasPushedIsThereOnceAndInOrder) {
  EXPECT_TRUE(CheckItems(TwoPushes({"a", "b"})).empty());
  EXPECT_EQ(CheckItems(TwoPushes({"a"})).size(), 1U);
  EXPECT_EQ(CheckItems(TwoPushes({"b", "a"})).size(), 1U);
  EXPECT_EQ(CheckItems(TwoPushes({"a", "a", "b"})).size(), 1U);
}

TEST(CheckItems, WhatWasRemovedDoesNotComeBack) {
  Evidence evidence = TwoPushes({"a", "b"});
  Operation removal = PutItem("a", 5, 6);
  removal.kind = Kind::kRemoveItem;
  evidence.history.push_back(removal);
  EXPECT_EQ(CheckItems(evidence).size(), 1U);
  evidence.history.back().number = 0;  // it found none
  EXPECT_TRUE(CheckItems(evidence).empty());
}

// Of an item "a" that was pushed at the beginning. Times are seconds.
Evidence Queue(std::vector<std::string> end) {
  Evidence evidence;
  evidence.history.push_back(PutItem("a", 1, 2));
  evidence.history.back().kind = Kind::kEnqueue;
  evidence.end["l1"].items = std::move(end);
  return evidence;
}
Evidence WithTake(Evidence evidence, int64_t from, int64_t until, std::vector<std::string> taken) {
  evidence.history.push_back({.kind = Kind::kTake,
                              .invoked_us = from * 1'000'000,
                              .returned_us = until * 1'000'000,
                              .outcome = Outcome::kOk,
                              .values = std::move(taken)});
  return evidence;
}

TEST(CheckQueues, AnItemIsTakenOrStays) {
  EXPECT_TRUE(CheckQueues(Queue({"a"})).empty());
  EXPECT_TRUE(CheckQueues(WithTake(Queue({}), 1, 2, {"a"})).empty());
  EXPECT_EQ(CheckQueues(Queue({})).size(), 1U);
  EXPECT_EQ(CheckQueues(WithTake(Queue({"a"}), 1, 2, {"a"})).size(), 1U);
}

TEST(CheckQueues, FindsAClientThatWaitsBesideAnItemOrIsOvertaken) {
  EXPECT_TRUE(CheckQueues(WithTake(Queue({"a"}), 1, 9, {})).empty());
  EXPECT_EQ(CheckQueues(WithTake(Queue({"a"}), 1, 12, {})).size(), 1U);
  Evidence overtaken = WithTake(WithTake(Queue({}), 1, 9, {}), 2, 3, {"a"});
  overtaken.alone = true;
  EXPECT_EQ(CheckQueues(overtaken).size(), 1U);
}

}  // namespace
}  // namespace cartwheel::sim::checkers_test
