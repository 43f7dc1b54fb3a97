#include "server/process/container_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string_view>
#include <vector>

namespace orrery::server {
namespace {

/// cgroup v1 represents "no limit" as the largest multiple of the page size.
constexpr uint64_t kNoMemoryLimit = uint64_t{1} << 60;
constexpr size_t kCoresMax = 8192;

std::vector<std::string> Split(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, separator);) parts.push_back(part);
  return parts;
}

bool Contains(const std::vector<std::string>& parts, std::string_view wanted) {
  return std::ranges::contains(parts, wanted);
}

/// Where a hierarchy of groups is mounted: `folder` shows the group `top`.
struct Mount {
  std::string top;
  std::string folder;
};

/// controller: a cgroup v1 controller, or empty for the unified v2 hierarchy.
std::optional<Mount> FindMount(const std::string& root, std::string_view controller) {
  std::ifstream in(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(in, line);) {
    // id parent device top folder options [more]... - type source options
    const std::vector<std::string> words = Split(line, ' ');
    const auto dash = std::find(words.begin(), words.end(), "-");
    if (words.size() < 5 || std::distance(dash, words.end()) < 4) continue;
    const bool fits = controller.empty() ? dash[1] == "cgroup2"
                                         : dash[1] == "cgroup" && Contains(Split(dash[3], ','), controller);
    if (fits) return Mount{words[3], words[4]};
  }
  return std::nullopt;
}

/// The group of this process in that hierarchy, as a path from the hierarchy's root.
std::string FindGroup(const std::string& root, std::string_view controller) {
  std::ifstream in(root + "/proc/self/cgroup");
  for (std::string line; std::getline(in, line);) {
    const size_t first = line.find(':');
    const size_t second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool fits =
        controller.empty() ? controllers.empty() : Contains(Split(controllers, ','), controller);
    if (fits) return line.substr(second + 1);
  }
  return "/";
}

/// The folders of the process's own group and of all visible groups above it.
std::vector<std::string> GroupFolders(const std::string& root, std::string_view controller) {
  const auto mount = FindMount(root, controller);
  if (!mount) return {};
  std::string group = FindGroup(root, controller);
  // In a container the mount may begin at its own group, while the path is the host's.
  if (mount->top != "/" && group.starts_with(mount->top)) group.erase(0, mount->top.size());
  std::vector<std::string> folders;
  for (; group.size() > 1; group.erase(group.rfind('/'))) folders.push_back(root + mount->folder + group);
  folders.push_back(root + mount->folder);
  return folders;
}

/// The numbers in a file. Empty if the file is missing or contains "max".
std::vector<double> NumbersIn(const std::string& path) {
  std::ifstream in(path);
  return {std::istream_iterator<double>(in), {}};
}

template <typename T>
void Lower(std::optional<T>* limit, T value) {
  *limit = limit->has_value() ? std::min(**limit, value) : value;
}

void AddQuota(double quota_us, double period_us, ContainerLimits* limits) {
  if (quota_us > 0 && period_us > 0) Lower(&limits->cores, quota_us / period_us);
}

void AddMemory(const std::vector<double>& numbers, ContainerLimits* limits) {
  if (numbers.empty() || numbers[0] >= static_cast<double>(kNoMemoryLimit)) return;
  Lower(&limits->memory_bytes, static_cast<uint64_t>(numbers[0]));
}

uint32_t AllowedCores() {
  cpu_set_t cores[kCoresMax / CPU_SETSIZE];
  if (sched_getaffinity(0, sizeof(cores), cores) != 0) return 1;
  return static_cast<uint32_t>(CPU_COUNT_S(sizeof(cores), cores));
}

}  // namespace

ContainerLimits ReadContainerLimits(const std::string& root) {
  ContainerLimits limits;
  for (const std::string& folder : GroupFolders(root, "")) {
    if (const auto quota = NumbersIn(folder + "/cpu.max"); quota.size() == 2)
      AddQuota(quota[0], quota[1], &limits);
    AddMemory(NumbersIn(folder + "/memory.max"), &limits);
  }
  for (const std::string& folder : GroupFolders(root, "cpu")) {
    const auto quota = NumbersIn(folder + "/cpu.cfs_quota_us");
    const auto period = NumbersIn(folder + "/cpu.cfs_period_us");
    if (!quota.empty() && !period.empty()) AddQuota(quota[0], period[0], &limits);
  }
  for (const std::string& folder : GroupFolders(root, "memory")) {
    AddMemory(NumbersIn(folder + "/memory.limit_in_bytes"), &limits);
  }
  return limits;
}

// Rounds down, because the kernel pauses a loop, and its heartbeats, whenever the CPU quota runs out.
uint32_t UsableCores(uint32_t allowed_cores, const ContainerLimits& limits) {
  const double cores = std::min<double>(allowed_cores, limits.cores.value_or(allowed_cores));
  return std::max<uint32_t>(1, static_cast<uint32_t>(cores));
}

uint32_t UsableCores() {
  return UsableCores(AllowedCores(), ReadContainerLimits());
}

uint64_t UsableMemoryBytes() {
  const uint64_t machine =
      static_cast<uint64_t>(sysconf(_SC_PHYS_PAGES)) * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  return std::min(machine, ReadContainerLimits().memory_bytes.value_or(machine));
}

}  // namespace orrery::server
