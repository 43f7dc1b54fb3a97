#include "orrery/importer/import_main.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>

#include "importer/importer.h"
#include "importer/progress.h"
#include "importer/socket_client.h"
#include "importer/source_files.h"
#include "orrery/base/numbers.h"
#include "orrery/base/text.h"

namespace orrery::importer {
namespace {

constexpr int kExitFailed = 1;
constexpr int kExitSkipped = 2;

struct ImportOptions {
  std::string path;
  std::string host = "127.0.0.1";
  std::string port = "6379";
  std::string user;
  std::string password;
  bool force = false;
  bool uses_tls = false;
  runtime::TlsOptions tls;
};

/// Returns null without --tls.
Result<runtime::TlsContextPtr> LoadImportTls(const ImportOptions& options) {
  runtime::TlsOptions tls = options.tls;
  if (!options.uses_tls) {
    if ((tls.ca_file + tls.ca_dir + tls.cert_file + tls.key_file).empty()) return runtime::TlsContextPtr();
    return Status::Invalid("--cacert, --cacertdir, --cert and --key need --tls");
  }
  if (tls.ca_file.empty() && tls.ca_dir.empty())
    return Status::Invalid("--tls needs --cacert or --cacertdir");
  if (tls.cert_file.empty() != tls.key_file.empty()) return Status::Invalid("--cert and --key go together");
  tls.dials = true;
  return runtime::TlsContext::Load(tls);
}

Result<ImportOptions> ParseImportOptions(const std::vector<std::string>& args) {
  ImportOptions options;
  if (const char* password = std::getenv("REDISCLI_AUTH")) options.password = password;
  const std::map<std::string, std::string*> values = {{"--import", &options.path},
                                                      {"--host", &options.host},
                                                      {"--port", &options.port},
                                                      {"--user", &options.user},
                                                      {"--password", &options.password},
                                                      {"--cacert", &options.tls.ca_file},
                                                      {"--cacertdir", &options.tls.ca_dir},
                                                      {"--cert", &options.tls.cert_file},
                                                      {"--key", &options.tls.key_file}};
  const std::map<std::string, bool*> switches = {{"--force", &options.force}, {"--tls", &options.uses_tls}};
  for (size_t i = 0; i < args.size(); ++i) {
    if (const auto found = switches.find(args[i]); found != switches.end()) {
      *found->second = true;
      continue;
    }
    const auto value = values.find(args[i]);
    if (value == values.end()) {
      return Status::Invalid(
          "--import sends a file to a running cluster. It takes --host, --port, --user, --password, --force, "
          "--tls, --cacert, --cacertdir, --cert and --key, but not '" +
          args[i] + "'");
    }
    if (++i == args.size()) return Status::Invalid(value->first + " needs a value");
    *value->second = args[i];
  }
  const int64_t port = ParseInteger(options.port).value_or(0);
  if (port < 1 || port > UINT16_MAX) return Status::Invalid("--port must be a number from 1 to 65535");
  return options;
}

/// Reads all files without writing anything. Returns whether they hold logged commands.
Result<bool> CheckSource(const SourceFiles& source, Importer* importer) {
  bool has_log = false;
  ProgressPrinter progress("Checking", source.bytes());
  const Status status = source.Read([&](const rdb::Item& item, const SourceFiles::Position& position) {
    progress.Update(position.bytes);
    importer->Preview(item);
    has_log |= position.is_in_log && item.kind == rdb::Item::Kind::kCommand;
    if (!position.is_in_log || LowerCase(item.words[0]) != "swapdb") return Status::Ok();
    return Status::Invalid("The log contains SWAPDB, which Orrery lacks. Run BGREWRITEAOF on Redis first");
  });
  if (!status.ok()) return status;
  return has_log;
}

Status PrepareImport(const ImportOptions& options, const SourceFiles& source, SocketClient* client,
                     Importer* importer) {
  const auto connect = [&] {
    const Status status = client->Connect(options.host, options.port);
    return status.ok() ? importer->Start(options.user, options.password) : status;
  };
  if (Status status = connect(); !status.ok()) return status;
  const Result<bool> has_log = CheckSource(source, importer);
  if (!has_log.ok()) return has_log.status();
  // The node may have closed the idle connection during the check.
  if (Status status = connect(); !status.ok()) return status;
  return *has_log ? importer->ExpectLog(options.force) : Status::Ok();
}

Status SendOnce(const SourceFiles& source, Importer* importer) {
  ProgressPrinter progress("Importing", source.bytes());
  const Status status = source.Read([&](rdb::Item item, const SourceFiles::Position& position) {
    progress.Update(position.bytes);
    return importer->Add(std::move(item), position.is_in_log);
  });
  return status.ok() ? importer->Finish() : status;
}

Status SendSource(const SourceFiles& source, Importer* importer) {
  while (true) {
    if (Status status = SendOnce(source, importer); !status.ok() || !importer->needs_another_pass())
      return status;
    if (Status status = importer->BeginAnotherPass(); !status.ok()) return status;
  }
}

std::string AdviceAfterFailure(bool has_log, bool may_have_other_keys) {
  if (!has_log) return "The import is incomplete. Run it again when all nodes are up.";
  const std::string cleanup = may_have_other_keys ? "delete the imported keys" : "run FLUSHALL";
  return "The import is incomplete, and its keys may never expire. A log cannot be resumed.\n"
         "Wait until RING STATUS shows that all nodes are up, " +
         cleanup +
         ", and import again.\n"
         "The import of a snapshot survives a failover. To get one, load the log into Redis and run SAVE.";
}

int FailImport(const Status& status, const std::string& consequence = "Nothing was imported.") {
  std::fprintf(stderr, "%s\n%s\n", status.message().c_str(), consequence.c_str());
  return kExitFailed;
}

}  // namespace

bool AsksForImport(const std::vector<std::string>& args) {
  return std::ranges::contains(args, "--import");
}

int RunImport(const std::vector<std::string>& args) {
  const auto options = ParseImportOptions(args);
  if (!options.ok()) return FailImport(options.status());
  const auto source = SourceFiles::Open(options->path);
  if (!source.ok()) return FailImport(source.status());
  const auto tls = LoadImportTls(*options);
  if (!tls.ok()) return FailImport(tls.status());
  SocketClient client(*tls);
  Importer importer(&client,
                    std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1));
  if (const Status status = PrepareImport(*options, *source, &client, &importer); !status.ok())
    return FailImport(status);
  if (const Status status = SendSource(*source, &importer); !status.ok())
    return FailImport(status, AdviceAfterFailure(importer.has_log(), options->force));
  std::fputs(importer.account().Text().c_str(), stdout);
  return importer.account().has_skipped() ? kExitSkipped : 0;
}

}  // namespace orrery::importer
