#pragma once

#include <cstdint>

namespace orrery::replication {

/// Stops the use of a shortcut that fails too often. Its owner replaces it every few seconds. Pure.
class FailureQuota {
 public:
  void OnUse() { ++uses_; }
  void OnFailure() { ++failures_; }
  bool has_failures() const { return failures_ > 0; }
  bool is_spent() const { return failures_ >= kFailuresMin + uses_ / kUsesPerFailure; }

 private:
  static constexpr uint64_t kFailuresMin = 32;
  static constexpr uint64_t kUsesPerFailure = 16;

  uint64_t uses_ = 0;
  uint64_t failures_ = 0;
};

}  // namespace orrery::replication
