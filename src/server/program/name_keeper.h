#pragma once

#include "server/context/loop_context.h"

namespace orrery::server {

/// Carries out the SuccessionSteps of a node that has a `node-name`. Used on the context's loop.
class NameKeeper {
 public:
  explicit NameKeeper(LoopContext* context);
  ~NameKeeper();
  NameKeeper(const NameKeeper&) = delete;
  NameKeeper& operator=(const NameKeeper&) = delete;

 private:
  void Tick();
  void OnDone(const Status& status);

  LoopContext& context_;
  runtime::TimerId timer_ = runtime::kNoTimer;
  bool is_busy_ = false;
  std::string last_refusal_;
};

}  // namespace orrery::server
