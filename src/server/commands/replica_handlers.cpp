#include "server/commands/replica_handlers.h"

#include <fmt/format.h>

#include <algorithm>

#include "orrery/base/text.h"
#include "server/commands/handler_tools.h"
#include "server/follow/following.h"

namespace orrery::server {
namespace {

using LinkState = follow::LinkStatus::State;

std::string_view NameOfLinkState(LinkState state) {
  constexpr std::string_view kNames[] = {"connecting", "sync", "connected", "halted"};
  return kNames[static_cast<size_t>(state)];
}

// All links as one, because Redis's fields know only one master.
follow::LinkStatus SumOfLinks(const follow::Report& report) {
  follow::LinkStatus sum = report.links.empty() ? follow::LinkStatus() : report.links.front();
  for (size_t i = 1; i < report.links.size(); ++i) {
    const follow::LinkStatus& link = report.links[i];
    if (sum.state == LinkState::kConnected || link.state == LinkState::kHalted) sum.state = link.state;
    if (sum.error.empty()) sum.error = link.error;
    sum.is_verified = sum.is_verified && link.is_verified;
    sum.applied.offset += link.applied.offset;
    sum.read_offset += link.read_offset;
    sum.snapshot_bytes += link.snapshot_bytes;
    sum.snapshot_read_bytes += link.snapshot_read_bytes;
    sum.last_io_s = std::min(sum.last_io_s, link.last_io_s);
  }
  if (!report.error.empty()) sum.error = report.error;
  return sum;
}

std::string SyncLines(const follow::LinkStatus& sum, int64_t silent_s) {
  const uint64_t left = sum.snapshot_bytes - std::min(sum.snapshot_bytes, sum.snapshot_read_bytes);
  return fmt::format(
      "master_sync_total_bytes:{}\r\nmaster_sync_read_bytes:{}\r\nmaster_sync_left_bytes:{}\r\n"
      "master_sync_perc:{:.2f}\r\nmaster_sync_last_io_seconds_ago:{}\r\n",
      sum.snapshot_bytes, sum.snapshot_read_bytes, left,
      100 * Ratio(sum.snapshot_bytes - left, sum.snapshot_bytes), silent_s);
}

std::string FollowLines(Worker& worker, const follow::Report& report, const follow::LinkStatus& sum) {
  const replication::ClusterViewPtr view = worker.node().View();
  const membership::Member* node = view->Find(report.node);
  // Client libraries take a value with '=' for a list of fields.
  std::string error = sum.error;
  std::ranges::replace(error, '=', ' ');
  std::string text =
      fmt::format("follow_node:{}\r\nfollow_verified:{:d}\r\nfollow_error:{}\r\nfollow_links:{}\r\n",
                  node == nullptr ? "" : follow::Address{node->host, node->client_port}.ToText(),
                  sum.is_verified, error, report.links.size());
  for (size_t i = 0; i < report.links.size(); ++i) {
    const follow::LinkStatus& link = report.links[i];
    text += fmt::format(
        "follow_link{}:host={},port={},slots={},state={},offset={},full_syncs={},partial_syncs={}\r\n", i,
        link.source.host, link.source.port, follow::ListSlots(link.slots).size(), NameOfLinkState(link.state),
        link.applied.offset, link.full_syncs, link.partial_syncs);
  }
  return text;
}

/// insists: FORCE without a source, REPLACE with one.
void ChangeSource(Worker& worker, const follow::Address& source, bool insists, const ReplyTicket& ticket) {
  Following& following = worker.following();
  const auto answer = [ticket](const Status& status) { AnswerStatus(ticket, status); };
  if (source.host.empty())
    return following.is_active() ? following.End(insists, answer) : answer(Status::Ok());
  const bool is_known =
      source == following.order().source && !(insists && following.order().spares_own_writes);
  if (is_known && SumOfLinks(following.CurrentReport()).state != LinkState::kHalted)
    return ticket.Answer("+OK Already connected to specified master\r\n");
  following.Begin(source, insists, answer);
}

bool NamesNoOne(commands::Args args) {
  return commands::EqualsIgnoringCase(args[1], "no") && commands::EqualsIgnoringCase(args[2], "one");
}

// REPLICAOF host port [REPLACE] | NO ONE [FORCE]
void ReplicaOf(ServerCall& call) {
  constexpr size_t kHostBytesMax = 255;
  const bool ends = NamesNoOne(call.args);
  const bool insists = call.argc() == 4 && call.ArgIs(3, ends ? "force" : "replace");
  if (call.argc() > 3 && !insists) return call.reply.Error(commands::WrongArityText(LowerCase(call.arg(0))));
  follow::Address source;
  if (!ends) {
    const int64_t port = resp::ParseInteger(call.arg(2)).value_or(-1);
    if (port < 0 || port > UINT16_MAX) return call.reply.Error("ERR Invalid master port");
    if (call.arg(1).empty() || call.arg(1).size() > kHostBytesMax || !IsClientName(call.arg(1)))
      return call.reply.Error("ERR Invalid master host");
    source = {std::string(call.arg(1)), static_cast<uint16_t>(port)};
  }
  call.worker.node().AwaitCatalog(
      [&worker = call.worker, source, insists, ticket = call.Defer()](const Status& status) {
        status.ok() ? ChangeSource(worker, source, insists, ticket) : AnswerStatus(ticket, status);
      });
}

void ReportRole(ServerCall& call) {
  Following& following = call.worker.following();
  if (!following.is_active()) {
    call.reply.Array(3);
    call.reply.BulkString("master");
    call.reply.Integer(0);
    return call.reply.Array(0);
  }
  const follow::LinkStatus sum = SumOfLinks(following.CurrentReport());
  call.reply.Array(5);
  call.reply.BulkString("slave");
  call.reply.BulkString(following.order().source.host);
  call.reply.Integer(following.order().source.port);
  call.reply.BulkString(sum.state == LinkState::kHalted ? "connect" : NameOfLinkState(sum.state));
  call.reply.Integer(sum.state == LinkState::kConnected ? static_cast<int64_t>(sum.applied.offset) : -1);
}

}  // namespace

// A Sentinel may tell a following cluster where its source has gone. It may neither start nor end following.
std::string RefuseSentinel(Worker& worker, CommandQueue& queue) {
  bool kills_clients = false, changes_role = false;
  for (size_t i = 0; i < queue.size(); ++i) {
    const CommandEntry& entry = queue.entry(i);
    if ((entry.spec->flags & commands::kAdmin) == 0) continue;
    const commands::Args args = queue.Arguments(i);
    kills_clients |= entry.Is(commands::Role::kClientKill);
    if (entry.handler == ReplicaOf && args.size() == 3)
      changes_role |= NamesNoOne(args) || !worker.following().is_active();
  }
  if (!kills_clients || !changes_role) return {};
  std::string why =
      "A Sentinel cannot change this cluster's role. Stop the Sentinel, or send it SENTINEL RESET after the "
      "cut-over";
  worker.log().Warning("Refused a transaction with REPLICAOF and CLIENT KILL. {}", why);
  return why;
}

ReplicaInfo DescribeReplica(Worker& worker) {
  const follow::Report report = worker.following().CurrentReport();
  const follow::Address& source = worker.following().order().source;
  const follow::LinkStatus sum = SumOfLinks(report);
  const bool is_up = sum.state == LinkState::kConnected;
  const uint64_t now_s = std::max(worker.loop().WallMs() / 1000, sum.last_io_s);
  const int64_t silent_s = sum.last_io_s == 0 ? -1 : static_cast<int64_t>(now_s - sum.last_io_s);
  std::string text = fmt::format(
      "role:slave\r\nmaster_host:{}\r\nmaster_port:{}\r\nmaster_link_status:{}\r\n"
      "master_last_io_seconds_ago:{}\r\nmaster_sync_in_progress:{:d}\r\nslave_read_repl_offset:{}\r\n"
      "slave_repl_offset:{}\r\n",
      source.host, source.port, is_up ? "up" : "down", is_up ? silent_s : -1, sum.state == LinkState::kSync,
      sum.read_offset, sum.applied.offset);
  if (sum.state == LinkState::kSync) text += SyncLines(sum, silent_s);
  if (!is_up) text += fmt::format("master_link_down_since_seconds:{}\r\n", silent_s);
  // The source's Sentinels must neither promote this cluster nor send readers to it.
  text += fmt::format("slave_priority:0\r\nslave_read_only:{:d}\r\nreplica_announced:0\r\n",
                      worker.config().replica_read_only);
  return {text + FollowLines(worker, report, sum),
          sum.replication_id.empty() ? worker.state().run_id : sum.replication_id, sum.applied.offset};
}

std::span<const ServerCommand> ReplicaHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"replicaof", ReplicaOf, true}, {"slaveof", ReplicaOf, true}, {"role", ReportRole}};
  return kCommands;
}

}  // namespace orrery::server
