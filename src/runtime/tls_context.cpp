#include "orrery/runtime/tls_context.h"

#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <ctime>
#include <map>
#include <sstream>
#include <string_view>

#include "orrery/base/text.h"
#include "runtime/tls_error.h"

namespace orrery::runtime {
namespace {

Status LoadFailure(const std::string& what, const std::string& value) {
  return Status::Invalid(what + ": " + value + ": " + TakeTlsError());
}

const char* NullIfEmpty(const std::string& text) {
  return text.empty() ? nullptr : text.c_str();
}

Status ChooseProtocols(const TlsOptions& options, SSL_CTX* context) {
  const std::map<std::string, uint64_t> switches = {{"tlsv1", SSL_OP_NO_TLSv1},
                                                    {"tlsv1.1", SSL_OP_NO_TLSv1_1},
                                                    {"tlsv1.2", SSL_OP_NO_TLSv1_2},
                                                    {"tlsv1.3", SSL_OP_NO_TLSv1_3}};
  uint64_t off = SSL_OP_NO_SSL_MASK;
  std::istringstream names(options.protocols.empty() ? "TLSv1.2 TLSv1.3" : options.protocols);
  bool are_known = true;
  for (std::string name; are_known && names >> name;) {
    const auto found = switches.find(LowerCase(name));
    are_known = found != switches.end();
    if (are_known) off &= ~found->second;
  }
  if (!are_known || off == SSL_OP_NO_SSL_MASK) {
    return Status::Invalid(
        "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.");
  }
  // A renegotiation would be a handshake in the middle of Decrypt().
  SSL_CTX_set_options(context, off | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
  return Status::Ok();
}

Status ChooseCiphers(const TlsOptions& options, SSL_CTX* context) {
  if (!options.ciphers.empty() && SSL_CTX_set_cipher_list(context, options.ciphers.c_str()) != 1)
    return LoadFailure("Failed to configure ciphers", options.ciphers);
  if (!options.ciphersuites.empty() && SSL_CTX_set_ciphersuites(context, options.ciphersuites.c_str()) != 1)
    return LoadFailure("Failed to configure ciphersuites", options.ciphersuites);
  if (options.prefers_own_ciphers) SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE);
  return Status::Ok();
}

/// Without this callback, OpenSSL would ask for the password on the terminal.
int CopyKeyPassword(char* room, int room_bytes, int /*is_for_writing*/, void* data) {
  const auto* password = static_cast<const std::string*>(data);
  if (password == nullptr || password->size() > static_cast<size_t>(room_bytes)) return -1;
  return static_cast<int>(password->copy(room, password->size()));
}

Status LoadCertificate(const TlsOptions& options, SSL_CTX* context) {
  if (options.cert_file.empty()) return Status::Ok();
  SSL_CTX_set_default_passwd_cb(context, CopyKeyPassword);
  if (SSL_CTX_use_certificate_chain_file(context, options.cert_file.c_str()) != 1)
    return LoadFailure("Failed to load certificate", options.cert_file);
  const X509* certificate = SSL_CTX_get0_certificate(context);
  const bool is_early = X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0;
  if (is_early || X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0) {
    return Status::Invalid("Failed to load certificate: " + options.cert_file +
                           (is_early ? ": it is not valid yet" : ": it has expired"));
  }
  std::string password = options.key_password;
  SSL_CTX_set_default_passwd_cb_userdata(context, &password);
  const int loaded = SSL_CTX_use_PrivateKey_file(context, options.key_file.c_str(), SSL_FILETYPE_PEM);
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (loaded != 1 || SSL_CTX_check_private_key(context) != 1)
    return LoadFailure("Failed to load private key", options.key_file);
  return Status::Ok();
}

Status LoadAuthorities(const TlsOptions& options, SSL_CTX* context) {
  int mode = options.proof == TlsProof::kNone ? SSL_VERIFY_NONE : SSL_VERIFY_PEER;
  if (options.proof == TlsProof::kRequired) mode |= SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
  SSL_CTX_set_verify(context, mode, nullptr);
  if (options.ca_file.empty() && options.ca_dir.empty()) return Status::Ok();
  if (SSL_CTX_load_verify_locations(context, NullIfEmpty(options.ca_file), NullIfEmpty(options.ca_dir)) == 1)
    return Status::Ok();
  return LoadFailure("Failed to configure CA certificate(s) file/directory",
                     options.ca_file.empty() ? options.ca_dir : options.ca_file);
}

Status LoadDhParameters(const TlsOptions& options, SSL_CTX* context) {
  if (options.dh_params_file.empty()) {
    SSL_CTX_set_dh_auto(context, 1);
    return Status::Ok();
  }
  const std::shared_ptr<BIO> file(BIO_new_file(options.dh_params_file.c_str(), "r"), BIO_free);
  EVP_PKEY* parameters = file == nullptr ? nullptr : PEM_read_bio_Parameters(file.get(), nullptr);
  if (parameters != nullptr && SSL_CTX_set0_tmp_dh_pkey(context, parameters) == 1) return Status::Ok();
  EVP_PKEY_free(parameters);
  return LoadFailure("Failed to load DH params file", options.dh_params_file);
}

// Each context has its own cache and its own key for tickets. A session can therefore only be resumed under
// the rules that admitted it.
Status ChooseResumption(const TlsOptions& options, SSL_CTX* context) {
  if (!options.resumes_sessions) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(context, 0);
    return Status::Ok();
  }
  static constexpr unsigned char kName[] = "orrery";
  SSL_CTX_set_session_id_context(context, kName, sizeof(kName));
  SSL_CTX_sess_set_cache_size(context, options.sessions_max);
  SSL_CTX_set_timeout(context, options.session_lifetime_s);
  return Status::Ok();
}

CertificateFacts FactsOfCertificate(const X509* certificate) {
  CertificateFacts facts;
  const std::shared_ptr<BIGNUM> serial(ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr),
                                       BN_free);
  if (char* digits = serial == nullptr ? nullptr : BN_bn2hex(serial.get())) {
    facts.serial = digits;
    OPENSSL_free(digits);
  }
  std::tm end{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1) facts.expires_s = timegm(&end);
  return facts;
}

std::optional<CertificateFacts> FirstAuthorityToExpire(const SSL_CTX* context) {
  std::optional<CertificateFacts> first;
  STACK_OF(X509)* all = X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(context));
  for (int i = 0; i < sk_X509_num(all); ++i) {
    const CertificateFacts facts = FactsOfCertificate(sk_X509_value(all, i));
    if (!first || facts.expires_s < first->expires_s) first = facts;
  }
  sk_X509_pop_free(all, X509_free);
  return first;
}

}  // namespace

Result<TlsContextPtr> TlsContext::Load(const TlsOptions& options) {
  // The threads that do handshakes still exist when the process exits.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  ERR_clear_error();
  TlsContext context;
  context.dials_ = options.dials;
  context.native_.reset(SSL_CTX_new(options.dials ? TLS_client_method() : TLS_server_method()), SSL_CTX_free);
  SSL_CTX* native = context.native_.get();
  if (native == nullptr) return Status::Invalid("Failed to set up OpenSSL: " + TakeTlsError());
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS);  // saves 34 KB for each idle connection
  for (const auto step : {ChooseProtocols, ChooseCiphers, LoadCertificate, LoadAuthorities, LoadDhParameters,
                          ChooseResumption}) {
    if (Status status = step(options, native); !status.ok()) return status;
  }
  if (const X509* own = SSL_CTX_get0_certificate(native)) context.certificate_ = FactsOfCertificate(own);
  context.authority_ = FirstAuthorityToExpire(native);
  ERR_clear_error();
  return std::make_shared<const TlsContext>(std::move(context));
}

}  // namespace orrery::runtime
