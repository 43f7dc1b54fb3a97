#include "server/config/eviction_settings.h"

#include <algorithm>
#include <iterator>

#include "server/config/setting_kinds.h"

namespace orrery::server {
namespace {

using replication::EvictionPolicy;
using EvictOrder = EvictionPolicy::Order;

constexpr size_t kPoliciesOfRedis7 = 8;
constexpr std::pair<std::string_view, EvictionPolicy> kPolicies[] = {
    {"volatile-lru", {EvictOrder::kLru, true}},       {"volatile-lfu", {EvictOrder::kLfu, true}},
    {"volatile-random", {EvictOrder::kRandom, true}}, {"volatile-ttl", {EvictOrder::kTtl, true}},
    {"allkeys-lru", {EvictOrder::kLru, false}},       {"allkeys-lfu", {EvictOrder::kLfu, false}},
    {"allkeys-random", {EvictOrder::kRandom, false}}, {"noeviction", {}},
    {"volatile-lrm", {EvictOrder::kLrm, true}},       {"allkeys-lrm", {EvictOrder::kLrm, false}},
};

/// The error text is that of Redis 7, which does not list the policies of Redis 8.
Setting PolicySetting() {
  const auto one_of_first = [](size_t count) {
    return OneOf<EvictionPolicy>("maxmemory-policy", &Config::maxmemory_policy,
                                 {kPolicies, kPolicies + count}, Setting::kClusterWide);
  };
  Setting setting = one_of_first(std::size(kPolicies));
  setting.parse = [any = setting.parse, listed = one_of_first(kPoliciesOfRedis7).parse](
                      std::span<const std::string> words, Config* config) {
    return any(words, config).empty() ? std::string() : listed(words, config);
  };
  return setting;
}

}  // namespace

std::vector<Setting> EvictionSettings() {
  constexpr uint32_t kShared = Setting::kClusterWide;
  return {
      Memory("maxmemory", &Config::maxmemory_bytes, 0, kShared),
      PolicySetting(),
      Number("maxmemory-samples", &Config::maxmemory_samples, 1, INT32_MAX, kShared),
      Number("lfu-log-factor", &Config::lfu_log_factor, 0, INT32_MAX, kShared),
      Number("lfu-decay-time", &Config::lfu_decay_minutes, 0, INT32_MAX, kShared),
      OneOf<std::optional<bool>>("eviction", &Config::eviction,
                                 {{"auto", std::nullopt}, {"yes", true}, {"no", false}}, kShared),
  };
}

std::string_view NameOf(const EvictionPolicy& policy) {
  return std::ranges::find(kPolicies, policy, [](const auto& named) { return named.second; })->first;
}

}  // namespace orrery::server
