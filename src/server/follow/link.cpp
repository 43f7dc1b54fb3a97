#include "server/follow/link.h"

#include <algorithm>

#include "server/follow/sweeps.h"

namespace orrery::server::follow {
namespace {

constexpr uint64_t kReconnectUs = 1'000'000;
// Long enough for this node to learn that another one has taken over.
constexpr uint64_t kResyncUs = 3'000'000;
// Each try costs the source a snapshot, and a key may stay at the wrong master for long.
constexpr uint64_t kReshardingWaitUsMax = 120'000'000;
constexpr uint64_t kAcknowledgeUs = 1'000'000;
// Valkey sends fields that expire only to a replica that can read the snapshots of this version.
constexpr char kValkeyVersion[] = "9.0.0";
// A Valkey master fails CLUSTER SETSLOT unless its replicas of later versions confirm it within two seconds.
constexpr char kVersionWithoutSetSlot[] = "7.2.0";

}  // namespace

Link::Link(Environment* environment, uint64_t order_id, LinkStatus start, size_t window_bytes)
    : environment_(*environment),
      order_id_(order_id),
      window_bytes_(window_bytes),
      status_(std::move(start)) {
  status_.source = {};
  if (status_.state == LinkStatus::State::kHalted) phase_ = Phase::kHalted;
  if (status_.replication_id.empty()) return;
  received_ = status_.applied;
  is_inherited_ = true;
  MakeApplier();
  applier_->Add({Task::Kind::kPoint, {}, *received_});
  applier_->Continue();
}

void Link::MakeApplier() {
  applier_ = std::make_unique<Applier>(&environment_, commands::SyncId{order_id_, status_.sync_number},
                                       status_.slots, [this] { Advance(); });
}

void Link::Restart() {
  if (is_halted()) status_.error.clear();
  status_.source = {};
  connect_at_us_ = resharding_wait_us_ = 0;
  Disconnect();
}

void Link::Defer() {
  connect_at_us_ = environment_.MonotonicUs() + kResyncUs;
}

void Link::SetSource(const Address& source) {
  if (std::exchange(status_.source, source) != source && !is_halted()) Disconnect();
}

void Link::OnMembersChanged() {
  if (applier_) applier_->Doubt();
}

void Link::Tick() {
  const uint64_t now_us = environment_.MonotonicUs();
  if (applier_) applier_->Tick();
  Advance();
  if (!HasRoom()) heard_us_ = now_us;
  if (wire_ && now_us >= heard_us_ + environment_.Settings().silence_us_max) OnBroken("the source is silent");
  if (phase_ == Phase::kDisconnected && now_us >= connect_at_us_ && !status_.source.host.empty()) Connect();
  Acknowledge(now_us >= acknowledged_us_ + kAcknowledgeUs);
}

LinkStatus Link::status() const {
  LinkStatus now = status_;
  const bool is_loaded = applier_ && applier_->applied();
  if (!is_loaded) now.replication_id.clear();
  if (is_loaded) now.applied = *applier_->applied();
  if (received_) now.read_offset = received_->offset;
  if (applier_ && now.error.empty()) now.error = applier_->delay();
  now.is_verified = is_loaded && applier_->is_verified();
  now.state = LinkStatus::State::kSync;
  if (phase_ <= Phase::kHandshake) now.state = LinkStatus::State::kConnecting;
  if (phase_ == Phase::kStream && is_loaded) now.state = LinkStatus::State::kConnected;
  if (is_halted()) now.state = LinkStatus::State::kHalted;
  return now;
}

// ---- the handshake ----

void Link::Connect() {
  const LinkSettings settings = environment_.Settings();
  // The source's address may lead to this very cluster by now. Our nodes refuse "orrery"; Redis ignores it.
  handshake_ = {{"REPLCONF", "listening-port", std::to_string(settings.own_port)},
                {"REPLCONF", "capa", "eof", "capa", "psync2", "capa", "orrery"},
                {"REPLCONF", "version", kValkeyVersion},
                {"PSYNC", "?", "-1"}};
  if (received_) handshake_.back() = {"PSYNC", status_.replication_id, std::to_string(received_->offset + 1)};
  if (!settings.auth.empty()) handshake_.push_front(settings.auth);
  phase_ = Phase::kHandshake;
  heard_us_ = environment_.MonotonicUs();
  acknowledged_ = awaited_ = 0;
  source_is_valkey_ = true;
  parser_.emplace(received_ ? received_->offset : 0);
  wire_ = environment_.Dial(status_.source, this);
  SendHandshakeStep();
}

// A source refuses PSYNC while it still has replies to send, so the steps cannot share a pipeline.
void Link::SendHandshakeStep() {
  if (handshake_.empty()) return OnBroken("the source does not understand PSYNC");
  wire_->Send(handshake_.front());
  handshake_.pop_front();
}

void Link::OnContinue(const std::string& replication_id) {
  if (!received_) return OnBroken("the source has sent no snapshot");
  if (!replication_id.empty() && replication_id != status_.replication_id) {
    // The new master may lack commands that an earlier link has applied.
    if (is_inherited_) return OnFailure({Verdict::kDiverged, "the source has failed over"});
    status_.replication_id = replication_id;
  }
  ++status_.partial_syncs;
  environment_.Note("Resuming the stream of " + status_.source.ToText() + " at offset " +
                    std::to_string(received_->offset));
  translator_.emplace(applier_.get(), status_.slots, environment_.Settings().databases);
  BeginStream(*received_);
}

// The old keys stay until the source has proved that it sends a snapshot that we can read.
Status Link::BeginSnapshot() {
  status_.snapshot_bytes = parser_->snapshot_bytes();
  status_.snapshot_read_bytes = parser_->snapshot_read_bytes();
  if (std::exchange(phase_, Phase::kSnapshot) == Phase::kSnapshot) return Status::Ok();
  environment_.Note("Full sync from " + status_.source.ToText() + ": its snapshot replaces our keys");
  ForgetSync();
  ++status_.full_syncs;
  status_.error.clear();
  status_.applied = {};
  status_.read_offset = 0;
  status_.replication_id = offered_id_;
  status_.sync_number = std::max(status_.sync_number + 1, environment_.NewSyncNumber());
  MakeApplier();
  translator_.emplace(applier_.get(), status_.slots, environment_.Settings().databases);
  return translator_->BeginSnapshot();
}

void Link::BeginStream(const StreamPoint& start) {
  phase_ = Phase::kStream;
  status_.error.clear();
  received_ = start;
  translator_->BeginStream(start);
  Acknowledge(/*is_due=*/true);  // after a diskless transfer, the source waits for this
}

// ---- input ----

void Link::OnBytes(std::string_view bytes) {
  heard_us_ = environment_.MonotonicUs();
  if (phase_ != Phase::kHandshake) status_.last_io_s = environment_.WallMs() / 1000;
  parser_->Feed(bytes);
  Advance();
}

bool Link::HasRoom() const {
  return !translator_ || applier_->bytes() < window_bytes_;
}

void Link::Advance() {
  if (applier_ && applier_->failure()) return OnFailure(*applier_->failure());
  for (bool has_input = true;;) {
    if (applier_) applier_->Continue();
    if (!wire_ || !has_input || !HasRoom()) break;
    while (wire_ && has_input && HasRoom()) {
      const std::optional<PsyncParser::Event> event = parser_->Next();
      has_input = event.has_value();
      if (const Status s = event ? Handle(*event) : Status::Ok(); !s.ok()) return OnError(s);
    }
  }
  if (wire_) wire_->SetReading(HasRoom());
  Acknowledge(/*is_due=*/false);
}

Status Link::Handle(const PsyncParser::Event& event) {
  using enum PsyncParser::Event::Kind;
  switch (event.kind) {
    case kUnknownOption:
      source_is_valkey_ = false;
      [[fallthrough]];
    case kOk:
      SendHandshakeStep();
      break;
    case kFullResync:
      offered_id_ = event.text;
      phase_ = Phase::kAwaitingSnapshot;
      if (source_is_valkey_) SendAck();  // before the source counts us as online
      break;
    case kContinue:
      OnContinue(event.text);
      break;
    case kItem:
      if (Status s = BeginSnapshot(); !s.ok()) return s;
      return translator_->AddFromSnapshot(event.db, event.args);
    case kSkipped:
      environment_.Warn("Not copied from " + status_.source.ToText() + ": " + Printable(event.text));
      break;
    case kCorrected:
      environment_.Warn("Corrected in the snapshot of " + status_.source.ToText() + ": " +
                        Printable(event.text));
      break;
    case kSnapshotEnd:
      if (Status s = BeginSnapshot(); !s.ok()) return s;
      environment_.Note("Received the snapshot of " + status_.source.ToText() + "; its stream follows");
      BeginStream({parser_->offset(), event.db});
      break;
    case kCommand:
      if (commands::EqualsIgnoringCase(event.args[0], "replconf")) awaited_ = parser_->offset();
      if (Status s = translator_->AddFromStream(parser_->offset(), event.args); !s.ok()) return s;
      received_ = translator_->resume_point();
      break;
    case kError:
      OnBroken(event.text);
      break;
    case kUnreadable:
      if (!event.args.empty() && !HasSlot(status_.slots, SlotOf(event.args[0])))
        return KeyOfOtherMaster(event.args[0]);
      return Status::Invalid(event.text);
  }
  return Status::Ok();
}

// WAIT at the source trusts the offset, so it moves only while a cut-over would be safe. Repeating the old
// one keeps the connection alive.
void Link::Acknowledge(bool is_due) {
  if (phase_ != Phase::kSnapshot && phase_ != Phase::kStream) return;
  if (!is_due && acknowledged_ >= awaited_) return;
  const uint64_t offset = applier_->is_verified() ? applier_->applied()->offset : acknowledged_;
  if (!is_due && offset == acknowledged_) return;
  acknowledged_ = offset;
  SendAck();
}

// We cannot confirm CLUSTER SETSLOT in time during a full sync, which every resharding causes. So we lower
// our version once Valkey has chosen the format of the snapshot. With ACK as the last option, it sends no
// reply.
void Link::SendAck() {
  acknowledged_us_ = environment_.MonotonicUs();
  std::vector<std::string> command = {"REPLCONF", "ACK", std::to_string(acknowledged_)};
  if (source_is_valkey_) command.insert(command.begin() + 1, {"version", kVersionWithoutSetSlot});
  wire_->Send(command);
}

// ---- failures ----

void Link::OnBroken(const std::string& why) {
  const std::string error = Printable(why);
  if (std::exchange(status_.error, error) != error)
    environment_.Warn("The link to " + status_.source.ToText() + " is down: " + error);
  // The source's backlog fills up meanwhile, so the first attempt does not wait.
  const bool was_healthy =
      phase_ == Phase::kStream && environment_.MonotonicUs() > connect_at_us_ + kReconnectUs;
  connect_at_us_ = environment_.MonotonicUs() + (was_healthy ? 0 : kReconnectUs);
  Disconnect();
}

void Link::OnFailure(const commands::ReplayResult& failure) {
  if (failure.verdict == Verdict::kFailed) return Halt(failure.detail);
  if (failure.verdict == Verdict::kSealed)
    return Halt("REPLICAOF NO ONE has begun; repeat it with FORCE if it has failed");
  if (failure.verdict == Verdict::kOwnWrites) return Halt(std::string(kHasOwnWrites));
  StartOver("a full sync is needed because " + failure.detail, kResyncUs);
}

void Link::OnError(const Status& error) {
  if (error.code() != StatusCode::kUnavailable) return Halt(error.message());
  resharding_wait_us_ = std::clamp(2 * resharding_wait_us_, kResyncUs, kReshardingWaitUsMax);
  StartOver(error.message(), resharding_wait_us_);
}

void Link::StartOver(const std::string& why, uint64_t delay_us) {
  OnBroken(why);
  ForgetSync();
  connect_at_us_ = environment_.MonotonicUs() + delay_us;
}

void Link::Halt(const std::string& why) {
  status_.error = Printable(why);
  environment_.Warn("The link to " + status_.source.ToText() + " has halted: " + status_.error);
  Disconnect();
  ForgetSync();
  phase_ = Phase::kHalted;
}

void Link::Disconnect() {
  wire_.reset();
  parser_.reset();
  translator_.reset();
  phase_ = Phase::kDisconnected;
}

void Link::ForgetSync() {
  if (applier_ && applier_->applied()) status_.applied = *applier_->applied();
  applier_.reset();
  received_.reset();
  is_inherited_ = false;
}

}  // namespace orrery::server::follow
