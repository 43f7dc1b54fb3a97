#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "orrery/replication/cluster_view.h"
#include "server/config/cluster_settings.h"

namespace orrery::server {

/// What only a member itself knows about its unfinished work.
struct MemberWork {
  uint64_t view_hash = 0;  ///< see HashOfView
  uint64_t hints = 0;      ///< for homes that are alive
  uint64_t moves = 0;      ///< placements to take or to give, and slots to drop
  bool is_catching_up = false;
  bool is_stopping = false;
  bool is_disk_behind = false;  ///< it gets more writes than its disk can take

  bool operator==(const MemberWork&) const = default;
};

/// Equal on nodes that know the same ring and find the same members alive.
uint64_t HashOfView(const replication::ClusterView& view);

/// What a member tells the console of another, as JSON that only the page reads. Each part needs its own
/// rights.
struct MemberSummary {
  std::string figures;
  std::string slow_commands;
  std::string hot_keys;

  bool operator==(const MemberSummary&) const = default;
};

/// What members send each other a few times a second (docs/internals/peer-protocol.md).
struct MemberReport {
  MemberWork work;
  uint64_t sent_us = 0;        ///< on the sender's monotonic clock
  uint64_t unix_us = 0;        ///< the same moment on its wall clock
  uint64_t echoed_us = 0;      ///< sent_us of the receiver's last report; 0 if there is none
  uint64_t held_us = 0;        ///< how long ago that report arrived
  bool wants_summary = false;  ///< somebody looks at the sender's console
  std::optional<MemberSummary> summary{};
  std::optional<SettingValues> settings{};
  uint64_t disk_room = UINT64_MAX;  ///< see NodeFill; is sent only with the settings

  bool operator==(const MemberReport&) const = default;
};

std::string EncodeReport(const MemberReport& report);
/// Nothing if the bytes are malformed. Skips further fields and flags, which later versions may add.
std::optional<MemberReport> DecodeReport(std::string_view bytes);

struct LinkTiming {
  uint64_t round_trip_us = 0;  ///< includes the time that both reports have waited for their loops
  double clock_offset_us = 0;  ///< how far the peer's wall clock is ahead, give or take half the round trip
};

/// For a report that arrives now. Nothing if it echoes none of ours.
std::optional<LinkTiming> TimingOf(const MemberReport& report, uint64_t now_us, uint64_t unix_us);

}  // namespace orrery::server
