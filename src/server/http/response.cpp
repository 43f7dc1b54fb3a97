#include "server/http/response.h"

#include <fmt/format.h>

namespace orrery::server {
namespace {

struct StatusLines {
  std::string_view name;
  std::string_view fields{};  ///< those that HTTP requires for this status
};

StatusLines LinesOfStatus(HttpStatus status) {
  switch (status) {
    case HttpStatus::kOk:
      return {"OK"};
    case HttpStatus::kBadRequest:
      return {"Bad Request"};
    case HttpStatus::kUnauthorized:
      return {"Unauthorized", "WWW-Authenticate: Basic realm=\"Orrery\"\r\n"};
    case HttpStatus::kForbidden:
      return {"Forbidden"};
    case HttpStatus::kNotFound:
      return {"Not Found"};
    case HttpStatus::kMethodNotAllowed:
      return {"Method Not Allowed", "Allow: GET, HEAD\r\n"};
    case HttpStatus::kContentTooLarge:
      return {"Content Too Large"};
    case HttpStatus::kHeaderTooLarge:
      return {"Request Header Fields Too Large"};
    case HttpStatus::kUnavailable:
      break;
  }
  return {"Service Unavailable"};
}

}  // namespace

std::string WriteHttpResponse(const HttpResponse& response, bool with_body) {
  const StatusLines status = LinesOfStatus(response.status);
  const std::string name_line = fmt::format("{}\n", status.name);
  const std::string_view body = response.body.empty() ? name_line : response.body;
  return fmt::format(
      "HTTP/1.1 {} {}\r\n{}Content-Type: {}\r\nContent-Length: {}\r\n"
      "Content-Security-Policy: default-src 'self'; base-uri 'none'; frame-ancestors 'none'\r\n"
      "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\nConnection: close\r\n\r\n{}",
      static_cast<int>(response.status), status.name, status.fields, response.content_type, body.size(),
      with_body ? body : "");
}

}  // namespace orrery::server
