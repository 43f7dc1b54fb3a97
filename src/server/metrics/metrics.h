#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "server/metrics/figure.h"
#include "server/metrics/histogram.h"

namespace orrery::server {

/// One command's totals, for INFO commandstats and latencystats. Time is measured from reading the command
/// until its reply is ready, including the wait for the quorum.
struct CommandStats {
  Counter calls;
  Counter usec;
  Counter rejected;  ///< refused before running: arity, authentication, ...
  Counter failed;    ///< ran and answered with an error
  Histogram latency;

  /// Leaves out the histogram.
  void AddCounts(const CommandStats& other);
  void Clear();
};

/// One loop's counters. Only the loop's thread writes them. Any thread may read them, so the node's totals
/// never wait for a loop.
struct LoopMetrics {
  using Errors = std::map<std::string, uint64_t, std::less<>>;

  explicit LoopMetrics(size_t command_count = 0) : commands_by_id(command_count) {}

  Counter connections_received;
  Counter connections_rejected;
  Counter commands;
  Counter net_input_bytes;
  Counter net_output_bytes;
  Counter reads;
  Counter writes;
  Counter output_limit_closed;
  Counter query_limit_closed;
  Counter timed_out;
  Counter turns;
  Counter busy_us;              ///< processor time, up to the last tick
  Counter evicted_clients;      ///< by maxmemory-clients
  Counter blocked_clients;      ///< waiting now: WAIT, CLIENT PAUSE
  Counter pending_replies;      ///< commands currently in flight
  Counter input_buffer_bytes;   ///< of all clients, at the last tick
  Counter output_buffer_bytes;  ///< likewise
  Counter input_buffer_max;     ///< of one client, at the last tick
  Counter output_buffer_max;    ///< likewise
  Counter script_vm_bytes;      ///< Lua memory
  Counter function_vm_bytes;    ///< likewise
  Counter tracking_clients;
  Counter tracked_keys;
  Counter tracked_items;
  /// The processor time of the loop's thread, at the last tick.
  Figure<double> system_seconds;
  Figure<double> user_seconds;
  /// Per second, over the last tick.
  Figure<double> commands_rate;
  Figure<double> turns_rate;
  Figure<double> busy_us_rate;
  Figure<double> input_rate;
  Figure<double> output_rate;
  Figure<double> peer_input_rate;
  Figure<double> peer_output_rate;

  std::vector<CommandStats> commands_by_id;  ///< by CommandIndex's ids

  CommandStats& stats(size_t command_id) { return commands_by_id[command_id]; }
  /// reply: an error reply, including the leading '-'.
  void CountError(std::string_view reply);
  /// By the error's first word.
  Errors errors() const;
  /// Leaves out commands_by_id, which few callers need, and the processor time.
  void Merge(const LoopMetrics& other);
  /// For CONFIG RESETSTAT: zeroes the counters and keeps the gauges.
  void ResetCounts();

 private:
  mutable std::mutex errors_mutex_;
  Errors errors_;
};

}  // namespace orrery::server
