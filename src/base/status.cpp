#include "orrery/base/status.h"

namespace orrery {

Status::Status(StatusCode code, std::string message)
    : error_(code == StatusCode::kOk ? nullptr : new Error{code, std::move(message)}) {}

const std::string& Status::message() const {
  static const std::string kNone;
  return ok() ? kNone : error_->message;
}

Status::Error* Status::Error::Clone() const {
  return new Error(*this);
}

void Status::DeleteError::operator()(Error* error) const {
  delete error;
}

}  // namespace orrery
