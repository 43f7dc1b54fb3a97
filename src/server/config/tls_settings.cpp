#include "server/config/tls_settings.h"

#include "server/config/setting_kinds.h"

namespace orrery::server {

std::vector<Setting> TlsSettings() {
  using runtime::TlsProof;
  constexpr uint32_t kTls = Setting::kTls;
  const auto port = [](std::string_view name, uint16_t Config::* member) {
    return Number(name, member, 0, UINT16_MAX, Setting::kImmutable);
  };
  return {
      port("tls-port", &Config::tls_port),
      port("cluster-client-tls-port", &Config::cluster_client_tls_port),
      port("cluster-announce-tls-port", &Config::announce_tls_port),
      port("cluster-announce-client-tls-port", &Config::announce_client_tls_port),
      OneOf<PeerTls>("tls-cluster", &Config::tls_cluster,
                     {{"no", PeerTls::kNo}, {"yes", PeerTls::kYes}, {"optional", PeerTls::kOptional}}, kTls),
      YesNo("tls-replication", &Config::tls_replication, kTls),
      Text("tls-cert-file", &Config::tls_cert_file, kTls),
      Text("tls-key-file", &Config::tls_key_file, kTls),
      Text("tls-key-file-pass", &Config::tls_key_password, kTls | Setting::kSecret),
      Text("tls-client-cert-file", &Config::tls_client_cert_file, kTls),
      Text("tls-client-key-file", &Config::tls_client_key_file, kTls),
      Text("tls-client-key-file-pass", &Config::tls_client_key_password, kTls | Setting::kSecret),
      Text("tls-ca-cert-file", &Config::tls_ca_file, kTls),
      Text("tls-ca-cert-dir", &Config::tls_ca_dir, kTls),
      OneOf<TlsProof>(
          "tls-auth-clients", &Config::tls_auth_clients,
          {{"no", TlsProof::kNone}, {"yes", TlsProof::kRequired}, {"optional", TlsProof::kIfShown}}, kTls),
      Number("tls-auto-reload-interval", &Config::tls_reload_interval_s, 0, INT32_MAX),
      Text("tls-protocols", &Config::tls_protocols, kTls),
      Text("tls-ciphers", &Config::tls_ciphers, kTls),
      Text("tls-ciphersuites", &Config::tls_ciphersuites, kTls),
      YesNo("tls-prefer-server-ciphers", &Config::tls_prefer_server_ciphers, kTls),
      Text("tls-dh-params-file", &Config::tls_dh_params_file, kTls),
      YesNo("tls-session-caching", &Config::tls_session_caching, kTls),
      Number("tls-session-cache-size", &Config::tls_session_cache_size, 0, INT32_MAX, kTls),
      Number("tls-session-cache-timeout", &Config::tls_session_cache_timeout_s, 0, INT32_MAX, kTls),
  };
}

}  // namespace orrery::server
