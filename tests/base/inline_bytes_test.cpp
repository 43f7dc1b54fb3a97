#include "orrery/base/inline_bytes.h"

#include <gtest/gtest.h>

#include <string>

namespace orrery {
namespace {

TEST(InlineBytesTest, CopiesOfAnyLengthHaveTheirOwnBytes) {
  InlineBytes assigned;
  for (size_t size = 300; size > 0; --size) {
    const std::string text(size, static_cast<char>(size));
    InlineBytes bytes;
    text.copy(bytes.Reset(size), size);
    const InlineBytes copy = bytes;
    assigned = bytes;
    *bytes.Reset(size) = static_cast<char>(size + 1);
    EXPECT_EQ(copy.view(), text);
    EXPECT_EQ(assigned.view(), text);
  }
}

}  // namespace
}  // namespace orrery
