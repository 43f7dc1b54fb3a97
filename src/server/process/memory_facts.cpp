#include "server/process/memory_facts.h"

#include <malloc.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cstddef>
#include <cstdio>

// Weak, so that programs that run with another allocator (the sanitizers' own, for example) need no jemalloc.
extern "C" {
__attribute__((weak)) int mallctl(const char* name, void* old, size_t* old_size, void* value,
                                  size_t value_size);
__attribute__((weak)) void malloc_stats_print(void (*write)(void*, const char*), void* opaque,
                                              const char* options);
}

namespace orrery::server {
namespace {

bool HasJemalloc() {
  return mallctl != nullptr;
}

// In the names of jemalloc's controls, 4096 means all arenas (MALLCTL_ARENAS_ALL).
uint64_t Statistic(const char* name) {
  size_t value = 0;
  size_t size = sizeof(value);
  return mallctl(name, &value, &size, nullptr, 0) == 0 ? value : 0;
}

void RefreshStatistics() {
  uint64_t epoch = 1;
  size_t size = sizeof(epoch);
  mallctl("epoch", &epoch, &size, &epoch, size);
}

std::string JemallocName() {
  const char* version = nullptr;
  size_t size = sizeof(version);
  if (mallctl("version", &version, &size, nullptr, 0) != 0) return "jemalloc";
  const std::string text = version;
  return "jemalloc-" + text.substr(0, text.find('-'));
}

uint64_t ResidentSetBytes() {
  std::FILE* file = std::fopen("/proc/self/statm", "re");
  if (file == nullptr) return 0;
  unsigned long total = 0;
  unsigned long resident = 0;
  const int read = std::fscanf(file, "%lu %lu", &total, &resident);
  std::fclose(file);
  return read == 2 ? resident * static_cast<uint64_t>(sysconf(_SC_PAGESIZE)) : 0;
}

}  // namespace

MemoryFacts ReadMemoryFacts() {
  MemoryFacts facts;
  facts.rss = ResidentSetBytes();
  facts.total_system =
      static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  if (HasJemalloc()) {
    RefreshStatistics();
    facts.allocated = Statistic("stats.allocated");
    facts.active = Statistic("stats.active");
    facts.resident = Statistic("stats.resident");
    facts.purgeable = Statistic("stats.arenas.4096.pdirty") * Statistic("arenas.page");
    facts.allocator = JemallocName();
    return facts;
  }
  const struct mallinfo2 info = mallinfo2();
  facts.allocated = info.uordblks + info.hblkhd;
  facts.active = info.arena + info.hblkhd;
  facts.resident = facts.rss;
  facts.allocator = "libc";
  return facts;
}

std::string AllocatorReport() {
  if (malloc_stats_print == nullptr) return "Stats not supported for the current allocator";
  std::string report;
  malloc_stats_print([](void* out, const char* text) { *static_cast<std::string*>(out) += text; }, &report,
                     nullptr);
  return report;
}

bool SetPurgingThread(bool on) {
  if (!HasJemalloc()) return false;
  size_t one = 1;  // enough; the default is one for each core
  return mallctl("max_background_threads", nullptr, nullptr, &one, sizeof(one)) == 0 &&
         mallctl("background_thread", nullptr, nullptr, &on, sizeof(on)) == 0;
}

bool PurgeMemory() {
  if (!HasJemalloc()) return malloc_trim(0) >= 0;
  return mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0) == 0;
}

bool IsWorthPurging(const MemoryFacts& memory, uint64_t budget_bytes) {
  constexpr uint64_t kPurgedBytesMin = uint64_t{16} << 20;
  return memory.rss > budget_bytes && memory.purgeable >= kPurgedBytesMin;
}

void FitHugePages(const MemoryFacts& memory, uint64_t budget_bytes) {
  static const bool were_allowed = prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) == 0;
  const bool is_near_budget = memory.rss > budget_bytes - budget_bytes / 4;
  if (were_allowed) prctl(PR_SET_THP_DISABLE, is_near_budget ? 1UL : 0UL, 0UL, 0UL, 0UL);
}

}  // namespace orrery::server
