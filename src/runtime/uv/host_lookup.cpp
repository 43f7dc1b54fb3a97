#include "orrery/runtime/uv/host_lookup.h"

#include <netdb.h>

#include <memory>
#include <utility>

#include "runtime/uv/loop_impl.h"

namespace orrery::runtime {
namespace {

Result<std::set<std::string>> NumericHosts(const std::string& name, int status, const addrinfo* found) {
  if (status != 0) return Status::IoError("cannot resolve " + name + ": " + uv_strerror(status));
  std::set<std::string> hosts;
  for (; found != nullptr; found = found->ai_next) {
    // Unlike inet_ntop, this keeps the scope of a link-local address.
    char host[NI_MAXHOST];
    if (getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof(host), nullptr, 0, NI_NUMERICHOST) == 0) {
      hosts.insert(host);
    }
  }
  return hosts;
}

}  // namespace

struct HostLookup::Request {
  uv_getaddrinfo_t uv{};
  HostLookup* owner = nullptr;  ///< null once it is destroyed
};

HostLookup::HostLookup(UvLoop& loop, std::string host, Done done)
    : loop_(loop), host_(std::move(host)), done_(std::move(done)) {}

HostLookup::~HostLookup() {
  if (request_ == nullptr) return;
  request_->owner = nullptr;
  uv_cancel(reinterpret_cast<uv_req_t*>(&request_->uv));
}

void HostLookup::Start() {
  if (request_ != nullptr) return;
  auto request = std::make_unique<Request>();
  request->uv.data = request.get();
  request->owner = this;
  const auto on_answer = [](uv_getaddrinfo_t* uv, int status, addrinfo* found) {
    const std::unique_ptr<Request> ended(static_cast<Request*>(uv->data));
    if (HostLookup* owner = ended->owner) owner->Finish(NumericHosts(owner->host_, status, found));
    uv_freeaddrinfo(found);
  };
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  const int error = uv_getaddrinfo(&loop_.impl().uv, &request->uv, on_answer, host_.c_str(), nullptr, &hints);
  if (error != 0) return Finish(NumericHosts(host_, error, nullptr));
  request_ = request.release();
}

void HostLookup::Finish(Result<std::set<std::string>> hosts) {
  request_ = nullptr;
  loop_.impl().NoteActivity();
  done_(std::move(hosts));
}

}  // namespace orrery::runtime
