#include "server/pushes/invalidation.h"

#include <string>
#include <vector>

#include "server/clients/client_list.h"
#include "server/session/make_reply.h"

namespace orrery::server {
namespace {

/// RESP2 has no push messages. Only a subscriber can get an invalidation there, as a published message.
template <typename Keys>
void PushInvalidation(ClientConnection& client, const Keys& keys) {
  client.Push(MakeReply(client.session().protocol, [&](resp::ReplyWriter& push) {
    if (push.resp3()) {
      push.Push(2);
      push.BulkString("invalidate");
    } else if (client.session().subscriptions.is_subscriber()) {
      push.Push(3);
      push.BulkString("message");
      push.BulkString("__redis__:invalidate");
    } else {
      return;
    }
    keys.empty() ? push.Null() : push.Array(keys.size());
    for (const std::string_view key : keys) push.BulkString(key);
  }));
}

void ReportBrokenRedirect(ClientConnection* client, uint64_t target) {
  if (client == nullptr || client->session().tracking.redirect != target) return;
  client->session().tracking.is_redirect_broken = true;
  if (client->session().protocol != resp::Protocol::kResp3) return;
  client->Push(MakeReply(resp::Protocol::kResp3, [&](resp::ReplyWriter& push) {
    push.Push(2);
    push.BulkString("tracking-redir-broken");
    push.Integer(static_cast<int64_t>(target));
  }));
}

}  // namespace

void SendInvalidation(ClientConnection& client, std::span<const std::string_view> keys) {
  const uint64_t target = client.session().tracking.redirect;
  if (target == 0) {
    if (client.session().protocol == resp::Protocol::kResp3) PushInvalidation(client, keys);
    return;
  }
  ClientList& here = client.list();
  ClientList& there = here.all().ListOf(target);
  // Without a detour, it comes before the reply to any command that the receiver sends from now on.
  if (&there == &here) {
    ClientConnection* receiver = here.Find(target);
    return receiver != nullptr ? PushInvalidation(*receiver, keys) : ReportBrokenRedirect(&client, target);
  }
  there.loop().Post(
      [&here, &there, target, id = client.id(), copies = std::vector<std::string>(keys.begin(), keys.end())] {
        if (ClientConnection* receiver = there.Find(target)) return PushInvalidation(*receiver, copies);
        here.loop().Post([&here, id, target] { ReportBrokenRedirect(here.Find(id), target); });
      });
}

}  // namespace orrery::server
