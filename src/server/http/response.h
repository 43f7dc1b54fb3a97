#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/http/request.h"

namespace orrery::server {

struct HttpResponse {
  HttpStatus status = HttpStatus::kOk;
  std::string body{};  ///< if empty, the name of the status is sent
  std::string_view content_type = "text/plain; charset=utf-8";
};

/// Sends the response to one request. Any thread may call it, once, even after the connection has ended.
using HttpRespond = std::function<void(HttpResponse response)>;

/// The bytes of the response. It tells the client that the connection ends.
std::string WriteHttpResponse(const HttpResponse& response, bool with_body);

}  // namespace orrery::server
