// A huge reply must not be copied in one step when it grows.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "commands/batches/batch_requests.h"
#include "commands/command_harness.h"
#include "orrery/commands/command_table.h"
#include "orrery/commands/executor.h"
#include "orrery/storage/breaks.h"

namespace orrery::commands {
namespace {

constexpr size_t kMegabyte = size_t{1} << 20;

// Finds the most breaks in a row between which the reply has not become longer.
class ReplyWatchingBreaks final : public storage::Breaks {
 public:
  explicit ReplyWatchingBreaks(const std::string* reply) : reply_(*reply) { rows_left_ = kRowsBetween; }

  void Take() override {
    rows_left_ = kRowsBetween;
    in_a_row_ = reply_.size() == std::exchange(last_size_, reply_.size()) ? in_a_row_ + 1 : 0;
    most_in_a_row_ = std::max(most_in_a_row_, in_a_row_);
  }
  size_t most_in_a_row() const { return most_in_a_row_; }

 private:
  static constexpr size_t kRowsBetween = 2048;  // or 2 MB

  const std::string& reply_;
  size_t last_size_ = 0;
  size_t in_a_row_ = 0;
  size_t most_in_a_row_ = 0;
};

class HugeReplyTest : public testing::Test {
 protected:
  static size_t CountOf(const std::string& value) { return 300 * kMegabyte / value.size(); }

  // The reply must be an array that repeats the value.
  void ExpectBreaksInTheCopy(const replication::Request& request, const std::string& value) {
    std::string reply;
    ReplyWatchingBreaks breaks(&reply);
    auto& slot = node_.SlotOfKey("key");
    slot.Run([&](const storage::Transaction& usual) {
      storage::Transaction::Context context = usual.context();
      context.breaks = &breaks;
      storage::Transaction transaction(slot.store(), context);
      Executor(&host_).Execute(request, &transaction, &reply);
    });
    EXPECT_GE(breaks.most_in_a_row(), 50U);
    const std::string element = "$" + std::to_string(value.size()) + "\r\n" + value + "\r\n";
    const std::string_view elements = std::string_view(reply).substr(reply.find('$'));
    ASSERT_EQ(elements.size(), CountOf(value) * element.size());
    for (size_t at = 0; at < elements.size(); at += element.size())
      ASSERT_TRUE(elements.substr(at).starts_with(element));
  }

  CommandHarness node_;
  ScriptHost host_{.wall_us = [] { return uint64_t{0}; }};
};

TEST_F(HugeReplyTest, GrowsInTheBreaksBetweenElements) {
  const std::string value(50'000, 'v');
  node_.Run("hset key field " + value);
  std::vector<std::string_view> words{"hmget", "key"};
  words.insert(words.end(), CountOf(value), "field");
  replication::Request request({}, SlotOf("key"));
  request.args.Assign(words);
  ExpectBreaksInTheCopy(request, value);
}

TEST_F(HugeReplyTest, GrowsWithBreaksBetweenTheCommandsOfAnExec) {
  const std::vector<std::string_view> get{"get", "key"};
  for (const size_t bytes : {size_t{50'000}, 5 * kMegabyte}) {
    SCOPED_TRACE(bytes);
    const std::string value(bytes, 'v');
    node_.Run("set key " + value);
    Batch batch;
    batch.is_exec = true;
    batch.statements.resize(CountOf(value));
    for (Statement& statement : batch.statements) {
      statement.spec = CommandTable::Get().Find("get");
      statement.args.Assign(get);
    }
    ExpectBreaksInTheCopy(BatchRequest({}, SlotOf("key"), batch), value);
  }
}

}  // namespace
}  // namespace orrery::commands
