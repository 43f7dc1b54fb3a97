// A client for checks.py, on the asynchronous interface of hiredis.

#include <hiredis/async.h>
#include <poll.h>

#include <cstdint>
#include <iostream>
#include <string>

namespace {

constexpr int kReconnectMs = 50;

// hiredis leaves waiting for events to the application.
class AsyncConnection {
 public:
  explicit AsyncConnection(int port) : context_(redisAsyncConnect("127.0.0.1", port)) {
    context_->ev.data = this;
    context_->ev.addWrite = [](void* self) { Of(self).events_ = POLLIN | POLLOUT; };
    context_->ev.delWrite = [](void* self) { Of(self).events_ = POLLIN; };
    context_->ev.cleanup = [](void* self) { Of(self).context_ = nullptr; };
  }
  ~AsyncConnection() {
    if (context_ != nullptr) redisAsyncFree(context_);
  }
  AsyncConnection(const AsyncConnection&) = delete;
  AsyncConnection& operator=(const AsyncConnection&) = delete;

  redisAsyncContext* context() const { return context_; }

  // Handles one event. False if the connection is broken.
  bool Poll() {
    if (context_ == nullptr || context_->err != 0) return false;
    pollfd fd{context_->c.fd, events_, 0};
    ::poll(&fd, 1, -1);
    (fd.revents & POLLOUT) != 0 ? redisAsyncHandleWrite(context_) : redisAsyncHandleRead(context_);
    return context_ != nullptr;
  }

 private:
  static AsyncConnection& Of(void* self) { return *static_cast<AsyncConnection*>(self); }

  redisAsyncContext* context_;
  int16_t events_ = POLLIN;
};

void PrintMessage(redisAsyncContext*, void* data, void*) {
  const auto* reply = static_cast<redisReply*>(data);
  if (reply != nullptr && reply->elements == 3 && reply->element[2]->type == REDIS_REPLY_STRING)
    std::cout << reply->element[2]->str << '\n';
}

[[noreturn]] void Subscribe(int port, const char* channel) {
  while (true) {
    AsyncConnection connection(port);
    redisAsyncCommand(connection.context(), PrintMessage, nullptr, "SUBSCRIBE %s", channel);
    while (connection.Poll()) std::cout.flush();
    ::poll(nullptr, 0, kReconnectMs);
  }
}

struct Batch {
  int unanswered = 0;
  int64_t receivers = 0;
};

void CountReceivers(redisAsyncContext*, void* reply, void* batch) {
  if (reply == nullptr) return;
  --static_cast<Batch*>(batch)->unanswered;
  static_cast<Batch*>(batch)->receivers += static_cast<redisReply*>(reply)->integer;
}

int Publish(int port, const char* channel) {
  AsyncConnection connection(port);
  std::string skipped;
  // A call looks like this: ["publish", 0, 500]
  for (int first = 0, end = 0; std::cin >> skipped >> first >> skipped >> end >> skipped;) {
    Batch batch{end - first};
    for (int number = first; number < end; ++number)
      redisAsyncCommand(connection.context(), CountReceivers, &batch, "PUBLISH %s %d", channel, number);
    while (batch.unanswered > 0) {
      if (!connection.Poll()) return 1;
    }
    std::cout << "{\"result\": " << batch.receivers << "}\n" << std::flush;
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  if (std::string(argv[1]) == "subscribe") Subscribe(std::stoi(argv[2]), argv[3]);
  return Publish(std::stoi(argv[2]), argv[3]);
}
