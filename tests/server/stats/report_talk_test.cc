#include "server/stats/report_talk.h"

#include <string>

#include <gtest/gtest.h>

namespace cartwheel::server::report_talk_test {
namespace {

TEST(ReportTalk, AReportComesWholeOrNotAtAll) {
  const Talk talk = Report{.id = 7,
                           .error = "none",
                           .options = {{"dyn-r", "2"}},
                           .hot_keys = {{3, "k", 900}},
                           .slowest = {{1, 2, 3, {"get", "k"}, "client", "name"}},
                           .commands = {{"get", 5, 6}},
                           .errors = {{"OOM", 1}},
                           .events = {{-1, true, "line"}}};
  const std::string bytes = EncodeTalk(talk);
  EXPECT_EQ(DecodeTalk(bytes), talk);
  EXPECT_EQ(DecodeTalk(bytes + "a field of a later release"), talk);
  for (size_t size = 0; size < bytes.size(); ++size)
    EXPECT_EQ(DecodeTalk(bytes.substr(0, size)), std::nullopt) << size;
  EXPECT_EQ(DecodeTalk("\x7f"), std::nullopt);
}

}  // namespace
}  // namespace cartwheel::server::report_talk_test
