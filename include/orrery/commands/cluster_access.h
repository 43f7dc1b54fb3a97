#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "orrery/base/feature_level.h"
#include "orrery/replication/survey_result.h"

namespace orrery::commands {

using replication::KeySurvey;
using replication::RunningFlush;
using replication::SurveyQuery;

/// The node services that multi-slot commands need besides single-slot requests. One per loop, used on its
/// thread. Must outlive the Dispatcher.
class ClusterAccess {
 public:
  virtual ~ClusterAccess() = default;

  /// Queries every loop of every member in parallel. Calls done exactly once, on this loop, after SurveyKeys
  /// has returned and within the cluster's timeout. A node that does not answer makes the result less
  /// certain, but causes no error.
  virtual void SurveyKeys(const SurveyQuery& query, std::function<void(const KeySurvey&)> done) = 0;

  /// Makes surveys report a flush, until the caller drops the result. Null in a transaction, which must not
  /// wait for a flush that may need its slots.
  virtual std::shared_ptr<const RunningFlush> BeginFlush(std::optional<uint8_t> /*db*/) { return nullptr; }

  /// The slots that this node does not coordinate now.
  virtual std::bitset<kSlotCount> ForeignSlots() { return {}; }

  /// The lowest feature level among the members.
  virtual uint32_t FeatureLevel() { return kCurrentFeatureLevel; }

  /// Runs a step that handles this many bytes, and returns when it is done. However long that takes, the node
  /// keeps sending heartbeats, so the step must not touch anything that other code may use meanwhile.
  virtual void RunStep(size_t /*bytes*/, const std::function<void()>& step) { step(); }

  /// Runs the task on this loop, later.
  virtual void Post(std::function<void()> task) = 0;

  /// Runs the task once on this loop, after at least `ms` milliseconds. Returns a nonzero timer id.
  virtual uint64_t StartTimer(uint64_t ms, std::function<void()> task) = 0;
  /// Cancels the timer. Does nothing if it has already fired.
  virtual void StopTimer(uint64_t id) = 0;
  /// Milliseconds since the epoch. Comparable between nodes.
  virtual uint64_t WallMs() = 0;
};

}  // namespace orrery::commands
