#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "orrery/runtime/event_loop.h"
#include "orrery/runtime/peer_links.h"
#include "orrery/runtime/random.h"
#include "orrery/runtime/stream.h"
#include "server/node/disk.h"

namespace orrery::server {

/// All that one incarnation of a node gets from outside: loops, disk, network and chance. The program
/// implements it with libuv and RocksDB, and the simulation with a virtual clock and faults. Outlives the
/// node.
class Machine {
 public:
  virtual ~Machine() = default;

  // Any thread.
  virtual size_t loop_count() const = 0;
  virtual runtime::EventLoop& loop(size_t index) = 0;
  virtual Disk& disk() = 0;

  // Before the loops run.
  virtual std::string Name() const = 0;
  virtual uint64_t RandomSeed() = 0;
  /// The id that the node takes if its disk has none.
  virtual NodeId NewNodeId() = 0;
  virtual std::unique_ptr<runtime::PeerLinks> OpenLinks(size_t loop, runtime::Random& random,
                                                        runtime::PeerTransportOptions options,
                                                        runtime::PeerEvents& events,
                                                        runtime::PeerTransportHooks hooks) = 0;

  // On the loop with this index.
  /// See LoopParts::connect.
  virtual std::unique_ptr<runtime::Stream> Connect(size_t loop, const std::string& host, uint16_t port,
                                                   runtime::StreamHandler& handler) = 0;
  /// See runtime::SideThread::Attend.
  virtual void RunAttended(size_t loop, const std::function<void()>& step, uint64_t every_us,
                           const std::function<void(bool)>& meanwhile) = 0;

  /// The node wants no more clients. On the first loop.
  virtual void StopAccepting() = 0;
  /// The node has ended, and its loops may stop. Node::end() says why. Any thread.
  virtual void Stop() = 0;
};

}  // namespace orrery::server
