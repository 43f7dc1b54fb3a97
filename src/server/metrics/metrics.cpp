#include "server/metrics/metrics.h"

#include <algorithm>

namespace orrery::server {
namespace {

/// Keeps a hostile stream of distinct error codes from growing the table. Redis has the same limit.
constexpr size_t kErrorKindsMax = 128;

constexpr Counter LoopMetrics::* kEventCounters[] = {&LoopMetrics::connections_received,
                                                     &LoopMetrics::connections_rejected,
                                                     &LoopMetrics::commands,
                                                     &LoopMetrics::net_input_bytes,
                                                     &LoopMetrics::net_output_bytes,
                                                     &LoopMetrics::reads,
                                                     &LoopMetrics::writes,
                                                     &LoopMetrics::output_limit_closed,
                                                     &LoopMetrics::query_limit_closed,
                                                     &LoopMetrics::timed_out,
                                                     &LoopMetrics::turns,
                                                     &LoopMetrics::busy_us,
                                                     &LoopMetrics::evicted_clients};
constexpr Counter LoopMetrics::* kGauges[] = {
    &LoopMetrics::blocked_clients,     &LoopMetrics::pending_replies, &LoopMetrics::input_buffer_bytes,
    &LoopMetrics::output_buffer_bytes, &LoopMetrics::script_vm_bytes, &LoopMetrics::function_vm_bytes,
    &LoopMetrics::tracking_clients,    &LoopMetrics::tracked_keys,    &LoopMetrics::tracked_items};
constexpr Counter LoopMetrics::* kPeaks[] = {&LoopMetrics::input_buffer_max, &LoopMetrics::output_buffer_max};
constexpr Figure<double> LoopMetrics::* kRates[] = {
    &LoopMetrics::commands_rate,   &LoopMetrics::input_rate,       &LoopMetrics::output_rate,
    &LoopMetrics::peer_input_rate, &LoopMetrics::peer_output_rate, &LoopMetrics::turns_rate,
    &LoopMetrics::busy_us_rate};

}  // namespace

void CommandStats::AddCounts(const CommandStats& other) {
  calls += other.calls;
  usec += other.usec;
  rejected += other.rejected;
  failed += other.failed;
}

void CommandStats::Clear() {
  calls = usec = rejected = failed = 0;
  latency.Clear();
}

void LoopMetrics::CountError(std::string_view reply) {
  reply.remove_prefix(1);
  const std::string_view word = reply.substr(0, std::min(reply.find(' '), reply.find('\r')));
  const std::lock_guard lock(errors_mutex_);
  const auto found = errors_.find(word);
  if (found != errors_.end()) {
    ++found->second;
  } else if (errors_.size() < kErrorKindsMax) {
    errors_.emplace(word, 1);
  }
}

LoopMetrics::Errors LoopMetrics::errors() const {
  const std::lock_guard lock(errors_mutex_);
  return errors_;
}

void LoopMetrics::Merge(const LoopMetrics& other) {
  for (const auto member : kEventCounters) this->*member += other.*member;
  for (const auto member : kGauges) this->*member += other.*member;
  for (const auto member : kRates) this->*member += other.*member;
  for (const auto member : kPeaks) this->*member = std::max<uint64_t>(this->*member, other.*member);
  const std::scoped_lock lock(errors_mutex_, other.errors_mutex_);
  for (const auto& [word, count] : other.errors_) errors_[word] += count;
}

void LoopMetrics::ResetCounts() {
  for (const auto member : kEventCounters) this->*member = 0;
  for (const auto member : kRates) this->*member = 0;
  for (CommandStats& stats : commands_by_id) stats.Clear();
  const std::lock_guard lock(errors_mutex_);
  errors_.clear();
}

}  // namespace orrery::server
