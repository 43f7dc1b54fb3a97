#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace orrery {

/// Keeps some bytes alive and unchanged. Any thread may drop the last copy.
using BytesOwner = std::shared_ptr<const void>;

/// A view that keeps its bytes alive. It is for values that would take too long to copy.
struct SharedBytes {
  static SharedBytes Of(std::string bytes) {
    const auto kept = std::make_shared<const std::string>(std::move(bytes));
    return {*kept, kept};
  }

  std::string_view view;
  BytesOwner owner;
};

}  // namespace orrery
