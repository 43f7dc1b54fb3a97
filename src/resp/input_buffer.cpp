#include "orrery/resp/input_buffer.h"

#include <algorithm>
#include <cstring>

namespace orrery::resp {
namespace {

constexpr size_t kReadBytesMin = size_t{4} * 1024;
/// A buffer up to this size is not replaced by a smaller one. Moving this many bytes is always cheap enough.
constexpr size_t kSmallBytes = size_t{64} * 1024;

}  // namespace

std::span<char> InputBuffer::Prepare(size_t bytes_wanted, size_t bytes_guessed) {
  if (empty()) begin_ = end_ = 0;
  const size_t room = std::max(bytes_wanted, kReadBytesMin);
  // The additional kReadBytes are for the few bytes that usually follow a large argument.
  const size_t needed = size() + bytes_wanted + kReadBytes;
  if (MuchTooLarge(needed)) {
    Reallocate(needed);
  } else if (capacity_ - end_ < room) {
    const bool move_is_cheap = size() <= kSmallBytes || size() <= begin_;
    if (move_is_cheap && capacity_ - size() >= room) {
      MoveToFront();
    } else {
      // Doubling the size avoids copying a command with many large arguments once for each of them.
      Reallocate(std::max(needed, 2 * size()));
    }
  }
  guessed_ = std::max(guessed_, bytes_guessed);
  return {bytes_.get() + end_, capacity_ - end_};
}

void InputBuffer::Append(std::string_view bytes) {
  if (bytes.empty()) return;
  std::memcpy(Prepare(bytes.size()).data(), bytes.data(), bytes.size());
  Commit(bytes.size());
}

BytesOwner InputBuffer::GiveAway() {
  const std::string_view unconsumed = view();
  BytesOwner owner(bytes_.release(), Free());
  begin_ = end_ = capacity_ = guessed_ = 0;
  Append(unconsumed);
  return owner;
}

void InputBuffer::ShrinkIfIdle(size_t bytes_wanted) {
  if (empty() && bytes_wanted == 0) {
    bytes_.reset();
    begin_ = end_ = capacity_ = guessed_ = 0;
    return;
  }
  const size_t needed = size() + bytes_wanted + kReadBytes;
  if (MuchTooLarge(needed)) Reallocate(needed);
}

bool InputBuffer::MuchTooLarge(size_t needed) const {
  return capacity_ > kSmallBytes && needed < capacity_ / 4;
}

void InputBuffer::MoveToFront() {
  std::memmove(bytes_.get(), bytes_.get() + begin_, size());
  end_ -= begin_;
  begin_ = 0;
}

void InputBuffer::Reallocate(size_t capacity) {
  const size_t used = size();
  if (begin_ == 0) {
    // realloc can often extend a large block in place.
    char* bytes = static_cast<char*>(std::realloc(bytes_.release(), capacity));
    ORRERY_CHECK(bytes != nullptr);
    bytes_.reset(bytes);
  } else {
    std::unique_ptr<char[], Free> bytes(static_cast<char*>(std::malloc(capacity)));
    ORRERY_CHECK(bytes != nullptr);
    std::memcpy(bytes.get(), bytes_.get() + begin_, used);
    bytes_ = std::move(bytes);
  }
  begin_ = 0;
  end_ = used;
  capacity_ = capacity;
  guessed_ = 0;
}

}  // namespace orrery::resp
