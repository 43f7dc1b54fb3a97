#pragma once

#include <cstdint>
#include <string>

namespace orrery::server {

/// This process's memory usage in bytes, according to the allocator and the operating system. Without
/// jemalloc, uses glibc's figures where available.
struct MemoryFacts {
  uint64_t allocated = 0;
  uint64_t active = 0;
  uint64_t resident = 0;
  uint64_t rss = 0;
  uint64_t purgeable = 0;  ///< freed pages that the allocator keeps
  uint64_t total_system = 0;
  std::string allocator;
};

MemoryFacts ReadMemoryFacts();
/// jemalloc's own report, or a short notice if another allocator is in use.
std::string AllocatorReport();
/// Starts or stops jemalloc's thread that returns unused memory to the system. Without it jemalloc returns
/// memory only while the program allocates, so an idle process keeps what it had at its peak. Call it after
/// Daemonize(): the thread does not survive a fork. Returns false if the allocator has no such thread.
bool SetPurgingThread(bool on);
/// Releases unused pages to the system. Returns false if the allocator cannot do that.
bool PurgeMemory();
/// The allocator keeps freed pages, because the kernel would have to zero them again. That gain is not worth
/// exceeding the budget.
bool IsWorthPurging(const MemoryFacts& memory, uint64_t budget_bytes);
/// Lets the process get new huge pages only while it is well below its budget. The kernel builds one around
/// any page in use, and so takes back the memory that a purge has freed.
void FitHugePages(const MemoryFacts& memory, uint64_t budget_bytes);

}  // namespace orrery::server
