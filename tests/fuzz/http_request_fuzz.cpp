// Invariants of the HTTP port's parser, whatever a stranger sends. It decides within the limit of size, and
// more bytes never change its decision.

#include "fuzz/fuzz_target.h"
#include "orrery/base/check.h"
#include "server/http/request.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace server = orrery::server;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = server::ParseHttpRequest(bytes);
  ORRERY_CHECK(whole || size < server::kHttpRequestBytesMax);
  if (const auto early = server::ParseHttpRequest(bytes.substr(0, size / 2)))
    ORRERY_CHECK(whole && whole->verdict == early->verdict && whole->path == early->path);
  if (!whole) return 0;
  if (const auto name = server::QueryValue(whole->query, "name"))
    ORRERY_CHECK(name->size() < whole->query.size());
  if (const auto login = server::ParseBasicLogin(whole->authorization))
    ORRERY_CHECK(login->user.size() + login->password.size() < whole->authorization.size());
  return 0;
}

orrery::fuzz::Seeds orrery::fuzz::MakeSeeds() {
  return {{"GET /metrics?x&name=a+%2B HTTP/1.1\r\nHost: a\r\nAuthorization: Basic dTpwdw==\r\n\r\n",
           "HEAD /readyz HTTP/1.0\r\n\r\nGET /healthz HTTP/1.0\r\n\r\n",
           "GET / HTTP/1.1\r\nLong: " + std::string(8100, 'a') + "\r\n\r\n"},
          {"\r\n", "\r\n ", "=", "Content-Length: 5\r\n", "Transfer-Encoding: chunked\r\n",
           "Connection: close\r\n"}};
}
