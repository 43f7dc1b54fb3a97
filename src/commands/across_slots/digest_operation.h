#pragma once

#include <cstdint>

#include "commands/across_slots/slot_fan_operation.h"

namespace orrery::commands {

/// DEBUG DIGEST: an order-independent digest of all keys and values in a database. Visits every slot that may
/// have keys.
class DigestOperation final : public SlotFanOperation {
 public:
  using SlotFanOperation::SlotFanOperation;

  void Start();

 protected:
  void Visit(SlotId slot) override;
  void AllDone() override;

 private:
  uint64_t digest_ = 0;
};

}  // namespace orrery::commands
