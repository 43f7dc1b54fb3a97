#include <algorithm>

#include "orrery/commands/databases.h"
#include "orrery/resp/numbers.h"
#include "server/console/cluster_picture.h"
#include "server/console/key_lookup.h"
#include "server/console/member_summary.h"
#include "server/console/page_files.h"
#include "server/http/gate.h"

namespace orrery::server {
namespace {

constexpr std::string_view kJsonType = "application/json";
/// The other members send their summaries for this long after the page has asked.
constexpr uint64_t kWatchUs = 5'000'000;
/// A lookup goes on when its connection has closed, so the limit on connections does not bound them.
constexpr size_t kLookupsMax = 16;

std::string_view TypeOfPageFile(std::string_view name) {
  if (name.ends_with(".mjs")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  return name.ends_with(".svg") ? "image/svg+xml" : "text/html; charset=utf-8";
}

}  // namespace

HttpResponse ConsoleFile(const PageInput& input) {
  const std::string_view path = input.request.path;
  const std::string_view name = path == "/" ? "index.html" : path.substr(kConsoleFolder.size());
  const auto file = std::ranges::find(PageFiles(), name, &PageFile::name);
  if (file == PageFiles().end()) return {HttpStatus::kNotFound};
  return {HttpStatus::kOk, std::string(file->content), TypeOfPageFile(name)};
}

HttpResponse ClusterPage(const PageInput& input) {
  input.server.watched_until_us = input.now_us + kWatchUs;
  const Viewer viewer{!FindRefusal(input, {"slowlog", "get"}), !FindRefusal(input, {"hotkeys", "get"}),
                      input.now_us, input.unix_ms};
  const MemberSummary own = Summarize(input.server, input.health, input.clock);
  return {HttpStatus::kOk, PictureOfCluster(input.health, own, *input.config, viewer), kJsonType};
}

void KeyPage(const PageInput& input, const HttpRespond& respond) {
  const std::optional<std::string> key = QueryValue(input.request.query, "name");
  const auto number = resp::ParseInteger(QueryValue(input.request.query, "db").value_or("0"));
  if (!key) return respond({HttpStatus::kBadRequest, "The parameter 'name' is missing or malformed\n"});
  if (!number || *number < 0 || *number >= int64_t{commands::UsableDatabases(input.config->databases)})
    return respond({HttpStatus::kBadRequest, "DB index is out of range\n"});
  const auto db = static_cast<uint8_t>(*number);
  if (const auto refusal = FindRefusal(input, {"dget", *key}, db)) {
    RecordRefusal(input, *refusal);
    return respond({HttpStatus::kForbidden, "This user may not run DGET on this key\n"});
  }
  ServerState& server = input.server;
  if (server.lookups >= kLookupsMax) return respond({HttpStatus::kUnavailable, "Too many lookups wait\n"});
  ++server.lookups;
  server.Post(0, [&server, db, name = *key, respond](Worker& worker) {
    LookUpKey(&worker, db, name, [&server, respond](std::string json) {
      --server.lookups;
      respond({HttpStatus::kOk, std::move(json), kJsonType});
    });
  });
}

}  // namespace orrery::server
