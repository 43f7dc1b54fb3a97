#include <dlfcn.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>

namespace orrery::storage {
namespace {

auto FindChecksum(void* scope) {
  using Extend = uint32_t (*)(uint32_t crc, const char* bytes, size_t size);
  return reinterpret_cast<Extend>(dlsym(scope, "_ZN7rocksdb6crc32c6ExtendEjPKcm"));
}

TEST(LogChecksumTest, ReplacesThatOfRocksDbAndGivesTheSameResults) {
  const auto ours = FindChecksum(RTLD_DEFAULT);
  const auto theirs = FindChecksum(RTLD_NEXT);
  ASSERT_NE(theirs, nullptr);
  ASSERT_NE(ours, theirs);
  std::mt19937 random(1);
  std::string bytes(40'000, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  uint32_t crc = 0;
  for (size_t size = 0; size < bytes.size() - 64; size += 1 + size / 500) {
    const char* const start = &bytes[random() % 64];
    const uint32_t next = theirs(crc, start, size);
    ASSERT_EQ(ours(crc, start, size), next) << size;
    crc = next;
  }
}

}  // namespace
}  // namespace orrery::storage
