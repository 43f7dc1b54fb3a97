#include "server/program/seed_dialer.h"

#include <utility>

namespace orrery::server {
namespace {

constexpr uint64_t kSeedTickUs = 1'000'000;
constexpr uint64_t kTicksPerLookupAtRest = 10;

}  // namespace

SeedDialer::SeedDialer(NodeShared* shared, runtime::UvLoop* first_loop)
    : shared_(*shared), loop_(*first_loop) {
  for (const std::string& name : shared_.control->SeedNames()) {
    names_[name].lookup = std::make_unique<runtime::HostLookup>(
        loop_, name, [this, name](auto hosts) { OnResolved(name, std::move(hosts)); });
  }
  Tick();
}

SeedDialer::~SeedDialer() {
  loop_.Cancel(timer_);
}

void SeedDialer::Tick() {
  if (ticks_++ % kTicksPerLookupAtRest == 0 || !IsAtRest()) {
    for (auto& [text, name] : names_) name.lookup->Start();
  }
  Dial();
  timer_ = loop_.After(kSeedTickUs, [this] { Tick(); });
}

// A member that seems down may have come back under another address.
bool SeedDialer::IsAtRest() const {
  const replication::ClusterView& view = *shared_.control->view();
  return view.is_compared && !view.awaits_meeting && view.alive.size() >= view.members.size();
}

// A failed lookup says nothing about the nodes, so the name keeps its last addresses.
void SeedDialer::OnResolved(const std::string& name, Result<std::set<std::string>> hosts) {
  const bool failed_before = std::exchange(names_[name].fails, !hosts.ok());
  if (hosts.ok()) {
    shared_.control->OnResolved(name, std::move(*hosts));
    Dial();
  } else if (!failed_before) {
    shared_.log->Notice("peers: {}", hosts.status().message());
  }
}

void SeedDialer::Dial() {
  const auto before = std::exchange(dialled_, shared_.control->SeedsToDial());
  if (before.empty() && dialled_.empty()) return;
  shared_.OnEachLoop([before, wanted = dialled_](NodeLoop& each) {
    for (const auto& address : before) {
      if (!wanted.contains(address)) each.links().StopDialing(address.first, address.second);
    }
    for (const auto& [host, port] : wanted) each.links().Dial(host, port);
  });
}

}  // namespace orrery::server
