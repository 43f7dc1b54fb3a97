#include "orrery/runtime/tls_session.h"

#include <arpa/inet.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "orrery/base/check.h"
#include "runtime/tls_error.h"

namespace orrery::runtime {
namespace {

/// Some records make us answer. This bounds the answers to a peer that sends them and never reads.
constexpr size_t kTlsOutputMax = 8 * TlsSession::kBatchBytes;

/// A queue of bytes that holds no memory while it is empty.
class TlsBytes {
 public:
  std::string_view view() const { return std::string_view(bytes_).substr(taken_); }
  void Append(std::string_view more) { bytes_.append(more); }
  void Drop(size_t n) {
    taken_ += n;
    if (taken_ < bytes_.size()) return;
    std::string().swap(bytes_);
    taken_ = 0;
  }

 private:
  std::string bytes_;
  size_t taken_ = 0;
};

}  // namespace

/// What OpenSSL reads and writes in place of a socket.
struct TlsSession::Buffers {
  TlsBytes in;
  TlsBytes out;
};

namespace {

TlsSession::Buffers& BuffersOf(BIO* bio) {
  BIO_clear_retry_flags(bio);
  return *static_cast<TlsSession::Buffers*>(BIO_get_data(bio));
}

int ReadFromBuffers(BIO* bio, char* room, size_t room_bytes, size_t* filled) {
  TlsBytes& in = BuffersOf(bio).in;
  *filled = in.view().copy(room, room_bytes);
  in.Drop(*filled);
  if (*filled == 0) BIO_set_retry_read(bio);
  return *filled > 0 ? 1 : 0;
}

int WriteToBuffers(BIO* bio, const char* bytes, size_t size, size_t* written) {
  TlsBytes& out = BuffersOf(bio).out;
  if (out.view().size() > kTlsOutputMax) return 0;
  out.Append({bytes, size});
  *written = size;
  return 1;
}

const BIO_METHOD* BuffersMethod() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "buffers");
    ORRERY_CHECK(made != nullptr);
    BIO_meth_set_read_ex(made, ReadFromBuffers);
    BIO_meth_set_write_ex(made, WriteToBuffers);
    BIO_meth_set_ctrl(made,
                      [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

bool IsHostName(const std::string& host) {
  in_addr address{};
  return !host.empty() && !host.contains(':') && inet_pton(AF_INET, host.c_str(), &address) != 1;
}

const X509* VerifiedPeerCertificate(const SSL* ssl) {
  return SSL_get_verify_result(ssl) == X509_V_OK ? SSL_get0_peer_certificate(ssl) : nullptr;
}

void AppendAsUtf8(const ASN1_STRING* text, std::vector<std::string>* names) {
  unsigned char* bytes = nullptr;
  const int size = ASN1_STRING_to_UTF8(&bytes, text);
  if (size < 0) return ERR_clear_error();
  names->emplace_back(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size));
  OPENSSL_free(bytes);
}

}  // namespace

TlsSession::TlsSession(const TlsContext& context, const std::string& host)
    : buffers_(std::make_unique<Buffers>()), native_(SSL_new(context.native_.get())) {
  BIO* bio = BIO_new(BuffersMethod());
  ORRERY_CHECK(native_ != nullptr && bio != nullptr);
  BIO_set_data(bio, buffers_.get());
  BIO_set_init(bio, 1);
  SSL_set_bio(native_, bio, bio);
  context.dials_ ? SSL_set_connect_state(native_) : SSL_set_accept_state(native_);
  if (IsHostName(host) && SSL_set_tlsext_host_name(native_, host.c_str()) != 1) ERR_clear_error();
}

TlsSession::~TlsSession() {
  SSL_free(native_);
}

void TlsSession::Receive(std::string_view bytes) {
  buffers_->in.Append(bytes);
}

std::string_view TlsSession::output() const {
  return buffers_->out.view();
}

void TlsSession::OnSent(size_t n) {
  buffers_->out.Drop(n);
}

Status TlsSession::Shake() {
  const int result = SSL_do_handshake(native_);
  established_ = result == 1;
  if (established_ || SSL_get_error(native_, result) == SSL_ERROR_WANT_READ) return Status::Ok();
  return Failure("TLS handshake failed");
}

std::string TlsSession::Binding() const {
  static constexpr std::string_view kLabel = "EXPERIMENTAL orrery binding";
  std::string binding(32, '\0');
  ORRERY_CHECK(SSL_export_keying_material(native_, reinterpret_cast<unsigned char*>(binding.data()),
                                          binding.size(), kLabel.data(), kLabel.size(), nullptr, 0, 0) == 1);
  return binding;
}

std::vector<std::string> TlsSession::PeerCommonNames() const {
  std::vector<std::string> names;
  const X509* certificate = VerifiedPeerCertificate(native_);
  if (certificate == nullptr) return names;
  const X509_NAME* subject = X509_get_subject_name(certificate);
  for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;)
    AppendAsUtf8(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i)), &names);
  return names;
}

std::vector<std::string> TlsSession::PeerUris() const {
  std::vector<std::string> uris;
  const X509* certificate = VerifiedPeerCertificate(native_);
  if (certificate == nullptr) return uris;
  auto* names =
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_URI) AppendAsUtf8(name->d.uniformResourceIdentifier, &uris);
  }
  GENERAL_NAMES_free(names);
  return uris;
}

bool TlsSession::has_input() const {
  return !ended_ && (!failure_.ok() || !buffers_->in.view().empty() || SSL_pending(native_) > 0);
}

Result<size_t> TlsSession::Decrypt(std::span<char> region) {
  if (!failure_.ok()) return failure_;
  size_t filled = 0;
  while (filled < region.size() && has_input()) {
    size_t n = 0;
    if (SSL_read_ex(native_, region.data() + filled, region.size() - filled, &n) == 1) {
      filled += n;
      continue;
    }
    const int error = SSL_get_error(native_, 0);
    ended_ = error == SSL_ERROR_ZERO_RETURN;
    if (!ended_ && error != SSL_ERROR_WANT_READ) {
      Status failure = Failure("TLS failed");
      if (filled == 0) return failure;
      break;
    }
  }
  return filled;
}

Status TlsSession::Encrypt(std::string_view bytes) {
  size_t written = 0;
  return SSL_write_ex(native_, bytes.data(), bytes.size(), &written) == 1 ? Status::Ok()
                                                                          : Failure("TLS failed");
}

void TlsSession::End() {
  if (established_ && failure_.ok() && SSL_shutdown(native_) < 0) ERR_clear_error();
}

Status TlsSession::Failure(const std::string& what) {
  std::string text = what + ": " + TakeTlsError();
  if (const long verdict = SSL_get_verify_result(native_); verdict != X509_V_OK)
    text += std::string(" (") + X509_verify_cert_error_string(verdict) + ")";
  failure_ = Status::IoError(text);
  return failure_;
}

}  // namespace orrery::runtime
