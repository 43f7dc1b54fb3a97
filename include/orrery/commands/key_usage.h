#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "orrery/base/slot.h"
#include "orrery/replication/eviction_settings.h"
#include "orrery/types/chance.h"
#include "orrery/types/key_census.h"
#include "orrery/types/key_view.h"

namespace orrery::commands {

/// When and how often the keys were used that one loop coordinates. It lives in memory only, so reads write
/// nothing. There may be more keys than fit: the least valuable entries then make room, and their keys count
/// as unused since their last write. Used on its loop.
class KeyUsage {
 public:
  struct Use {
    uint64_t ms = 0;        ///< since the epoch
    uint8_t frequency = 0;  ///< Redis's logarithmic counter
  };
  /// The frequency of a new key.
  static constexpr uint8_t kFirstFrequency = 5;

  /// The census must outlive this object.
  KeyUsage(const types::KeyCensus* census, size_t bytes_max) : census_(*census), bytes_max_(bytes_max) {}

  /// Without an evicting policy, it frees all memory, and only Configure and settings may be called.
  void Configure(const replication::EvictionSettings& settings);
  const replication::EvictionSettings& settings() const { return settings_; }
  bool counts_frequency() const { return settings_.policy.order == replication::EvictionPolicy::Order::kLfu; }
  /// See replication::VictimSource.
  void SetCoordinated(SlotId slot, bool is_ours, uint64_t since_ms);

  // A key is named by its storage::KeyPrefix, or by any of its row keys.

  /// Notes that a command has used the key.
  void Touch(SlotId slot, std::string_view key_prefix, uint64_t now_ms, bool is_write);
  void Set(SlotId slot, std::string_view key_prefix, const Use& use);
  void Forget(SlotId slot, std::string_view key_prefix);
  /// The frequency has decayed until now_ms.
  std::optional<Use> Find(SlotId slot, std::string_view key_prefix, uint64_t now_ms) const;
  /// Like Find, but makes a guess for a key without an entry.
  Use Of(const types::KeyView& key, SlotId slot, uint64_t now_ms) const;
  /// Orders uses by recency or by frequency, as the policy says.
  uint64_t Worth(const Use& use) const;

 private:
  struct Entry {
    uint64_t id = 0;  ///< 0: free
    uint64_t ms : 56 = 0;
    uint64_t frequency : 8 = 0;
  };
  /// A set-associative table: an id may be in any of the kWays entries of its set.
  struct Slot {
    std::vector<Entry> entries;
    uint64_t ours_since_ms = 0;
  };
  static constexpr size_t kWays = 8;

  static size_t SetOf(const Slot& slot, uint64_t id);
  static std::optional<size_t> IndexOf(const Slot& slot, uint64_t id);
  Use Decayed(Use use, uint64_t now_ms) const;
  Entry& MakeRoom(SlotId slot, uint64_t id, uint64_t now_ms);
  void Grow(Slot* slot);

  const types::KeyCensus& census_;
  const size_t bytes_max_;
  replication::EvictionSettings settings_;
  types::Chance chance_{0};
  std::vector<Slot> slots_;
  size_t entries_ = 0;  ///< of all slots, free ones included
};

}  // namespace orrery::commands
