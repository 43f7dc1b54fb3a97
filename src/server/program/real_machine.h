#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "orrery/runtime/side_thread.h"
#include "orrery/runtime/uv/loop_thread.h"
#include "orrery/runtime/uv/peer_listener.h"
#include "orrery/runtime/uv/peer_transport.h"
#include "server/export/backups.h"
#include "server/node/node.h"
#include "server/program/client_ports.h"
#include "server/program/later_version.h"
#include "server/program/name_keeper.h"
#include "server/program/rocks_disk.h"
#include "server/program/seed_dialer.h"
#include "server/program/tls_reloader.h"

namespace orrery::server {

/// Runs one incarnation of a node on threads, libuv and RocksDB. Create, run and destroy it on the main
/// thread, which becomes the first loop.
class RealMachine final : private Machine {
 public:
  RealMachine(ConfigStore* config, Log* log);
  ~RealMachine() override;

  /// Opens the disk and the node, and binds the ports. After an error, only destroy the machine.
  Status Open(NodeOrigin origin);
  /// Serves until the node is shut down (SIGTERM, SIGINT, SHUTDOWN), is reset, or needs a new incarnation.
  NodeEnd Run();
  /// After Open.
  Server& server() { return node_->server(); }
  /// After Run: the origin of the next node in this process.
  NodeOrigin next_origin() const { return node_->next_origin(); }

 private:
  struct Threads {
    runtime::LoopThread main;
    runtime::SideThread side;
  };

  // Machine
  size_t loop_count() const override { return threads_.size(); }
  runtime::UvLoop& loop(size_t index) override { return threads_[index].main.loop(); }
  Disk& disk() override { return disk_; }
  std::string Name() const override;
  uint64_t RandomSeed() override { return runtime::SystemSeed(); }
  NodeId NewNodeId() override { return {runtime::SystemSeed() | 1}; }
  std::unique_ptr<runtime::PeerLinks> OpenLinks(size_t index, runtime::Random& random,
                                                runtime::PeerTransportOptions options,
                                                runtime::PeerEvents& events,
                                                runtime::PeerTransportHooks hooks) override;
  std::unique_ptr<runtime::Stream> Connect(size_t index, const std::string& host, uint16_t port,
                                           runtime::StreamHandler& handler) override;
  void RunAttended(size_t index, const std::function<void()>& step, uint64_t every_us,
                   const std::function<void(bool)>& meanwhile) override {
    threads_[index].side.Attend(step, every_us, meanwhile);
  }
  void StopAccepting() override { client_ports_->Close(); }
  void Stop() override { loop(0).Stop(); }

  Status OpenNode(NodeOrigin origin);
  Status OpenPorts();
  void OnDamagedFile(const std::string& file, const std::string& why);
  void RestartWithout(const std::string& damage, int waits_left);

  ConfigStore& config_;
  Log& log_;
  RocksDisk disk_;
  std::vector<Threads> threads_;  ///< by loop
  LaterVersion later_version_;
  std::unique_ptr<Node> node_;
  std::vector<runtime::PeerTransport*> transports_;
  std::unique_ptr<runtime::PeerListener> peer_port_;
  std::optional<ClientPorts> client_ports_;
  std::optional<SeedDialer> seed_dialer_;
  std::optional<TlsReloader> tls_reloader_;
  std::optional<NameKeeper> name_keeper_;
  std::optional<Backups> backups_;
  std::optional<FileExporter> dump_exporter_;
};

}  // namespace orrery::server
