#include "server/export/migrate_target.h"

#include <algorithm>
#include <utility>

namespace orrery::server {
namespace {

constexpr size_t kTargetLineBytesMax = 4096;
/// Keeps the timer's microseconds from overflowing.
constexpr uint64_t kTargetTimeoutMsMax = 1'000'000'000'000;

}  // namespace

MigrateTarget::MigrateTarget(const LoopParts& parts, const std::string& host, uint16_t port,
                             uint64_t timeout_ms)
    : loop_(*parts.loop),
      timeout_us_(std::min(timeout_ms, kTargetTimeoutMsMax) * 1000),
      stream_(parts.connect(host, port, *this)) {}

void MigrateTarget::Exchange(std::string commands, size_t count, Done done) {
  done_ = std::move(done);
  expected_ = count;
  if (!error_.empty()) return loop_.Post([self = shared_from_this()] { self->EndExchange(); });
  stream_->Write(std::move(commands));
  WatchProgress();
}

void MigrateTarget::WatchProgress() {
  timer_ = loop_.After(timeout_us_, [self = shared_from_this(), before = Progress()] {
    self->Progress() == before ? self->Break() : self->WatchProgress();
  });
}

void MigrateTarget::OnRead(size_t n) {
  received_bytes_ += n;
  for (const char c : std::string_view(buffer_.data(), n)) {
    // What is not a status or an error, or answers no command, does not come from a Redis.
    const bool is_foreign = line_.empty() && ((c != '+' && c != '-') || lines_.size() >= expected_);
    if (is_foreign || line_.size() == kTargetLineBytesMax) return Break();
    if (c == '\n') {
      lines_.push_back(std::exchange(line_, {}));
    } else if (c != '\r') {
      line_ += c;
    }
  }
  if (lines_.size() == expected_) EndExchange();
}

void MigrateTarget::Break() {
  if (!is_connected_) {
    error_ = "IOERR error or timeout connecting to the client";
  } else if (stream_->queued_bytes() > 0) {
    error_ = "IOERR error or timeout writing to target instance";
  } else {
    error_ = "IOERR error or timeout reading to target instance";
  }
  stream_->Close();
  EndExchange();
}

void MigrateTarget::EndExchange() {
  if (!done_) return;
  const auto alive = shared_from_this();
  loop_.Cancel(timer_);
  const bool is_complete = lines_.size() == std::exchange(expected_, 0);
  std::exchange(done_, nullptr)(std::exchange(lines_, {}), is_complete ? "" : error_);
}

}  // namespace orrery::server
