#include "server/node/health_watch.h"

#include <algorithm>
#include <utility>

#include "server/console/member_summary.h"
#include "server/node/node_loop.h"

namespace orrery::server {
namespace {

constexpr uint64_t kReportIntervalUs = 250'000;
/// Every second report may have a summary.
constexpr uint64_t kSummaryIntervalUs = 400'000;
/// A peer for which more than this waits on one link is behind.
constexpr uint64_t kQueuedBytesOfLag = uint64_t{1} << 20;

std::map<NodeId, uint32_t> CountHomesIn(const ring::Ring& ring) {
  std::map<NodeId, uint32_t> counts;
  for (uint32_t slot = 0; slot < kSlotCount; ++slot) {
    for (const NodeId home : ring.Homes(static_cast<SlotId>(slot))) ++counts[home];
  }
  return counts;
}

}  // namespace

void HealthWatch::Start() {
  Measure();
  Publish();
  if (shared_.instruments->keeps_facts) shared_.first_loop().After(kReportIntervalUs, [this] { Tick(); });
}

void HealthWatch::Tick() {
  shared_.first_loop().After(kReportIntervalUs, [this] { Tick(); });
  OnChange();
  SendReports();
  if (shared_.disk_watch->HoldWrites(next_.AreDisksOverloaded(), next_.taken_us))
    shared_.OnEachLoop(&NodeLoop::TellObserver);
}

void HealthWatch::OnChange() {
  if (!shared_.instruments->keeps_facts) return;
  Measure();
  Publish();
}

void HealthWatch::OnStopping() {
  if (!shared_.instruments->keeps_facts) return;
  next_.own.is_stopping = true;
  Publish();
  SendReports();
}

void HealthWatch::OnReport(NodeId from, std::string_view bytes) {
  std::optional<MemberReport> report = DecodeReport(bytes);
  if (!report || !next_.view->IsAlive(from)) return;
  const runtime::EventLoop& loop = shared_.first_loop();
  const uint64_t now_us = loop.MonotonicUs();
  PeerHealth& peer = next_.peers[from];
  const bool is_news = peer.report.work != report->work || report->summary;
  if (report->summary) {
    peer.summary = std::make_shared<const MemberSummary>(*std::exchange(report->summary, {}));
    peer.summary_received_us = now_us;
  }
  peer.report = *report;
  peer.received_us = now_us;
  peer.timing = TimingOf(*report, now_us, loop.UnixTimeUs());
  if (is_news) Publish();
}

void HealthWatch::Measure() {
  NodeLoop& first = *shared_.loops.front();
  LoopFacts facts;
  for (const auto& each : shared_.loops) facts.Add(each->board().facts());
  next_.taken_us = first.loop().MonotonicUs();
  const replication::ClusterViewPtr before = std::exchange(next_.view, first.shard().view());
  if (shared_.instruments->keeps_facts && (before == nullptr || before->ring != next_.view->ring))
    next_.home_counts = CountHomesIn(*next_.view->ring);
  next_.catalog = first.catalog();
  next_.does_disk_hang = shared_.hang_is_told;
  std::erase_if(next_.peers, [&](const auto& peer) { return !next_.view->IsAlive(peer.first); });

  MemberWork& own = next_.own;
  own.view_hash = HashOfView(*next_.view);
  own.moves = facts.counter("seats_waiting") + facts.counter("seats_under_way") +
              facts.counter("seats_to_give") + facts.counter("slots_to_drop");
  const auto lags = [](const LinkFacts& link) { return link.queued_bytes > kQueuedBytesOfLag; };
  own.is_catching_up = shared_.Load().is_catching_up || std::ranges::any_of(facts.links, lags);
  // Slots that move would keep the disk behind, however long the clients wait.
  own.is_disk_behind = shared_.machine->disk().IsBehind() && own.moves == 0 &&
                       shared_.config->Get()->appendfsync == AppendFsync::kEverySecond;
  NoteHints(facts);
  NoteDiskRoom();
  history_.Observe(next_, first.loop().WallMs());
  next_.events = history_.events();
}

void HealthWatch::NoteHints(const LoopFacts& facts) {
  const auto before = std::exchange(hints_since_us_, {});
  next_.own.hints = 0;
  next_.hints_since_us.reset();
  for (const HintFacts& hints : facts.hints) {
    // The hints for a removed home go to those that have taken its place.
    const bool is_due = next_.view->IsAlive(hints.home) || next_.view->removed.contains(hints.home);
    if (is_due) next_.own.hints += hints.events;
    const auto known = before.find(hints.home);
    const uint64_t since_us = known == before.end() ? next_.taken_us : known->second;
    hints_since_us_[hints.home] = since_us;
    next_.hints_since_us = std::min(since_us, next_.hints_since_us.value_or(since_us));
  }
}

// A crowded member causes no refusals, as with the reserve.
void HealthWatch::NoteDiskRoom() {
  uint64_t least = UINT64_MAX;
  for (const auto& [id, peer] : next_.peers) {
    const membership::Member* member = next_.view->Find(id);
    if (member != nullptr && member->HasShare() && next_.view->HasRoom(id))
      least = std::min(least, peer.report.disk_room);
  }
  shared_.fill.peer_disk_room = least;
}

void HealthWatch::Publish() {
  NodeHealthPtr snapshot = std::make_shared<const NodeHealth>(next_);
  const std::lock_guard lock(mutex_);
  latest_.swap(snapshot);
}

std::optional<MemberSummary> HealthWatch::SummaryIfDue() {
  const runtime::Clock& clock = shared_.first_loop();
  const auto wants_it = [](const auto& peer) { return peer.second.report.wants_summary; };
  if (clock.MonotonicUs() < summarized_us_ + kSummaryIntervalUs ||
      std::ranges::none_of(next_.peers, wants_it))
    return std::nullopt;
  summarized_us_ = clock.MonotonicUs();
  return Summarize(*server_, next_, clock);
}

void HealthWatch::SendReports() {
  if (const ConfigPtr config = shared_.config->Get(); std::exchange(reported_config_, config) != config)
    reported_settings_ = ComparedSettings(*config);
  NodeLoop& first = *shared_.loops.front();
  const std::optional<MemberSummary> summary = SummaryIfDue();
  for (const NodeId peer : next_.view->alive) {
    if (peer == next_.view->self) continue;
    const auto heard = next_.peers.find(peer);
    const bool gets_summary = heard != next_.peers.end() && heard->second.report.wants_summary;
    MemberReport report{.work = next_.own,
                        .sent_us = first.loop().MonotonicUs(),
                        .unix_us = first.loop().UnixTimeUs(),
                        .wants_summary = first.loop().MonotonicUs() < server_->watched_until_us,
                        .summary = gets_summary ? summary : std::nullopt,
                        .settings = reported_settings_,
                        .disk_room = shared_.fill.disk_room};
    if (heard != next_.peers.end()) {
      report.echoed_us = heard->second.report.sent_us;
      report.held_us = report.sent_us - heard->second.received_us;
    }
    first.shard().SendGossip(
        peer, replication::ControlMessage(replication::ControlKind::kReport, EncodeReport(report)));
  }
}

NodeHealthPtr HealthWatch::Latest() const {
  const std::lock_guard lock(mutex_);
  return latest_;
}

}  // namespace orrery::server
