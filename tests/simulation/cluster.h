#pragma once

#include <array>
#include <bitset>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "orrery/ring/ring.h"
#include "simulation/history.h"
#include "simulation/network.h"
#include "simulation/options.h"
#include "simulation/sim_node.h"

namespace orrery::simulation {

/// Receives the events of a cluster. The checkers implement it.
class ClusterWatcher {
 public:
  virtual ~ClusterWatcher() = default;
  /// Called at the end of a turn that has changed something.
  virtual void BeforeCommit(Port port) = 0;
  virtual void AfterTurn(Port port) = 0;
  virtual void OnExecution(size_t node, const Execution& execution) = 0;
  virtual void OnSend(size_t node, NodeId to, std::string_view frame) = 0;
  /// Called just before a process ends.
  virtual void BeforeCrash(size_t node) = 0;
  virtual void AfterStart(size_t node) = 0;
  /// Called when the machine is lost for good, or when no node relies on its data any more.
  virtual void OnDiskGone(size_t node) = 0;
  /// Called when the node has left the cluster and handed over all its data.
  virtual void OnLeft(size_t node) = 0;
};

/// Any number of nodes under one virtual clock and one random source. Each node has its own view of the
/// members, of which ones are alive, and of the ring. The first failure stops the simulation.
class Cluster final : private NetworkUser, private NodeHost {
 public:
  explicit Cluster(const Options& options);
  ~Cluster() override;

  void SetWatcher(ClusterWatcher* watcher) { watcher_ = watcher; }
  /// REQUIRES: called before Start().
  void SetListener(RequestListener* listener) { listener_ = listener; }
  using FrameTap = std::function<void(size_t from, size_t to, std::string_view frame)>;
  /// The tap sees each frame as it arrives.
  void SetFrameTap(FrameTap tap) { tap_ = std::move(tap); }
  /// Starts all nodes at random times, each with some of the others as seeds.
  void Start();
  /// Runs one step of the scheduler. False if a checker has failed or no task is left.
  bool Step();

  const Options& options() const { return options_; }
  Scheduler& scheduler() { return scheduler_; }
  runtime::Random& random() { return random_; }
  Network& network() { return network_; }
  /// The number of machines, spare ones included.
  size_t size() const { return nodes_.size(); }
  /// The nodes that are members or are about to join, in order.
  const std::vector<size_t>& members() const { return members_; }
  bool IsMember(size_t node) const;
  /// The members, and the nodes that are leaving but have not left yet.
  std::vector<size_t> Machines() const;
  /// Whether clients may use the node: it was there from the start, has seeds to join by, or knows the
  /// founders.
  bool IsServing(size_t node);
  /// Whether the node knows that the cluster holds data, and which members were there at that time.
  bool KnowsFounders(size_t node);
  SimNode& node(size_t index) { return *nodes_[index]; }
  /// The ring of the first member that is up. In a cluster at rest, all members have the same one.
  const ring::Ring& ring();
  /// The owners of the slot's placements, and the fallbacks, according to the first member that is up.
  std::vector<NodeId> Homes(SlotId slot);
  std::vector<NodeId> Fallbacks(SlotId slot);
  /// False for slots that this run leaves out so that fewer placements move.
  bool HasHomes(SlotId slot) const { return options_.whole_ring || kept_slots_[slot]; }
  size_t IndexOf(NodeId id) const;
  /// The slot's keys, one of each kind in turn: a{..} b{..} ... a1{..} b1{..} ...
  std::vector<std::string> KeysOf(SlotId slot) const;
  const std::vector<SlotId>& slots() const { return slots_; }

  /// Why the nodes have not met yet; empty if they have: all are up, agree on the members, and see all of
  /// them alive.
  std::string NotMet();
  /// All nodes have met and clients arrive. From now on every ring counts.
  void SetFounded() { founded_ = true; }
  bool founded() const { return founded_; }
  /// Why ownership is not settled yet; empty if it is: all nodes agree on the owners of all placements, and
  /// no transfer is under way.
  std::string NotSettled();

  // Injecting and healing faults.
  /// Starts a spare machine that has this seed and asks to join. Does nothing if the machine is already up or
  /// the cluster does not know yet that it holds data.
  void StartStranger(size_t seed);
  void StopStranger();

  // Operators' actions on a cluster that holds data. They do nothing if the cluster cannot grant them now.
  /// A spare machine joins, either by its seeds or because a member is told about it (CLUSTER MEET). False if
  /// there is no spare machine.
  bool Join();
  /// The member hands over its data. Its process is stopped once it has left.
  void Leave(size_t node);
  /// The member's machine is lost with its disk. A spare machine joins, and other members are told to replace
  /// or forget the lost one. comes_back: the machine was not lost after all, and starts again after its
  /// removal. False if this is not possible now.
  bool Replace(size_t node, bool comes_back);
  /// The number of members with a share of the data, not counting `except`.
  size_t Sharing(size_t except) const;
  /// Why the membership is not settled yet; empty if it is: no node is still leaving or still to be removed.
  std::string Unsettled() const;
  void StartNode(size_t node);
  void CrashNode(size_t node, size_t unsynced_to_keep, uint64_t noticed_within_us);
  /// The node's disk right after its first start: it has a node id and knows no other node. REQUIRES: the
  /// node has been started.
  const storage::MemoryDatabase::Image& first_image(size_t node) const { return *first_images_.at(node); }
  /// REQUIRES: the node is down.
  void RestoreImage(size_t node, const storage::MemoryDatabase::Image& image);
  void PauseNode(size_t node);
  void ResumeNode(size_t node);
  void SetBlocked(size_t from, size_t to, bool blocked);
  /// Ends all faults.
  void Heal();

  /// Ends the run with a failure. Only the first failure counts.
  void Fail(const std::string& what);
  const std::string& failure() const { return failure_; }
  /// Ends the run early without a failure, because the checkers cannot judge the rest of it.
  void Finish(const std::string& why);
  bool finished() const { return finished_; }
  /// Adds an event to the run's digest and to the trace. Builds the text only if the run is traced.
  template <typename Text>
  void Note(const char* kind, uint64_t a, uint64_t b, const Text& text) {
    Mix(kind[0] + a * 31 + b * 1009);
    if (options_.trace) Trace(kind, text());
  }
  const std::deque<std::string>& trace() const { return trace_; }
  uint64_t digest() const { return digest_; }

 private:
  // NetworkUser
  bool IsResponsive(Port port) const override;
  bool Dials(Port from, Port to) const override;
  bool IsOwnLink(Port port, Port peer) const override;
  void RunOn(Port port, bool quiet, std::function<void()> task) override;
  void LinkUp(Port port, Port peer) override;
  void LinkDown(Port port, Port peer) override;
  void Deliver(Port port, Port peer, std::string_view frame) override;
  // NodeHost
  std::shared_ptr<const ring::Ring> RingOf(const std::vector<ring::RingMember>& members, uint8_t n) override;
  void Send(Port from, NodeId to, std::string frame, bool quiet) override;
  size_t UnsentBytes(Port from, NodeId to) override;
  void OnPeersChanged(size_t node) override;
  void OnLinksCut(Port port) override { network_.PortGone(port); }
  void OnEnded(size_t node) override;
  void OnView(size_t node, const replication::ClusterView& view) override;
  void OnExecution(size_t node, const Execution& execution) override;
  void BeforeCommit(Port port) override;
  void AfterTurn(Port port) override;
  RequestListener* listener() override { return listener_; }
  void OnLog(size_t node, const std::string& text) override;

  /// The port of the node that gets what `from` sends. None if the node is down.
  std::optional<Port> PortFacing(Port from, NodeId to) const;
  void Mix(uint64_t value);
  void Trace(const char* kind, const std::string& text);
  void ChooseSlots();
  void ChooseSeeds();
  void RemoveGone(size_t node, bool comes_back);
  void SeeThatItJoins(size_t node);
  void MeetIfNoneBelongs(size_t index, size_t other);
  std::vector<size_t> Joined();
  bool IsKnown(size_t node);
  void StopWhenLeft(size_t node);
  void MakeRoomForPlacements();
  void ComeBack(size_t node);
  void StartUntilItWorks(size_t node);

  Options options_;
  Scheduler scheduler_;
  runtime::SeededRandom random_;
  Network network_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  std::map<size_t, std::shared_ptr<const storage::MemoryDatabase::Image>> first_images_;
  std::shared_ptr<const ring::Ring> last_ring_;
  std::bitset<kSlotCount> kept_slots_;
  std::map<std::shared_ptr<const ring::Ring>, std::shared_ptr<const ring::Ring>> parts_of_rings_;
  std::vector<SlotId> slots_;
  std::vector<std::string> tags_;
  bool founded_ = false;
  bool healed_ = false;
  std::vector<size_t> members_;
  std::set<size_t> leaving_;
  std::set<size_t> gone_;           ///< lost for good, but not removed yet
  std::set<size_t> unwanted_;       ///< removed, but running again
  std::set<size_t> off_;            ///< switched off for good
  std::set<size_t> aware_of_data_;  ///< as far as StartStranger has seen
  std::set<size_t> wanted_back_;    ///< were still shutting down when everything healed
  size_t used_ = 0;                 ///< machines that are or were members; the next one is spare
  ClusterWatcher* watcher_ = nullptr;
  RequestListener* listener_ = nullptr;
  FrameTap tap_;
  std::string failure_;
  bool finished_ = false;
  std::deque<std::string> trace_;
  uint64_t digest_ = 0;
};

/// The name of a node in traces, for example "n3".
std::string NodeName(size_t node);

}  // namespace orrery::simulation
