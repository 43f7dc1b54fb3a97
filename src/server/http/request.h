#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace orrery::server {

/// The limit for the request line and all header fields together.
inline constexpr size_t kHttpRequestBytesMax = 8192;

enum class HttpStatus : uint16_t {
  kOk = 200,
  kBadRequest = 400,
  kUnauthorized = 401,
  kForbidden = 403,
  kNotFound = 404,
  kMethodNotAllowed = 405,
  kContentTooLarge = 413,
  kHeaderTooLarge = 431,
  kUnavailable = 503,
};

/// A GET or HEAD without a body. No page changes anything, so no other request is taken.
struct HttpRequest {
  HttpStatus verdict = HttpStatus::kOk;  ///< otherwise the request is refused, and the rest means nothing
  bool is_head = false;
  std::string path;           ///< as it was sent, without the query
  std::string authorization;  ///< the value of that header field
  std::string query;          ///< as it was sent, without the '?'
  std::string host;           ///< the value of that header field
};

/// Reads the request at the start of the bytes. Returns nothing while more bytes are needed, which is never
/// so for kHttpRequestBytesMax of them. The input may be hostile.
std::optional<HttpRequest> ParseHttpRequest(std::string_view bytes);

/// The decoded value of a query's parameter, with any bytes. Nothing if it is missing or malformed.
std::optional<std::string> QueryValue(std::string_view query, std::string_view name);

/// Whether the value of a Host field can only mean the machine that the client has chosen: it is a numeric
/// address, or "localhost". The owner of another name can point it at this machine.
bool IsLiteralHost(std::string_view host);

struct HttpLogin {
  std::string user;
  std::string password;
};

/// Reads the credentials of the scheme "Basic" (RFC 7617). Nothing if they are malformed.
std::optional<HttpLogin> ParseBasicLogin(std::string_view authorization);

}  // namespace orrery::server
