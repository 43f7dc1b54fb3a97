#include "server/commands/client_filter.h"

#include <algorithm>

#include "orrery/commands/databases.h"
#include "orrery/resp/numbers.h"
#include "server/worker/worker.h"

namespace orrery::server {
namespace {

using commands::EqualsIgnoringCase;

std::string ParseType(std::string_view type, ClientFilter* filter) {
  if (EqualsIgnoringCase(type, "normal") || EqualsIgnoringCase(type, "pubsub")) {
    filter->type = EqualsIgnoringCase(type, "normal") ? ClientClass::kNormal : ClientClass::kPubsub;
    return {};
  }
  for (std::string_view other : {"master", "primary", "replica", "slave"}) {
    if (EqualsIgnoringCase(type, other)) {
      filter->nobody = true;
      return {};
    }
  }
  return "ERR Unknown client type '" + std::string(type.substr(0, 128)) + "'";
}

std::string ParseSeconds(const std::string& name, std::string_view value, std::optional<uint64_t>* seconds) {
  const auto number = resp::ParseInteger(value);
  if (!number) return "ERR " + name + " is not an integer or out of range";
  if (*number <= 0) return "ERR " + name + " should be greater than 0";
  *seconds = static_cast<uint64_t>(*number);
  return {};
}

// Also takes the ids that follow the first one from `rest`.
std::string ParseIds(std::string_view first, commands::Args* rest, ClientFilter* filter) {
  filter->ids.clear();
  for (auto id = resp::ParseInteger(first); id && *id > 0; *rest = rest->subspan(1)) {
    filter->ids.insert(static_cast<uint64_t>(*id));
    id = rest->empty() ? std::nullopt : resp::ParseInteger(rest->front());
    if (!id) return {};
  }
  return "ERR client-id should be greater than 0";
}

std::string ParseDatabase(std::string_view value, int64_t databases, ClientFilter* filter) {
  const auto db = resp::ParseInteger(value);
  if (!db) return "ERR DB is not an integer or out of range";
  if (*db < 0 || *db >= databases)
    return "ERR DB number should be between 0 and " + std::to_string(databases - 1);
  filter->db = static_cast<uint8_t>(*db);
  return {};
}

std::string ParseClientFlags(std::string_view value, ClientFilter* filter) {
  filter->flags = value;
  if (!value.empty() && value.find_first_not_of("ABIMNOPRSTUbcdertux") == std::string_view::npos) return {};
  return "ERR Unknown flags found in the provided filter: " + std::string(value.substr(0, 128));
}

std::string ParseCapabilities(std::string_view value, ClientFilter* filter) {
  if (!value.empty()) filter->takes_redirects = true;
  if (value.find_first_not_of('r') == std::string_view::npos) return {};
  return "ERR Unknown capa found in the provided filter: " + std::string(value.substr(0, 128));
}

// The options that NOT- can negate.
std::string ParseProperty(ServerCall& call, std::string_view option, std::string_view value,
                          commands::Args* rest, ClientFilter* filter) {
  if (EqualsIgnoringCase(option, "id")) return ParseIds(value, rest, filter);
  if (EqualsIgnoringCase(option, "type")) return ParseType(value, filter);
  if (EqualsIgnoringCase(option, "db"))
    return ParseDatabase(value, commands::UsableDatabases(call.worker.config().databases), filter);
  if (EqualsIgnoringCase(option, "capa")) return ParseCapabilities(value, filter);
  if (EqualsIgnoringCase(option, "flags")) return ParseClientFlags(value, filter);
  if (EqualsIgnoringCase(option, "addr")) {
    filter->address = value;
  } else if (EqualsIgnoringCase(option, "laddr")) {
    filter->local_address = value;
  } else if (EqualsIgnoringCase(option, "ip")) {
    filter->ip = value;
  } else if (EqualsIgnoringCase(option, "name")) {
    filter->name = value;
  } else if (EqualsIgnoringCase(option, "lib-name")) {
    filter->lib_name = value;
  } else if (EqualsIgnoringCase(option, "lib-ver")) {
    filter->lib_version = value;
  } else if (EqualsIgnoringCase(option, "user")) {
    if (call.client().users().Find(value) == nullptr)
      return "ERR No such user '" + std::string(value.substr(0, 128)) + "'";
    filter->user = value;
  } else {
    return "ERR syntax error";
  }
  return {};
}

// Takes one option from the start of `args`.
std::string ParseFilterOption(ServerCall& call, commands::Args* args, bool* skip_me, ClientFilter* filter) {
  if (args->size() < 2) return "ERR syntax error";
  const std::string_view option = (*args)[0], value = (*args)[1];
  *args = args->subspan(2);
  if (EqualsIgnoringCase(option, "maxage")) return ParseSeconds("maxage", value, &filter->age_min_s);
  if (EqualsIgnoringCase(option, "idle")) return ParseSeconds("idle", value, &filter->idle_min_s);
  if (EqualsIgnoringCase(option, "skipme")) {
    *skip_me = EqualsIgnoringCase(value, "yes");
    return *skip_me || EqualsIgnoringCase(value, "no") ? "" : "ERR syntax error";
  }
  if (!EqualsIgnoringCase(option.substr(0, 4), "not-"))
    return ParseProperty(call, option, value, args, filter);
  return ParseProperty(call, option.substr(4), value, args, &filter->excluded.emplace_back());
}

std::string ParseFilterOptions(ServerCall& call, bool skip_me, ClientFilter* filter) {
  for (commands::Args args = call.args.subspan(2); !args.empty();) {
    std::string error = ParseFilterOption(call, &args, &skip_me, filter);
    if (!error.empty()) return error;
  }
  if (skip_me) filter->spared_id = call.client().id();
  return {};
}

// Redis's CLIENT LIST ID, which also takes ids that no client can have.
std::string ParseIdList(commands::Args ids, ClientFilter* filter) {
  for (std::string_view text : ids) {
    const auto id = resp::ParseInteger(text);
    if (!id) return "ERR Invalid client ID";
    if (*id > 0) filter->ids.insert(static_cast<uint64_t>(*id));
  }
  filter->nobody = filter->ids.empty();
  return {};
}

std::string_view IpOfClientAddress(std::string_view address) {
  const std::string_view host = address.substr(0, address.rfind(':'));
  return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

bool MatchesSession(const ClientFilter& filter, const Session& session) {
  const auto allows = [](const auto& wanted, const auto& actual) { return !wanted || *wanted == actual; };
  return allows(filter.type, session.client_class()) && allows(filter.db, session.db) &&
         allows(filter.name, session.name) && allows(filter.user, session.account->name) &&
         allows(filter.lib_name, session.lib_name) && allows(filter.lib_version, session.lib_version) &&
         allows(filter.takes_redirects, session.takes_redirects);
}

}  // namespace

bool ClientFilter::Matches(const ClientConnection& client) const {
  if (nobody || client.id() == spared_id || !MatchesSession(*this, client.session())) return false;
  if (only_face && client.session().face != only_face) return false;
  if (std::ranges::any_of(excluded, [&](const ClientFilter& other) { return other.Matches(client); }))
    return false;
  return (ids.empty() || ids.contains(client.id())) && (address.empty() || client.address() == address) &&
         (local_address.empty() || client.local_address() == local_address) &&
         (!ip || IpOfClientAddress(client.address()) == *ip) &&
         (!age_min_s || client.AgeSeconds() >= *age_min_s) &&
         (!idle_min_s || client.IdleSeconds() >= *idle_min_s) &&
         (flags.empty() || flags.find_first_not_of(client.Flags()) == std::string::npos);
}

std::string ParseListFilter(ServerCall& call, ClientFilter* filter) {
  std::string error = ParseFilterOptions(call, /*skip_me=*/false, filter);
  if (error.empty() || call.argc() < 4 || !call.ArgIs(2, "id")) return error;
  return ParseIdList(call.args.subspan(3), filter);
}

std::string ParseKillFilter(ServerCall& call, ClientFilter* filter) {
  return ParseFilterOptions(call, /*skip_me=*/true, filter);
}

}  // namespace orrery::server
