#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/cluster.h"
#include "storage/memory_database.h"

namespace orrery::simulation {

/// Injects the faults that the options allow, again and again. Each fault ends by itself after a while.
class Nemesis {
 public:
  explicit Nemesis(Cluster* cluster);

  /// Injects these faults from now on, until Stop().
  void Start(const std::set<std::string>& faults);
  void Stop() { stopped_ = true; }
  /// Injects one fault now.
  void Strike(const std::string& fault);

 private:
  void Plan();
  void StrikeAny();
  void AimAtCommit(size_t from, size_t to, std::string_view frame);
  size_t AnyNode();
  size_t AnyMember() { return cluster_.members()[cluster_.random().Below(cluster_.members().size())]; }
  size_t AnyOther(size_t node) {
    size_t other = node;
    while (other == node && cluster_.Machines().size() > 1) other = AnyNode();
    return other;
  }
  uint64_t Duration();
  void Later(uint64_t delay_us, std::function<void()> task);
  void Partition();
  void Pair();
  void Asymmetric();
  void Flap();
  void Slow();
  void Crash(bool power);
  void Restart();
  void RestartInTurn();
  void StartWhenStopped(size_t node);
  void Standby();
  void LoseZone();
  void Pause();
  void Skew();
  void Disk();
  void Stall();
  void Tight();
  void Suspect();
  void Stranger();
  bool AllKnowOfData();
  size_t Copies();
  void Join();
  void Leave();
  void Replace();
  void Weight();
  void Image();
  void Corrupt();
  void Rot();
  void Skip();
  void Damage(size_t victim, SlotId slot, const std::function<bool(std::string_view)>& may_be,
              bool silently = false);

  Cluster& cluster_;
  std::set<std::string> faults_;
  uint64_t interval_us_;
  uint64_t steps_per_strike_ = 0;                                ///< see AimAtCommit
  std::vector<size_t> targets_;                                  ///< the next results of AnyNode
  uint64_t round_ = 0;                                           ///< counts the calls of Start()
  std::shared_ptr<const storage::MemoryDatabase::Image> image_;  ///< of the node that Image() strikes
  bool stopped_ = false;
  size_t replaced_ = 0;  ///< machines that were lost for good
  bool all_know_of_data_ = false;
};

}  // namespace orrery::simulation
