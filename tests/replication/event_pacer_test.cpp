#include "replication/protocol/event_pacer.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "replication/protocol/outbox.h"

namespace orrery::replication {
namespace {

class EventPacerTest : public testing::Test, private runtime::Transport {
 protected:
  static constexpr NodeId kReader{2};

  void SendHalfOfATick() {
    auto event = std::make_shared<causality::EncodedEvent>();
    event->bytes.resize(EventPacer::kBytesPerTickMax / 2);
    pacer().Send(kReader, event->slot, {{0, event}}, [](bool /*has_waited*/) {});
  }
  EventPacer& pacer() { return outbox_.pacer(); }

 private:
  void Send(NodeId /*peer*/, std::string /*frame*/) override {}
  Outbox outbox_{this};
};

TEST_F(EventPacerTest, KeepsHalfOfEachTickForUrgentEvents) {
  SendHalfOfATick();
  EXPECT_TRUE(pacer().IsBusy(kReader));
  EXPECT_FALSE(pacer().IsSated(kReader));
  SendHalfOfATick();
  EXPECT_TRUE(pacer().IsSated(kReader));
  pacer().Tick();
  EXPECT_FALSE(pacer().IsBusy(kReader));
}

TEST_F(EventPacerTest, UrgentFetchesGoFirstAndOthersWaitWhileThePeerIsBusy) {
  SendHalfOfATick();
  std::vector<std::string> fetched;
  const auto fetch = [&](const char* name) {
    return [&, name] {
      fetched.emplace_back(name);
      SendHalfOfATick();
    };
  };
  pacer().WhenIdle(kReader, fetch("usual"));
  pacer().WhenIdle(kReader, fetch("urgent"), /*goes_first=*/true);
  pacer().Tick();
  EXPECT_EQ(fetched, std::vector<std::string>{"urgent"});
  pacer().Tick();
  EXPECT_EQ(fetched, (std::vector<std::string>{"urgent", "usual"}));
  EXPECT_TRUE(pacer().empty());
}

}  // namespace
}  // namespace orrery::replication
