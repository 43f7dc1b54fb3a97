#include <dlfcn.h>
#include <gtest/gtest.h>
#ifdef __x86_64__
#include <cpuid.h>
#endif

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

#ifdef __x86_64__
TEST(LogChecksumTest, LeavesTheUpperHalvesOfTheVectorRegistersUnused) {
  constexpr unsigned kHasXgetbv1 = 1U << 2;
  constexpr unsigned kUpperYmmAndZmm = 1U << 2 | 1U << 6;
  unsigned eax = 0, ebx = 0, ecx = 0, edx = 0;
  // Others need not show cleared registers as unused.
  if (!__builtin_cpu_is("intel") || !__builtin_cpu_supports("avx") ||
      __get_cpuid_count(0xd, 1, &eax, &ebx, &ecx, &edx) == 0 || (eax & kHasXgetbv1) == 0)
    GTEST_SKIP() << "this processor does not say which registers are in use";
  const std::string bytes(40'000, 'x');
  FindChecksum(RTLD_DEFAULT)(0, bytes.data(), bytes.size());
  asm volatile("xgetbv" : "=a"(eax), "=d"(edx) : "c"(1));
  EXPECT_EQ(eax & kUpperYmmAndZmm, 0U);
}
#endif

}  // namespace
}  // namespace orrery::storage
