#include "server/clients/connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "server/clients/client_list.h"
#include "server/ports/addresses.h"

namespace orrery::server {
namespace {

/// Reply sizes are forgotten after the client has been idle this long.
constexpr uint64_t kSizesKnownUs = 100'000;

/// Redis has a fixed buffer of this size, and a list of replies for the rest.
constexpr size_t kFixedBufferBytes = size_t{16} << 10;

std::string_view EventsOf(bool reading, bool writing) {
  if (reading) return writing ? "rw" : "r";
  return writing ? "w" : "";
}

}  // namespace

ClientConnection::ClientConnection(ClientList* list, uint64_t id, const NewClient& client)
    : list_(*list),
      context_(list->context_),
      host_(list->host_),
      commands_(context_.commands(client.face)),
      fd_(client.fd),
      stream_(client.open(context_.index(), *this)),
      address_(stream_->PeerAddress()),
      local_address_(stream_->LocalAddress()),
      connected_us_(context_.loop().MonotonicUs()),
      last_active_us_(connected_us_),
      parser_(&list->request_limits_),
      reply_guess_(&list->first_replies_) {
  session_.client_id = id;
  session_.face = client.face;
  session_.uses_tls = awaits_certificate_ = client.uses_tls;
  stream_->SetKeepAlive(context_.config().tcp_keepalive_s);
  LogOut();
}

ClientConnection::~ClientConnection() {
  if (blocked_ != nullptr) blocked_->Observe(nullptr);
}

bool ClientConnection::IsLocal() const {
  return IsLocalAddress(address_);
}

uint64_t ClientConnection::AgeSeconds() const {
  return (context_.loop().MonotonicUs() - connected_us_) / 1'000'000;
}

void ClientConnection::ResetSession() {
  session_.TakeMulti();
  host_.StopListening(*this, SIZE_MAX);
  Session fresh;
  fresh.client_id = session_.client_id;
  fresh.face = session_.face;
  fresh.uses_tls = session_.uses_tls;
  fresh.known_lost_members = session_.known_lost_members;
  fresh.takes_redirects = session_.takes_redirects;
  fresh.running = session_.running;
  fresh.slot_order = std::move(session_.slot_order);
  // Redis keeps these through RESET.
  fresh.no_evict = session_.no_evict;
  fresh.lib_name = std::move(session_.lib_name);
  fresh.lib_version = std::move(session_.lib_version);
  fresh.written = std::move(session_.written);
  fresh.counted = std::move(session_.counted);
  session_ = std::move(fresh);
  LogOut();
}

// A client that does not read its replies is not checked again when the pause ends.
bool ClientConnection::is_paused() const {
  return is_postponed() && last_check_ == CheckResult::kPaused && list_.IsPaused([] { return true; });
}

std::string ClientConnection::Flags() const {
  std::string flags;
  if (session_.subscriptions.Has(TopicKind::kMonitor)) flags += 'O';
  if (session_.subscriptions.is_subscriber()) flags += 'P';
  if (session_.multi.is_open) flags += 'x';
  if (closing_) flags += 'c';
  if (is_blocked()) flags += 'b';
  if (session_.tracking.is_on) flags += 't';
  if (session_.tracking.is_redirect_broken) flags += 'R';
  if (session_.tracking.broadcast) flags += 'B';
  if (session_.readonly) flags += 'r';
  if (session_.no_evict) flags += 'e';
  if (session_.no_touch) flags += 'T';
  return flags.empty() ? "N" : flags;
}

uint64_t ClientConnection::IdleSeconds() const {
  return (context_.loop().MonotonicUs() - last_active_us_) / 1'000'000;
}

std::string ClientConnection::Describe() const {
  const size_t output = output_bytes();
  const bool has_list = output > kFixedBufferBytes;
  const MultiState& multi = session_.multi;
  const Subscriptions& topics = session_.subscriptions;
  return fmt::format(
      "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} multi={} "
      "qbuf={} qbuf-free={} argv-mem={} multi-mem={} rbs={} rbp={} obl={} oll={} omem={} tot-mem={} "
      "events={} cmd={} user={} redir={} resp={} lib-name={} lib-ver={} watch={}",
      id(), address_, local_address_, fd_, session_.name, AgeSeconds(), IdleSeconds(), Flags(), session_.db,
      topics.of(TopicKind::kChannel).size(), topics.of(TopicKind::kPattern).size(),
      topics.of(TopicKind::kShardChannel).size(),
      multi.is_open ? static_cast<int64_t>(multi.queue.size()) : -1,
      input_.size() + postponed_.bytes() + window_.request_bytes() + running_bytes_,
      input_.capacity() - std::min(input_.capacity(), input_.size()), parser_.memory_bytes(),
      multi.memory_bytes(), replies_.capacity() * sizeof(ReplyQueue::Place), window_.typical_reply_bytes(),
      std::min(stream_->queued_bytes(), kFixedBufferBytes),
      replies_.ReadyCount() + (has_list ? stream_->queued_pieces() : 0), output, memory_bytes(),
      EventsOf(reading_, stream_->queued_bytes() > 0),
      last_command_ == nullptr ? "NULL" : last_command_->full_name, session_.account->name,
      session_.tracking.shown_redirect(), static_cast<int>(session_.protocol), session_.lib_name,
      session_.lib_version, multi.watched.size());
}

size_t ClientConnection::output_bytes() const {
  return stream_->queued_bytes() + held_bytes_;
}

size_t ClientConnection::memory_bytes() const {
  return sizeof(*this) + input_.memory_bytes() + parser_.memory_bytes() + output_bytes() +
         window_.request_bytes() + postponed_.bytes() + session_.multi.memory_bytes() +
         session_.subscriptions.memory_bytes + replies_.capacity() * sizeof(ReplyQueue::Place);
}

void ClientConnection::Close() {
  if (closed_) return;
  closed_ = closing_ = true;
  AbandonBlocked();
  NoteBlocked();
  stream_->Close();
  NoteMemory(true);
  list_.OnClosed(*this);
}

const std::shared_ptr<commands::BlockedCall>& ClientConnection::MakeBlockedCall() {
  blocked_ = std::make_shared<commands::BlockedCall>();
  blocked_->Observe([this] {
    NoteBlocked();
    UpdateReading();
  });
  return blocked_;
}

void ClientConnection::NoteBlocked() {
  const bool counts = !closed_ && is_blocked();
  if (std::exchange(counts_as_blocked_, counts) == counts) return;
  counts ? ++context_.metrics().blocked_clients : --context_.metrics().blocked_clients;
}

void ClientConnection::AbandonBlocked() {
  if (blocked_ != nullptr) blocked_->Abandon();
}

void ClientConnection::CloseAfterReplies() {
  closing_ = true;
  postponed_ = {};
  NoteBlocked();
  UpdateReading();
  FinishIfDone();
}

void ClientConnection::FinishIfDone() {
  if (!closing_ || closed_ || !replies_.empty()) return;
  lost_ ? list_.CallLater(*this, 0, &ClientConnection::Close) : stream_->CloseWhenFlushed();
}

void ClientConnection::Refuse(std::string_view error) {
  Send("-" + std::string(error) + "\r\n");
  CloseAfterReplies();
}

void ClientConnection::OnDrained() {
  if (drain_listener_) drain_listener_();
  output_limit_.OnDrained();
  throttle_.OnDrained();
  last_active_us_ = context_.loop().MonotonicUs();
  Process();
}

bool ClientConnection::OnEnd() {
  // Commands already received are still answered if the client keeps reading, but blocking commands stop
  // waiting.
  ended_ = true;
  StopWaiting();
  Process();
  return !closed_;
}

/// Called at EOF from the client. WAIT replies with its current count. A command that is blocked on a key
/// gets no reply, as in Redis.
void ClientConnection::StopWaiting() {
  if (blocked_ == nullptr) return;
  const bool is_wait = replies_.At(*alone_).command->handler != nullptr;
  is_wait ? void(blocked_->Unblock(commands::BlockedCall::End::kTimeout)) : blocked_->StopWaiting();
}

// A client may send commands and close at once. Our first reply then breaks the connection. Redis would have
// run all that it has read by then, so the rest of the input still runs.
void ClientConnection::OnClosed(const Status& reason) {
  if (closed_) return;
  if (!reason.ok()) context_.log().Verbose("Client {} at {}: {}", id(), address_, reason.message());
  const bool has_input = !closing_ && (!input_.empty() || is_postponed());
  // Scripts and transactions may have a place among the replies before they start.
  if (blocked_ != nullptr || (!has_input && replies_.empty())) return Close();
  lost_ = ended_ = true;
  list_.CallLater(*this, 0, &ClientConnection::Process);
}

/// Called when the client becomes active again.
void ClientConnection::WakeUp() {
  const uint64_t now_us = context_.loop().MonotonicUs();
  if (replies_.empty() && now_us - last_active_us_ > kSizesKnownUs) window_.ForgetSizes();
  last_active_us_ = now_us;
}

void ClientConnection::OnTick(uint64_t now_us) {
  if (lost_ && now_us > last_active_us_ + kEndedWaitUsMax) Close();
  if (closed_ || (list_.holds_writes_ && is_paused() && RefuseIfLeft())) return;
  // As in Redis, a client is not idle while it takes a long reply or gets pushes.
  if (std::exchange(sent_at_tick_, stream_->sent_bytes()) != stream_->sent_bytes()) last_sent_us_ = now_us;
  const uint64_t timeout_us = uint64_t{context_.config().timeout_s} * 1'000'000;
  const bool is_subscriber = session_.subscriptions.is_subscriber();
  // No more messages will come, so the client should try another node.
  if ((is_subscriber || session_.tracking.is_on) && context_.node().View()->is_removed) return Close();
  const bool is_idle = in_flight() == 0 && !is_postponed() && !is_subscriber &&
                       !session_.subscriptions.Has(TopicKind::kMonitor);
  const bool is_overdue = timeout_us != 0 && now_us - std::max(last_active_us_, last_sent_us_) > timeout_us;
  // After a stall, the tick comes before the loop reads.
  if (is_idle && is_overdue && !(reading_ && stream_->HasUnreadInput())) {
    context_.log().Verbose("Closing idle client {} at {}", id(), address_);
    ++context_.metrics().timed_out;
    return Close();
  }
  if (!CheckOutputLimit(now_us)) return;
  if (processing_) return;
  if (!reading_) Process();  // other clients may have freed memory meanwhile
  now_us - last_active_us_ > 1'000'000 ? FreeSpareMemory() : ShrinkIdleBuffers();
}

void ClientConnection::FreeSpareMemory() {
  if (!closed_ && !processing_ && replies_.empty() && replies_.capacity() > 0) replies_.Shrink();
  ShrinkIdleBuffers();
}

void ClientConnection::ShrinkIdleBuffers() {
  if (closed_ || processing_) return;
  replies_.KeepPreviews();
  input_.ShrinkIfIdle(parser_.bytes_wanted());
  if (input_.empty()) parser_.ShrinkIfIdle();
  NoteMemory(true);
}

}  // namespace orrery::server
