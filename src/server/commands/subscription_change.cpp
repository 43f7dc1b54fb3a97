#include "server/commands/subscription_change.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "server/commands/bus_access.h"

namespace orrery::server {
namespace {

constexpr size_t kNamesPerStep = 1024;

/// Owned by its callbacks, on the client's loop.
class SubscriptionChange : public std::enable_shared_from_this<SubscriptionChange> {
 public:
  SubscriptionChange(ServerCall* call, TopicKind kind, bool subscribes)
      : worker_(call->worker),
        client_(call->client()),
        entry_(call->entry),
        kind_(kind),
        subscribes_(subscribes),
        args_(call->args, call->shared_args()),
        left_(ends_all() ? client_.session().subscriptions.of(kind).size() : args_.size() - 1),
        account_(client_.session().account) {}

  void Start(ServerCall* call) {
    if (left_ == 0) Confirm(std::nullopt);
    // The Sentinel face must answer at once.
    const bool uses_bus = TraitsOf(client_.session().face).uses_bus;
    TakeNames(uses_bus ? kNamesPerStep : left_);
    if (!uses_bus) return call->reply.Raw(confirmations_);
    follows_messages_ = left_ > 0 && !subscribes_ && !call->is_nested();
    ticket_ = left_ > 0 ? call->DeferAlone() : call->Defer();
    AwaitAllLoops();
  }

 private:
  bool ends_all() const { return args_.size() == 1; }

  void AwaitAllLoops() {
    if (has_silent_peer_ && left_ > 0)
      return worker_.loop().Post([self = shared_from_this()] { self->Continue(); });
    worker_.bus().Sync([self = shared_from_this()](bool confirmed) {
      self->has_silent_peer_ = !confirmed;
      self->Continue();
    });
  }

  void Continue() {
    if (left_ > 0 && HasLostItsRights()) client_.Close();
    if (follows_messages_ && !client_.closed()) client_.SendPushesAhead();
    if (left_ == 0 || client_.closed()) return ticket_.Answer(std::move(confirmations_));
    TakeNames(kNamesPerStep);
    AwaitAllLoops();
  }

  // A change of rights closes only the clients that have subscribed to a forbidden name by then.
  bool HasLostItsRights() {
    const Session& session = client_.session();
    return subscribes_ && std::exchange(account_, session.account) != session.account &&
           session.CheckRights(*entry_.spec, commands::ViewsOf(args_), session.db).has_value();
  }

  void TakeNames(size_t count) {
    const Subscriptions::Names& own = client_.session().subscriptions.of(kind_);
    for (; count > 0 && left_ > 0; --count, --left_) {
      const std::string name(ends_all() ? std::string_view(*own.begin()) : args_[args_.size() - left_]);
      Subscribers& subscribers = worker_.subscribers();
      subscribes_ ? subscribers.Add(client_, kind_, name) : subscribers.Remove(client_, kind_, name);
      Confirm(name);
    }
  }

  void Confirm(std::optional<std::string_view> name) {
    const Subscriptions& own = client_.session().subscriptions;
    const size_t count = kind_ == TopicKind::kShardChannel
                             ? own.of(kind_).size()
                             : own.of(TopicKind::kChannel).size() + own.of(TopicKind::kPattern).size();
    resp::ReplyWriter writer(&confirmations_, client_.session().protocol);
    writer.Push(3);
    writer.BulkString(entry_.full_name);
    name ? writer.BulkString(*name) : writer.Null();
    writer.Integer(static_cast<int64_t>(count));
  }

  Worker& worker_;
  ClientConnection& client_;
  const CommandEntry& entry_;
  const TopicKind kind_;
  const bool subscribes_;
  const replication::Arguments args_;
  size_t left_;         ///< names
  AccountPtr account_;  ///< at the last check of the rights
  /// Messages may come between its steps. After the last confirmation, a RESP2 client would take one for a
  /// reply.
  bool follows_messages_ = false;
  bool has_silent_peer_ = false;  ///< so only the last step waits for all loops
  ReplyTicket ticket_;
  std::string confirmations_;
};

}  // namespace

void ChangeSubscriptions(ServerCall& call, TopicKind kind, bool subscribes) {
  call.AnswerAnyway();  // confirmations are push messages, which CLIENT REPLY does not suppress
  std::make_shared<SubscriptionChange>(&call, kind, subscribes)->Start(&call);
}

}  // namespace orrery::server
