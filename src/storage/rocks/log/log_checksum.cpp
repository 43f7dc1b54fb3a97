// RocksDB computes a CRC-32C of every byte that it logs. Debian builds it for the oldest processors, so it
// uses tables instead of the CRC instructions. The dynamic linker prefers the definition below to RocksDB's
// own. The results are the same, so nothing but speed depends on this file.
#include <isa-l/crc.h>

#include <algorithm>
#include <climits>
#include <cstddef>
#include <cstdint>

namespace rocksdb::crc32c {
namespace {

// ISA-L leaves the upper halves of the vector registers in use. On some Intel processors, each later change
// between SSE and AVX instructions then stalls the thread, and even a short memcpy makes such a change.
void ClearUpperRegisters() {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx")) asm volatile("vzeroupper");
#endif
}

}  // namespace

[[gnu::used]] uint32_t Extend(uint32_t crc, const char* bytes, size_t size) {
  auto* const data = reinterpret_cast<unsigned char*>(const_cast<char*>(bytes));  // ISA-L only reads
  for (size_t done = 0; done < size; done += INT_MAX)
    crc = ~crc32_iscsi(data + done, static_cast<int>(std::min<size_t>(size - done, INT_MAX)), ~crc);
  ClearUpperRegisters();
  return crc;
}

}  // namespace rocksdb::crc32c
