#include "server/config/system_check.h"

#include <sys/mman.h>
#include <sys/resource.h>

#include <cstdint>
#include <fstream>
#include <span>
#include <string_view>

#include "server/config/config.h"

namespace orrery::server {
namespace {

template <typename T>
T ReadFirst(const char* path, T otherwise) {
  std::ifstream(path) >> otherwise;
  return otherwise;
}

std::string CheckClock() {
  const auto source =
      ReadFirst<std::string>("/sys/devices/system/clocksource/clocksource0/current_clocksource", "");
  for (const std::string_view slow : {"xen", "hpet", "acpi_pm", "jiffies", "refined-jiffies"}) {
    if (source == slow)
      return "The clock '" + source +
             "' is slow to read, and a node reads it for each command. Choose a faster one of "
             "/sys/devices/system/clocksource/clocksource0/available_clocksource, such as tsc.";
  }
  return {};
}

std::string CheckOpenFiles() {
  rlimit limit{};
  const uint64_t wanted = Config().maxclients;
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_max > wanted) return {};
  return "The system allows " + std::to_string(limit.rlim_max) + " open files, which is too few for " +
         std::to_string(wanted) +
         " clients (maxclients). Raise it with 'ulimit -n', or LimitNOFILE= of the systemd unit.";
}

std::string CheckBacklog() {
  const uint32_t wanted = Config().tcp_backlog;
  const auto allowed = ReadFirst<uint32_t>("/proc/sys/net/core/somaxconn", wanted);
  if (allowed >= wanted) return {};
  return "Only " + std::to_string(allowed) +
         " connections may wait to be accepted, fewer than tcp-backlog (" + std::to_string(wanted) +
         "). Raise net.core.somaxconn with sysctl.";
}

/// Whether every word reads back the pattern that was written to it.
template <typename Pattern>
bool Holds(std::span<volatile uint64_t> words, Pattern pattern) {
  for (size_t i = 0; i < words.size(); ++i) words[i] = pattern(i);
  for (size_t i = 0; i < words.size(); ++i) {
    if (words[i] != pattern(i)) return false;
  }
  return true;
}

}  // namespace

bool CheckSystem(std::string* report) {
  struct Check {
    std::string_view name;
    std::string (*run)();
  };
  constexpr Check kChecks[] = {
      {"slow-clocksource", CheckClock}, {"open-files", CheckOpenFiles}, {"tcp-backlog", CheckBacklog}};
  bool well = true;
  for (const Check& check : kChecks) {
    const std::string problem = check.run();
    well = well && problem.empty();
    *report +=
        "[" + std::string(check.name) + "]..." + (problem.empty() ? "OK\n" : "WARNING:\n" + problem + "\n");
  }
  return well;
}

bool TestMemory(size_t megabytes, std::string* report) {
  const size_t bytes = megabytes << 20;
  void* memory = megabytes > SIZE_MAX >> 20
                     ? MAP_FAILED
                     : mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    *report = "The system does not give " + std::to_string(megabytes) + " megabytes\n";
    return false;
  }
  const std::span words(static_cast<volatile uint64_t*>(memory), bytes / sizeof(uint64_t));
  const bool holds = Holds(words, [](size_t i) { return uint64_t{i}; }) &&
                     Holds(words, [](size_t i) { return ~uint64_t{i}; }) &&
                     Holds(words, [](size_t) { return uint64_t{0x5555555555555555}; }) &&
                     Holds(words, [](size_t) { return uint64_t{0xAAAAAAAAAAAAAAAA}; }) &&
                     Holds(words, [](size_t i) { return uint64_t{i} * uint64_t{0x9E3779B97F4A7C15}; });
  munmap(memory, bytes);
  *report = holds ? "The memory passed this test. memtest86 and memtester look closer.\n"
                  : "THE MEMORY IS BROKEN: other bytes came back than were written.\n";
  return holds;
}

}  // namespace orrery::server
