#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>

#include "orrery/commands/dispatcher.h"

namespace orrery::commands {

/// An operation that visits many slots has one of these while it exists. All such operations of a dispatcher
/// share one limit for their requests in flight, because the commands of other clients queue up behind these.
class FanShare {
 public:
  static constexpr size_t kRequestsMax = 256;

  explicit FanShare(DispatchEnvironment* environment) : sharers_(environment->fan_sharers.lock()) {
    if (sharers_ == nullptr) environment->fan_sharers = sharers_ = std::make_shared<char>();
  }

  /// At least 1.
  size_t requests_max() const {
    return std::max<size_t>(kRequestsMax / static_cast<size_t>(sharers_.use_count()), 1);
  }

 private:
  std::shared_ptr<void> sharers_;  ///< not a plain counter, because an operation may outlive its dispatcher
};

}  // namespace orrery::commands
