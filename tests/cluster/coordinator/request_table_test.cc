#include "cluster/coordinator/request_table.h"

#include <memory>
#include <optional>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cartwheel::cluster::request_table_test {
namespace {

struct Request : RequestHead {
  struct Quorum {
    std::optional<int64_t> NextDeadline() const { return deadline_us; }
    std::optional<int64_t> deadline_us;
  };
  bool IsOver() const { return !quorum.deadline_us; }

  Quorum quorum{.deadline_us = 100};
};

class Requests : public testing::Test {
 protected:
  Request& Add(uint64_t id) { return table_.Add(RequestId{id}, std::make_unique<Request>()); }

  RequestTable<Request> table_;
};

TEST_F(Requests, AnAnswerToAnEarlierAttemptFindsNone) {
  Request& request = Add(7);
  const RequestId first = request.wire_id();
  request.BeginAttempt(/*under_epoch=*/2);
  EXPECT_EQ(table_.FindByWire(first), nullptr);
  EXPECT_EQ(table_.FindByWire(request.wire_id()), &request);
}

TEST_F(Requests, OneIsReportedOnceAndStaysUntilItsQuorumIsOver) {
  Request& request = Add(7);
  table_.NoteDone(request);
  table_.NoteDone(request);
  EXPECT_EQ(table_.TakeDone(), &request);
  EXPECT_EQ(table_.TakeDone(), nullptr);
  EXPECT_EQ(table_.TakeLastReported(), &request);
  EXPECT_FALSE(table_.MayErase(request));
  request.quorum.deadline_us.reset();
  EXPECT_TRUE(table_.MayErase(request));
}

TEST_F(Requests, TheLastReportedOneStaysWhileItsEventIsHandled) {
  Request& request = Add(7);
  request.quorum.deadline_us.reset();
  table_.NoteDone(request);
  EXPECT_FALSE(table_.MayErase(request));
  table_.TakeDone();
  EXPECT_FALSE(table_.MayErase(request));
  table_.TakeLastReported();
  EXPECT_TRUE(table_.MayErase(request));
}

TEST_F(Requests, ADeadlineOfAnErasedOneWakesNobody) {
  table_.Schedule(Add(1));
  Request& second = Add(2);
  table_.Schedule(second);
  table_.Erase(RequestId{1});
  EXPECT_EQ(table_.TakeDue(99), nullptr);
  EXPECT_EQ(table_.TakeDue(100), &second);
  EXPECT_EQ(table_.NextDeadline(), INT64_MAX);
}

TEST_F(Requests, AreVisitedInOrderThoughTheVisitorErasesSome) {
  for (const uint64_t id : {3, 1, 2}) Add(id);
  std::vector<RequestId> visited;
  table_.ForEach([&](const Request& request) {
    visited.push_back(request.id);
    table_.Erase(RequestId{2});
  });
  EXPECT_THAT(visited, testing::ElementsAre(RequestId{1}, RequestId{3}));
}

}  // namespace
}  // namespace cartwheel::cluster::request_table_test
