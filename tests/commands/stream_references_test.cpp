#include <gtest/gtest.h>

#include "commands/command_harness.h"
#include "orrery/types/stream_type.h"

namespace orrery::commands {
namespace {

TEST(StreamReferencesTest, AckedKeepsALateEntryUntilItIsDelivered) {
  CommandHarness node;
  node.Run("XGROUP CREATE s g 0 MKSTREAM");
  for (int i = 0; i < 70; ++i) node.Run("XADD s 2-* f v");
  node.Run("XREADGROUP GROUP g c NOACK STREAMS s >");
  node.SlotOfKey("s").Apply(*types::TestSlot(9, SlotOf("s")).Run([](storage::Transaction& transaction) {
    types::StreamKey other_side(&transaction, 0, "s");
    other_side.Create();
    other_side.Append(1, 0, "\2\1f\1v");
  }));
  EXPECT_EQ(node.Run("XDELEX s ACKED IDS 1 1"), "[:2]");
  EXPECT_EQ(node.Run("XTRIM s MAXLEN 0 ACKED"), ":70");
  node.Run("XREADGROUP GROUP g c STREAMS s >");
  EXPECT_EQ(node.Run("XACKDEL s g ACKED IDS 1 1"), "[:1]");
}

}  // namespace
}  // namespace orrery::commands
