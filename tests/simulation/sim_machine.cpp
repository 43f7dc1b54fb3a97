#include "simulation/sim_machine.h"

#include <utility>

#include "orrery/base/check.h"
#include "simulation/sim_node.h"

namespace orrery::simulation {

void SimLinks::Send(NodeId peer, std::string frame) {
  node_.host().Send({node_.index(), loop_}, peer, std::move(frame), node_.is_quiet());
}

size_t SimLinks::UnsentBytes(NodeId peer) const {
  return node_.host().UnsentBytes({node_.index(), loop_}, peer);
}

void SimLinks::SetPeers(const std::vector<runtime::PeerAddress>& peers) {
  std::set<NodeId> ids;
  for (const runtime::PeerAddress& peer : peers) ids.insert(peer.id);
  if (std::exchange(peers_, ids) != ids) node_.host().OnPeersChanged(node_.index());
}

void SimLinks::SetBlocked(const std::set<NodeId>& peers) {
  if (std::exchange(is_cut_, !peers.empty()) == !peers.empty()) return;
  is_cut_ ? node_.host().OnLinksCut({node_.index(), loop_}) : node_.host().OnPeersChanged(node_.index());
}

SimMachine::SimMachine(SimNode* node, size_t loops) : node_(*node) {
  for (size_t i = 0; i < loops; ++i) loops_.emplace_back(node, i);
}

uint64_t SimMachine::RandomSeed() {
  return node_.chance().Next64();
}

NodeId SimMachine::NewNodeId() {
  return node_.id();
}

std::unique_ptr<runtime::PeerLinks> SimMachine::OpenLinks(size_t index, runtime::Random& /*random*/,
                                                          runtime::PeerTransportOptions /*options*/,
                                                          runtime::PeerEvents& events,
                                                          runtime::PeerTransportHooks hooks) {
  auto opened = std::make_unique<SimLinks>(&node_, index, &events, std::move(hooks));
  links_.push_back(opened.get());
  return opened;
}

std::unique_ptr<runtime::Stream> SimMachine::Connect(size_t /*index*/, const std::string& /*host*/,
                                                     uint16_t /*port*/, runtime::StreamHandler& /*handler*/) {
  CheckFailed("a simulated node follows no other server", __FILE__, __LINE__);
}

// The other thread may wake just before the step begins, or just after it is done.
void SimMachine::RunAttended(size_t /*index*/, const std::function<void()>& step, uint64_t /*every_us*/,
                             const std::function<void(bool)>& meanwhile) {
  if (node_.chance().Below(2) == 0) meanwhile(true);
  step();
  if (node_.chance().Below(2) == 0) meanwhile(true);
}

std::optional<storage::DiskSpace> SimMachine::Measure() {
  return node_.disk_space();
}

void SimMachine::Stop() {
  node_.host().OnEnded(node_.index());
}

bool SimMachine::TakesWrites() {
  return node_.disk().takes_writes();
}

// Most reads ahead are fast. Some take long enough for other nodes to change the slot meanwhile.
std::unique_ptr<storage::RowStore> SimMachine::OpenStore(storage::RowStoreOptions options) {
  if (!options.post) return node_.disk().OpenShard();
  return node_.disk().OpenShard([this, post = std::move(options.post)](std::function<void()> task) {
    const uint64_t delay_us = 1 + node_.chance().Below(node_.chance().Below(8) == 0 ? 20'000 : 300);
    loop(0).After(delay_us + node_.read_delay_us(), [post, task = std::move(task)] { post(task); });
  });
}

Status SimMachine::MarkForReset() {
  is_marked_for_reset_ = TakesWrites();
  return is_marked_for_reset_ ? Status::Ok() : Status::IoError("simulated disk");
}

}  // namespace orrery::simulation
