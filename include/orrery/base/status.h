#pragma once

#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "orrery/base/check.h"

namespace orrery {

/// The kinds of errors. Errors share a code unless callers treat them differently.
enum class StatusCode {
  kOk,
  kInvalid,      ///< malformed input: bytes, text, configuration
  kCorruption,   ///< stored data is damaged: the replica leaves service and is rebuilt from others
  kIoError,      ///< the disk or the network failed: stop acknowledging
  kFull,         ///< a bounded store is full: refuse new data, keep the old
  kUnavailable,  ///< not possible now: too few nodes, or not in service
  kTimeout,      ///< the outcome is unknown
  kRefused,      ///< a peer or client may not do this
};

/// Success, or an error with a message for the log. A value type, usable on any thread. Success is a null
/// pointer, because every command passes it up through many calls.
class [[nodiscard]] Status {
 public:
  Status() = default;
  [[gnu::cold]] Status(StatusCode code, std::string message);
  Status(const Status& other) : error_(other.ok() ? nullptr : other.error_->Clone()) {}
  Status(Status&&) noexcept = default;
  Status& operator=(const Status& other) { return *this = Status(other); }
  Status& operator=(Status&&) noexcept = default;

  static Status Ok() { return Status(); }
  static Status Invalid(std::string m) { return {StatusCode::kInvalid, std::move(m)}; }
  static Status Corruption(std::string m) { return {StatusCode::kCorruption, std::move(m)}; }
  static Status IoError(std::string m) { return {StatusCode::kIoError, std::move(m)}; }
  static Status Full(std::string m) { return {StatusCode::kFull, std::move(m)}; }
  static Status Unavailable(std::string m) { return {StatusCode::kUnavailable, std::move(m)}; }
  static Status Timeout(std::string m) { return {StatusCode::kTimeout, std::move(m)}; }
  static Status Refused(std::string m) { return {StatusCode::kRefused, std::move(m)}; }

  bool ok() const { return error_ == nullptr; }
  StatusCode code() const { return ok() ? StatusCode::kOk : error_->code; }
  const std::string& message() const;

 private:
  struct Error {
    StatusCode code;
    std::string message;
    [[gnu::cold]] Error* Clone() const;
  };
  struct DeleteError {
    [[gnu::cold]] void operator()(Error* error) const;
  };

  std::unique_ptr<Error, DeleteError> error_;
};

/// A value, or the Status that explains why there is none. "Not found" is not an error: return an empty
/// optional as the value.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : state_(std::move(value)) {}        // NOLINT(google-explicit-constructor)
  Result(Status status) : state_(std::move(status)) {  // NOLINT(google-explicit-constructor)
    ORRERY_CHECK(!std::get<Status>(state_).ok());
  }
  /// Constructs the value in its place. A copy of a new value would have to wait until it is in the cache.
  template <typename... Arguments>
  explicit Result(std::in_place_t /*tag*/, Arguments&&... arguments)
      : state_(std::in_place_type<T>, std::forward<Arguments>(arguments)...) {}

  bool ok() const { return std::holds_alternative<T>(state_); }
  Status status() const { return ok() ? Status::Ok() : std::get<Status>(state_); }
  /// REQUIRES: ok().
  T& value() { return Checked(), std::get<T>(state_); }
  const T& value() const { return Checked(), std::get<T>(state_); }
  T& operator*() { return value(); }
  const T& operator*() const { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

 private:
  void Checked() const { ORRERY_CHECK(ok()); }
  std::variant<T, Status> state_;
};

}  // namespace orrery
