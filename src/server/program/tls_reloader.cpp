#include "server/program/tls_reloader.h"

#include <utility>

#include "server/config/tls_contexts.h"

namespace orrery::server {

TlsReloader::TlsReloader(runtime::Timers* loop, ConfigStore* config, Log* log)
    : loop_(*loop), config_(*config), log_(*log) {
  Tick();
}

TlsReloader::~TlsReloader() {
  loop_.Cancel(timer_);
  reader_.Stop();
}

void TlsReloader::Tick() {
  timer_ = loop_.After(1'000'000, [this] { Tick(); });
  const uint32_t interval_s = config_.Get()->tls_reload_interval_s;
  if (interval_s == 0 || ++waited_s_ < interval_s || is_reading_.exchange(true)) return;
  waited_s_ = 0;
  reader_.Post([this] {
    ReloadIfChanged();
    is_reading_ = false;
  });
}

// Files that were refused are tried again each time, because a certificate may become valid.
void TlsReloader::ReloadIfChanged() {
  const ConfigPtr config = config_.Get();
  if (!config->UsesTls() || TlsFileStamps(*config) == config->tls.file_stamps) return;
  const Result<TlsContexts> loaded = LoadTlsContexts(*config);
  const std::string error = loaded.status().message();
  if (std::exchange(last_error_, error) != error && !loaded.ok())
    log_.Warning("The TLS files have changed, but the old ones stay in use. {}", error);
  if (loaded.ok() && config_.ReplaceTls(config->tls, *loaded)) log_.Notice("Reloaded the TLS files");
}

}  // namespace orrery::server
