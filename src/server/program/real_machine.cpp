#include "server/program/real_machine.h"

#include <unistd.h>

#include <climits>
#include <utility>

#include "orrery/runtime/uv/listen_address.h"
#include "server/node/part_options.h"
#include "server/process/process.h"
#include "server/program/exposure.h"

namespace orrery::server {
namespace {

constexpr uint64_t kWaitForReportsUs = 250'000;
constexpr int kWaitsForReports = 20;

}  // namespace

RealMachine::RealMachine(ConfigStore* config, Log* log)
    : config_(*config), log_(*log), threads_(LoopCount(*config->Get())) {}

RealMachine::~RealMachine() {
  for (Threads& each : threads_) each.main.Stop();
  dump_exporter_.reset();
  backups_.reset();
  name_keeper_.reset();
  tls_reloader_.reset();
  config_.SetObserver(nullptr);
  disk_.StopBackgroundWork();
  seed_dialer_.reset();
  client_ports_.reset();
  peer_port_.reset();
  node_.reset();
  threads_.clear();
}

Status RealMachine::Open(NodeOrigin origin) {
  Status opened = OpenNode(origin);
  // Data that we need to start is damaged. The next attempt sets that file aside.
  if (opened.code() == StatusCode::kCorruption) disk_.Suspect(opened.message(), storage::Copies::kUnknown);
  return opened.ok() ? OpenPorts() : opened;
}

Status RealMachine::OpenNode(NodeOrigin origin) {
  const auto on_damage = [this](const std::string& file, const std::string& why) {
    loop(0).Post([this, file, why] { OnDamagedFile(file, why); });
  };
  if (Status s = disk_.Open(*config_.Get(), &log_, on_damage); !s.ok()) return s;
  auto node = Node::Open({this, &config_, &log_, &later_version_}, origin);
  if (!node.ok()) return node.status();
  node_ = std::move(*node);
  node_->server().StartSampling();
  return Status::Ok();
}

Status RealMachine::OpenPorts() {
  const ConfigPtr config = config_.Get();
  runtime::PeerListenerOptions options;
  options.addresses.clear();
  for (const std::string& word : config->bind) options.addresses.push_back(runtime::ParseListenAddress(word));
  options.port = config->PeerPort();
  options.tls = [this] { return config_.Get()->tls.for_peers; };
  auto opened = runtime::PeerListener::Listen(
      loop(0), options, transports_, [this](const std::string& note) { log_.Notice("peers: {}", note); });
  if (!opened.ok()) return opened.status();
  peer_port_ = std::move(*opened);
  config_.SetObserver([this](const Config& changed) {
    for (runtime::PeerTransport* transport : transports_) transport->SetSecurity(LinkSecurityOf(changed));
  });

  std::vector<runtime::UvLoop*> loops;
  for (Threads& each : threads_) loops.push_back(&each.main.loop());
  return client_ports_.emplace(std::move(loops), &config_, &log_).Listen(&node_->server());
}

NodeEnd RealMachine::Run() {
  loop(0).OnTerminate([this] { node_->server().BeginShutdown(); });
  seed_dialer_.emplace(&node_->shared(), &loop(0));
  tls_reloader_.emplace(&loop(0), &config_, &log_);
  Worker* first_worker = server().state().workers.front().get();
  if (!config_.Get()->node_name.empty()) name_keeper_.emplace(first_worker);
  backups_.emplace(first_worker);
  server().state().dump_exporter = &dump_exporter_.emplace(first_worker);
  for (size_t i = 1; i < threads_.size(); ++i) threads_[i].main.Start();
  WarnAboutOpenPorts(*config_.Get(), node_->server().AsksForPassword(), client_ports_->port(),
                     peer_port_->port(), &log_);
  log_.Notice("Ready to accept connections on port {}", client_ports_->port());
  loop(0).Run();
  return node_->end();
}

std::string RealMachine::Name() const {
  char name[HOST_NAME_MAX + 1] = {};
  return ::gethostname(name, HOST_NAME_MAX) == 0 ? name : "";
}

std::unique_ptr<runtime::PeerLinks> RealMachine::OpenLinks(size_t index, runtime::Random& random,
                                                           runtime::PeerTransportOptions options,
                                                           runtime::PeerEvents& events,
                                                           runtime::PeerTransportHooks hooks) {
  options.versions = PretendedVersions().value_or(options.versions);
  auto transport =
      std::make_unique<runtime::PeerTransport>(loop(index), random, options, events, std::move(hooks));
  transports_.push_back(transport.get());
  return transport;
}

std::unique_ptr<runtime::Stream> RealMachine::Connect(size_t index, const std::string& host, uint16_t port,
                                                      runtime::StreamHandler& handler) {
  auto connection = runtime::TcpConnection::Connect(loop(index), host, port, handler);
  if (const ConfigPtr config = config_.Get(); config->tls_replication)
    connection->StartTls(std::make_unique<runtime::TlsSession>(*config->tls.for_dialling, host));
  return connection;
}

// A single node cannot get the rows from anywhere else, so it keeps the file and reads what it can.
void RealMachine::OnDamagedFile(const std::string& file, const std::string& why) {
  if (node_->is_ending()) return;
  if (node_->shared().control->view()->ring->Homes(0).size() < 2)
    return log_.Warning("{} is damaged, and no other node has its rows: {}", file, why);
  RestartWithout(why + " in " + file, kWaitsForReports);
}

// The warm-up may find the damage before the other members have reported.
void RealMachine::RestartWithout(const std::string& damage, int waits_left) {
  if (node_->is_ending()) return;
  const NodeHealthPtr health = node_->shared().health->Latest();
  const bool has_copies = health != nullptr && health->HaveOthersAllRows();
  if (!has_copies && waits_left > 0) {
    loop(0).After(kWaitForReportsUs, [=, this] { RestartWithout(damage, waits_left - 1); });
  } else if (disk_.Suspect(damage, has_copies ? storage::Copies::kElsewhere : storage::Copies::kUnknown)) {
    node_->StartNewIncarnation("a table file is damaged: " + damage);
  }
}

}  // namespace orrery::server
