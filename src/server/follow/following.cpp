#include "server/follow/following.h"

#include <algorithm>

#include "server/follow/cut_over.h"
#include "server/follow/follower.h"
#include "server/follow/node_environment.h"
#include "server/follow/sweeps.h"
#include "server/scripts/script_registry.h"

namespace orrery::server {
namespace {

constexpr uint64_t kFollowTickUs = 100'000;

constexpr const char* kUnblockedForReplica =
    "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

/// Empty if the linking node's reports reach this node.
std::string_view WhyReportIsOld(const NodeAccess& node, const follow::Report& report) {
  if (node.DiskSpace().state == replication::DiskState::kFailed) return "this node's disk has failed";
  const replication::ClusterViewPtr view = node.View();
  if (2 * view->alive.size() <= view->members.size()) return "too few members are in reach";
  return view->IsAlive(report.node) ? "" : "the linking node is out of reach";
}

}  // namespace

Following::Following(LoopContext* context, Hooks hooks)
    : context_(*context),
      hooks_(std::move(hooks)),
      environment_(MakeFollowEnvironment(context, this, &hooks_)) {
  if (context_.index() != 0) return;
  follower_ = std::make_unique<follow::Follower>(environment_.get());
  timer_ = context_.loop().After(0, [this] { Tick(); });
}

Following::~Following() {
  context_.loop().Cancel(timer_);
}

const follow::Order& Following::order() {
  if (const replication::CatalogPtr& latest = context_.node().Catalog(); latest != catalog_) {
    catalog_ = latest;
    order_ = follow::ReadOrder(*catalog_);
  }
  return order_;
}

// A write must not slip in before the directive has reached the catalog.
bool Following::RefusesWrites() {
  const Config& config = context_.config();
  const bool has_directive = !config.replicaof_host.empty() && !ignores_directive_;
  return (is_active() || (order_.id == 0 && has_directive)) && config.replica_read_only;
}

follow::Report Following::CurrentReport() {
  follow::Report report = follow::ReadReport(*context_.node().Catalog(), order());
  if (report.order_time != order_.version.time) return {order_.id, order_.version.time, report.node};
  const std::string_view doubt = WhyReportIsOld(context_.node(), report);
  if (!doubt.empty()) report.error = doubt;
  for (follow::LinkStatus& link : report.links) {
    if (!doubt.empty()) link.state = follow::LinkStatus::State::kConnecting;
    link.is_verified = link.is_verified && environment_->AllMembersAreUp();
  }
  return report;
}

void Following::Begin(const follow::Address& source, bool replaces, Done done) {
  if (!context_.node().View()->Supports(kFollowingLevel))
    return done(Status::Unavailable("REPLICAOF is not available until all nodes are upgraded"));
  const uint64_t id = is_active() ? order_.id : std::max(order_.id + 1, context_.loop().WallMs());
  Give({.id = id, .source = source, .spares_own_writes = !replaces}, done);
}

// The check gives the operator an answer. Each slot checks again when a full sync begins, because clients may
// write until every node has the order.
void Following::Give(follow::Order next, const Done& done) {
  if (next.spares_own_writes && !context_.node().View()->Supports(kOwnWritesLevel)) {
    if (!is_active())
      return done(
          Status::Unavailable("Until all nodes are upgraded, only REPLICAOF <host> <port> REPLACE works. It "
                              "erases all keys and functions"));
    next.spares_own_writes = false;
  }
  const auto store = [this, next, done, known = order().version](const Status& check) {
    if (order().version != known) return done(Status::Unavailable("Another REPLICAOF has come in between"));
    if (!check.ok()) return done(check);
    context_.log().Notice("REPLICAOF: the cluster will follow {}", next.source.ToText());
    context_.node().ChangeCatalog({follow::PutOrder(next)}, done);
  };
  const bool is_checked = order_.is_active() && order_.spares_own_writes;
  next.spares_own_writes && !is_checked ? CheckOwnWrites(store) : store(Status::Ok());
}

void Following::CheckOwnWrites(const Done& done) {
  const Status refusal = Status::Refused(std::string(follow::kHasOwnWrites));
  if (!is_active() && HasOwnLibraries()) return done(refusal);
  follow::FindOwnWrites(
      environment_.get(), follow::EverySlot(), [done, refusal](const commands::ReplayResult& result) {
        if (result.verdict == follow::Verdict::kDone) return done(Status::Ok());
        if (result.verdict == follow::Verdict::kOwnWrites) return done(refusal);
        done(Status::Unavailable("Cannot tell whether the cluster has writes of its own: " + result.detail));
      });
}

// Libraries from before the last cut-over are those of the source, if it has sent a snapshot.
bool Following::HasOwnLibraries() {
  const bool has_synced =
      std::ranges::any_of(follow::ReadReport(*catalog_, order_).links, &follow::LinkStatus::has_changed_keys);
  return ScriptRegistry::HasLibraryAfter(*catalog_,
                                         has_synced ? order_.version : replication::CatalogVersion());
}

// The seals come first: they stop a linking node that does not get the catalog.
void Following::End(bool is_forced, Done done) {
  const follow::Report report = follow::ReadReport(*context_.node().Catalog(), order());
  const Status safety = follow::CheckCutOver(report.links, environment_->AllMembersAreUp());
  if (!safety.ok() && !is_forced)
    return done(Status::Unavailable(safety.message() + ". REPLICAOF NO ONE FORCE cuts over anyway"));
  if (!safety.ok()) context_.log().Warning("REPLICAOF NO ONE FORCE ignores this: {}", safety.message());
  const auto on_sealed = [this, id = order_.id,
                          finish = std::move(done)](const commands::ReplayResult& result) {
    if (result.verdict != follow::Verdict::kDone)
      return finish(Status::Unavailable("Not all slots have stopped following; try again with FORCE: " +
                                        result.detail));
    context_.log().Notice("REPLICAOF NO ONE: the cluster has stopped following");
    if (order().id != id) return finish(Status::Ok());  // a later order must stay
    context_.node().ChangeCatalog({follow::PutOrder({id})}, finish);
  };
  follow::SealSlots(environment_.get(), order_.id, follow::EverySlot(), on_sealed);
}

void Following::Tick() {
  timer_ = context_.loop().After(kFollowTickUs, [this] { Tick(); });
  const replication::ClusterViewPtr view = context_.node().View();
  const bool serves =
      view->is_compared && view->Supports(kFollowingLevel) && view->WhyNothingIsServed() == nullptr;
  if (serves && !std::exchange(has_read_directive_, true)) ApplyDirective();
  const bool refuses_writes = RefusesWrites();
  // A BLPOP that stayed blocked would take the source's elements.
  if (!std::exchange(refused_writes_, refuses_writes) && refuses_writes)
    hooks_.on_each_loop([](Following& each) { each.hooks_.fail_blocked(kUnblockedForReplica); });
  const follow::Report stored = is_active() ? follow::ReadReport(*catalog_, order_) : follow::Report();
  const std::optional<follow::Report> report = follower_->Tick(*view, follow::Order(order_), stored);
  if (report && !is_storing_) Store(follow::PutReport(*report));
}

// A forgotten line in a file must neither undo a cut-over nor replace the clients' writes.
void Following::ApplyDirective() {
  const follow::Address source{context_.config().replicaof_host, context_.config().replicaof_port};
  if (source.host.empty() || source == order().source) return;
  if (order_.id != 0 && !order_.is_directive)
    return context_.log().Warning(
        "Ignoring 'replicaof': a REPLICAOF command has overridden it. Remove the line");
  Give({.id = follow::Order::kOfDirective, .source = source, .is_directive = true, .spares_own_writes = true},
       std::bind_front(&Following::OnDirectiveGiven, this));
}

void Following::OnDirectiveGiven(const Status& status) {
  if (status.code() != StatusCode::kRefused) {
    has_read_directive_ = status.ok();
    return;
  }
  context_.log().Warning("Ignoring 'replicaof'; remove the line. {}", status.message());
  hooks_.on_each_loop([](Following& each) { each.ignores_directive_ = true; });
}

void Following::Store(replication::CatalogChange change) {
  is_storing_ = true;
  context_.node().ChangeCatalog({std::move(change)}, [this](const Status& status) {
    is_storing_ = false;
    if (!status.ok()) context_.log().Verbose("Cannot store the state of the links: {}", status.message());
  });
}

}  // namespace orrery::server
