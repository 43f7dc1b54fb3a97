#include "server/http/exchanges.h"

#include <array>
#include <utility>

namespace orrery::server {

class HttpExchanges::Exchange final : private runtime::StreamHandler {
 public:
  Exchange(HttpExchanges* owner, uint64_t id, const Open& open)
      : owner_(*owner),
        id_(id),
        stream_(open(*this)),
        deadline_(owner_.loop_.After(kLifetimeUs, [this] { End(); })) {}
  ~Exchange() override { owner_.loop_.Cancel(deadline_); }

  void Send(const HttpResponse& response) {
    stream_->Write(WriteHttpResponse(response, wants_body_));
    stream_->CloseWhenFlushed();
  }

 private:
  std::span<char> PrepareRead(size_t /*hint*/) override { return std::span(input_).subspan(size_); }

  void OnRead(size_t n) override {
    if (has_request_) return;
    size_ += n;
    const std::optional<HttpRequest> request = ParseHttpRequest({input_.data(), size_});
    if (!request) return;
    size_ = 0;  // PrepareRead must always have room
    has_request_ = true;
    stream_->PauseRead();
    wants_body_ = !request->is_head;
    if (request->verdict != HttpStatus::kOk) return Send({request->verdict});
    owner_.answer_(*request, *stream_, owner_.ResponderOf(id_));
  }

  void OnClosed(const Status& /*reason*/) override { End(); }
  /// Destroys this object.
  void End() { owner_.open_.erase(owner_.open_.find(id_)); }

  HttpExchanges& owner_;
  const uint64_t id_;
  std::array<char, kHttpRequestBytesMax> input_{};
  size_t size_ = 0;
  bool has_request_ = false;
  bool wants_body_ = true;
  const std::unique_ptr<runtime::Stream> stream_;
  const runtime::TimerId deadline_;
};

HttpExchanges::HttpExchanges(runtime::EventLoop* loop, Answer answer)
    : loop_(*loop), answer_(std::move(answer)) {}

HttpExchanges::~HttpExchanges() = default;

HttpRespond HttpExchanges::ResponderOf(uint64_t id) {
  return [this, id](HttpResponse response) {
    loop_.Post([this, id, ready = std::move(response)] {
      if (const auto exchange = open_.find(id); exchange != open_.end()) exchange->second->Send(ready);
    });
  };
}

void HttpExchanges::Accept(const Open& open) {
  if (open_.size() == kOpenMax) open_.erase(open_.begin());
  const uint64_t id = next_id_++;
  open_.emplace(id, std::make_unique<Exchange>(this, id, open));
}

}  // namespace orrery::server
