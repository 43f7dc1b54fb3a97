#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "orrery/runtime/event_loop.h"
#include "orrery/runtime/stream.h"
#include "server/http/response.h"

namespace orrery::server {

/// The open connections of the HTTP port. Each carries one request and its response, so one deadline and one
/// buffer bound all that a client can take. Used on the HTTP thread.
class HttpExchanges {
 public:
  /// One more connection ends the oldest, so that idle ones cannot keep a probe out.
  static constexpr size_t kOpenMax = 32;
  /// From connecting until the response has left.
  static constexpr uint64_t kLifetimeUs = 10'000'000;

  using Answer = std::function<void(const HttpRequest& request, const runtime::Stream& from,
                                    const HttpRespond& respond)>;
  using Open = std::function<std::unique_ptr<runtime::Stream>(runtime::StreamHandler& handler)>;

  HttpExchanges(runtime::EventLoop* loop, Answer answer);
  ~HttpExchanges();
  HttpExchanges(const HttpExchanges&) = delete;
  HttpExchanges& operator=(const HttpExchanges&) = delete;

  void Accept(const Open& open);

 private:
  class Exchange;

  HttpRespond ResponderOf(uint64_t id);

  runtime::EventLoop& loop_;
  const Answer answer_;
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Exchange>> open_;
};

}  // namespace orrery::server
