// A huge reply must not be copied in one step when it grows.

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "commands/fake_cluster.h"
#include "orrery/commands/executor.h"
#include "orrery/storage/breaks.h"

namespace orrery::commands {
namespace {

constexpr size_t kMegabyte = size_t{1} << 20;

// Counts the breaks since which the reply has not become longer.
class ReplyWatchingBreaks final : public storage::Breaks {
 public:
  explicit ReplyWatchingBreaks(const std::string* reply) : reply_(*reply) { rows_left_ = kRowsBetween; }

  void Take() override {
    rows_left_ = kRowsBetween;
    if (reply_.size() > 100 * kMegabyte && reply_.size() == last_size_) ++while_copying_;
    last_size_ = reply_.size();
  }
  size_t while_copying() const { return while_copying_; }

 private:
  static constexpr size_t kRowsBetween = 2048;

  const std::string& reply_;
  size_t last_size_ = 0;
  size_t while_copying_ = 0;
};

class HugeReplyTest : public testing::Test {
 protected:
  // The call repeats the last word, which must name the value.
  void ExpectBreaksInTheCopy(std::vector<std::string_view> words, const std::string& value) {
    const size_t count = 300 * kMegabyte / value.size();
    words.insert(words.end(), count - 1, std::string_view(words.back()));
    replication::Request request({}, SlotOf("key"));
    request.args.Assign(words);
    std::string reply;
    ReplyWatchingBreaks breaks(&reply);
    auto& slot = cluster_.slot(request.slot);
    slot.Run([&](const storage::Transaction& usual) {
      storage::Transaction::Context context = usual.context();
      context.breaks = &breaks;
      storage::Transaction transaction(slot.store(), context);
      Executor().Execute(request, &transaction, &reply);
    });
    EXPECT_GE(breaks.while_copying(), 40U);
    const std::string element = "$" + std::to_string(value.size()) + "\r\n" + value + "\r\n";
    const std::string_view elements = std::string_view(reply).substr(reply.find('$'));
    ASSERT_EQ(elements.size(), count * element.size());
    for (size_t i = 0; i < count; ++i) ASSERT_TRUE(elements.substr(i * element.size()).starts_with(element));
  }

  FakeCluster cluster_;
};

TEST_F(HugeReplyTest, GrowsInTheBreaksBetweenElements) {
  const std::string value(50'000, 'v');
  cluster_.Run({"hset", "key", "field", value});
  ExpectBreaksInTheCopy({"hmget", "key", "field"}, value);
}

TEST_F(HugeReplyTest, GrowsWithBreaksBeforeALargeString) {
  const std::string value(30 * kMegabyte, 'v');
  cluster_.Run({"set", "key", value});
  ExpectBreaksInTheCopy({"mget", "key"}, value);
}

}  // namespace
}  // namespace orrery::commands
