#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>

#include "orrery/runtime/uv/loop.h"

namespace orrery::runtime {

/// If a test waits this long, something hangs.
inline constexpr uint64_t kHangUs = 30'000'000;

/// Runs turns of the loop until the condition holds. Returns false if something hangs.
inline bool RunUntil(UvLoop& loop, const std::function<bool()>& condition) {
  bool hangs = false;
  const TimerId watchdog = loop.After(kHangUs, [&] { hangs = true; });
  while (!condition() && !hangs) loop.RunTurn();
  loop.Cancel(watchdog);
  return !hangs;
}

#define ASSERT_REACHED(loop, condition) \
  ASSERT_TRUE(::orrery::runtime::RunUntil((loop), [&] { return (condition); })) << "never: " #condition

}  // namespace orrery::runtime
