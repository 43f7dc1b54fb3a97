#include "server/program/name_keeper.h"

#include <utility>

#include "server/health/succession.h"

namespace orrery::server {
namespace {

constexpr uint64_t kNameTickUs = 500'000;

}  // namespace

NameKeeper::NameKeeper(LoopContext* context) : context_(*context) {
  Tick();
}

NameKeeper::~NameKeeper() {
  context_.loop().Cancel(timer_);
}

void NameKeeper::Tick() {
  timer_ = context_.loop().After(kNameTickUs, [this] { Tick(); });
  if (is_busy_) return;
  NodeAccess& node = context_.node();
  const std::string& name = context_.config().node_name;
  const SuccessionStep step = NextSuccessionStep(name, *node.View(), *node.Catalog());
  const auto done = [this](const Status& status) { OnDone(status); };
  is_busy_ = step.announce || step.replace;
  if (step.live_namesake)
    context_.log().Warning("cluster: the live node {} has the node-name {}, too", step.live_namesake.ToHex(),
                           name);
  if (step.announce) node.ChangeCatalog({*step.announce}, done);
  if (!step.replace) return;
  if (last_refusal_.empty())
    context_.log().Notice("cluster: taking the place of node {}, the former {}", step.replace.ToHex(), name);
  node.Operate({NodeAccess::Operation::kReplace, step.replace}, done);
}

void NameKeeper::OnDone(const Status& status) {
  is_busy_ = false;
  if (std::exchange(last_refusal_, status.message()) != status.message() && !status.ok())
    context_.log().Warning("cluster: node-name has no effect yet: {}", status.message());
}

}  // namespace orrery::server
