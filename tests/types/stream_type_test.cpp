#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <deque>
#include <random>
#include <set>

#include "orrery/types/consumer_group.h"
#include "orrery/types/dump.h"
#include "types/two_replicas.h"
#include "types/values/streams/pending_index.h"
#include "types/values/streams/stream_index.h"
#include "types/values/streams/stream_rows.h"

namespace orrery::types {
namespace {

class StreamTypeTest : public TwoReplicas<StreamKey, 's'> {
 protected:
  StreamTypeTest() {
    RunEverywhere([](StreamKey& key) {
      key.Create();
      ConsumerGroup(&key, "g").Create({});
    });
  }
  // Each digit becomes an entry with this ID, and with the digit as its fields.
  static KeyCommand Add(const std::string& digits) {
    return [digits](StreamKey& key) {
      for (const char digit : digits) EXPECT_TRUE(key.Append(static_cast<uint64_t>(digit - '0'), 0, {digit}));
    };
  }
  static KeyCommand Fill(uint64_t ms, uint64_t count) {
    return [=](StreamKey& key) {
      for (uint64_t i = 0; i < count; ++i) key.Append(ms, {}, "");
    };
  }
  static KeyCommand Deliver(uint64_t count, const std::string& expected) {
    return [=](StreamKey& key) {
      ConsumerGroup group(&key, "g");
      std::string got;
      const auto ids =
          group.cursor().Advance(count, [&](StreamId, std::string_view fields) { got += fields; });
      for (const StreamId id : ids) group.AddPending({id, "ann", 0, 1});
      EXPECT_EQ(got, expected);
    };
  }
  static KeyCommand AddAndDeliver(const std::string& digits) {
    return [digits](StreamKey& key) { Add(digits)(key), Deliver(9, digits)(key); };
  }
};

TEST(StreamRowsTest, OnlyEntriesAndGroupsConcernBlockedRequests) {
  const std::string stream = storage::TagPrefix(0, "s", storage::RowTag::kStream);
  using enum storage::Audience::Kind;
  const DerivedIndex index;
  EXPECT_EQ(index.AudienceOf(EntryKey(stream, {5, 7})).kind, kAtOnce);
  EXPECT_EQ(index.AudienceOf(PartPrefix(stream, StreamPart::kState)).kind, kNobody);
  EXPECT_EQ(index.AudienceOf(GroupPrefix(stream, StreamPart::kGroup, "g")).part, "g");
  EXPECT_EQ(index.AudienceOf(WithId(GroupPrefix(stream, StreamPart::kPending, "g"), {5, 7})).kind, kNobody);
}

// Regression: the count wrapped around, and the export asked for room for that many entries.
TEST_F(StreamTypeTest, PendingEntriesAreNotCountedWithoutTheirIndex) {
  RunEverywhere(AddAndDeliver("12"));
  ASSERT_TRUE(a_.store().Commit(storage::Durability::kDisk).ok());
  const std::string stream = storage::TagPrefix(0, "s", storage::RowTag::kStream);
  const std::string of_ann = GroupPrefix(stream, StreamPart::kPending, "g") + "ann";
  a_.database().CorruptValue(storage::Table::kIndex, storage::WithSlot(a_.slot(), of_ann));
  a_.Run([](storage::Transaction& transaction) {
    StreamKey key(&transaction, 0, "s");
    ConsumerGroup group(&key, "g");
    EXPECT_TRUE(group.Acknowledge({1, 0}));
    EXPECT_EQ(group.PendingCount(), 0U);
  });
  EXPECT_TRUE(a_.has_found_damage());
}

TEST_F(StreamTypeTest, LostIdsOfAConsumerAreDamage) {
  RunEverywhere(AddAndDeliver("12"));
  const std::string stream = storage::TagPrefix(0, "s", storage::RowTag::kStream);
  const std::string prefix = GroupPrefix(stream, StreamPart::kPending, "g");
  a_.store().Delete(storage::Table::kIndex, storage::WithSlot(a_.slot(), OwnedIdsPrefix(prefix, "ann")));
  a_.database().NoteDamage();
  Run(a_, [](StreamKey& key) { EXPECT_TRUE(ConsumerGroup(&key, "g").PendingOf("ann", {}, 9).empty()); });
  EXPECT_TRUE(a_.has_found_damage());
}

TEST_F(StreamTypeTest, LateEntriesAreDeliveredOnceByEitherCoordinator) {
  RunApart(AddAndDeliver("26"), Add("1357"));
  Run(a_, [](StreamKey& key) { EXPECT_EQ(GroupCursor(&key, "g").Lag(), 4U); });
  RunEverywhere(Deliver(1, "1"));
  a_.Apply(*Run(b_, Deliver(1, "3")));
  RunEverywhere(Deliver(9, "57"));
  EXPECT_FALSE(Run(b_, Deliver(9, "")));
  Run(b_, [](StreamKey& key) { EXPECT_EQ(GroupCursor(&key, "g").Lag(), 0U); });
}

TEST_F(StreamTypeTest, LateEntryOfAPrunedIncarnationIsDelivered) {
  RunApart(AddAndDeliver("2"), Add("1"));
  a_.PruneIncarnationsOf(b_.actor());
  Run(a_, Deliver(9, "1"));
  Run(a_, Deliver(9, ""));
}

TEST_F(StreamTypeTest, CopyStillOwesTheLateEntries) {
  RunApart(AddAndDeliver("13"), Add("2"));
  RunEverywhere([](StreamKey& key) {
    StreamValue value = key.Export();
    key.Remove();
    key.Import(std::move(value));
  });
  Run(b_, Deliver(9, "23"));
}

TEST_F(StreamTypeTest, GroupGetsBothEntriesWithTheSameId) {
  RunApart(AddAndDeliver("12"), [](StreamKey& key) { Add("1")(key), key.Append(2, 0, "x"); });
  Run(a_, [](StreamKey& key) { EXPECT_EQ(key.Length(), 2U); });
  Run(a_, Deliver(9, "x"));
}

TEST_F(StreamTypeTest, TrimmingKeepsWhatItHasNotSeen) {
  RunApart([](StreamKey& key) { Add("28")(key), key.Trim({0, StreamId{9, 0}}); }, Add("1"));
  Run(a_, Deliver(9, "1"));
  Run(b_, [](StreamKey& key) { EXPECT_FALSE(key.Append(8, 0, "")); });
}

TEST_F(StreamTypeTest, TrimmingAllEntriesKeepsTheGroupsAndTheLastId) {
  const auto trim = [](StreamKey& key) { EXPECT_EQ(key.Trim({}), 200U); };
  RunEverywhere(Fill(1, 200));
  RunEverywhere(trim);
  RunEverywhere([](StreamKey& key) {
    EXPECT_EQ(key.GroupNames().size(), 1U);
    ConsumerGroup(&key, "g").Destroy();
  });
  RunEverywhere(Fill(1, 200));
  const auto trimmed = Run(a_, trim);
  EXPECT_TRUE(trimmed->changes.empty());
  Run(a_, [](StreamKey& key) { EXPECT_EQ(key.State().last_id, (StreamId{1, 399})); });
  Run(b_, Add("2"));
  b_.Apply(*trimmed);
  Run(b_, [](StreamKey& key) { EXPECT_EQ(key.Length(), 1U); });
}

TEST_F(StreamTypeTest, TrimmingManyEntriesIsOneRangeRemoval) {
  RunEverywhere(Fill(1, 3000));
  RunEverywhere(Add("2"));
  const auto trimmed = Run(a_, [](StreamKey& key) { EXPECT_EQ(key.Trim({1, {}}), 3000U); });
  EXPECT_EQ(trimmed->scopes.size(), 1U);
  EXPECT_TRUE(trimmed->changes.empty());
  b_.Apply(*trimmed);
  Run(b_, [](StreamKey& key) { EXPECT_EQ(key.Length(), 1U); });
  RunEverywhere(Deliver(9, "2"));
  // Nothing is left of the entries in the totals, either.
  RunEverywhere([](StreamKey& key) { key.Remove(); });
  EXPECT_EQ(b_.replica().digest(), 0U);
  EXPECT_EQ(b_.replica().row_count(), 0U);
}

// The cut is found from the front or from the end, and replicas read the rows on either side of it.
TEST_F(StreamTypeTest, LongTrimsEndAtTheRightEntry) {
  const std::pair<TrimRule, uint64_t> cases[] = {
      {{1500, {}}, 1500},
      {{30, {}}, 2970},
      {{30, {}, UINT64_MAX, true}, 2900},
      {{0, {}, 2850, true}, 2800},
      {{0, StreamId{1, 2555}}, 2555},
      {{0, StreamId{1, 2999}, UINT64_MAX, true}, 2900},
      {{0, StreamId{2, 0}, UINT64_MAX, true}, 3000},
  };
  for (const auto& each : cases) {
    const uint64_t removed = each.second;
    RunEverywhere([](StreamKey& key) { key.Remove(), key.Create(), Fill(1, 3000)(key); });
    RunEverywhere([&](StreamKey& key) { EXPECT_EQ(key.Trim(each.first), removed); });
    Run(b_, [&](StreamKey& key) {
      EXPECT_EQ(key.Length(), 3000 - removed);
      EXPECT_EQ(key.FirstId(), (removed < 3000 ? StreamId{1, removed} : StreamId()));
    });
  }
}

TEST_F(StreamTypeTest, RangeRemovalKeepsWhatItHasNotSeen) {
  RunApart([](StreamKey& key) { Fill(2, 20)(key), Add("9")(key); }, Add("1"));
  TestSlot other(3);
  b_.Apply(*Run(other, Add("23")));  // 2-0 has two entries now
  b_.Apply(*Run(a_, [](StreamKey& key) { EXPECT_EQ(key.Trim({1, {}}), 21U); }));
  Run(b_, [](StreamKey& key) { EXPECT_EQ(key.Length(), 3U); });
  Run(b_, Deliver(9, "239"));
}

// Ten entries per step stay in the transaction's own rows, and forty make it stage them.
TEST_F(StreamTypeTest, LaterCommandsOfATransactionSeeARangeRemoval) {
  for (const uint64_t step : {10U, 40U}) {
    RunEverywhere([](StreamKey& key) { key.Remove(), key.Create(), Fill(1, 25)(key); });
    uint64_t added = 25;
    const auto expect_last_five = [&](StreamKey& key) {
      EXPECT_EQ(key.Length(), 5U);
      EXPECT_EQ(key.Elements(), 6U);
      EXPECT_EQ(key.FirstId(), (StreamId{1, added - 5}));
      EXPECT_FALSE(key.Find({1, added - 6}));
    };
    b_.Apply(*a_.Run([&](storage::Transaction& transaction) {
      for (int round = 0; round < 3; ++round) {
        StreamKey key(&transaction, 0, "s");
        Fill(1, step)(key);
        added += step;
        key.Trim({5, {}});
        expect_last_five(key);
        transaction.NextCommand();
      }
    }));
    for (TestSlot* slot : {&a_, &b_}) Run(*slot, expect_last_five);
  }
}

// Both sides count their own entries only, and trimming hides that there were more.
TEST_F(StreamTypeTest, LagIsNotZeroWhileEntriesAreDue) {
  RunApart([](StreamKey& key) { AddAndDeliver("123")(key), key.Trim({}); }, Add("45"));
  Run(a_, [](StreamKey& key) { EXPECT_EQ(GroupCursor(&key, "g").Lag(), 2U); });
}

// The deleting node has seen entry 6, but not entry 5. So 5 survives, above the new stream's last ID.
TEST_F(StreamTypeTest, AppendFindsAnEntryAboveTheLastId) {
  TestSlot deleter(3);
  deleter.set_observer(&index_);
  RunEverywhere(Add("5"));
  deleter.Apply(*Run(b_, Add("6")));
  b_.Apply(*Run(deleter, [](StreamKey& key) { key.Remove(), key.Create(); }));
  Run(b_, [](StreamKey& key) {
    Add("5")(key);
    EXPECT_EQ(key.Length(), 1U);
  });
  Run(b_, [](StreamKey& key) { EXPECT_EQ(key.Length(), 1U); });
}

TEST_F(StreamTypeTest, TrimmingKeepsTheLastIdOfAStreamWithoutAState) {
  Run(a_, Add("5"));
  a_.Run([](storage::Transaction& transaction) {
    const std::string key =
        PartPrefix(storage::TagPrefix(0, "s", storage::RowTag::kStream), StreamPart::kState);
    EXPECT_FALSE(transaction.Get(key).empty());
    transaction.Clear(key);
  });
  Run(a_, [](StreamKey& key) { EXPECT_EQ(key.Trim({}), 1U); });
  Run(a_, [](StreamKey& key) { EXPECT_FALSE(key.Append(5, 0, "")); });
}

TEST_F(StreamTypeTest, DeliveringManyEntriesAgainReplacesTheirPendingRows) {
  const std::vector<StreamId> ids = {{1}, {2}, {3}, {4}, {5}, {6}, {7}, {8}};
  for (const char* consumer : {"ann", "bob"}) {
    RunEverywhere([&](StreamKey& key) { ConsumerGroup(&key, "g").AddPending(ids, consumer); });
    Run(a_, [&](StreamKey& key) {
      EXPECT_EQ(ConsumerGroup(&key, "g").PendingCounts(), (std::map<std::string, uint64_t>{{consumer, 8}}));
    });
  }
  EXPECT_EQ(a_.replica().digest(), b_.replica().digest());
}

TEST_F(StreamTypeTest, CountsOfManyConsumersIncludeTheChangesOfTheCommand) {
  constexpr uint64_t kConsumers = 512;
  const auto name_of = [](uint64_t ms) { return "c" + std::to_string(ms); };
  std::map<std::string, uint64_t> expected;
  Run(a_, [&](StreamKey& key) {
    for (uint64_t ms = 1; ms <= kConsumers; ++ms) {
      ConsumerGroup(&key, "g").AddPending({{ms}, name_of(ms), 0, 1});
      expected[name_of(ms)] = 1;
    }
  });
  Run(a_, [&](StreamKey& key) {
    ConsumerGroup group(&key, "g");
    const std::array<std::string, 4> heirs = {"a", "c3a", "c99", "z"};
    for (uint64_t ms = 2; ms <= kConsumers; ms += 2) {
      group.UpdatePending({{ms}, heirs[ms / 2 % heirs.size()], 0, 2});
      ++expected[heirs[ms / 2 % heirs.size()]];
      expected.erase(name_of(ms));
    }
    using Counts = std::vector<std::pair<std::string, uint64_t>>;
    Counts visited;
    group.VisitPendingCounts(
        [&](const std::string& name, uint64_t count) { visited.emplace_back(name, count); });
    EXPECT_EQ(visited, Counts(expected.begin(), expected.end()));
    EXPECT_EQ(group.PendingCount(), kConsumers);
  });
}

TEST_F(StreamTypeTest, TheWalkForOneConsumerSkipsTheBacklogOfOthers) {
  const auto expect_of_bob = [](const std::vector<uint64_t>& all_ms) {
    return [=](StreamKey& key) {
      std::vector<uint64_t> found;
      for (const PendingEntry& pending : ConsumerGroup(&key, "g").PendingOf("bob", {}, 9))
        found.push_back(pending.id.ms);
      EXPECT_EQ(found, all_ms);
    };
  };
  const auto expect_start = [&](const std::vector<uint64_t>& all_ms) {
    Run(b_, expect_of_bob(all_ms));
    b_.Run([&](storage::Transaction& transaction) {
      const std::string stream = storage::TagPrefix(0, "s", storage::RowTag::kStream);
      const std::string prefix = GroupPrefix(stream, StreamPart::kPending, "g");
      EXPECT_EQ(OwnedPending(&transaction, prefix, "bob").NextFrom({}), StreamId{all_ms.front()});
    });
  };
  RunEverywhere([](StreamKey& key) { ConsumerGroup(&key, "g").AddPending({{1}, {2}, {3}}, "ann"); });
  RunEverywhere([](StreamKey& key) { ConsumerGroup(&key, "g").AddPending({{4}, {5}}, "bob"); });
  expect_start({4, 5});
  RunEverywhere([&](StreamKey& key) {
    ConsumerGroup(&key, "g").UpdatePending({{2}, "bob", 0, 2});
    expect_of_bob({2, 4, 5})(key);
  });
  expect_start({2, 4, 5});
  RunEverywhere([](StreamKey& key) {
    for (const uint64_t ms : {2U, 4U, 5U}) ConsumerGroup(&key, "g").Acknowledge({ms});
  });
  RunEverywhere([](StreamKey& key) { ConsumerGroup(&key, "g").AddPending({{6}, "bob", 0, 1}); });
  expect_start({6});
}

// Compares each consumer's entries in the range with a walk over all entries of the group.
void ExpectOwnersAgreeWithWalk(StreamKey& key, StreamRange range = {}) {
  const ConsumerGroup group(&key, "g");
  for (const std::string_view consumer : {"", "ann", "anna", "bob"}) {
    std::vector<StreamId> walked, found;
    group.VisitPending(range, [&](const PendingEntry& pending) {
      if (pending.consumer == consumer) walked.push_back(pending.id);
      return true;
    });
    for (const PendingEntry& pending : group.PendingOf(consumer, range, UINT64_MAX))
      found.push_back(pending.id);
    EXPECT_EQ(found, walked) << consumer;
  }
  std::map<std::string, std::vector<StreamId>> walked, found;
  group.VisitPending({}, [&](const PendingEntry& pending) {
    if (walked[pending.consumer].size() < 2) walked[pending.consumer].push_back(pending.id);
    return true;
  });
  for (const auto& [consumer, summary] : group.PendingOfEach(2)) {
    EXPECT_EQ(summary.total, group.PendingOf(consumer, {}, UINT64_MAX).size());
    for (const PendingEntry& pending : summary.first) found[consumer].push_back(pending.id);
  }
  EXPECT_EQ(found, walked);
}

TEST_F(StreamTypeTest, EachConsumerFindsItsEntriesAfterRandomChanges) {
  std::mt19937_64 random(1);
  const auto draw_id = [&] {
    const uint64_t sequence = random() % 140;
    return random() % 4 == 0 ? StreamId{UINT64_MAX, UINT64_MAX - sequence} : StreamId{random() % 3, sequence};
  };
  const KeyCommand change = [&](StreamKey& key) {
    constexpr std::array kRareOwners = {"", "anna", "bob"};
    ConsumerGroup group(&key, "g");
    for (int i = 0; i < 10; ++i) {
      const PendingEntry pending{draw_id(), random() % 6 == 0 ? kRareOwners[random() % 3] : "ann", 0, 1};
      if (random() % 4 == 0) {
        group.Acknowledge(pending.id);
      } else {
        group.FindPending(pending.id) ? group.UpdatePending(pending) : group.AddPending(pending);
      }
    }
    ExpectOwnersAgreeWithWalk(key);
    ExpectOwnersAgreeWithWalk(key, {draw_id(), draw_id()});
  };
  for (int round = 0; round < 200 && !HasFailure(); ++round) RunApart(change, change);
}

class PendingTypeTest : public StreamTypeTest {
 protected:
  static constexpr uint64_t kMany = 200;

  static KeyCommand AddPending(uint64_t first_ms, uint64_t count, const std::string& consumer) {
    return [=](StreamKey& key) {
      for (uint64_t i = 0; i < count; ++i)
        ConsumerGroup(&key, "g").AddPending({{first_ms + i}, consumer, 0, 1});
    };
  }
  static KeyCommand RemoveConsumer(const std::string& consumer, uint64_t expected) {
    return [=](StreamKey& key) { EXPECT_EQ(ConsumerGroup(&key, "g").RemoveConsumer(consumer), expected); };
  }
  static KeyCommand ExpectPending(const std::map<std::string, uint64_t>& counts) {
    return [=](StreamKey& key) {
      EXPECT_EQ(ConsumerGroup(&key, "g").PendingCounts(), counts);
      ExpectOwnersAgreeWithWalk(key);
    };
  }
};

TEST_F(PendingTypeTest, OnlyTheOwnerOfAllEntriesRemovesThemAsARange) {
  RunEverywhere(AddPending(1, kMany, "ann"));
  RunEverywhere(AddPending(1000, kMany, "bob"));
  const auto one_by_one = Run(a_, RemoveConsumer("ann", kMany));
  ASSERT_TRUE(one_by_one->scopes.empty());
  b_.Apply(*one_by_one);
  Run(b_, ExpectPending({{"bob", kMany}}));
  const auto as_range = Run(a_, RemoveConsumer("bob", kMany));
  EXPECT_EQ(as_range->scopes.size(), 1U);
  EXPECT_TRUE(as_range->changes.empty());
  b_.Apply(*as_range);
  Run(b_, ExpectPending({}));
}

TEST_F(PendingTypeTest, LaterCommandsOfATransactionSeeTheRemoval) {
  RunEverywhere(Fill(1, 5));
  RunEverywhere(AddPending(1, kMany, "ann"));
  a_.set_unshelved_rows(storage::kUsualUnshelvedRows);  // so that the commands are not staged
  const KeyCommand expect_result = [](StreamKey& key) {
    EXPECT_EQ(key.Length(), 5U);
    ExpectPending({{"bob", 2}})(key);
  };
  const std::array<KeyCommand, 5> commands = {
      [](StreamKey& key) { EXPECT_TRUE(ConsumerGroup(&key, "g").Acknowledge({kMany, 0})); },
      AddPending(1000, 3, "ann"), RemoveConsumer("ann", kMany + 2), AddPending(7, 2, "bob"), expect_result};
  b_.Apply(*a_.Run([&](storage::Transaction& transaction) {
    for (const KeyCommand& command : commands) {
      StreamKey key(&transaction, 0, "s");
      command(key);
      transaction.NextCommand();
    }
  }));
  for (TestSlot* slot : {&a_, &b_}) Run(*slot, expect_result);
}

TEST_F(PendingTypeTest, RemovalKeepsAConcurrentDeliveryButNoClaim) {
  RunEverywhere(AddPending(1, kMany, "ann"));
  RunApart(RemoveConsumer("ann", kMany), [](StreamKey& key) {
    AddPending(1000, 1, "bob")(key);
    ConsumerGroup(&key, "g").UpdatePending({{5, 0}, "anna", 0, 2});
  });
  for (TestSlot* slot : {&a_, &b_}) Run(*slot, ExpectPending({{"bob", 1}}));
}

// A replica counts a short stream again, and reads the removed rows of a long one.
TEST_F(PendingTypeTest, DestroyedGroupLeavesNothingInTheTotals) {
  for (const uint64_t length : {5U, 500U}) {
    RunEverywhere([&](StreamKey& key) { ConsumerGroup(&key, "g").Create({}), Fill(1, length)(key); });
    RunEverywhere(AddPending(1, kMany, "ann"));
    RunEverywhere([](StreamKey& key) { ConsumerGroup(&key, "g").Destroy(); });
    Run(b_, [&](StreamKey& key) { EXPECT_EQ(key.Length(), length); });
    EXPECT_EQ(b_.replica().row_count(), length + 1);
    RunEverywhere([](StreamKey& key) { key.Remove(); });
    EXPECT_EQ(b_.replica().digest(), 0U);
    EXPECT_TRUE(b_.Dump(storage::Table::kIndex).empty());
    RunEverywhere([](StreamKey& key) { key.Create(); });
  }
}

TEST_F(PendingTypeTest, EntriesThatVersion02OnlyCountedAreFoundByWalking) {
  const std::string stream = storage::TagPrefix(0, "s", storage::RowTag::kStream);
  const std::string prefix = GroupPrefix(stream, StreamPart::kPending, "g");
  const auto expect_start_of_bob = [&](StreamId start) {
    Run(a_, [](StreamKey& key) { ExpectOwnersAgreeWithWalk(key); });
    a_.Run([&](storage::Transaction& transaction) {
      EXPECT_EQ(OwnedPending(&transaction, prefix, "bob").NextFrom({}), start);
    });
  };
  Run(a_, AddPending(100, 2, "bob"));
  a_.store().DeletePrefix(storage::Table::kIndex,
                          storage::WithSlot(a_.slot(), PartPrefix(stream, StreamPart::kOwnedIds)));
  a_.store().Put(storage::Table::kIndex, storage::WithSlot(a_.slot(), prefix + "bob"), "\x02");
  Run(a_, AddPending(1, 50, "ann"));
  Run(a_, AddPending(200, 1, "bob"));
  expect_start_of_bob({});
  Run(a_, RemoveConsumer("bob", 3));
  Run(a_, AddPending(300, 1, "bob"));
  expect_start_of_bob({300});
}

TEST_F(StreamTypeTest, AcknowledgementWinsOverAConcurrentClaim) {
  RunEverywhere(AddAndDeliver("12"));
  RunApart([](StreamKey& key) { ConsumerGroup(&key, "g").Acknowledge({1, 0}); },
           [](StreamKey& key) {
             for (const uint64_t ms : {1U, 2U})
               ConsumerGroup(&key, "g").UpdatePending({{ms, 0}, "bob", 0, 2});
           });
  Run(b_, [](StreamKey& key) {
    EXPECT_EQ(ConsumerGroup(&key, "g").PendingCounts(), (std::map<std::string, uint64_t>{{"bob", 1}}));
  });
}

TEST_F(StreamTypeTest, DeliveryThatOvertakesItsEntryDoesNotLookLikeADeletion) {
  TestSlot producer(3);
  const auto added = Run(producer, Add("1"));
  a_.Apply(*added);
  RunEverywhere(Deliver(1, "1"));
  Run(b_, [](StreamKey& key) { EXPECT_TRUE(GroupCursor(&key, "g").MayLackDeliveredEntries()); });
  b_.Apply(*added);
  Run(b_, [](StreamKey& key) { EXPECT_FALSE(GroupCursor(&key, "g").MayLackDeliveredEntries()); });
}

TEST_F(StreamTypeTest, DescendsThroughDenseAndSparseIdsAndTrimsWholeNodes) {
  std::vector<StreamId> ids;
  Run(a_, [&](StreamKey& key) {
    for (uint64_t i = 1; i <= 350; ++i) ids.push_back(*key.Append(i < 100 ? i : (i / 50) << 60, {}, ""));
  });
  Run(a_, [&](StreamKey& key) {
    std::vector<StreamId> seen;
    key.Descend({ids[3]}, [&](StreamId id, std::string_view) { return seen.push_back(id), true; });
    EXPECT_TRUE(std::equal(seen.rbegin(), seen.rend(), ids.begin() + 3, ids.end()));
    EXPECT_EQ(key.Trim({340, {}}), 10U);
    EXPECT_EQ(key.Trim({0, {}, 189, true}), 90U);
    EXPECT_EQ(key.Trim({0, ids[299], 1000, true}), 100U);
    EXPECT_EQ(key.Trim({50, {}, 7, true}), 7U);
    EXPECT_EQ(key.Trim({50, {}, 7, true}), 0U);
  });
}

// Three coordinators add and deliver at once. Each gets the events of the other two in any interleaving.
class RivalCoordinators {
 public:
  RivalCoordinators() {
    for (size_t node = 0; node < kNodes; ++node) {
      slots_.emplace_back(node + 1).set_observer(&index_);
      Make(node, [](StreamKey& key, Names*) { key.Create(), ConsumerGroup(&key, "g").Create({}); });
    }
  }
  void Add(size_t node, uint64_t gap) {
    Make(node, [&](StreamKey& key, Names*) {
      key.Append(key.State().last_id.ms + gap, 0, std::to_string(added_++));
    });
  }
  void Deliver(size_t node, uint64_t count) {
    Make(node, [&](StreamKey& key, Names* delivered) {
      GroupCursor(&key, "g").Advance(count, [&](StreamId, std::string_view name) {
        EXPECT_TRUE(known_[node].emplace(name).second) << "knowingly delivered again";
        delivered->emplace(name);
      });
    });
  }
  void Receive(size_t node, size_t from, uint64_t count) {
    for (uint64_t next = slots_[node].clock().Get(slots_[from].actor());
         next < logs_[from].size() && count > 0; ++next, --count) {
      const auto& [event, delivered] = logs_[from][next];
      slots_[node].Apply(event);
      known_[node].insert(delivered.begin(), delivered.end());
    }
  }
  bool KnowsAllAsDelivered(size_t node) const { return known_[node].size() == added_; }

  static constexpr size_t kNodes = 3;

 private:
  using Names = std::set<std::string>;

  void Make(size_t node, const std::function<void(StreamKey&, Names*)>& command) {
    Names delivered;
    const auto event = slots_[node].Run([&](storage::Transaction& transaction) {
      StreamKey key(&transaction, 0, "s");
      command(key, &delivered);
    });
    if (event) logs_[node].emplace_back(*event, delivered);
  }

  DerivedIndex index_;
  std::deque<TestSlot> slots_;
  std::array<std::vector<std::pair<causality::Event, Names>>, kNodes> logs_;
  std::array<Names, kNodes> known_;
  size_t added_ = 0;
};

TEST(StreamRivalsTest, EveryEntryIsDeliveredAndNoneKnowinglyTwice) {
  constexpr size_t kNodes = RivalCoordinators::kNodes;
  for (uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    RivalCoordinators rivals;
    for (int step = 0; step < 70; ++step) {
      const uint64_t dice = random() % 3, node = random() % kNodes, size = 1 + random() % 4;
      if (dice == 0) rivals.Add(node, size);
      if (dice == 1) rivals.Deliver(node, size);
      if (dice == 2) rivals.Receive(node, random() % kNodes, size * size);
    }
    for (size_t from = 0; from < kNodes; ++from) rivals.Receive(0, from, UINT64_MAX);
    rivals.Deliver(0, UINT64_MAX);
    ASSERT_TRUE(rivals.KnowsAllAsDelivered(0));
  }
}

TEST(StreamDumpTest, DamageIsRefusedOrGivesAValidStream) {
  DumpValue value;
  value.type = KeyType::kStream;
  value.stream.state = {{9, 0}, {3, 0}, 4};
  value.stream.entries = {{{1, 7}, "\2\1k\1v"}, {{2, 0}, "\2\1k\2-5"}, {{4, 0}, "\2\1n\1w"}};
  value.stream.groups["g"] = {{{2, 0}, 2}, {{"ann", 5}}, {{{1, 7}, "ann", 6, 1}}};
  const std::string dump = WriteDump(value);
  ASSERT_EQ(WriteDump(ReadDump(dump).value()), dump);
  for (size_t i = 1; i < dump.size() - kDumpFooterBytes; ++i) {
    EXPECT_FALSE(ReadDump(SealDump(dump.substr(0, i))));
    for (const char byte : {'\0', '\1', '\x3f', '\x81', '\xff'}) {
      std::string damaged = dump.substr(0, dump.size() - kDumpFooterBytes);
      damaged[i] = byte;
      const auto read = ReadDump(SealDump(damaged));
      EXPECT_TRUE(!read || ReadDump(WriteDump(*read))) << i;
    }
  }
}

}  // namespace
}  // namespace orrery::types
