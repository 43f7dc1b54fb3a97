#include <fmt/format.h>

#include <string>

#include "server/commands/handler_tools.h"
#include "server/faces/cluster_map.h"

namespace orrery::server {
namespace {

using membership::Member;
using replication::ClusterView;

uint64_t CurrentEpoch(const ClusterView& view) {
  uint64_t epoch = 0;
  for (const Member* member : PresentMembers(view)) epoch = std::max(epoch, ConfigEpoch(*member));
  return epoch;
}

std::string InfoText(Worker& worker) {
  LoopFacts facts;
  for (const auto& each : worker.state().workers) facts.Add(each->node().PublishedFacts());
  const auto view = worker.node().View();
  const auto slots = CoordinatedSlots(worker.node());
  uint32_t served = 0;
  for (const auto& [node, ranges] : slots) served += CountSlots(ranges);
  const uint32_t assigned = view->ring->members().empty() || view->awaits_meeting ? 0 : kSlotCount;
  const Member* self = view->Find(view->self);
  return fmt::format(
      "cluster_state:{}\r\ncluster_slots_assigned:{}\r\ncluster_slots_ok:{}\r\ncluster_slots_pfail:0\r\n"
      "cluster_slots_fail:{}\r\ncluster_known_nodes:{}\r\ncluster_size:{}\r\ncluster_current_epoch:{}\r\n"
      "cluster_my_epoch:{}\r\ncluster_stats_messages_sent:{}\r\ncluster_stats_messages_received:{}\r\n"
      "total_cluster_links_buffer_limit_exceeded:{}\r\n",
      IsServing(*view) ? "ok" : "fail", assigned, served, assigned - served, PresentMembers(*view).size(),
      slots.size(), CurrentEpoch(*view), self == nullptr ? 0 : ConfigEpoch(*self),
      facts.counter("frames_sent"), facts.counter("frames_received"), facts.counter("slow_links"));
}

void ClusterInfo(ServerCall& call) {
  call.reply.Verbatim("txt", InfoText(call.worker));
}

void Nodes(ServerCall& call) {
  call.session().is_cluster_client = true;
  Worker& worker = call.worker;
  call.reply.Verbatim("txt", ClusterNodesText(worker.node(), worker.config(), worker.loop().WallMs(),
                                              call.session().uses_tls));
}

void ClusterSlots(ServerCall& call) {
  call.session().is_cluster_client = true;
  Worker& worker = call.worker;
  call.reply.Raw(worker.slots_cache().Reply(worker.node(), worker.config_ptr(), call.session().protocol,
                                            call.session().uses_tls));
}

void Shards(ServerCall& call) {
  call.session().is_cluster_client = true;
  WriteClusterShards(call.worker.node(), call.worker.config(), call.reply);
}

void WriteLink(const LinkFacts& link, resp::ReplyWriter& reply) {
  reply.Map(6);
  reply.BulkString("direction");
  reply.BulkString(link.dialled ? "to" : "from");
  reply.BulkString("node");
  reply.BulkString(link.peer.ToName());
  reply.BulkString("create-time");
  reply.Integer(static_cast<int64_t>(link.up_since_ms));
  reply.BulkString("events");
  reply.BulkString(link.queued_bytes > 0 ? "rw" : "r");
  reply.BulkString("send-buffer-allocated");
  reply.Integer(static_cast<int64_t>(link.queued_bytes));
  reply.BulkString("send-buffer-used");
  reply.Integer(static_cast<int64_t>(link.queued_bytes));
}

void Links(ServerCall& call) {
  const ReplyTicket ticket = call.Defer();
  const auto done = [ticket, protocol = call.session().protocol](const std::vector<LoopFacts>& loops) {
    std::vector<LinkFacts> links;
    for (const LoopFacts& facts : loops) links.append_range(facts.links);
    ticket.Answer(MakeReply(protocol, [&](resp::ReplyWriter& reply) {
      reply.Array(links.size());
      for (const LinkFacts& link : links) WriteLink(link, reply);
    }));
  };
  call.worker.state().Gather<LoopFacts>(
      call.worker, [](Worker& worker) { return worker.node().Facts(); }, done);
}

void MyId(ServerCall& call) {
  call.reply.BulkString(call.worker.node().View()->self.ToName());
}

void KeySlot(ServerCall& call) {
  call.reply.Integer(SlotOf(call.arg(2)));
}

void Meet(ServerCall& call) {
  if (call.argc() > 5) return call.reply.Error(commands::WrongArityText("cluster|meet"));
  const auto port = resp::ParseInteger(call.arg(3));
  if (!port) return call.reply.Error("ERR Invalid base port specified: " + std::string(call.arg(3)));
  int64_t peer_port = *port + kPeerPortOffset;
  if (call.argc() == 5) {
    const auto given = resp::ParseInteger(call.arg(4));
    if (!given) return call.reply.Error("ERR Invalid bus port specified: " + std::string(call.arg(4)));
    peer_port = *given;
  }
  const std::string invalid =
      fmt::format("-ERR Invalid node address specified: {}:{}\r\n", call.arg(2).substr(0, 128), call.arg(3));
  if (*port < 1 || *port > 65535 || peer_port < 1 || peer_port > 65535) return call.reply.Raw(invalid);
  const ReplyTicket ticket = call.Defer();
  call.worker.node().Meet(std::string(call.arg(2)), static_cast<uint16_t>(*port),
                          static_cast<uint16_t>(peer_port), [ticket, invalid](const Status& status) {
                            if (status.code() == StatusCode::kInvalid) return ticket.Answer(invalid);
                            AnswerStatus(ticket, status);
                          });
}

void Forget(ServerCall& call) {
  const auto id = NodeId::FromName(call.arg(2));
  if (!id) return call.reply.Error("ERR Unknown node " + std::string(call.arg(2).substr(0, 128)));
  Operate(call, {NodeAccess::Operation::kForget, *id});
}

/// SOFT and HARD both change the node id. Peers associate the id with the data on disk, so it must not
/// outlive the rows.
void ClusterReset(ServerCall& call) {
  if (call.argc() > 3) return SubcommandSyntaxError(call);
  if (call.argc() == 3 && !call.ArgIs(2, "hard") && !call.ArgIs(2, "soft")) return SyntaxError(call);
  const ReplyTicket ticket = call.Defer();
  call.worker.node().Operate({NodeAccess::Operation::kReset, {}},
                             [ticket, client = &call.client()](const Status& status) {
                               // Any later commands from this client are meant for the new node.
                               if (status.ok() && !client->closed()) client->CloseAfterReplies();
                               AnswerStatus(ticket, status);
                             });
}

constexpr ServerCommand kClusterHandlers[] = {
    {"cluster|info", ClusterInfo, true}, {"cluster|nodes", Nodes},
    {"cluster|slots", ClusterSlots},     {"cluster|shards", Shards},
    {"cluster|links", Links, true},      {"cluster|myid", MyId},
    {"cluster|myshardid", MyId},         {"cluster|slot-stats", SlotStats, true},
    {"cluster|forget", Forget, true},    {"cluster|reset", ClusterReset, true},
    {"cluster|meet", Meet, true},        {"cluster|help", Help},
    {"cluster|keyslot", KeySlot},
};

}  // namespace

std::span<const ServerCommand> ClusterHandlers() {
  return kClusterHandlers;
}

}  // namespace orrery::server
