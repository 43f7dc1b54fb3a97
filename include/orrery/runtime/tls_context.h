#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "orrery/base/status.h"

struct ssl_ctx_st;

namespace orrery::runtime {

/// Whether the other side must show a certificate that one of our authorities has signed.
enum class TlsProof : uint8_t { kNone, kRequired, kIfShown };

/// All files are in PEM format. An empty text means none, or OpenSSL's default.
struct TlsOptions {
  bool dials = false;  ///< false: accepts connections
  std::string cert_file;
  std::string key_file;
  std::string key_password;
  std::string ca_file;
  std::string ca_dir;
  TlsProof proof = TlsProof::kRequired;
  std::string protocols;  ///< such as "TLSv1.2 TLSv1.3", which is the default
  std::string ciphers;
  std::string ciphersuites;

  // For the side that accepts.
  std::string dh_params_file;
  bool prefers_own_ciphers = false;
  bool resumes_sessions = false;
  uint32_t sessions_max = 0;  ///< 0: no limit
  uint32_t session_lifetime_s = 0;
};

struct CertificateFacts {
  std::string serial;     ///< in hexadecimal
  int64_t expires_s = 0;  ///< Unix time
};

/// The certificate, authorities and rules for one side of TLS connections. Immutable and thread-safe. A
/// session outlives the context from which it was made, so replacing a context ends no connection.
class TlsContext {
 public:
  /// Reads the files. Fails with kInvalid and a line for the log, also if our certificate is not valid now.
  static Result<std::shared_ptr<const TlsContext>> Load(const TlsOptions& options);

  /// Our own certificate.
  const std::optional<CertificateFacts>& certificate() const { return certificate_; }
  /// The certificate in ca_file that expires first.
  const std::optional<CertificateFacts>& authority() const { return authority_; }

 private:
  friend class TlsSession;
  TlsContext() = default;

  std::shared_ptr<ssl_ctx_st> native_;
  bool dials_ = false;
  std::optional<CertificateFacts> certificate_;
  std::optional<CertificateFacts> authority_;
};
using TlsContextPtr = std::shared_ptr<const TlsContext>;

}  // namespace orrery::runtime
