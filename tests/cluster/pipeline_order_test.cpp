// What other clients see of a pipeline over several slots.

#include <gtest/gtest.h>

#include <future>
#include <string>

#include "cluster/processes.h"

namespace orrery::cluster {
namespace {

// Regression: the push overtook the job, above all a large one.
TEST(PipelinedJobsTest, WorkerFindsEachJobThatItPops) {
  constexpr int kJobs = 100;
  Processes nodes(3, {"--threads", "2"});
  ASSERT_TRUE(nodes.WaitUntilServing());
  auto found = std::async(std::launch::async, [worker = nodes.ClientOf(1)]() mutable {
    int count = 0;
    for (int i = 0; i < kJobs; ++i) {
      const std::string job = "job:" + std::to_string(i);
      if (worker.Run({"BLPOP", "queue", "5"}) != "queue|" + job) break;
      count += worker.Run({"EXISTS", job}) == "1" ? 1 : 0;
    }
    return count;
  });
  Client producer = nodes.ClientOf(0);
  const std::string payload(1 << 20, 'j');
  for (int i = 0; i < kJobs; ++i) {
    const std::string job = "job:" + std::to_string(i);
    ASSERT_TRUE(producer.Send({"SET", job, payload}) && producer.Send({"RPUSH", "queue", job}));
    ASSERT_EQ(producer.Receive(), "OK");
    ASSERT_FALSE(producer.Receive().starts_with("-"));
  }
  EXPECT_EQ(found.get(), kJobs);
}

}  // namespace
}  // namespace orrery::cluster
