#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>

#include "orrery/types/derived_index.h"
#include "types/test_slot.h"

namespace orrery::types {

/// A fixture with two replicas of one collection, whose key is the letter kName.
template <typename Key, char kName>
class TwoReplicas : public testing::Test {
 protected:
  using KeyCommand = std::function<void(Key& key)>;

  TwoReplicas() {
    a_.set_observer(&index_);
    b_.set_observer(&index_);
  }

  static std::optional<causality::Event> Run(TestSlot& slot, const KeyCommand& command) {
    return slot.Run([&](storage::Transaction& transaction) {
      Key key(&transaction, 0, std::string(1, kName));
      command(key);
    });
  }
  void RunEverywhere(const KeyCommand& command) { b_.Apply(*Run(a_, command)); }
  /// Runs the commands concurrently, so neither side sees the other's.
  void RunApart(const KeyCommand& on_a, const KeyCommand& on_b) {
    const auto event_a = Run(a_, on_a);
    const auto event_b = Run(b_, on_b);
    if (event_b) a_.Apply(*event_b);
    if (event_a) b_.Apply(*event_a);
    for (const auto table : {storage::Table::kRows, storage::Table::kCounts, storage::Table::kExpiry})
      EXPECT_EQ(a_.Dump(table), b_.Dump(table));
    EXPECT_EQ(a_.replica().digest(), b_.replica().digest());
  }

  DerivedIndex index_;
  TestSlot a_{1};
  TestSlot b_{2};
};

}  // namespace orrery::types
