#include <optional>
#include <string>
#include <utility>

#include "orrery/base/glob.h"
#include "server/commands/bus_access.h"
#include "server/commands/handler_tools.h"
#include "server/commands/subscription_change.h"

namespace orrery::server {
namespace {

template <TopicKind kKind>
void Subscribe(ServerCall& call) {
  if (kKind == TopicKind::kShardChannel && call.is_nested())
    return call.reply.Error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
  if (TraitsOf(call.session().face).uses_bus && !MayUseBus(call)) return;
  ChangeSubscriptions(call, kKind, /*subscribes=*/true);
}

template <TopicKind kKind>
void Unsubscribe(ServerCall& call) {
  ChangeSubscriptions(call, kKind, /*subscribes=*/false);
}

// A message must not overtake the write that it announces. But later commands may overtake the message: they
// could not tell that from a slow delivery.
void PublishAfterEarlierCommands(ServerCall& call, TopicKind kind, messaging::Scope counted) {
  ReplyTicket ticket = call.DeferToPipeline();
  call.client().AfterEarlierCommands([&worker = call.worker, kind, counted, ticket = std::move(ticket),
                                      args = replication::Arguments(call.args, call.shared_args())] {
    std::string reply;
    resp::ReplyWriter(&reply).Integer(
        static_cast<int64_t>(worker.bus().Publish(kind, args[1], args[2], counted)));
    worker.bus().is_congested() ? AnswerAfterSync(worker, ticket, std::move(reply))
                                : ticket.Answer(std::move(reply));
  });
}

template <TopicKind kKind>
void PublishMessage(ServerCall& call) {
  if (!MayUseBus(call)) return;
  messaging::Bus& bus = call.worker.bus();
  const messaging::Scope counted = ReceiversSeenBy(call.session().face, kKind);
  if (!call.is_nested() && call.client().in_flight() > 0)
    return PublishAfterEarlierCommands(call, kKind, counted);
  // A client that publishes to itself gets the reply first, so the reply needs its place beforehand.
  std::optional<ReplyTicket> ticket;
  if (call.session().subscriptions.is_subscriber()) ticket = call.Defer();
  call.reply.Integer(static_cast<int64_t>(bus.Publish(kKind, call.arg(1), call.arg(2), counted)));
  if (bus.is_congested())
    return AnswerAfterSync(call.worker, ticket ? *ticket : call.Defer(), call.reply.out());
  if (ticket) call.worker.loop().Post([ticket, reply = call.reply.out()] { ticket->Answer(reply); });
}

template <TopicKind kKind>
void ListChannels(ServerCall& call) {
  if (call.argc() > 3) return SubcommandSyntaxError(call);
  const messaging::InterestTable& table = call.worker.bus().interests();
  std::vector<std::string_view> names;
  for (const auto& [name, interests] : table.topics(kKind)) {
    if (table.CountClients(interests, SubscribersSeenBy(call.session().face)) == 0) continue;
    if (call.argc() == 2 || GlobMatches(call.arg(2), name)) names.push_back(name);
  }
  call.reply.Array(names.size());
  for (const std::string_view name : names) call.reply.BulkString(name);
}

template <TopicKind kKind>
void CountSubscribers(ServerCall& call) {
  const messaging::InterestTable& table = call.worker.bus().interests();
  const messaging::Scope scope = SubscribersSeenBy(call.session().face);
  call.reply.Array(2 * (call.argc() - 2));
  for (const std::string_view name : call.args.subspan(2)) {
    call.reply.BulkString(name);
    call.reply.Integer(static_cast<int64_t>(table.CountClients(table.Find(kKind, name), scope)));
  }
}

void CountPatterns(ServerCall& call) {
  const messaging::Scope scope = SubscribersSeenBy(call.session().face);
  call.reply.Integer(
      static_cast<int64_t>(call.worker.bus().interests().CountTopics(TopicKind::kPattern, scope)));
}

void Monitor(ServerCall& call) {
  if (call.is_nested()) return call.reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client");
  if (call.session().subscriptions.Has(TopicKind::kMonitor)) return call.SuppressReply();
  call.worker.subscribers().Add(call.client(), TopicKind::kMonitor, call.worker.bus().self().node.ToHex());
  AnswerAfterSync(call.worker, call.Defer(), "+OK\r\n");
}

}  // namespace

std::span<const ServerCommand> PubsubHandlers() {
  static constexpr ServerCommand kCommands[] = {
      {"subscribe", Subscribe<TopicKind::kChannel>},
      {"psubscribe", Subscribe<TopicKind::kPattern>},
      {"ssubscribe", Subscribe<TopicKind::kShardChannel>},
      {"unsubscribe", Unsubscribe<TopicKind::kChannel>},
      {"punsubscribe", Unsubscribe<TopicKind::kPattern>},
      {"sunsubscribe", Unsubscribe<TopicKind::kShardChannel>},
      {"publish", PublishMessage<TopicKind::kChannel>, true},
      {"spublish", PublishMessage<TopicKind::kShardChannel>, true},
      {"pubsub|channels", ListChannels<TopicKind::kChannel>},
      {"pubsub|shardchannels", ListChannels<TopicKind::kShardChannel>},
      {"pubsub|numsub", CountSubscribers<TopicKind::kChannel>},
      {"pubsub|shardnumsub", CountSubscribers<TopicKind::kShardChannel>},
      {"pubsub|numpat", CountPatterns},
      {"pubsub|help", Help},
      {"monitor", Monitor},
  };
  return kCommands;
}

}  // namespace orrery::server
