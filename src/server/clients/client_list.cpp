#include "server/clients/client_list.h"

#include <algorithm>
#include <utility>

namespace orrery::server {
namespace {

constexpr std::string_view kProtectedMode =
    "DENIED Orrery is running in protected mode because protected mode is enabled and no password is set for "
    "the default user. In this mode connections are only accepted from the loopback interface. To connect "
    "from elsewhere, set a password with requirepass, or, where the network itself keeps strangers out, turn "
    "protected-mode off in the configuration file and restart the server, or with CONFIG SET protected-mode "
    "no from this host.";
constexpr std::string_view kProtectedSentinel =
    "DENIED Orrery is running in protected mode, and its Sentinel port has no password. To connect from "
    "elsewhere, set sentinel-password, or, where the network itself keeps strangers out, turn protected-mode "
    "off.";

}  // namespace

ClientList::ClientList(LoopContext* context, AllClients* all, ClientHost* host)
    : context_(*context), all_(*all), host_(*host) {
  all_.lists.push_back(this);
}

ClientList::~ClientList() {
  *self_ = nullptr;
  loop().Cancel(unpause_timer_);
  loop().Cancel(line_timer_);
  all_.count.fetch_sub(static_cast<uint32_t>(clients_.size()));
}

ClientConnection* ClientList::Find(uint64_t id) {
  const auto found = clients_.find(id);
  return found == clients_.end() ? nullptr : found->second.get();
}

// A closed connection stays in memory until a later task, so the pointers stay valid.
void ClientList::ForEach(const std::function<void(ClientConnection&)>& visit) {
  std::vector<ClientConnection*> now;
  now.reserve(clients_.size());
  for (const auto& [id, client] : clients_) now.push_back(client.get());
  for (ClientConnection* client : now) {
    if (!client->closed()) visit(*client);
  }
}

ClientConnection& ClientList::Adopt(uint64_t id, const NewClient& client) {
  ClientConnection& connection =
      *clients_.emplace(id, std::make_unique<ClientConnection>(this, id, client)).first->second;
  context_.log().Verbose("Accepted {}", connection.address());
  const Config& config = context_.config();
  if (is_draining_) {
    connection.Close();
  } else if (config.protected_mode && !connection.users().asks_for_password() && !connection.IsLocal()) {
    ++context_.metrics().connections_rejected;
    connection.Refuse(TraitsOf(client.face).has_users ? kProtectedMode : kProtectedSentinel);
  }
  return connection;
}

void ClientList::OnConfig() {
  const Config& config = context_.config();
  request_limits_.bulk_bytes_max = static_cast<int64_t>(config.proto_max_bulk_len);
  request_limits_.request_bytes_max = config.client_query_buffer_limit;
  memory_limit_ = ClientMemoryLimit(config);
}

void ClientList::Tick() {
  if (!is_tick_posted_) TickSome();
}

// Thousands of clients may time out together, and each takes several system calls.
void ClientList::TickSome() {
  constexpr size_t kClientsPerTurn = 1024;
  const uint64_t now_us = loop().MonotonicUs();
  for (size_t count = 0; count < kClientsPerTurn; ++count) {
    const auto next = clients_.lower_bound(next_to_tick_);
    if (next == clients_.end()) return EndTick();
    next_to_tick_ = next->first + 1;
    if (!next->second->closed()) next->second->OnTick(now_us);
  }
  PostOnce(&ClientList::is_tick_posted_, &ClientList::TickSome);
}

void ClientList::EndTick() {
  next_to_tick_ = 0;
  EvictBeyondLimit();
  MeasureBuffers();
}

void ClientList::MeasureBuffers() {
  uint64_t input = 0, output = 0, input_max = 0, output_max = 0;
  for (const auto& [id, client] : clients_) {
    input += client->input_bytes();
    output += client->output_bytes();
    input_max = std::max<uint64_t>(input_max, client->input_bytes());
    output_max = std::max<uint64_t>(output_max, client->output_bytes());
  }
  LoopMetrics& metrics = context_.metrics();
  metrics.input_buffer_bytes = input;
  metrics.output_buffer_bytes = output;
  metrics.input_buffer_max = input_max;
  metrics.output_buffer_max = output_max;
}

void ClientList::Pause(uint64_t until_us, bool writes_only) {
  // As in Redis, a second pause never shortens or weakens the first.
  if (pause_.active()) {
    until_us = std::max(until_us, pause_.until_us);
    writes_only = writes_only && pause_.writes_only;
  }
  pause_ = {until_us, writes_only};
  loop().Cancel(unpause_timer_);
  unpause_timer_ = loop().After(until_us - std::min(until_us, loop().MonotonicUs()), [this] { Unpause(); });
}

void ClientList::Unpause() {
  loop().Cancel(std::exchange(unpause_timer_, runtime::kNoTimer));
  pause_ = {};
  ResumePaused();
}

void ClientList::HoldWrites(bool holds) {
  if (std::exchange(holds_writes_, holds && !is_draining_) && !holds_writes_) ResumePaused();
}

void ClientList::ResumePaused() {
  for (const auto& [may_write, retry] : std::exchange(after_pause_, {})) {
    if (!AwaitPause(may_write, retry)) retry();
  }
  ResumePostponed();
}

bool ClientList::AwaitPause(bool may_write, std::function<void()> retry) {
  if (!IsPaused([may_write] { return may_write; })) return false;
  after_pause_.emplace_back(may_write, std::move(retry));
  return true;
}

void ClientList::ResumePostponed() {
  ForEach(&ClientConnection::ResumePostponed);
}

void ClientList::Drain(std::function<void()> done) {
  is_draining_ = true;
  on_drained_ = std::move(done);
  holds_writes_ = false;
  Unpause();
  ForEach(&ClientConnection::SendAway);
  ScheduleBurial();
}

void ClientList::CallLater(ClientConnection& client, uint64_t delay_us, void (ClientConnection::*call)()) {
  auto task = [self = self_, id = client.id(), call] {
    if (*self == nullptr) return;
    if (ClientConnection* found = (*self)->Find(id)) (found->*call)();
  };
  delay_us == 0 ? loop().Post(std::move(task)) : void(loop().After(delay_us, std::move(task)));
}

void ClientList::GiveTurns() {
  window_.Age(loop().MonotonicUs());
  while (const std::optional<uint64_t> id = window_.NextTurn()) {
    if (ClientConnection* const client = Find(*id)) client->OnTurn();
  }
}

// Commands that do not end stop counting after a while.
void ClientList::WatchLines() {
  constexpr uint64_t kWatchUs = 50'000;
  if (!window_.has_lines() || line_timer_ != runtime::kNoTimer) return;
  line_timer_ = loop().After(kWatchUs, [this] {
    line_timer_ = runtime::kNoTimer;
    GiveTurns();
    WatchLines();
  });
}

void ClientList::OnClosed(ClientConnection& client) {
  const auto found = clients_.find(client.id());
  if (found == clients_.end()) return;
  dead_.emplace(client.id(), std::move(found->second));
  clients_.erase(found);
  all_.count.fetch_sub(1);
  ScheduleBurial();
}

void ClientList::OnAnswerForClosed(ClientConnection& client) {
  if (client.in_flight() == 0) ScheduleBurial();
}

void ClientList::PostOnce(bool ClientList::* is_posted, void (ClientList::*call)()) {
  if (std::exchange(this->*is_posted, true)) return;
  loop().Post([self = self_, is_posted, call] {
    if (*self == nullptr) return;
    (*self)->*is_posted = false;
    ((*self)->*call)();
  });
}

// Each subscription that ends is work for every loop of every node, and a client may have a million.
void ClientList::Bury() {
  constexpr size_t kSubscriptionsPerTurn = 1024;
  constexpr size_t kPerClientMin = 8;  // a usual client must not wait behind such a one
  size_t left = kSubscriptionsPerTurn;
  for (const auto& [id, client] : dead_)
    left -= std::min(left, host_.StopListening(*client, std::max(left, kPerClientMin)));
  if (left == 0) ScheduleBurial();
  std::erase_if(dead_, [](const auto& entry) {
    return entry.second->in_flight() == 0 && entry.second->session().subscriptions.empty();
  });
  if (on_drained_ && clients_.empty()) std::exchange(on_drained_, nullptr)();
}

}  // namespace orrery::server
