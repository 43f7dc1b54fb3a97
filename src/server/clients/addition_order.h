#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <unordered_map>

#include "orrery/base/slot.h"
#include "orrery/commands/command.h"
#include "orrery/replication/request.h"
#include "server/ports/command_runner.h"

namespace orrery::server {

/// Keeps one client's additions from overtaking its earlier stores (PipelineRole). Otherwise a worker could
/// pop a job that is not stored yet. An addition is delayed until these stores have their replies, and so are
/// the later commands of its slot. All others pass it, so a pipeline of many jobs waits only once.
class AdditionOrder {
 public:
  struct Delayed {
    uint64_t number = 0;  ///< of its reply
    const commands::CommandSpec* spec = nullptr;
    replication::Arguments args;
    Caller caller;
  };

  /// Returns whether later additions wait for the store. If so, call OnStoreEnded at its reply.
  bool OnStoreBegun(const commands::CommandSpec& spec, commands::Args args) {
    if (has_delayed() && HasOnlyTaggedKeys(spec, args)) return false;
    ++latest_stores_;
    return true;
  }
  void OnStoreEnded(uint64_t number) { --(has_delayed() ? StoresWith(number) : latest_stores_); }

  bool has_delayed() const { return line_ != nullptr; }
  bool MustDelayAddition(const commands::CommandSpec& spec, commands::Args args) const {
    return (latest_stores_ > 0 || has_delayed()) && !HasOnlyTaggedKeys(spec, args);
  }
  bool MustDelayOther(const commands::CommandSpec& spec, commands::Args args) const {
    return has_delayed() && UsesADelayedSlot(spec, args);
  }
  void DelayAddition(Delayed command);
  void DelayOther(Delayed command);

  /// The next command that may start. REQUIRES: has_delayed().
  std::optional<Delayed> TakeDue();

 private:
  /// Stops a delayed addition, and all after it, until the stores since the gate before have ended.
  struct Gate {
    uint64_t number = 0;  ///< of the addition
    size_t stores = 0;
  };
  struct Line {
    std::deque<Delayed> commands;
    std::deque<Gate> gates;
    std::unordered_map<SlotId, size_t> keys_in;  ///< of the commands
  };

  static bool HasOnlyTaggedKeys(const commands::CommandSpec& spec, commands::Args args);
  size_t& StoresWith(uint64_t number);
  bool UsesADelayedSlot(const commands::CommandSpec& spec, commands::Args args) const;

  size_t latest_stores_ = 0;    ///< in flight, and after the last gate
  std::unique_ptr<Line> line_;  ///< null while nothing is delayed
};

}  // namespace orrery::server
