// The only file that includes Boost.Beast. We use its parser alone, which needs no library at run time. The
// sockets and TLS are those of all other ports.

#include "server/http/request.h"

#include <openssl/evp.h>

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <charconv>

#include "orrery/base/text.h"

namespace orrery::server {
namespace {

namespace beast_http = boost::beast::http;

HttpRequest RefusedRequest(HttpStatus verdict) {
  HttpRequest request;
  request.verdict = verdict;
  return request;
}

std::optional<std::string> FromBase64(std::string_view text) {
  const size_t padding = text.size() - (text.find_last_not_of('=') + 1);
  if (text.size() % 4 != 0 || padding > 2) return std::nullopt;
  std::string bytes(text.size() / 4 * 3, '\0');
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  if (size != static_cast<int>(bytes.size())) return std::nullopt;
  bytes.resize(bytes.size() - padding);  // OpenSSL counts it as zeros
  return bytes;
}

std::optional<std::string> FromPercentEncoding(std::string_view text) {
  std::string bytes;
  for (size_t i = 0; i < text.size(); ++i) {
    auto byte = static_cast<uint8_t>(text[i] == '+' ? ' ' : text[i]);
    if (text[i] == '%') {
      const std::string_view digits = text.substr(i + 1, 2);
      const char* end = std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr;
      if (end - digits.data() != 2) return std::nullopt;
      i += 2;
    }
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

}  // namespace

// Beast's own limit applies again to each piece that it gets, so a new parser gets all bytes at once.
std::optional<HttpRequest> ParseHttpRequest(std::string_view bytes) {
  bytes = bytes.substr(0, kHttpRequestBytesMax);
  beast_http::request_parser<beast_http::empty_body> parser;
  parser.header_limit(2 * kHttpRequestBytesMax);
  boost::beast::error_code error;
  parser.put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
  if (error == beast_http::error::need_more) {
    if (bytes.size() < kHttpRequestBytesMax) return std::nullopt;
    return RefusedRequest(HttpStatus::kHeaderTooLarge);
  }
  if (error == beast_http::error::body_limit) return RefusedRequest(HttpStatus::kContentTooLarge);
  if (error) return RefusedRequest(HttpStatus::kBadRequest);

  const auto& message = parser.get();
  const bool is_head = message.method() == beast_http::verb::head;
  if (!is_head && message.method() != beast_http::verb::get)
    return RefusedRequest(HttpStatus::kMethodNotAllowed);
  if (!parser.is_done()) return RefusedRequest(HttpStatus::kContentTooLarge);
  const std::string target(message.target());
  const size_t mark = target.find('?');
  return HttpRequest{.is_head = is_head,
                     .path = target.substr(0, mark),
                     .authorization = std::string(message[beast_http::field::authorization]),
                     .query = mark == std::string::npos ? "" : target.substr(mark + 1),
                     .host = std::string(message[beast_http::field::host])};
}

std::optional<std::string> QueryValue(std::string_view query, std::string_view name) {
  const std::string start = "&" + std::string(name) + "=", all = "&" + std::string(query);
  const size_t found = all.find(start);
  if (found == std::string::npos) return std::nullopt;
  const std::string_view rest = std::string_view(all).substr(found + start.size());
  return FromPercentEncoding(rest.substr(0, rest.find('&')));
}

bool IsLiteralHost(std::string_view host) {
  const std::string name = LowerCase(host.substr(0, host.find(':')));
  return name.starts_with('[') || name == "localhost" ||
         name.find_first_not_of("0123456789.") == std::string::npos;
}

std::optional<HttpLogin> ParseBasicLogin(std::string_view authorization) {
  constexpr std::string_view kScheme = "basic ";
  if (LowerCase(authorization.substr(0, kScheme.size())) != kScheme) return std::nullopt;
  const std::optional<std::string> pair = FromBase64(authorization.substr(authorization.rfind(' ') + 1));
  const size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == std::string::npos) return std::nullopt;
  return HttpLogin{pair->substr(0, colon), pair->substr(colon + 1)};
}

}  // namespace orrery::server
